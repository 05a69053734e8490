import { spawn } from "node:child_process";
import { once } from "node:events";

/**
 * Runs the user's command for a host in a shell, and returns its exit code. It has no time limit, because an interrupted
 * update can break the host. The host's name and address are variables, so the shell does not parse them.
 * @param isJson whether standard output is reserved for the result
 * @throws Error if a signal ends it
 */
export async function runHostCommand(line: string, host: string, address: string, isJson: boolean): Promise<number> {
  const child = spawn("/bin/sh", ["-c", line], {
    env: { ...process.env, ORRERY_HOST: host, ORRERY_HOST_ADDRESS: address },
    stdio: ["inherit", isJson ? process.stderr : "inherit", "inherit"],
  });
  const [code, signal] = await once(child, "exit");
  if (code === null) throw new Error(`the command for ${host} was ended by ${signal}`);
  return code;
}
