/** Warns if the pods of the add-ons request more than the VMs can give. The sizes of bare-metal machines are unknown. */
import type { AddonPlan, ClusterFacts, NodePlan } from "../../../addons/addon.ts";
import { requestsOfAddon } from "../../../addons/plan/addon-requests.ts";
import type { PodRequests, Requests } from "../../../addons/requests.ts";
import { acceptsPods } from "../../../model/scheduling.ts";

type Demand = PodRequests & { addon: string };
type Resource = keyof Requests;

/**
 * The resources of a node that add-ons cannot use: Talos' reservation, the kubelet's threshold for evictions, and the
 * requests of the static pods.
 * Source: github.com/siderolabs/talos, v1.14.1: pkg/machinery/constants (`KubeletSystemReserved`),
 * internal/app/machined/pkg/controllers/k8s.
 */
const reserved: Record<NodePlan["role"], Requests> = {
  worker: { memoryMiB: 384 + 100, cores: 0.05 },
  controlplane: { memoryMiB: 512 + 100 + 832, cores: 0.05 + 0.26 },
};

/** The kernel keeps at least 2% of the memory. */
const usable: Requests = { memoryMiB: 0.98, cores: 1 };

export function fitWarnings(addons: readonly AddonPlan[], facts: ClusterFacts): string[] {
  const demands = addons.flatMap((each) => requestsOfAddon(each, facts).map((pods) => ({ ...pods, addon: each.name })));
  // Count all workers, even tainted ones, because chart values can tolerate their taints.
  const nodes = facts.nodes.filter(
    (node) => node.role === "worker" || acceptsPods(facts, node) || demands.some((each) => podsOn(each, node) > 0),
  );
  return (["memoryMiB", "cores"] as const).flatMap((resource) => {
    const reason = nodes.length > 0 && shortageOf(resource, demands, nodes);
    return reason
      ? `the add-ons do not fit on the nodes, so pods stay Pending: ${reason}; raise \`${resource}\` of the nodes, or lower the requests in the add-ons' \`values\``
      : [];
  });
}

function shortageOf(resource: Resource, demands: Demand[], nodes: NodePlan[]): string | undefined {
  const text = (amount: number): string =>
    resource === "cores" ? `${amount.toFixed(2)} cores` : `${(amount / 1024).toFixed(1)} GiB`;
  const allocatable = ({ vm, role }: NodePlan): number =>
    vm ? vm[resource] * usable[resource] - reserved[role][resource] : Number.POSITIVE_INFINITY;
  const excess = (count: (demand: Demand) => number, available: number, place: string): string | undefined => {
    const shares = [...Map.groupBy(demands, ({ addon }) => addon)]
      .map(([addon, own]) => ({ addon, amount: sum(own.map((each) => each[resource] * count(each))) }))
      .filter(({ amount }) => amount > 0)
      .sort((a, b) => b.amount - a.amount);
    const total = sum(shares.map(({ amount }) => amount));
    if (total <= available) return undefined;
    const largest = shares.slice(0, 3).map(({ addon, amount }) => `${addon} ${text(amount)}`);
    return `they request at least ${text(total)} of the ${text(available)} for pods on ${place} (${largest.join(", ")})`;
  };
  const largestNode = Math.max(...nodes.map(allocatable));
  const tooLarge = demands.find((each) => podCount(each) > 0 && each[resource] > largestNode);
  return (
    excess(podCount, sum(nodes.map(allocatable)), "all nodes") ??
    nodes.map((node) => excess((each) => podsOn(each, node), allocatable(node), node.name)).find(Boolean) ??
    (tooLarge &&
      `a pod of ${tooLarge.addon} requests ${text(tooLarge[resource])}, and the largest node has ${text(largestNode)} for pods`)
  );
}

function podCount({ pods }: Demand): number {
  return typeof pods === "number" ? pods : pods.length;
}

function podsOn({ pods }: Demand, node: NodePlan): number {
  return typeof pods === "number" ? 0 : pods.filter((name) => name === node.name).length;
}

function sum(amounts: number[]): number {
  return amounts.reduce((total, each) => total + each, 0);
}
