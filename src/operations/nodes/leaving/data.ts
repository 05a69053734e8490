/** Observes the volumes of a node that loses its disks. `guards/volume-loss.ts` decides whether it may. */

import { type Observation, observe } from "../../../model/observation.ts";
import { offlineNames } from "../../../model/offline.ts";
import { requireWithin, tryUntil, type Unmet } from "../../../util/wait.ts";
import type { KubernetesAccess, Tools } from "../../clients/live-cluster.ts";
import type { OperationOptions, RecoveryOptions } from "../../clients/operation.ts";
import { reporting } from "../../clients/progress.ts";
import type { NodeAddress } from "../../clients/talosctl.ts";
import { type DiskPlan, type Erasure, volumeLoss } from "../../guards/volume-loss.ts";
import { Recovery } from "../../health/recovery.ts";
import { unchangedReports } from "../../observed/storage/ceph-report.ts";
import { readVolumeCopies } from "../../observed/storage/volume-copies.ts";
import { lockedFolders, readMounts } from "../../observed/storage/volume-mounts.ts";
import type { VolumeCopies } from "../../observed/storage/volume-types.ts";

export interface DataOptions
  extends Pick<OperationOptions, "cluster" | "healthTimeoutSeconds" | "requireReady" | "progress">,
    RecoveryOptions,
    Pick<Erasure, "leaving" | "trustedVolumeDrivers"> {}

export interface ErasedNode extends NodeAddress, Pick<Erasure, "keepsDataDisks"> {
  /** Stands in for the machine configuration of a node that does not answer. @default its locked folders are unknown */
  plannedConfiguration?: () => Promise<string>;
}

/**
 * Returns the data that would be lost with a node; undefined if there is none. Changes nothing.
 * @param wait.awaitsReport whether Ceph's health only counts if Rook has checked it after this call began
 * @throws Error if Rook does not check it in time
 */
export async function findLoss(
  node: ErasedNode,
  options: DataOptions,
  tools: Tools,
  { awaitsReport }: { awaitsReport: boolean },
): Promise<string | undefined> {
  const { name, keepsDataDisks: plan } = node;
  const seen = await observe(() => copiesIn(options, tools));
  const holdings = seen.isKnown ? seen.value.holdings : [];
  const own = holdings.filter(({ copies }) => copies.some((each) => each.node === name));
  const keepsDataDisks = plan && own.length > 0 ? { ...plan, ...(await disksOf(node, tools)) } : plan;
  const loss = lossOf({ node: name, keepsDataDisks }, seen, options);
  const clusters = new Set(own.flatMap(({ reportedBy }) => reportedBy ?? []));
  if (loss || !awaitsReport || keepsDataDisks || clusters.size === 0) return loss;
  const poll = (): Promise<Unmet[]> => unchangedReports(tools.kubectl, [...clusters]);
  const report = reporting(`waiting before ${name} is removed`, options.progress, poll);
  await requireWithin(options.healthTimeoutSeconds, report);
  return findLoss(node, options, tools, { awaitsReport: false });
}

export function lossOf(erasure: Erasure, seen: Observation<VolumeCopies>, options: DataOptions): string | undefined {
  const { cluster, leaving, trustedVolumeDrivers } = options;
  // Unknown volumes don't block a new cluster, which was never bootstrapped and so has no Kubernetes API.
  if (cluster.isNew && !seen.isKnown) return undefined;
  return volumeLoss(seen, { ...erasure, leaving, trustedVolumeDrivers });
}

export function copiesIn({ cluster }: DataOptions, { kubectl }: KubernetesAccess): Promise<VolumeCopies> {
  return readVolumeCopies(kubectl, offlineNames(cluster));
}

/** Waits for replicas to recover before a node is replaced, as before a reboot. Returns those that have not. */
export async function waitForReplicas(name: string, options: DataOptions, tools: Tools): Promise<string[]> {
  const { requireReady, cluster, healthTimeoutSeconds, progress } = options;
  if (!requireReady || cluster.isNew) return [];
  const recovery = new Recovery(options);
  const poll = reporting(`waiting before ${name} is replaced`, progress, async () => {
    const seen = (await tools.kubernetes.nodes()).find((node) => node.name === name);
    // Don't wait if the node is down, or drained by an interrupted run, because its replicas cannot recover then.
    return seen?.ready && !seen.cordonedByRun ? await recovery.reasons(tools.kubectl) : [];
  });
  return tryUntil(poll, healthTimeoutSeconds);
}

async function disksOf(node: ErasedNode, { talosctl }: Tools): Promise<Pick<DiskPlan, "mounts" | "locked">> {
  const [mounts, running] = await Promise.all([
    observe(() => readMounts(node, talosctl)),
    observe(() => talosctl.machineConfiguration(node, { timeoutSeconds: 10 })),
  ]);
  const configuration = running.isKnown ? running.value : await node.plannedConfiguration?.();
  return {
    mounts: mounts.isKnown ? mounts.value : undefined,
    locked: configuration ? lockedFolders(configuration) : undefined,
  };
}
