/**
 * Finds the settings that nodes have accepted, and that are not in effect. It compares each node with the configuration
 * that it runs, so it needs no record, and does not report edits that are not deployed yet.
 */
import { cli, orrery } from "../../config/command-name.ts";
import { removalSteps } from "../../facts/adding-again.ts";
import type { NodePlan } from "../../facts/facts.ts";
import { messageOf } from "../../facts/message.ts";
import type { VmControl } from "../../machines/proxmox/vm-control.ts";
import { whileAnswering } from "../../machines/tools/patience.ts";
import type { GateNode } from "../clients/cluster-nodes.ts";
import { ClusterTools, type RunningCluster, type Tools } from "../clients/cluster-tools.ts";
import { namingOf } from "../configuration/host-name.ts";
import { findPendingVms } from "../gate/pending-vms.ts";
import { foreignText } from "../picture/platform/foreign-text.ts";
import { type Finding, grouped, type Remaining } from "./finding.ts";
import { metadataFindings } from "./metadata.ts";
import { dnsPodsOf, nameServerFindings } from "./name-servers.ts";
import { diskFindings } from "./volumes.ts";

const nodesAtOnce = 8;

export interface RemainingOptions {
  stack: string;
  cluster: RunningCluster;
  /** @default VMs and install disks are not checked */
  planned?: readonly Pick<NodePlan, "name" | "vm" | "metal" | "isKept" | "hostName">[];
  /** @default pending changes of VMs are not reported */
  vms?: VmControl;
}

/** Only asks the nodes that are ready, because others have their own report. Never throws. */
export async function findRemaining(options: RemainingOptions): Promise<Remaining[]> {
  const { cluster } = options;
  const all = (reason: unknown): Finding[] =>
    cluster.nodes.map(({ name }) => unread(name, reason, () => `${cli("kubectl")} get nodes`));
  const [ofNodes, ofVms] = await Promise.all([
    whileAnswering(() => new ClusterTools(cluster).use((tools) => askNodes(options, tools)).catch(all)),
    vmFindings(options),
  ]);
  return grouped([...(ofNodes ?? all("the cluster does not answer")), ...ofVms]);
}

async function askNodes({ stack, cluster, planned }: RemainingOptions, tools: Tools): Promise<Finding[]> {
  const { talosctl } = tools;
  const api = await tools.kubectl();
  const [objects, dnsPods] = await Promise.all([api.objects(), dnsPodsOf(api)]);
  const ask = async (node: GateNode): Promise<Finding[]> => {
    const object = objects.find(({ metadata }) => metadata.name === node.name);
    if (!object?.status?.conditions?.some(({ type, status }) => type === "Ready" && status === "True")) return [];
    const plan = planned?.find(({ name }) => name === node.name);
    const configuration = await talosctl.machineConfiguration(node, { timeoutSeconds: 10 });
    return [
      ...metadataFindings(stack, object, configuration),
      ...(await diskFindings(
        stack,
        { ...node, hasInstallDisk: Boolean(plan?.metal && !plan.isKept) },
        configuration,
        talosctl,
      )),
      ...hostNameFindings(node, plan?.isKept ? undefined : plan?.hostName, configuration),
      ...(await nameServerFindings(node, configuration, dnsPods, talosctl)),
    ];
  };
  const found: Finding[][] = [];
  const queue = cluster.nodes.entries();
  const work = async (): Promise<void> => {
    for (const [index, node] of queue)
      found[index] = await ask(node).catch((error) => [
        unread(node.name, error, () => `${cli("talosctl")} -n ${node.address} get machinestatus`),
      ]);
  };
  await Promise.all(Array.from({ length: nodesAtOnce }, work));
  return found.flat();
}

/** No `up` gives a deployed node its first domain. @param wanted host name with a domain; undefined if it needs none */
function hostNameFindings({ name, role }: GateNode, wanted: string | undefined, configuration: string): Finding[] {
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

async function vmFindings({ stack, cluster, planned = [], vms }: RemainingOptions): Promise<Finding[]> {
  const online = planned.filter(({ name }) => cluster.nodes.some((node) => node.name === name));
  return (vms ? await findPendingVms(vms, cluster.name, online) : []).map(({ node, keys }) => ({
    node,
    kind: "vm",
    reason: `the VM has pending changes (${keys.join(", ")})`,
    next: (nodes) => `run \`${orrery(`reboot ${stack} ${nodes.join(" ")} --power-cycle`)}\``,
  }));
}

function unread(node: string, error: unknown, check: () => string): Finding {
  const next = (): string => `check the access with \`${check()}\``;
  return { node, kind: "unknown", reason: foreignText().line(messageOf(error)), next };
}
