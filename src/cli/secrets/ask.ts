import { setTimeout as sleep } from "node:timers/promises";
import { printable } from "../../config/printable.ts";
import { PromptSession } from "../command-line/prompt-session.ts";

/** Lines that arrive within this time were pasted together, such as those of a certificate. */
const pasteMs = 200;

/** Asks for a value without showing it. Returns an empty text if the user skips it. Ctrl-C ends the process. */
export async function askSecret(
  question: string,
  input: NodeJS.ReadableStream = process.stdin,
  output: NodeJS.WritableStream = process.stderr,
): Promise<string> {
  const session = new PromptSession(input, output);
  output.write(`${printable(question)}\n`);
  const lines: string[] = [];
  try {
    do {
      const line = await session.ask(lines.length === 0 ? "value (Enter skips it):" : "next line:", true);
      if (line === undefined) break;
      lines.push(line);
      if (!session.hasUnreadKeys) await sleep(pasteMs);
    } while (session.hasUnreadKeys);
  } finally {
    session.close();
  }
  if (session.isInterrupted) process.exit(130);
  return lines.join("\n").trim();
}
