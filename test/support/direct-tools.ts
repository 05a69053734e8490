/**
 * Sends calls of `talosctl` and `kubectl` to a running lab from this process. Starting the lab's shell client takes
 * longer than the call itself; `test/lab/parts/tools` tests the client.
 */
import childProcess, { type ChildProcess, type SpawnOptions } from "node:child_process";
import { EventEmitter } from "node:events";
import { connect } from "node:net";
import { PassThrough } from "node:stream";
import { isOffline } from "../../src/lab/tools/offline.js";
import { replaceTools } from "./processes.ts";
import { generateOrRepeat } from "./repeated-generations.ts";

// The original function, which `replaceTools` does not change.
const { spawn } = childProcess;

const labAddress = /^([^/:]+):(\d+)\/(.+)$/;

replaceTools((program, args, options) => {
  const [, host, port, key] = labAddress.exec(options.env?.ORRERY_LAB ?? "") ?? [];
  const start = () => spawn(program, args, options);
  if (!host || !key || (program === "talosctl" && isOffline([...args]))) return start();
  // A path names the real talosctl of a release.
  if (program.includes("/")) return options.signal?.aborted ? start() : generateOrRepeat(program, args, start);
  return callLab({ host, port: Number(port) }, [key, program, process.cwd()], args, options);
}, /(^|\/)talosctl$|^kubectl$/);

/** Sends one command, like `src/lab/tools/client.sh`. */
function callLab(
  address: { host: string; port: number },
  caller: string[],
  args: readonly string[],
  { env = {}, signal }: SpawnOptions,
): ChildProcess {
  const stdout = new PassThrough();
  const stderr = new PassThrough();
  const socket = connect(address);
  const child = Object.assign(new EventEmitter(), {
    stdout,
    stderr,
    kill() {
      socket.destroy();
      return true;
    },
  });
  const variables = [env.HOME, env.KUBECONFIG, env.TALOSCONFIG, env.ORRERY_TALOS_VERSION].map((value) => value ?? "");
  const fields = [...caller, ...variables, ...args];
  socket.write([fields.length, ...fields, ""].join("\0"));

  const chunks: Buffer[] = [];
  let failure: Error | undefined;
  socket.on("data", (chunk) => chunks.push(chunk));
  socket.on("error", (error) => {
    failure = error;
  });
  socket.on("close", () => {
    signal?.removeEventListener("abort", abort);
    const response = Buffer.concat(chunks);
    const end = response.indexOf("\n");
    const [code, errors] = response.toString("utf8", 0, Math.max(end, 0)).split(" ").map(Number);
    const output = end + 1 + (errors ?? 0);
    stderr.end(
      end < 0 ? `${caller[1]}: the lab does not answer: ${failure?.message}\n` : response.subarray(end + 1, output),
    );
    stdout.end(response.subarray(output));
    let open = 2;
    for (const stream of [stdout, stderr]) {
      stream.once("end", () => {
        open -= 1;
        if (open === 0) child.emit("close", end < 0 ? 125 : code);
      });
    }
  });

  const abort = () => {
    socket.destroy();
    child.emit("error", signal?.reason);
  };
  if (signal?.aborted) queueMicrotask(abort);
  else signal?.addEventListener("abort", abort, { once: true });
  return child as unknown as ChildProcess;
}
