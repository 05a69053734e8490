/** Decides about the machines whose deletion the loop in the management cluster has stopped, because it cannot judge them. */
import { downstreamCli } from "../../config/command-name.ts";
import { valueAt } from "../../config/schema-tree.ts";
import { type Kubectl, listObjects } from "../clients/kubectl.ts";
import type { WorkloadObject } from "../clients/objects.ts";
import { volumeLoss } from "../guards/volume-loss.ts";
import { observe } from "../picture/observation.ts";
import { readDownstreamVolumes } from "./machine-loss.ts";
import { lastCopyHook, type Machine, machineEntry, patchMachine } from "./machines.ts";

/**
 * Releases each kept machine that has no last copy, and returns why the others stay. Without one, it sends no request.
 * @param machines all machines of one cluster
 */
export async function releaseKeptMachines(kubectl: Kubectl, machines: readonly Machine[]): Promise<string[]> {
  const kept = machines.filter(({ isKept }) => isKept);
  const cluster = kept[0]?.cluster;
  if (!cluster) return [];
  const setting = await readLoopSettings(kubectl, cluster);
  const open = kept.filter(({ name }) => !setting("ALLOWED").includes(name));
  const seen = await observe(() => readDownstreamVolumes(kubectl, cluster));
  // The loop can have a route to the cluster that this computer lacks, so silence releases nothing here.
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

/** The variables of the loop have the settings that are in force, even when Git delivers them. */
async function readLoopSettings(kubectl: Kubectl, cluster: string): Promise<(variable: string) => string[]> {
  const all = await listObjects<WorkloadObject>(kubectl, "deployments", `--namespace=${cluster}`);
  const loop = all.find(({ metadata }) => metadata.name === `${cluster}-machines`);
  const env = (valueAt(loop, ["spec", "template", "spec", "containers", 0, "env"]) ?? []) as Record<string, string>[];
  return (variable) => env.find(({ name }) => name === variable)?.value?.split(" ") ?? [];
}
