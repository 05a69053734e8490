import { type ChildProcess, spawn } from "node:child_process";
import type { Properties } from "../protocol/properties.ts";

export type CommandRunner = ReturnType<typeof commandRunner>;

/**
 * Runs commands like the real provider, and tracks running ones.
 * @param env environment variables of the provider's process
 */
export function commandRunner(env: NodeJS.ProcessEnv) {
  const running = new Set<ChildProcess>();
  return {
    /**
     * Runs a command, and returns its output without the trailing line break.
     * @param inputs of the resource: environment, stdin, dir, interpreter
     * @param timeoutSeconds 0 for none
     * @throws Error with the provider's message if the command fails
     */
    run(command: string, inputs: Properties, timeoutSeconds: number): Promise<{ stdout: string; stderr: string }> {
      const [program, ...args] = inputs.interpreter?.length > 0 ? inputs.interpreter : ["/bin/sh", "-c"];
      const child = spawn(program, [...args, command], {
        cwd: inputs.dir,
        env: { ...env, ...inputs.environment },
        timeout: timeoutSeconds > 0 ? timeoutSeconds * 1000 : undefined,
        killSignal: "SIGKILL",
        // Ctrl-C in a terminal does not reach the real provider.
        detached: true,
      });
      running.add(child);
      // A command can exit before its input is written.
      child.stdin.on("error", () => {});
      child.stdin.end(inputs.stdin ?? "");
      const output = { stdout: "", stderr: "" };
      let both = "";
      for (const name of ["stdout", "stderr"] as const) {
        child[name].setEncoding("utf8").on("data", (text: string) => {
          output[name] += text;
          both += text;
        });
      }
      return new Promise((resolve, reject) => {
        const fail = (reason: string) => reject(new Error(`${reason}: running ${JSON.stringify(command)}:\n${both}`));
        child.on("error", (error) => fail(error.message));
        child.on("close", (code, signal) => {
          running.delete(child);
          if (code !== 0) fail(signal ? `signal: ${signal}` : `exit status ${code}`);
          else resolve({ stdout: withoutBreak(output.stdout), stderr: withoutBreak(output.stderr) });
        });
      });
    },
    /** Terminates all running commands. */
    close() {
      for (const child of running) child.kill("SIGKILL");
    },
  };
}

function withoutBreak(text: string): string {
  return text.replace(/\n$/, "");
}
