/** Writes pages of the mark's file durably, past the page cache where the file system allows that. */
import { constants, write } from "node:fs";
import { type FileHandle, open } from "node:fs/promises";
import { PAGE_BYTES } from "./pages.ts";

/** One trip through the thread pool writes and syncs. Only existing blocks change, so no metadata needs a sync. */
const DURABLY = constants.O_RDWR | constants.O_DSYNC;

/** Direct writes need memory that begins at a page. V8 maps whole pages for a resizable buffer. */
const aligned = (bytes: number): Uint8Array =>
  new Uint8Array(new ArrayBuffer(bytes, { maxByteLength: bytes }));

export class MarkFile {
  readonly #file: FileHandle;
  /** Null if the writes go through the page cache. One buffer is enough, because they never overlap (J1). */
  #direct: Uint8Array | null;

  private constructor(file: FileHandle, direct: Uint8Array | null) {
    this.#file = file;
    this.#direct = direct;
  }

  /** A direct write takes a fifth less time, and needs no flush on a disk that can write through its cache. */
  static async open(path: string): Promise<MarkFile> {
    const page = aligned(PAGE_BYTES);
    let file: FileHandle | undefined;
    try {
      file = await open(path, DURABLY | constants.O_DIRECT);
      // A failed write would end the daemon (D2), so a read shows whether size and alignment suit the disk.
      await file.read(page, 0, PAGE_BYTES, PAGE_BYTES);
      return new MarkFile(file, page);
    } catch (error) {
      await file?.close();
      if ((error as NodeJS.ErrnoException).code !== "EINVAL") throw error;
      return new MarkFile(await open(path, DURABLY), null);
    }
  }

  /** `at` and the length of `pages` are multiples of the page size. */
  write(at: number, pages: Uint8Array): Promise<void> {
    const { length } = pages;
    if (this.#direct !== null && this.#direct.length < length) this.#direct = aligned(length);
    this.#direct?.set(pages);
    return new Promise((done, fail) => {
      write(this.#file.fd, this.#direct ?? pages, 0, length, at, (error, count) => {
        if (error === null && count === length) done();
        else fail(error ?? new Error(`only ${count} of ${length} bytes of the high-water mark were written`));
      });
    });
  }

  close(): Promise<void> {
    return this.#file.close();
  }
}
