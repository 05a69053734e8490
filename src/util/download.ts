/** HTTP requests to chart repositories, registries and the Image Factory. */
import { createHash } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { reasonOf, rejectTransient, withRetries } from "../setup/network/retry.ts";
import { useSystemNetwork } from "../setup/network/system-network.ts";

/** A chart, schema or image that is not available. */
export class Unavailable extends Error {}

export interface Answer {
  status: number;
  headers: Headers;
  body: Buffer;
}

/** Settings for requests of one type of content. */
export interface Route {
  /** Environment variable with the URL of a mirror: `https://host/path` becomes `<mirror>/host/path`. */
  mirror: string;
  /** Time without any data after which a request fails. A slow transfer can take longer. */
  timeoutMs: number;
  /** Whether the server builds a file before it responds, and continues if the request ends. @default false */
  isBuiltOnRequest?: boolean;
  /** Whether status 429 is final. GitHub can ban clients that continue after it. @default false */
  stopsAtLimit?: boolean;
  /** Ends a request before its own timeout. @default none */
  deadline?: AbortSignal;
}

const charts: Route = { mirror: "ORRERY_CHART_MIRROR", timeoutMs: 60_000 };

/**
 * Sends a GET request.
 * @throws Unavailable if there is no response
 */
export function request(url: string, headers: Record<string, string> = {}, route = charts): Promise<Answer> {
  return receive(url, headers, route, async (response) => {
    const body = Buffer.from(await response.arrayBuffer());
    return { status: response.status, headers: response.headers, body };
  });
}

/**
 * Returns the SHA-256 of a remote file, without storing it.
 * @throws Unavailable with the URL and the reason
 */
export function hashOf(url: string, route: Route): Promise<string> {
  return receive(url, {}, route, async (response) => {
    const { status, body } = response;
    if (status !== 200 || !body) {
      // The Image Factory explains here that an extension does not exist.
      const [reason = ""] = (await response.text()).split("\n");
      throw new Error(`HTTP status ${status}${/^[\w"' .:/-]{1,200}$/.test(reason) ? `: ${reason}` : ""}`);
    }
    const hash = createHash("sha256");
    for await (const chunk of body) hash.update(chunk);
    return hash.digest("hex");
  });
}

async function receive<T>(
  url: string,
  headers: Record<string, string>,
  { mirror, timeoutMs, stopsAtLimit, deadline, isBuiltOnRequest }: Route,
  read: (response: Response) => Promise<T>,
): Promise<T> {
  const idle = new AbortController();
  const timer = setTimeout(() => idle.abort(new Error(`no data for ${timeoutMs / 1000} s`)), timeoutMs).unref();
  try {
    const signal = deadline ? AbortSignal.any([idle.signal, deadline]) : idle.signal;
    const send = () => fetch(routed(url, mirror), { headers, signal });
    return await withRetries(async ({ isLast }) => {
      const response = await (isBuiltOnRequest ? whenBuilt(send, signal) : send());
      if (!isLast && !(stopsAtLimit && response.status === 429)) await rejectTransient(response);
      return read(watched(response, () => timer.refresh()));
    }, signal);
  } catch (error) {
    throw new Unavailable(`${url}: ${reasonOf(error)}`);
  } finally {
    clearTimeout(timer);
  }
}

/**
 * Waits while a server builds a file: repeats the request whenever `fetch` (after five minutes) or a gateway times out.
 */
async function whenBuilt(send: () => Promise<Response>, signal: AbortSignal): Promise<Response> {
  for (;;) {
    const startedMs = Date.now();
    const response = await send().catch((error: { cause?: { code?: string } }) =>
      error.cause?.code === "UND_ERR_HEADERS_TIMEOUT" ? undefined : Promise.reject(error),
    );
    // A gateway that fails immediately has not waited for a build.
    if (response && (response.status !== 504 || Date.now() - startedMs < 1000)) return response;
    await response?.body?.cancel();
    await sleep(250, undefined, { signal });
  }
}

/** Returns the same response, and calls `onData` for each part of its body. */
function watched(response: Response, onData: () => void): Response {
  if (!response.body) return response;
  const watcher = new TransformStream({
    transform(chunk, controller) {
      onData();
      controller.enqueue(chunk);
    },
  });
  return new Response(response.body.pipeThrough(watcher), response);
}

/**
 * Downloads a file.
 * @throws Unavailable with the URL and the reason
 */
export async function download(url: string, headers: Record<string, string> = {}, route = charts): Promise<Buffer> {
  return bodyOf(url, await request(url, headers, route));
}

/** @throws Unavailable unless the request has succeeded */
export function bodyOf(url: string, { status, headers, body }: Answer): Buffer {
  if (status === 200) return body;
  throw new Unavailable(`${url}: HTTP status ${status}${[403, 429].includes(status) ? limitText(headers) : ""}`);
}

/** Source: docs.github.com/rest/using-the-rest-api/rate-limits-for-the-rest-api. */
function limitText(headers: Headers): string {
  const wait = headers.get("retry-after") ?? "";
  if (/^\d+$/.test(wait)) return `; the rate limit ends in ${wait} seconds`;
  const reset = headers.get("x-ratelimit-reset") ?? "";
  if (headers.get("x-ratelimit-remaining") !== "0" || !/^\d{10}$/.test(reset)) return "";
  return `; the rate limit ends at ${new Date(Number(reset) * 1000).toISOString().slice(11, 19)} UTC`;
}

function routed(url: string, variable: string): string {
  const mirror = process.env[variable];
  const target = mirror ? `${mirror.replace(/\/$/, "")}/${url.replace(/^https?:\/\//, "")}` : url;
  useSystemNetwork(target);
  return target;
}
