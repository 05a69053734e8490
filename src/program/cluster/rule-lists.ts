import { groupsWithNodes, securityGroup } from "../../../components/network/firewall.ts";
import type { ClusterFirewall } from "../../../components/network/rule-lists/known-lists.ts";
import type { CheckedPlan } from "./checked-plan.ts";

/** Reads the firewall rules of a cluster, to find those that administrators have added. */
export async function observeRuleLists(plan: CheckedPlan): Promise<void> {
  const { facts, shared, groups, formerGroups = [], apiContext } = plan;
  const { enabled, managementRanges } = shared.firewall;
  const used = groupsWithNodes(groups, facts.nodes);
  const endpoints = groups.map((group) => ({
    suffix: group.suffix,
    api: apiContext.api.of(group.hosts[0]),
    isPlanned: enabled && used.includes(group),
    isRead: !group.silence,
  }));
  await plan.ruleLists?.observe({
    cluster: facts.name,
    group: securityGroup(facts.addresses, managementRanges, facts.nodes),
    endpoints: [...endpoints, ...formerGroups.map((group) => ({ ...group, isPlanned: false, isRead: false }))],
    vms: vmsOf(plan),
  });
}

function vmsOf({ facts, shared, deployed, groups, mode }: CheckedPlan): ClusterFirewall["vms"] {
  const vms = new Map<string, ClusterFirewall["vms"][number]>();
  // Begin with all deployed VMs. Those of removed nodes stay unread, because their rules are deleted with them.
  for (const [name, { vmId, host, live }] of deployed.nodes) {
    if (vmId === undefined || host === undefined) continue;
    vms.set(name, { name, vmId, host: live?.host ?? host, isPlanned: false, isRead: false });
  }
  const silent = groups.flatMap(({ hosts, silence }) => (silence ? hosts : []));
  for (const { name, vm, isOffline } of facts.nodes) {
    if (!vm) continue;
    const host = vms.get(name)?.host ?? vm.host;
    const exists = vms.has(name) || mode.kind === "import";
    const isRead = exists && !isOffline && !vm.isImported && !silent.includes(host);
    vms.set(name, { name, vmId: vm.vmId, host, isPlanned: shared.firewall.enabled, isRead });
  }
  return [...vms.values()];
}
