/** Reports the nodes on which Talos does not answer, with what Proxmox VE knows about them. */

import { observe } from "../../../model/observation.ts";
import { findAnsweringNodes } from "../../../operations/health/answering-nodes.ts";
import { findSilentNodes, type SilentNode } from "../../../operations/observed/liveness/silent-nodes.ts";
import { foreignText } from "../../../operations/observed/platform/foreign-text.ts";
import { withTalosCauses } from "../../../operations/observed/platform/talos-causes.ts";
import { isHostOffline } from "../../../proxmox/vms/vm-inventory.ts";
import type { SeenNode } from "../../summary/machine-state.ts";
import { explainSilence } from "../../summary/silence.ts";
import type { ClusterSummary } from "../../summary/stack-summary.ts";
import type { StackRun } from "../stack-run.ts";
import type { StackVms } from "./copied-vms.ts";
import type { LocatedCluster } from "./displaced-nodes.ts";
import { readyAmong } from "./platform.ts";

/** Warns and returns no node if talosctl cannot run at all. */
export async function readSilentNodes(
  { plan, outcome }: StackRun,
  cluster: LocatedCluster,
  isReady: (node: string) => boolean,
): Promise<SilentNode[]> {
  // Imported on demand, because it loads the Pulumi SDK.
  const { gateNodesOf } = await import("../../../operations/nodes/running-cluster.ts");
  // Only the stack file has the addresses of bare metal in maintenance mode.
  const planned = plan ? gateNodesOf(plan.facts) : [];
  const nodes = cluster.nodes.map((node) => {
    const { maintenanceAddress, macAddresses } = planned.find(({ name }) => name === node.name) ?? {};
    return { ...node, maintenanceAddress, macAddresses };
  });
  const silent = await observe(async () => {
    const answering = await findAnsweringNodes({ ...cluster, nodes: nodes.filter(({ name }) => isReady(name)) });
    return findSilentNodes({ ...cluster, nodes: nodes.filter(({ name }) => !answering.includes(name)) });
  });
  if (silent.isKnown) return silent.value;
  outcome.warnings.push(`cannot check whether Talos answers on the nodes: ${foreignText().line(silent.reason)}`);
  return [];
}

/** Must follow the steps that read etcd and the add-ons. @param probed names of the nodes that must answer */
export function reportSilentNodes(
  { stack, outcome }: StackRun,
  summary: ClusterSummary,
  { silent, probed, vms }: { silent: SilentNode[]; probed: string[]; vms: StackVms },
): void {
  const isReady = readyAmong(summary.nodes);
  const { causes, warnings } = explainSilence({
    stack,
    silent: silent.map((each) => ({
      ...each,
      isReady: isReady(each.node.name),
      vm: vmOf(each.node.name, summary, vms),
    })),
    probed: probed.length,
    controlPlanes: summary.nodes
      .filter(({ role }) => role === "controlplane")
      .map(({ name }) => ({ name, isAbsent: !probed.includes(name) })),
    etcd: summary.etcd,
    hasKubernetes: summary.nodes.some(({ state, offline }) => !offline && state !== "unknown"),
  });
  summary.platform &&= withTalosCauses(summary.platform, causes);
  outcome.warnings.push(...warnings);
}

function vmOf(node: string, { nodes }: ClusterSummary, vms: StackVms): SeenNode["vm"] {
  const found = vms.isKnown ? vms.value.owned.find(({ claim }) => claim.name === node) : undefined;
  if (!vms.isKnown || !found) {
    const vmId = nodes.find(({ name }) => name === node)?.vmId;
    const reason = vms.isKnown ? "the state does not have it" : vms.reason;
    return vmId === undefined ? undefined : { vmId, ownership: { kind: "unknown", reason } };
  }
  const { claim, ownership } = found;
  // The host of an endpoint that does not answer is unknown, and has no guests.
  const host = ownership.kind === "unknown" ? ownership.guest?.host : undefined;
  return { vmId: claim.vmId, ownership, offlineHost: host && isHostOffline(vms.value.seen, host) ? host : undefined };
}
