/**
 * SeaweedFS on the loopback interface. The paths of its sockets in `/tmp` only depend on its ports, so two suites
 * must not run it at the same time in different network namespaces.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { testTool } from "../../tools/test-tools.ts";
import { freePort } from "./ports.ts";

/**
 * Starts `weed server` on free ports, and waits until its S3 API answers.
 * @param flags of the server; its folder and addresses are overridden
 * @param variables of the server
 * @param path in which `weed` is searched for; by default, it is 4.18 from conda-forge
 */
export async function startWeed(
  folder: string,
  flags: string[],
  variables: Record<string, string> = {},
  path = `${dirname(testTool("weed"))}:${process.env.PATH}`,
) {
  const names = ["master", "volume", "filer", "s3"].flatMap((name) => [`${name}.port`, `${name}.port.grpc`]);
  const ports = await Promise.all(names.map(freePort));
  mkdirSync(folder, { recursive: true });
  const args = [
    ...["server", ...flags, `-dir=${folder}`, "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.peers=none"],
    ...["-master.telemetry=false", "-s3.port.iceberg=0"],
    ...names.map((name, index) => `-${name}=${ports[index]}`),
  ];
  /** For the scripts of the add-on, which run `weed shell`. */
  const env = {
    PATH: path,
    BUCKETS_MASTER: `127.0.0.1:${ports[0]}.${ports[1]}`,
  };
  const weed = spawn("weed", args, { cwd: folder, env: { ...env, ...variables }, stdio: ["ignore", "ignore", "pipe"] });
  const ended = once(weed, "close");
  let log = "";
  weed.stderr.on("data", (text) => {
    log = `${log}${text}`.slice(-2000);
  });
  const endpoint = `http://127.0.0.1:${ports[names.indexOf("s3.port")]}`;
  async function waitFor(path: string, init?: RequestInit): Promise<void> {
    for (let attempt = 0; !(await fetch(endpoint + path, init).catch(() => undefined))?.ok; attempt += 1) {
      if (weed.exitCode !== null || attempt > 400) {
        weed.kill("SIGKILL");
        throw new Error(`SeaweedFS did not start:\n${log}`);
      }
      await sleep(300);
    }
  }
  await waitFor("/healthz");
  async function stop(signal: NodeJS.Signals = "SIGKILL"): Promise<void> {
    weed.kill(signal);
    await ended;
  }
  return { endpoint, env, waitFor, stop };
}

/** Starts SeaweedFS with one bucket for the keys `test` and `test`, and for anonymous calls. */
export async function startS3(folder: string, bucket: string) {
  mkdirSync(folder, { recursive: true });
  const actions = ["Admin", "Read", "Write", "List", "Tagging"];
  const identities = [
    { name: "anonymous", actions },
    { name: "test", actions, credentials: [{ accessKey: "test", secretKey: "test" }] },
  ];
  writeFileSync(join(folder, "s3.json"), JSON.stringify({ identities }));
  const flags = ["-s3", "-s3.config=s3.json", "-master.volumeSizeLimitMB=64", "-volume.max=30"];
  const { endpoint, waitFor, stop } = await startWeed(folder, flags);
  await waitFor(`/${bucket}`, { method: "PUT" });
  const call = (path: string, init?: RequestInit) => fetch(`${endpoint}/${bucket}${path}`, init);
  return {
    endpoint,
    call,
    keys: async (prefix: string) =>
      [...(await (await call(`?list-type=2&prefix=${prefix}`)).text()).matchAll(/<Key>(.*?)</g)].map(([, key]) => key),
    stop,
  };
}
