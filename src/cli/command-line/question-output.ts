import { openSync } from "node:fs";
import { WriteStream } from "node:tty";

let device: WriteStream | undefined;

/**
 * Returns where the user sees a question: standard error, so that standard output can be JSON, or the terminal device if
 * standard error is redirected.
 */
export function questionOutput(): NodeJS.WriteStream {
  if (process.stderr.isTTY || !process.stdin.isTTY) return process.stderr;
  try {
    device ??= new WriteStream(openSync("/dev/tty", "w"));
    return device;
  } catch {
    // The process has no controlling terminal.
    return process.stderr;
  }
}
