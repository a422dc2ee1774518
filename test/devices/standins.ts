import { once } from "node:events";
import { createServer as createHttps } from "node:https";
import type { AddressInfo, Server } from "node:net";
import { text } from "node:stream/consumers";
import type { TestContext } from "node:test";
import { makeInviterCertificate, newAuthority } from "../../identity/authority.ts";
import { deviceWith, passwordFile } from "./fixture.ts";

export const LOGIN = `user: admin, password-file: ${passwordFile}`;

export async function portOf(t: TestContext, server: Server, host = "127.0.0.1"): Promise<number> {
  t.after(() => server.close());
  await once(server.listen(0, host), "listening");
  return (server.address() as AddressInfo).port;
}

/** A device whose API answers with JSON. */
export async function served(
  t: TestContext,
  type: string,
  answer: (path: string, sent: string, login: string) => object,
  options = "",
  host = "127.0.0.1",
  login = LOGIN,
) {
  const { certificate: cert, key } = await makeInviterCertificate(await newAuthority());
  const server = createHttps({ cert, key }, async (request, response) => {
    const { httpStatus = 200, ...body } = (await answer(
      request.url ?? "",
      await text(request),
      request.headers.authorization ?? "",
    )) as {
      httpStatus?: number;
    };
    response.writeHead(httpStatus).end(JSON.stringify(body));
  });
  const port = await portOf(t, server, host);
  return deviceWith(
    `type: ${type}, address: "${host}", port: ${port}, ${login}, options: {ssl_insecure: true${options}}`,
  );
}
