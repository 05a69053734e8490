import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { testTool } from "../../tools/test-tools.js";

/** Starts SeaweedFS on the loopback interface, with one bucket for the keys `test` and `test`, and for anonymous calls. */
export async function startS3(folder: string, bucket: string) {
  const names = ["master", "volume", "filer", "s3"].flatMap((name) => [`${name}.port`, `${name}.port.grpc`]);
  const servers = names.map(() => createServer().listen(0, "127.0.0.1"));
  await Promise.all(servers.map((server) => once(server, "listening")));
  const ports = servers.map((server) => (server.address() as AddressInfo).port);
  await Promise.all(servers.map((server) => once(server.close(), "close")));
  mkdirSync(folder, { recursive: true });
  const actions = ["Admin", "Read", "Write", "List", "Tagging"];
  const identities = [
    { name: "anonymous", actions },
    { name: "test", actions, credentials: [{ accessKey: "test", secretKey: "test" }] },
  ];
  writeFileSync(join(folder, "s3.json"), JSON.stringify({ identities }));
  const args = [
    ...[
      "server",
      "-s3",
      "-s3.config=s3.json",
      "-ip=127.0.0.1",
      "-ip.bind=127.0.0.1",
      `-dir=${folder}`,
      "-master.peers=none",
    ],
    ...["-master.telemetry=false", "-s3.port.iceberg=0", "-master.volumeSizeLimitMB=64", "-volume.max=30"],
    ...names.map((name, index) => `-${name}=${ports[index]}`),
  ];
  const weed = spawn(testTool("weed"), args, { cwd: folder, stdio: ["ignore", "ignore", "pipe"] });
  let log = "";
  weed.stderr.on("data", (text) => {
    log = `${log}${text}`.slice(-2000);
  });
  const endpoint = `http://127.0.0.1:${ports[names.indexOf("s3.port")]}`;
  const call = (path: string, init?: RequestInit) => fetch(`${endpoint}/${bucket}${path}`, init);
  for (let attempt = 0; !(await call("", { method: "PUT" }).catch(() => undefined))?.ok; attempt += 1) {
    if (weed.exitCode !== null || attempt > 400) {
      weed.kill("SIGKILL");
      throw new Error(`SeaweedFS did not start:\n${log}`);
    }
    await sleep(300);
  }
  return {
    endpoint,
    call,
    keys: async (prefix: string) =>
      [...(await (await call(`?list-type=2&prefix=${prefix}`)).text()).matchAll(/<Key>(.*?)</g)].map(([, key]) => key),
    stop: () => weed.kill("SIGKILL"),
  };
}
