import { createInterface } from "node:readline";
import { printable } from "../../config/printable.ts";

/** Lines that arrive within this time were pasted together, such as those of a certificate. */
const pasteMs = 200;

/** Asks for a value without showing it. Returns an empty text if the user skips it. Ctrl-C ends the process. */
export function askSecret(
  question: string,
  input: NodeJS.ReadableStream = process.stdin,
  output: NodeJS.WritableStream = process.stderr,
): Promise<string> {
  const reader = createInterface({ input, terminal: true, historySize: 0 });
  output.write(`${printable(question)}\n  value (hidden; Enter skips it): `);
  const lines: string[] = [];
  let timer: NodeJS.Timeout | undefined;
  reader.on("line", (line) => {
    lines.push(line);
    clearTimeout(timer);
    timer = setTimeout(() => reader.line === "" && reader.close(), pasteMs);
  });
  reader.on("SIGINT", () => {
    reader.close();
    process.exit(130);
  });
  return new Promise((resolve) =>
    reader.once("close", () => {
      clearTimeout(timer);
      output.write("\n");
      resolve(lines.join("\n").trim());
    }),
  );
}
