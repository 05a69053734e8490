import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/**
 * Creates a home folder for Pulumi without log files, and returns its path. They contain all properties of all
 * resources, take up to half of the engine's time, and fill the user's home folder. The engine continues if it cannot
 * create the folder for them.
 * @param hasLogs keeps the log files
 */
export function createPulumiHome(folder: string, hasLogs = false): string {
  const home = join(folder, "pulumi");
  mkdirSync(home, { recursive: true });
  if (!hasLogs) writeFileSync(join(home, "logs"), "");
  return home;
}
