import { printable } from "../../config/printable.ts";
import { UsageError } from "./arguments.ts";
import { PromptSession } from "./prompt-session.ts";

/** Asks one question, and returns the typed line. */
export type Ask = (text: string, isSecret?: boolean) => Promise<string>;

export interface Dialog {
  /** Undefined without a terminal, and with `--yes`. */
  ask?: Ask;
  tell(line: string): void;
}

/** Runs `work` with the terminal. @throws UsageError if the user ends the input */
export async function withDialog<T>(asks: boolean, work: (dialog: Dialog) => Promise<T>, what = "init"): Promise<T> {
  const tell = (line: string) => void process.stderr.write(`${printable(line)}\n`);
  if (!asks) return work({ tell });
  const session = new PromptSession();
  const ask: Ask = async (text, isSecret) => {
    const answer = await session.ask(text, isSecret);
    if (answer === undefined) throw new UsageError(`${what} was cancelled; nothing was written`);
    return answer;
  };
  try {
    return await work({ ask, tell });
  } finally {
    session.close();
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
