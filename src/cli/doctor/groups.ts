/** Runs the checks of the data center for each group of hosts, and joins their results. */
import { type HostGroup, hostGroups } from "../../config/host-groups.ts";
import type { ClusterPlan } from "../../program/plan/plan.ts";
import type { ProxmoxApi } from "../../proxmox/api.ts";
import { accountOf, groupVariables, type Variables } from "../../proxmox/credentials.ts";
import { checkEndpoints } from "../../proxmox/group-access.ts";
import { checkDataCenter } from "./data-center.ts";
import { otherVmsOf } from "./doctor.ts";
import { error, type Get, type Planned, resultOf } from "./findings.ts";

export async function checkGroups(
  planned: Planned,
  api: ProxmoxApi,
  env: Variables,
): ReturnType<typeof checkDataCenter> {
  const { proxmox } = planned.files.shared;
  const groups = hostGroups(proxmox);
  const online = groups.filter(
    ({ hosts }) => groups.length === 1 || hosts.some((host) => !proxmox.hosts[host]?.offline),
  );
  const parts = await Promise.all(
    online.map(async (group) => {
      const get: Get = (path) => api.of(group.hosts[0]).call("GET", path);
      const own = groups.length > 1 ? partOf(planned, group) : planned;
      return { group, ...(await checkDataCenter(own, get, accountOf(groupVariables(proxmox, group, env)))) };
    }),
  );
  const [first, ...others] = parts;
  if (!first || others.length === 0) return first ?? { results: [] };
  const guests = parts.every((part) => part.guests) ? parts.flatMap((part) => part.guests ?? []) : undefined;
  const { problems = [] } = guests ? await checkEndpoints(api) : {};
  const results = first.results.map((result, index) => {
    const findings = parts.flatMap(({ group, results }) =>
      (results[index]?.findings ?? []).map((each) => ({
        ...each,
        message: `${group.hosts.join(", ")}: ${each.message}`,
      })),
    );
    if (result.name === "hosts" && findings.every(({ severity }) => severity !== "error")) {
      findings.push(...problems.map(({ message, hint }) => error(message, hint || "check the endpoint")));
    }
    const unchecked = parts.map((part) => part.results[index]).find((each) => each?.result === "skipped");
    return findings.length === 0 && unchecked ? unchecked : resultOf(result.name, findings);
  });
  return { results, guests };
}

/** Returns what the stack files plan on the hosts of a group. */
export function partOf({ files, plans }: Planned, { hosts }: Pick<HostGroup, "hosts">): Planned {
  const { proxmox } = files.shared;
  const mapped = <T extends { host: string }>(mappings: Record<string, T[]>) =>
    Object.fromEntries(Object.entries(mappings).filter(([, maps]) => maps.some(({ host }) => hosts.includes(host))));
  const own = {
    ...proxmox,
    hosts: Object.fromEntries(Object.entries(proxmox.hosts).filter(([host]) => hosts.includes(host))),
    pciMappings: mapped(proxmox.pciMappings),
    usbMappings: mapped(proxmox.usbMappings),
  };
  const ownPlans = Object.entries(plans).flatMap(([stack, plan]): [string, ClusterPlan][] => {
    const facts = { ...plan.facts, nodes: plan.facts.nodes.filter(({ vm }) => vm && hosts.includes(vm.host)) };
    const others = otherVmsOf(plan);
    if (others.some(({ hosts: [first = ""] }) => hosts.includes(first))) return [[stack, { ...plan, facts }]];
    const config = { ...plan.config, downstream: undefined };
    const alone = others.reduce((rest, vms) => vms.omitFrom(rest), plan);
    return facts.nodes.length > 0 ? [[stack, { ...alone, facts, config, managed: [] }]] : [];
  });
  return { files: { ...files, shared: { ...files.shared, proxmox: own } }, plans: Object.fromEntries(ownPlans) };
}
