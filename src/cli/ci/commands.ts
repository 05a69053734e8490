/** Runs the Orrery commands of a step. Each gets its own process, because commands change the directory and the environment. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { constants } from "node:os";
import { stepVariable } from "../../model/ci-step.ts";

export interface Result {
  code: number;
  /** Standard output, which the log has too. */
  text: string;
}

export class Commands {
  private readonly cancellation = new AbortController();
  private readonly flags: string[];

  constructor({ lab, folder }: { lab: boolean; folder?: string }) {
    this.flags = [...(lab ? ["--lab"] : []), ...(folder === undefined ? [] : ["--folder", folder])];
    // The runner only signals the step's process.
    for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(signal, () => this.cancellation.abort());
  }

  get isCancelled(): boolean {
    return this.cancellation.signal.aborted;
  }

  /** After a cancellation, waits until the command has finished its current operations, and starts no other. */
  async run(command: string, ...words: string[]): Promise<Result> {
    if (this.isCancelled) return { code: 130, text: "" };
    const args = [...process.execArgv, process.argv[1] as string, command, ...this.flags, ...words];
    const env = { ...process.env, [stepVariable]: command };
    const child = spawn(process.execPath, args, { env, stdio: ["ignore", "pipe", "inherit"] });
    const stop = () => child.kill("SIGTERM");
    this.cancellation.signal.addEventListener("abort", stop);
    let text = "";
    child.stdout.setEncoding("utf8").on("data", (part: string) => {
      text += part;
      process.stdout.write(part);
    });
    const [code, signal] = (await once(child, "close")) as [number | null, NodeJS.Signals];
    this.cancellation.signal.removeEventListener("abort", stop);
    return { code: code ?? 128 + constants.signals[signal], text };
  }
}
