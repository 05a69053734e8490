/**
 * Asks a series of questions with Inquirer. On its own, Inquirer discards what was typed or pasted before a question,
 * and lets the terminal show it, even a secret. A session therefore keeps all keys, and gives each question one line.
 */
import { PassThrough } from "node:stream";
import { setImmediate as nextTurn } from "node:timers/promises";
import { printable } from "../../config/printable.ts";

type Keyboard = NodeJS.ReadableStream & Partial<Pick<NodeJS.ReadStream, "setRawMode" | "readableEnded">>;

const ctrlC = "\x03";

export class PromptSession {
  /** Whether the user has pressed Ctrl-C during a question. Between questions, it ends the process. */
  isInterrupted = false;
  private readonly input: Keyboard;
  private readonly output: NodeJS.WritableStream;
  private readonly decoder = new TextDecoder();
  /** Keys that no question has read yet. */
  private unread = "";
  private isAsking = false;
  /** Input of the question that waits for its line. */
  private reader: PassThrough | undefined;

  /** Takes the keyboard until `close`. Questions go to standard error, so that standard output can be JSON. */
  constructor(input: Keyboard = process.stdin, output: NodeJS.WritableStream = process.stderr) {
    this.input = input;
    this.output = output;
    input.setRawMode?.(true);
    input.on("data", this.receive).on("end", this.forward).resume();
  }

  get hasUnreadKeys(): boolean {
    return this.unread !== "";
  }

  /** Returns the typed line; undefined after Ctrl-C, and at the end of the input. */
  async ask(text: string, isSecret = false): Promise<string | undefined> {
    this.isAsking = true;
    const { default: prompt } = await (isSecret ? import("@inquirer/password") : import("@inquirer/input"));
    const setRawMode = (isRaw: boolean): unknown => this.input.setRawMode?.(isRaw);
    const reader = Object.assign(new PassThrough(), { isTTY: true, setRawMode });
    const question = { message: printable(text).trimEnd(), toggleMask: false };
    // The width is that of the terminal, whichever stream the session writes to.
    const output = Object.assign(new PassThrough({ encoding: "utf8" }), { columns: process.stderr.columns });
    output.on("data", (chunk: string) => this.output.write(chunk));
    try {
      const [answer] = await Promise.all([prompt(question, { input: reader, output }), this.connect(reader)]);
      return answer;
    } catch (error) {
      if (error instanceof Error && error.name === "ExitPromptError") return undefined;
      throw error;
    } finally {
      this.reader = undefined;
      this.isAsking = false;
      setRawMode(true);
    }
  }

  close(): void {
    this.input.off("data", this.receive).off("end", this.forward).pause();
    this.input.setRawMode?.(false);
  }

  private async connect(reader: PassThrough): Promise<void> {
    // Inquirer ignores the keys that arrive in its first turn of the event loop.
    await nextTurn();
    this.reader = reader;
    this.forward();
  }

  private readonly receive = (chunk: Buffer | string): void => {
    const keys = typeof chunk === "string" ? chunk : this.decoder.decode(chunk, { stream: true });
    this.isInterrupted ||= keys.includes(ctrlC);
    if (this.isInterrupted && !this.isAsking) {
      this.close();
      process.exit(130);
    }
    this.unread += keys;
    this.forward();
  };

  private readonly forward = (): void => {
    const { reader } = this;
    if (!reader) return;
    const [keys = "", lineEnd] = /^[^\r\n]*(\r\n?|\n)?/.exec(this.unread) ?? [];
    this.unread = this.unread.slice(keys.length);
    reader.write(keys);
    if (lineEnd) this.reader = undefined;
    else if (this.input.readableEnded) reader.end();
  };
}
