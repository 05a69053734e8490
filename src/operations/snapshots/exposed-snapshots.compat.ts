/**
 * Warns about etcd snapshots that an earlier version of Orrery has encrypted with the "public password": the same one
 * for all clusters, which anyone can compute.
 */
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { orrery } from "../../config/command-name.ts";
import { observe } from "../../model/observation.ts";
import { hasPublicPassword } from "./snapshot-file.ts";

/** @param subject the files, as the object of a sentence */
export function exposedWarning(stack: string, subject: string): string {
  return (
    `anyone can decrypt ${subject}, because an earlier version of Orrery used the same password for all clusters; ` +
    `run ${orrery(`backup ${stack}`)}, then delete these snapshots and their copies, such as artifacts of CI`
  );
}

/**
 * Returns a warning if the folder has such snapshots of a cluster, or if they can be on other machines.
 * @param isInState whether the last `up` used the public password
 */
export async function exposedWarnings(
  { stack, cluster }: { stack: string; cluster: string },
  folder: string,
  isInState = false,
): Promise<string[]> {
  const own = new RegExp(`^(${cluster}-talos-v|${stack}-\\d{8}T).*\\.db\\.enc$`);
  const exposed: string[] = [];
  for (const name of existsSync(folder) ? readdirSync(folder).sort() : []) {
    if (!own.test(name)) continue;
    // A file that cannot be read must not stop a deployment.
    const seen = await observe(() => hasPublicPassword(join(folder, name)));
    if (seen.isKnown && seen.value) exposed.push(name);
  }
  if (exposed.length > 0) return [exposedWarning(stack, `${exposed.join(", ")} in .orrery/snapshots`)];
  return isInState ? [exposedWarning(stack, `the etcd snapshots from earlier upgrades of ${cluster}, if any`)] : [];
}
