/**
 * Lists the checks for settings that are deployed, but not in effect. Add-ons declare further checks in their field
 * `remaining`. The checks run for a stack's own cluster and for its downstream clusters.
 */

import { orrery } from "../../config/command-name.ts";
import type { Deployed } from "../../model/facts.ts";
import { removalSteps } from "../../model/removal-hints.ts";
import { lacksAccess } from "../../proxmox/connection.ts";
import type { VmControl } from "../../proxmox/vms/vm-control.ts";
import type { RunningCluster } from "../clients/cluster-description.ts";
import { namingOf } from "../configuration/host-name.ts";
import { findPendingVms } from "../gate/pending-vms.ts";
import { foreignText } from "../observed/platform/foreign-text.ts";
import { datapathFindings } from "./cilium-datapath.ts";
import type { AddonCheck, ClusterView, NodeView, PlannedNode } from "./cluster-view.ts";
import type { Finding, Remaining } from "./finding.ts";
import { type AddonWithObjects, idleAddonFindings } from "./idle-addons.ts";
import { configurationFindings } from "./machine-configuration.ts";
import { metadataFindings } from "./metadata.ts";
import { nameServerFindings } from "./name-servers.ts";
import { kubeProxyFindings, networkPluginFindings, podRangeFindings } from "./network-plugin.ts";
import { secureBootFindings } from "./secure-boot.ts";
import { strandedFindings } from "./stranded-claims.ts";
import { diskFindings } from "./volumes.ts";

export interface RemainingOptions {
  /** Pulumi's state, which identifies the nodes' VMs. @default VMs are identified by their MAC addresses */
  deployed?: Deployed;
  /** Pulumi's state, for the deployed machine configurations. @default configurations are not compared */
  state?: Deployed;
  /**
   * Returns the configuration that a node must have. Only called if the running one has another hash than `state`.
   * @default the configuration is read from `state`
   */
  configurationOf?: (node: string) => Promise<string | undefined>;
  /** Name of the cluster in commands: `luna`, or `sol/media` for a downstream cluster. */
  stack: string;
  cluster: RunningCluster;
  /** The nodes' settings from the stack file. @default VMs and install disks are not checked */
  planned?: readonly PlannedNode[];
  /** @default pending changes of VMs are not reported */
  vms?: VmControl;
  /** Whether the stack file has `allowNetworkPluginChange`. @default false */
  allowsPluginChange?: boolean;
  /** @default none */
  addons?: readonly (AddonWithObjects & { checks: readonly AddonCheck[] })[];
}

type NodeCheck = (node: NodeView, cluster: ClusterView, options: RemainingOptions) => Finding[] | Promise<Finding[]>;

/** Checks that compare each ready node with the configuration that it runs. */
export const nodeChecks: readonly NodeCheck[] = [
  ({ object, configuration }, { stack }) => metadataFindings(stack, object, configuration),
  ({ node, plan, configuration, talosctl }, { stack }) =>
    diskFindings(stack, { ...node, hasInstallDisk: Boolean(plan?.metal && !plan.isKept) }, configuration, talosctl),
  (node, { stack }, { state, configurationOf }) =>
    state ? configurationFindings(stack, node, state, configurationOf) : [],
  hostNameFindings,
  secureBootFindings,
  nameServerFindings,
  kubeProxyFindings,
  podRangeFindings,
];

/** Checks that run once for each cluster. */
export const clusterChecks: readonly ((cluster: ClusterView, options: RemainingOptions) => Promise<Finding[]>)[] = [
  (view, { allowsPluginChange }) => networkPluginFindings(view, allowsPluginChange),
  async (view, { allowsPluginChange }) => (allowsPluginChange ? datapathFindings(view) : []),
  strandedFindings,
  (view, { addons = [] }) => idleAddonFindings(view, addons),
];

/** Checks of the VMs on their hosts, which also run while the cluster does not answer. */
export const hostChecks: readonly ((options: RemainingOptions) => Promise<Finding[]>)[] = [vmFindings];

/** Returns whether the Pulumi program already warns about this kind of pending setting during an `up`. */
export function isWarnedByProgram({ kind, addon }: Remaining): boolean {
  return kind === "vm" || kind === "host-name" || (kind === "disk-name" && addon !== undefined);
}

/**
 * Reports a node whose host name lacks the planned domain. `up` never adds a domain to a deployed node that has none.
 */
function hostNameFindings({ node: { name, role }, plan, configuration }: NodeView): Finding[] {
  const wanted = plan?.isKept ? undefined : plan?.hostName;
  if (!wanted || namingOf(configuration).hostName !== name || wanted === name) return [];
  return [
    {
      node: name,
      kind: "host-name",
      reason: `the host name lacks the domain ${wanted.slice(name.length + 1)}`,
      next: () => `remove it from \`name\`, or ${removalSteps(role)}, then add it again`,
    },
  ];
}

async function vmFindings({ stack, cluster, planned = [], vms, deployed }: RemainingOptions): Promise<Finding[]> {
  const online = planned.filter(({ name }) => cluster.nodes.some((node) => node.name === name));
  if (!vms) return [];
  const unread: Finding[] = [];
  const pending = await findPendingVms(vms, online, deployed, (node, reason, cause) => {
    // Other checks report a VM whose identity is unknown, and `status` doesn't require access to Proxmox VE.
    if (!cause || lacksAccess(cause)) return;
    // This is a subject and not a node, because an unknown result for every node means that the cluster is down.
    const subject = `the VM of ${node}`;
    const next = (): string => "look for pending changes in Proxmox VE";
    unread.push({ subject, kind: "unknown", reason: foreignText().line(reason), next });
  });
  const found = pending.map(
    ({ node, keys, danger }): Finding => ({
      node,
      kind: "vm",
      reason: `the VM has pending changes (${keys.join(", ")})`,
      next: (nodes) => danger ?? `run \`${orrery(`reboot ${stack} ${nodes.join(" ")} --power-cycle`)}\``,
    }),
  );
  return [...found, ...unread];
}
