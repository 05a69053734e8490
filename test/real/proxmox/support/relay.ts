/** Passes the requests of the program and its provider to the hosts. */
import type { IncomingMessage } from "node:http";
import { createServer } from "node:https";
import { buffer } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { listenOnLoopback } from "../../../../lab/loopback.ts";
import { messageOf } from "../../../../model/message.ts";
import { certificate, key } from "../../../unit/machines/proxmox/test-certificate.ts";
import type { Reply } from "./client.ts";
import type { Target } from "./target.ts";

/** Less than the timeouts of the clients. */
const longestWaitMs = 20_000;

export interface Relay {
  url: string;
  /** All requests so far: `GET /version 200`. */
  requests: string[];
  close(): void;
}

/**
 * Starts the relay on a loopback port. It refuses changes of guests that do not belong to the test.
 * @param afterTask runs before the program learns that a task has ended
 */
export async function openRelay(target: Target, afterTask: () => Promise<void>): Promise<Relay> {
  const requests: string[] = [];
  const server = createServer({ cert: certificate, key }, async (request, response) => {
    const { status, statusMessage, body } = await pass(target, request, afterTask).catch((error: unknown) =>
      refusal(502, messageOf(error)),
    );
    requests.push(`${request.method} ${request.url?.replace("/api2/json", "")} ${status}`);
    response.writeHead(status, statusMessage, { "content-type": "application/json" }).end(body);
  });
  const { url, close } = await listenOnLoopback(server);
  return { url: url.replace("http:", "https:"), requests, close };
}

async function pass(target: Target, request: IncomingMessage, afterTask: () => Promise<void>): Promise<Reply> {
  const { method = "GET", url = "" } = request;
  const { host: _host, "accept-encoding": _accepted, "transfer-encoding": _encoding, ...headers } = request.headers;
  const body = await buffer(request);
  const ids = `${url}&${body}`.matchAll(/(?:\/qemu\/|\/lxc\/|(?<![\w-])vm(?::|%3A)|[?&](?:vmid|newid)=)(\d+)/g);
  const foreign = [...ids].map(([, id]) => Number(id)).find((id) => id < target.firstVmId || id > target.lastVmId);
  if (method !== "GET" && foreign !== undefined) return refusal(403, `guest ${foreign} does not belong to the test`);
  const send = () => target.api.forward(method, url, headers, body);
  let reply = await send();
  if (!/\/tasks\/[^/]+\/status$/.test(url)) return reply;
  // In the lab's virtual time, the program polls too fast for real tasks.
  const deadline = Date.now() + longestWaitMs;
  while (reply.body.includes('"status":"running"') && Date.now() < deadline) {
    await sleep(500);
    reply = await send();
  }
  await afterTask();
  return reply;
}

function refusal(status: number, reason: string): Reply {
  return { status, statusMessage: reason.replace(/[^ -~]+/g, " "), body: Buffer.from('{"data":null}') };
}
