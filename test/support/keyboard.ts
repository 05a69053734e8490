import { PassThrough } from "node:stream";
import { stripVTControlCharacters } from "node:util";

/** Keys to press, or what happens instead. */
export type Answer = string | ((input: PassThrough) => void);

/** Runs `work` as if standard input and standard error were a terminal. The input ends when no answer is left. */
export async function withKeyboard<T>(answers: Answer[], work: () => Promise<T>, isTTY = true) {
  const input = Object.assign(new PassThrough(), { isTTY });
  const stdin = Object.getOwnPropertyDescriptor(process, "stdin") ?? {};
  const stderr = { write: process.stderr.write, isTTY: process.stderr.isTTY };
  const signals = (["SIGINT", "SIGTERM", "SIGHUP"] as const).map((name) => ({ name, old: process.listeners(name) }));
  const left = [...answers];
  let screen = "";
  const write = (text: string) => {
    screen += stripVTControlCharacters(text);
    // Inquirer erases its line before it draws the same question again.
    if (!/: $|^\? /.test(stripVTControlCharacters(text)) || text.includes("\x1b[2K")) return true;
    const answer = left.shift() ?? (() => input.end());
    setImmediate(() => (typeof answer === "string" ? input.write(answer) : answer(input)));
    return true;
  };
  Object.defineProperty(process, "stdin", { value: input, configurable: true });
  Object.assign(process.stderr, { write, isTTY });
  try {
    return { result: await work(), screen };
  } finally {
    Object.defineProperty(process, "stdin", stdin);
    Object.assign(process.stderr, stderr);
    // `openTerminal` keeps its listeners until the process ends.
    for (const { name, old } of signals) {
      for (const listener of process.listeners(name)) if (!old.includes(listener)) process.off(name, listener);
    }
  }
}
