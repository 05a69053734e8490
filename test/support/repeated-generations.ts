/** Every preview and every `up` generates the same machine configurations again, and `talosctl` is slow to start. */
import type { ChildProcess } from "node:child_process";
import { readFileSync } from "node:fs";
import { sha256 } from "../../src/util/checksums.ts";
import { processOf } from "./processes.ts";

const results = new Map<string, { stdout: string; isConfirmed: boolean }>();
const mostResults = 200;

/**
 * Starts `talosctl`, unless it has printed the same configuration twice for the same inputs. After only one run, a
 * random value in the configuration would stay hidden from tests that expect no changes.
 */
export function generateOrRepeat(program: string, args: readonly string[], start: () => ChildProcess): ChildProcess {
  if (!/^gen config .* --with-secrets \/.* --output - /.test(args.join(" "))) return start();
  // The secrets and the patches are in a new temporary folder each time.
  const inputs = args.map((arg) => (/^@?\//.test(arg) ? readFileSync(arg.replace(/^@/, ""), "utf8") : arg));
  const key = sha256(JSON.stringify([program, inputs]));
  const last = results.get(key);
  if (last?.isConfirmed) return processOf({ code: 0, stdout: last.stdout, stderr: "" });

  const child = start();
  const chunks: Buffer[] = [];
  child.stdout?.on("data", (chunk: Buffer) => chunks.push(chunk));
  return child.on("close", (code) => {
    if (code !== 0) return;
    if (results.size >= mostResults) results.clear();
    const stdout = Buffer.concat(chunks).toString();
    results.set(key, { stdout, isConfirmed: stdout === last?.stdout });
  });
}
