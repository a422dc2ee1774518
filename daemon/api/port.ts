/** What the engine and the API thread offer each other. */
import type { ClusterView, LeaseView } from "../../api/port.ts";
import type { ApiOptions } from "../../api/server.ts";
import type { AskGroups } from "../status/holders.ts";
import type { PackedStatus } from "../status/packed.ts";

export type ApiSettings = Pick<ApiOptions, "socket" | "addresses" | "port" | "tls">;

export interface EngineObjects {
  readonly view: ClusterView & { packedStatus(): Promise<PackedStatus> };
  readonly leases: LeaseView;
  readonly daemon: Required<Pick<ApiOptions, "note" | "onRefused" | "processBehind">>;
}

export interface ApiObjects {
  readonly api: {
    /** Does nothing. Its answer shows that the thread has loaded its code. */
    ready(): void;
    open(settings: ApiSettings): Promise<void>;
    /** Also listens at these addresses. */
    listenAt(addresses: readonly string[]): void;
    /** Asks the API of another node. */
    readonly askGroups: AskGroups;
    close(): Promise<void>;
  };
}
