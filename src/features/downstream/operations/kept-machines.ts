/**
 * Checks a "kept" downstream machine in full, and unblocks its deletion if that is safe. A loop in the management cluster
 * (`last-copy.sh`) keeps each machine that may hold the only copy of a volume.
 */
import { downstreamCli } from "../../../config/command-name.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import { observe } from "../../../model/observation.ts";
import { type Kubectl, listObjects } from "../../../operations/clients/kubectl.ts";
import type { WorkloadObject } from "../../../operations/clients/objects.ts";
import { volumeLoss } from "../../../operations/guards/volume-loss.ts";
import { lastCopyHook, type Machine, machineEntry } from "../../../operations/managed/machines.ts";
import { readDownstreamVolumes } from "./machine-loss.ts";
import { patchMachine } from "./patch-machine.ts";

/**
 * Unblocks the deletion of each kept machine that loses no data, and returns why the others stay blocked. Sends no
 * request if no machine is kept.
 * @param machines all machines of one cluster
 */
export async function releaseKeptMachines(kubectl: Kubectl, machines: readonly Machine[]): Promise<string[]> {
  const kept = machines.filter(({ isKept }) => isKept);
  const cluster = kept[0]?.cluster;
  if (!cluster) return [];
  const setting = await readLoopSettings(kubectl, cluster);
  const open = kept.filter(({ name }) => !setting("ALLOWED").includes(name));
  const seen = await observe(() => readDownstreamVolumes(kubectl, cluster));
  // If the cluster is unreachable, release nothing: it may be running, and only this computer may lack a route to it.
  if (!seen.isKnown) return open.map(({ name }) => `cannot check the volumes of the machine ${name}: ${seen.reason}`);
  const leaving = machines.flatMap(({ deleting, node }) => (deleting && node) || []);
  const refusals: string[] = [];
  for (const machine of open) {
    const { name, node = name } = machine;
    const loss = volumeLoss(seen, { node, leaving, trustedVolumeDrivers: setting("TRUSTED") });
    const hints = `for its volumes, use \`${downstreamCli("kubectl", cluster)}\`; to delete it with all its data, set \`allowDataLoss: [${machineEntry(cluster, name)}]\``;
    if (loss) refusals.push(`\`up\` will not release the machine ${name} for deletion: ${loss}; ${hints}`);
    else await patchMachine(kubectl, machine, { annotations: { [lastCopyHook]: null } });
  }
  return refusals;
}

/** Reads the settings from the loop's environment variables, which are the deployed ones even if Git delivers them. */
async function readLoopSettings(kubectl: Kubectl, cluster: string): Promise<(variable: string) => string[]> {
  const all = await listObjects<WorkloadObject>(kubectl, "deployments", `--namespace=${cluster}`);
  const loop = all.find(({ metadata }) => metadata.name === `${cluster}-machines`);
  const env = (valueAt(loop, ["spec", "template", "spec", "containers", 0, "env"]) ?? []) as Record<string, string>[];
  return (variable) => env.find(({ name }) => name === variable)?.value?.split(" ") ?? [];
}
