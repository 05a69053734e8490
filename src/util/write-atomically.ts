import { chmodSync, mkdirSync, statSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname } from "node:path";

const ownerWrites = 0o200;
const signals = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
let release: NodeJS.Immediate | undefined;

/**
 * Writes a file so that other processes see all of its new content, or none of it. A symbolic link is followed, not
 * replaced.
 * @param mode applies from the first byte, regardless of the umask. @default that of the existing file, or the usual
 * one
 * @param fsync can be false for a file that does not have to survive a power failure
 */
export function writeAtomically(path: string, content: Buffer | string, mode?: number, { fsync = true } = {}): void {
  // Loaded on demand, because `--help` imports this file too.
  const writeFileAtomic: typeof import("write-file-atomic") = createRequire(import.meta.url)("write-file-atomic");
  mkdirSync(dirname(path), { recursive: true });
  // This callback writes the content itself. The library ignores a short write, so on a full disk it would replace the
  // file with a part of the content.
  const tmpfileCreated = (temporary: string): void => {
    // The temporary file has the target's mode, which can be read-only. The library restores that mode afterwards.
    const created = statSync(temporary).mode;
    if (!(created & ownerWrites)) chmodSync(temporary, created | ownerWrites);
    writeFileSync(temporary, content);
  };
  holdSignals();
  writeFileAtomic.sync(path, "", { mode, fsync, tmpfileCreated });
}

/**
 * Keeps a signal that arrives during a write from being lost. The library only listens for signals during a write, and
 * Node.js drops a signal whose listeners are gone before the event loop delivers it. These listeners stay until then,
 * and end the process unless another listener has been added.
 */
function holdSignals(): void {
  const held = signals.filter((signal) => process.listenerCount(signal) === 0);
  for (const signal of held) process.on(signal, resend);
  clearImmediate(release);
  // Only the second callback is certain to follow a poll for signals.
  release = setImmediate(() => {
    release = setImmediate(stopHolding);
  });
}

function stopHolding(): void {
  for (const signal of signals) process.off(signal, resend);
}

function resend(signal: NodeJS.Signals): void {
  stopHolding();
  if (process.listenerCount(signal) === 0) process.kill(process.pid, signal);
}
