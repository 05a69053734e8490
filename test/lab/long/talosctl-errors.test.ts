import assert from "node:assert/strict";
import { once } from "node:events";
import { createSecureServer } from "node:http2";
import { type AddressInfo, createServer, type Server } from "node:net";
import { Talosctl } from "../../../src/operations/clients/talosctl.ts";
import { answerOf } from "../../../src/operations/observed/liveness/talos-probe.ts";
import { exampleFolder } from "../../../src/setup/places.js";
import { requiredVersions } from "../../../src/setup/talosctl.ts";
import { freePort } from "../../support/ports.ts";
import { certificate as cert, key } from "../../unit/proxmox/test-certificate.ts";

const [version = ""] = requiredVersions([exampleFolder]);
const context = { ca: btoa(cert), crt: btoa(cert), key: btoa(key) };

async function kindAt(port: number, credentials: object = context): Promise<string> {
  const talosconfig = JSON.stringify({ context: "x", contexts: { x: credentials } });
  const answer = await answerOf({ name: "x", address: `127.0.0.1:${port}` }, new Talosctl(version, talosconfig), true);
  return `${answer.kind}: ${"reason" in answer && answer.reason}`;
}

describe("the errors of the real talosctl", () => {
  const servers: Record<string, () => Server> = {
    "rejects the credentials": () => createSecureServer({ cert, key, requestCert: true, rejectUnauthorized: true }),
    "denies the request": () =>
      createSecureServer({ cert, key }).on("stream", (stream) =>
        stream
          .on("error", () => {})
          .respond({ "content-type": "application/grpc", "grpc-status": 7 }, { endStream: true }),
      ),
    "resets the connection": () => createServer((socket) => socket.resetAndDestroy()),
    "has no TLS": () =>
      createServer((socket) =>
        socket
          .on("error", () => {})
          .resume()
          .end("HTTP/1.1 400\r\n\r\n"),
      ),
    hangs: () => createServer((socket) => socket.on("error", () => {}).resume()),
  };

  for (const [behavior, create] of Object.entries(servers)) {
    it(`show a machine that ${behavior}`, async () => {
      const server = create().listen(0, "127.0.0.1");
      await once(server, "listening");
      assert.match(await kindAt((server.address() as AddressInfo).port).finally(() => server.close()), /^error: /);
    });
  }

  it("tell a closed port from a request that was never sent", async () => {
    const port = await freePort();
    assert.match(await kindAt(port), /^closed: /);
    assert.match(await kindAt(port, { ...context, key: btoa("damaged") }), /^unknown: /);
  });
});
