/**
 * Starts a snapshot in a temporary etcd and counts its objects. Nothing in the data can act: no API server or
 * controller starts, the restore removes the cluster's members, and etcd only listens on sockets in a private folder.
 */
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { dirname } from "node:path";
import { promisify } from "node:util";
import { withPrivateFolder } from "../../../util/private-folder.ts";
import { tryUntil } from "../../../util/wait.ts";

export interface DrillResult {
  objects: number;
  /** Number of objects by the first part of their key: `pods`, `secrets`, `cilium.io`. */
  kinds: Record<string, number>;
}

/** For etcd, these are the names of files in its working directory. */
const clientUrl = "unix://client:0";
const peerUrl = "unix://peer:0";
const member = ["--name=drill", `--initial-cluster=drill=${peerUrl}`, `--initial-advertise-peer-urls=${peerUrl}`];

const startSeconds = 120;

class MissingProgram extends Error {}

/**
 * @param file a decrypted snapshot
 * @param path folders with `etcd`, `etcdctl` and, from etcd 3.6 on, `etcdutl`
 * @throws Error if etcd does not start with the data, or it has no objects of Kubernetes
 */
export function countObjects(file: string, path = process.env.PATH): Promise<DrillResult> {
  return withPrivateFolder(async ({ write }) => {
    // Variables such as ETCD_LISTEN_CLIENT_URLS and ETCDCTL_ENDPOINTS must not apply.
    const options = { cwd: dirname(await write("drill", "")), env: { PATH: path }, maxBuffer: 2 ** 29 };
    const run = (program: string, ...args: string[]) =>
      promisify(execFile)(program, args, options).catch((error) => {
        if (error.code === "ENOENT")
          throw new MissingProgram(
            `${program} is not on the PATH; install etcd, etcdctl and etcdutl in the version that the cluster runs`,
          );
        throw new Error(`${program} failed: ${lastLine(error.stderr) || error.signal}`, { cause: error });
      });
    await run("etcd", "--version");
    await run("etcdctl", "version");
    const restore = ["snapshot", "restore", file, "--data-dir=data", ...member];
    await run("etcdutl", ...restore).catch((error: unknown) => {
      if (error instanceof MissingProgram) return run("etcdctl", ...restore);
      throw error;
    });

    const urls = [`--listen-client-urls=${clientUrl}`, `--advertise-client-urls=${clientUrl}`];
    const args = ["--data-dir=data", ...member, ...urls, `--listen-peer-urls=${peerUrl}`];
    const etcd = spawn("etcd", args, { ...options, stdio: ["ignore", "ignore", "pipe"] });
    const ended = once(etcd, "close");
    const stop = () => void etcd.kill("SIGKILL");
    // Runs before the private folder's listener, which ends the process.
    const events = ["exit", "SIGINT", "SIGTERM", "SIGHUP"] as const;
    for (const event of events) process.prependOnceListener(event as "exit", stop);
    let log = "";
    etcd.stderr.on("data", (text) => {
      log = `${log}${text}`.slice(-4000);
    });
    try {
      let keys: string | undefined;
      const query = [
        `--endpoints=${clientUrl}`,
        "--command-timeout=20s",
        "get",
        "/registry/",
        "--prefix",
        "--keys-only",
      ];
      await tryUntil(async () => {
        if (etcd.exitCode === null && etcd.signalCode === null) keys = (await run("etcdctl", ...query)).stdout;
      }, startSeconds);
      if (keys === undefined) throw new Error(`etcd does not start with the snapshot: ${lastLine(log)}`);
      return count(keys);
    } finally {
      stop();
      await ended;
      for (const event of events) process.off(event, stop);
    }
  });
}

function count(keys: string): DrillResult {
  const kinds = new Map<string, number>();
  for (const [, kind = ""] of keys.matchAll(/^\/registry\/([^/\n]+)/gm)) kinds.set(kind, (kinds.get(kind) ?? 0) + 1);
  if (!kinds.has("namespaces")) throw new Error("the snapshot contains no namespace of Kubernetes");
  return { objects: [...kinds.values()].reduce((sum, each) => sum + each), kinds: Object.fromEntries(kinds) };
}

function lastLine(text = ""): string {
  return text.trim().split("\n").at(-1) ?? "";
}
