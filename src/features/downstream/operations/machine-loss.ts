/**
 * The guard for the last copy of a volume, for machines that Cluster API deletes.
 * Source: github.com/siderolabs/cluster-api-control-plane-provider-talos: controllers/scale.go (deletes the node of a
 * control plane without waiting for its drain); longhorn.io/docs, "Settings": node drain policy.
 */

import { cli, downstreamCli } from "../../../config/command-name.ts";
import { hintedStack } from "../../../config/hint-context.ts";
import { rolloutSetting } from "../../../config/rollout.ts";
import { textsOf } from "../../../model/findings.ts";
import { explained } from "../../../model/message.ts";
import type { Observation } from "../../../model/observation.ts";
import { allowed, refused, unknown, type Verdict } from "../../../model/verdict.ts";
import { resourceTypes } from "../../../operations/clients/custom-objects.ts";
import type { Kubectl } from "../../../operations/clients/kubectl.ts";
import { volumeLoss } from "../../../operations/guards/volume-loss.ts";
import { reachDownstream } from "../../../operations/managed/downstream-cluster.ts";
import { deleteAnnotation, type Machine, machineEntry } from "../../../operations/managed/machines.ts";
import { readDrainPolicy } from "../../../operations/observed/storage/longhorn-drain.ts";
import { type NodeVolumes, readVolumeCopies } from "../../../operations/observed/storage/volume-copies.ts";
import { longhornDriver } from "../../../operations/observed/storage/volume-longhorn.ts";
import { type Holding, lastResort, type VolumeCopies } from "../../../operations/observed/storage/volume-types.ts";
import { strandedByDeletions } from "./stranded-machines.ts";

/** Machines that a change deletes with their disks. */
export interface MachineDeletion {
  machines: Machine[];
  /** Number of these that get no successor. Cluster API chooses them. @default all are replaced, one at a time */
  surplus?: number;
  cause: string;
}

export interface LossSettings {
  /**
   * With false, volumes that this computer cannot read are checked by the loop in the management cluster instead.
   * @default true
   */
  requireReady?: boolean;
  /** @default none */
  allowDataLoss?: readonly string[];
  /** @default none */
  trustedVolumeDrivers?: readonly string[];
}

export interface DownstreamVolumes extends NodeVolumes {
  /** Whether Longhorn blocks the drain of a node with a last replica. */
  blocksDrains: boolean;
}

export async function readDownstreamVolumes(management: Kubectl, cluster: string): Promise<DownstreamVolumes> {
  const { kubectl } = await reachDownstream(management, cluster);
  return explained("its Kubernetes API", readVolumes(kubectl));
}

async function readVolumes(kubectl: Kubectl): Promise<DownstreamVolumes> {
  const copies = await readVolumeCopies(kubectl);
  if (!copies.holdings.some(({ driver }) => driver === longhornDriver)) return { ...copies, blocksDrains: false };
  return { ...copies, blocksDrains: (await readDrainPolicy(kubectl)).startsWith("block-") };
}

export function describeMachineDeletion(cluster: string, { machines, surplus, cause }: MachineDeletion): string {
  const verb = surplus === undefined ? "replaces machines, one at a time" : "deletes machines";
  const part = surplus !== undefined && surplus < machines.length ? `${surplus} of ` : "";
  return `the cluster ${cluster} ${verb}: ${part}${namesOf(machines)} (${cause})`;
}

/** @param read is only called if one of the machines has been a node, because no other can have volumes */
export async function machineDeletionVerdict(
  cluster: string,
  deletions: readonly MachineDeletion[],
  read: () => Promise<Observation<DownstreamVolumes>>,
  { allowDataLoss = [], trustedVolumeDrivers, requireReady = true }: LossSettings,
): Promise<Verdict> {
  if (nodesOf(deletions).length === 0) return allowed;
  const seen = await read();
  const entryOf = ({ name }: Machine): string => machineEntry(cluster, name);
  const losses = lossesOf(deletions, seen, trustedVolumeDrivers);
  const open = [...losses.keys()].filter((machine) => !allowDataLoss.includes(entryOf(machine)));
  const reasons = (machines: Machine[]): string =>
    seen.isKnown
      ? machines.map((machine) => `${machine.name}: ${losses.get(machine)}`).join("; ")
      : `cannot check which volumes are on ${namesOf(machines)} (${seen.reason})`;
  // Cluster API still reaches a cluster with a ready machine, so only this computer lacks the route.
  const canDelegate = open.every(({ hasLastCopyHook }) => hasLastCopyHook) && open.some(({ ready }) => ready);
  if (!seen.isKnown && canDelegate && !requireReady) {
    const text = `${reasons(open)}; the Deployment ${cluster}-machines checks them instead, and keeps a machine with the only copy of a volume`;
    return {
      kind: "overridden",
      setting: "rollout.requireReady",
      text,
      ...(losses.size > open.length && { losesData: true }),
    };
  }
  if (open.length > 0) {
    const concerned = deletions.filter(({ machines }) => machines.some((machine) => open.includes(machine)));
    const causes = [...new Set(concerned.map(({ cause }) => cause))].join("; ");
    const text = [
      `\`up\` will not delete machines of the cluster ${cluster} (${causes}): ${reasons(open)}`,
      ...(seen.isKnown ? hintsFor(cluster, concerned) : silenceHints(canDelegate)),
      `to delete the machines with all their data, set \`allowDataLoss: [${open.map(entryOf).join(", ")}]\``,
    ].join("; ");
    return seen.isKnown ? refused(text) : unknown(text);
  }
  const stranded = seen.isKnown
    ? textsOf(strandedByDeletions(seen.value, deletions, trustedVolumeDrivers), "refusal")
    : [];
  if (stranded.length > 0) {
    const causes = [...new Set(deletions.map(({ cause }) => cause))].join("; ");
    const start = `\`up\` will not delete machines of the cluster ${cluster} (${causes}): `;
    return refused(start + [...stranded, ...hintsFor(cluster, deletions)].join("; "));
  }
  if (losses.size > 0) {
    const text = `machines of the cluster ${cluster} are deleted with their data: ${reasons([...losses.keys()])}`;
    return { kind: "overridden", setting: "allowDataLoss", text, losesData: true };
  }
  if (lossesOf(deletions, seen).size === 0) return allowed;
  const setting = "rollout.trustedVolumeDrivers";
  const text = `machines of the cluster ${cluster} are deleted without a check of the volumes that \`${setting}\` covers`;
  return { kind: "overridden", setting, text };
}

function lossesOf(
  deletions: readonly MachineDeletion[],
  seen: Observation<DownstreamVolumes>,
  trustedVolumeDrivers?: readonly string[],
): Map<Machine, string> {
  const losses = new Map<Machine, string>();
  for (const deletion of deletions) {
    const { machines, surplus } = deletion;
    const leaving = nodesOf(deletions.filter((other) => other !== deletion || surplus !== 1));
    for (const machine of machines) {
      const { node, controlPlane } = machine;
      if (!node) continue;
      const isRolled = surplus === undefined && !controlPlane;
      const copies = isRolled && seen.isKnown ? { ...seen, value: whileRolling(seen.value, node) } : seen;
      const loss = volumeLoss(copies, { node, leaving, trustedVolumeDrivers });
      if (loss) losses.set(machine, loss);
    }
  }
  return losses;
}

/** If Longhorn holds each drain until it has rebuilt its replicas, a volume only needs a second one now. */
function whileRolling({ holdings, unlocated, blocksDrains }: DownstreamVolumes, node: string): VolumeCopies {
  const policy = blocksDrains ? "" : "set Longhorn's node-drain-policy to block-if-contains-last-replica, and ";
  const hint = `${policy}give each volume two healthy replicas in Longhorn; ${lastResort}`;
  const rebuilt = (holding: Holding): Holding => ({
    ...holding,
    harmOf: (lost) => {
      const harm = holding.harmOf(blocksDrains ? lost.filter((copy) => copy.node === node) : lost);
      return harm && { ...harm, hint };
    },
  });
  return { unlocated, holdings: holdings.map((each) => (each.driver === longhornDriver ? rebuilt(each) : each)) };
}

function silenceHints(canDelegate: boolean): string[] {
  const delegate = `to let the management cluster check the volumes, set ${rolloutSetting("requireReady: false")}`;
  return [
    "start its VMs, or make its port 6443 reachable from this computer",
    ...(canDelegate ? [delegate] : []),
    "to deploy everything else first, revert this change for the cluster: for example, keep its `release` as it was, and give the other clusters a new one",
  ];
}

function hintsFor(cluster: string, deletions: readonly MachineDeletion[]): string[] {
  const hasChoice = deletions.some(
    ({ machines, surplus = machines.length }) => surplus < machines.length && !machines[0]?.controlPlane,
  );
  const management = hintedStack("").split("/")[0] || undefined;
  const annotate = `${cli("kubectl", management)} annotate ${resourceTypes.machine} <name> --namespace ${cluster} ${deleteAnnotation}=yes`;
  return [
    `for its volumes, use \`${downstreamCli("kubectl", cluster)}\``,
    ...(hasChoice ? [`to choose the workers that are deleted, run \`${annotate}\``] : []),
  ];
}

export function nodesOf(deletions: readonly MachineDeletion[]): string[] {
  return deletions.flatMap(({ machines }) => machines.flatMap(({ node }) => node ?? []));
}

function namesOf(machines: readonly Machine[]): string {
  return machines
    .map(({ name }) => name)
    .sort()
    .join(", ");
}
