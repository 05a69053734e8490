import { createInterface } from "node:readline";
import { Writable } from "node:stream";
import { printable } from "../../config/printable.ts";
import { UsageError } from "./arguments.ts";

/** Asks one question, and returns the typed line. */
export type Ask = (text: string, isSecret?: boolean) => Promise<string>;

export interface Dialog {
  /** Undefined without a terminal, and with `--yes`. */
  ask?: Ask;
  tell(line: string): void;
}

/** Runs `work` with the terminal. @throws UsageError if the user ends the input */
export async function withDialog<T>(asks: boolean, work: (dialog: Dialog) => Promise<T>): Promise<T> {
  const tell = (line: string) => void process.stderr.write(`${printable(line)}\n`);
  if (!asks) return work({ tell });
  // Hides secrets, and all lines that are typed before their question.
  let isHidden = true;
  const output = new Writable({
    write(chunk, _encoding, done) {
      if (!isHidden) process.stderr.write(chunk);
      done();
    },
  });
  Object.assign(output, { columns: process.stderr.columns });
  const prompt = createInterface({ input: process.stdin, output, terminal: true, historySize: 0 });
  // Unlike `question`, this keeps lines that were pasted before their question.
  const lines = prompt[Symbol.asyncIterator]();
  let isClosed = false;
  prompt.on("close", () => (isClosed = true));
  prompt.on("line", () => (isHidden = true));
  let isAsking = false;
  prompt.on("SIGINT", () => {
    prompt.close();
    if (!isAsking) process.exit(130);
  });
  const ask: Ask = async (text, isSecret = false) => {
    [isAsking, isHidden] = [true, isSecret];
    if (isSecret) process.stderr.write(printable(text));
    prompt.setPrompt(printable(text));
    if (!isClosed) prompt.prompt(true);
    const { done, value } = await lines.next();
    if (isSecret || !isHidden) process.stderr.write("\n");
    [isAsking, isHidden] = [false, true];
    if (done) throw new UsageError("init was cancelled; nothing was written");
    return value;
  };
  try {
    return await work({ ask, tell });
  } finally {
    prompt.close();
  }
}

/** Asks for yes or no. Returns false if it cannot ask. */
export async function agrees({ ask }: Dialog, question: string, fallback: "yes" | "no"): Promise<boolean> {
  if (!ask) return false;
  let answer = "";
  while (!/^(y|yes|n|no)$/i.test(answer))
    answer = (await ask(`${question} (yes or no) [${fallback}]: `)).trim() || fallback;
  return /^y/i.test(answer);
}
