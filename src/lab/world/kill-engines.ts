import { readdirSync, readFileSync } from "node:fs";

/** Kills all Pulumi engines that this process has started, with their providers. Returns whether there were any. */
export function killEngines(): boolean {
  const engines = childrenOf("self").filter((child) =>
    readFileSync(`/proc/${child}/comm`, "utf8").startsWith("pulumi"),
  );
  // Kills providers as well, because they would finish their current operation.
  for (const child of [...engines.flatMap(childrenOf), ...engines]) process.kill(Number(child), "SIGKILL");
  return engines.length > 0;
}

export function childrenOf(process: string): string[] {
  return readdirSync(`/proc/${process}/task`).flatMap((task) =>
    readFileSync(`/proc/${process}/task/${task}/children`, "utf8").split(" ").filter(Boolean),
  );
}
