import assert from "node:assert/strict";
import { hash } from "node:crypto";
import { createServer, type ServerResponse } from "node:http";
import { getDefaultAutoSelectFamilyAttemptTimeout } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { listenOnLoopback } from "../../../src/lab/loopback.ts";
import { withRetries } from "../../../src/setup/network/retry.ts";
import { useSystemNetwork } from "../../../src/setup/network/system-network.ts";
import { hashOf } from "../../../src/util/download.ts";

describe("a slow download", () => {
  const route = { mirror: "ORRERY_NO_MIRROR", timeoutMs: 20_000, isBuiltOnRequest: true };
  const expected = hash("sha256", "image");
  const realFetch = globalThis.fetch;
  let responses: ((response: ServerResponse) => unknown)[];
  let site: Awaited<ReturnType<typeof listenOnLoopback>>;

  beforeEach(async () => {
    responses = [];
    site = await listenOnLoopback(
      createServer((_, response) => (responses.length > 0 ? responses.shift()?.(response) : response.end("image"))),
    );
  });
  afterEach(() => {
    globalThis.fetch = realFetch;
    site.close();
  });

  it("has two seconds to connect to each address of a server", () => {
    useSystemNetwork("https://factory.example.net");
    assert.equal(getDefaultAutoSelectFamilyAttemptTimeout(), 2000);
  });

  it("is repeated if no address has answered in time", async () => {
    const cause = Object.assign(new AggregateError([]), { code: "ETIMEDOUT" });
    const attempt = async ({ isFirst = false }) => (isFirst ? Promise.reject(new TypeError("", { cause })) : "done");
    assert.equal(await withRetries(attempt, new AbortController().signal), "done");
  });

  it("can take longer than its timeout while data arrives, and fails when it stalls", async () => {
    const short = { ...route, timeoutMs: 1500 };
    responses.push(async (response) => {
      for (const letter of "image") await sleep(400, response.write(letter));
      response.end();
    });
    assert.equal(await hashOf(site.url, short), expected);
    responses.push((response) => response.write("im"));
    await assert.rejects(hashOf(site.url, short), { message: `${site.url}: no data for 1.5 s` });
  });

  it("waits for an image that is being built, although fetch gives up", async () => {
    await (await fetch(site.url)).text();
    // Node.js has no other way to shorten the five minutes.
    const Agent = Reflect.get(globalThis, Symbol.for("undici.globalDispatcher.2")).constructor;
    const dispatcher = new Agent({ headersTimeout: 1 });
    globalThis.fetch = (url, options) => realFetch(url, { ...options, ...(responses.length > 0 && { dispatcher }) });
    responses.push(...Array(3).fill(() => {}));
    assert.equal(await hashOf(site.url, route), expected);
  }).timeout(30_000);

  it("waits for it behind a gateway that gives up, but not behind one that is broken", async () => {
    const failAfter = (ms: number) => (response: ServerResponse) => sleep(ms).then(() => response.writeHead(504).end());
    responses.push(...Array(3).fill(failAfter(1050)));
    assert.equal(await hashOf(site.url, route), expected);
    responses.push(...Array(9).fill(failAfter(0)));
    await assert.rejects(hashOf(site.url, route), /HTTP status 504/);
  }).timeout(30_000);
});
