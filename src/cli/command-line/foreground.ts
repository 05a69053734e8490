import { spawn } from "node:child_process";
import { once } from "node:events";
import { constants } from "node:os";
import { UsageError } from "./arguments.ts";

/** Runs a program with this process's terminal, and returns its exit code. */
export async function runInForeground(
  program: string,
  args: string[],
  cwd: string,
  env: NodeJS.ProcessEnv,
): Promise<number> {
  const child = spawn(program, args, { cwd, stdio: "inherit", env });
  // A terminal also sends Ctrl-C and Ctrl-\ to the program.
  for (const signal of ["SIGINT", "SIGQUIT"]) process.on(signal, () => {});
  process.on("SIGTERM", () => child.kill());
  const [code, signal] = await once(child, "close").catch(({ code }: NodeJS.ErrnoException) => {
    throw new UsageError(`cannot run ${program}: ${code === "ENOENT" ? "it is not on the PATH" : code}`);
  });
  return code ?? 128 + constants.signals[signal as NodeJS.Signals];
}
