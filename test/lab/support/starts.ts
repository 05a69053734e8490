import type { ChildProcess } from "node:child_process";
import { subscribe, unsubscribe } from "node:diagnostics_channel";

/** Returns the commands of the Pulumi CLI that this process starts during `work`, such as `stack export`. */
export async function startsDuring(work: () => Promise<unknown>): Promise<string[]> {
  const children: ChildProcess[] = [];
  const record = (message: unknown) => void children.push((message as { process: ChildProcess }).process);
  subscribe("child_process", record);
  try {
    await work();
  } finally {
    unsubscribe("child_process", record);
  }
  return children
    .filter(({ spawnfile }) => spawnfile === "pulumi")
    .map(({ spawnargs: [, command = "", next] }) => (command === "stack" ? `stack ${next}` : command));
}
