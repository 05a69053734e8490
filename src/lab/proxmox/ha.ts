/**
 * The configuration of high availability. The lab has no manager that recovers the VMs of a failed host.
 * Source: github.com/proxmox/pve-ha-manager: src/PVE/API2/HA/{Resources,Rules}.pm and src/PVE/HA/Config.pm.
 */
import type { Properties } from "../protocol/properties.ts";
import { ProxmoxError } from "./errors.ts";
import type { ProxmoxState, VmState } from "./state.ts";

export function haOf(state: ProxmoxState): NonNullable<ProxmoxState["ha"]> {
  state.ha ??= { resources: {}, rules: {} };
  return state.ha;
}

/** Returns the state of a VM in the manager; undefined if it is not managed. */
export function haStateOf({ ha }: ProxmoxState, { vmId, hasHaError }: VmState): string | undefined {
  const resource = ha?.resources[`vm:${vmId}`];
  if (!resource) return undefined;
  if (hasHaError) return "error";
  return resource.state === "disabled" ? "stopped" : (resource.state ?? "started");
}

/** Returns the resources on a host that a rule keeps apart from a VM. */
export function blockingResources({ ha, vms }: ProxmoxState, vmId: number, host: string): string[] {
  const own = `vm:${vmId}`;
  return Object.values(ha?.rules ?? {})
    .filter(({ affinity, resources, disable }) => affinity === "negative" && !disable && resources.includes(own))
    .flatMap(({ resources }): string[] => resources)
    .filter((id) => id !== own && vms[id.slice("vm:".length)]?.host === host);
}

/**
 * A start, stop or shutdown of a managed VM is a request to the manager, which records it in the resource.
 * Source: src/PVE/HA/Manager.pm (`next_state_started`); github.com/proxmox/qemu-server, src/PVE/API2/Qemu.pm (`vm_start`).
 */
export function requestState({ ha, vms }: ProxmoxState, vmId: number, state: string): void {
  const id = `vm:${vmId}`;
  if (vms[vmId]?.hasHaError && state !== "disabled") {
    throw new ProxmoxError(500, `service '${id}' in error state, must be disabled and fixed first`);
  }
  delete vms[vmId]?.hasHaError;
  if (ha?.resources[id] && ha.resources[id].state !== "ignored") ha.resources[id] = { ...ha.resources[id], state };
}

/** Deletes a resource, also from all rules. */
export function purgeResource({ ha }: ProxmoxState, id: string): void {
  if (!ha) return;
  delete ha.resources[id];
  for (const [name, rule] of Object.entries(ha.rules)) {
    rule.resources = rule.resources.filter((each: string) => each !== id);
    if (rule.resources.length === 0) delete ha.rules[name];
  }
}

/** @throws ProxmoxError if the API refuses a rule */
export function assertRule(state: ProxmoxState, wanted: Properties): void {
  const { rule, type, resources, nodes = {}, disable } = wanted;
  const unmanaged = resources.filter((id: string) => !state.ha?.resources[id]);
  if (unmanaged.length > 0) throw new ProxmoxError(500, `cannot use unmanaged resource(s) ${unmanaged.join(", ")}.`);
  const unknown = Object.keys(nodes).filter((host) => !state.hosts[host]);
  if (unknown.length > 0) throw new ProxmoxError(500, `cannot use non-existent node(s) ${unknown.join(", ")}.`);
  if (disable) return;
  const all = Object.values<Properties>({ ...state.ha?.rules, [rule]: wanted }).filter((each) => !each.disable);
  // Source: src/PVE/HA/Rules.pm (`check_negative_resource_affinity_node_affinity_consistency`).
  for (const apart of all.filter(({ affinity }) => affinity === "negative")) {
    const isMember = (id: string) => apart.resources.includes(id);
    const paired = all.filter((each) => each.type === "node-affinity" && each.resources.some(isMember));
    const hosts = new Set(paired.flatMap((each) => Object.keys(each.nodes)));
    const members = new Set(paired.flatMap((each) => each.resources.filter(isMember)));
    const isInvolved = [apart, ...paired].includes(wanted);
    if (isInvolved && hosts.size < members.size) throw new ProxmoxError(400, `Rule '${rule}' is invalid.`);
  }
  const isInfeasible = resources.length < 2 || resources.length > Object.keys(state.hosts).length;
  if (type === "resource-affinity" && isInfeasible) throw new ProxmoxError(400, `Rule '${rule}' is invalid.`);
}

/** Answers a request below `/cluster/ha/`. */
export function respondHa(state: ProxmoxState, method: string | undefined, path: string, body = ""): unknown {
  const ha = haOf(state);
  if (path === "status/manager_status") {
    const hosts = Object.keys(ha.resources).length > 0 ? Object.keys(state.hosts) : [];
    return { manager_status: { node_status: Object.fromEntries(hosts.map((host) => [host, "online"])) } };
  }
  const parameters = Object.fromEntries(new URLSearchParams(body));
  if (path === "rules") return method === "POST" ? addRule(state, parameters) : Object.values(ha.rules).map(listedRule);
  const [list, id = ""] = path.split("/");
  const found = (list === "rules" ? ha.rules : ha.resources)[id];
  if (!found) throw new ProxmoxError(500, `no such ${list === "rules" ? "ha rule" : "resource"} '${id}'`);
  const [vm, requested] = [state.vms[id.slice("vm:".length)], parameters.state];
  if (method === "PUT" && vm && requested) requestState(state, vm.vmId, requested);
  if (method === "PUT" && vm && parameters.failback) {
    ha.resources[id] = { ...ha.resources[id], failback: parameters.failback === "1" };
  }
  if (list === "rules" && method === "PUT") return changeRule(state, found, parameters);
  if (method !== "DELETE") return list === "rules" ? listedRule(found) : found;
  if (list === "rules") delete ha.rules[id];
  else purgeResource(state, id);
  return null;
}

function listedRule({ resources, nodes, disable, strict, ...rule }: Properties): Properties {
  const hosts = nodes && Object.entries(nodes).map(([host, priority]) => `${host}:${priority}`);
  const flags = { ...(disable ? { disable: 1 } : {}), ...(strict ? { strict: 1 } : {}) };
  return { ...rule, resources: resources.join(), nodes: hosts?.join(), ...flags };
}

function addRule(state: ProxmoxState, { nodes, ...parameters }: Record<string, string>): null {
  const { rule = "", strict } = parameters;
  if (haOf(state).rules[rule]) throw new ProxmoxError(500, `HA rule '${rule}' already defined`);
  const pairs = nodes?.split(",").map((each) => each.split(":"));
  const hosts = pairs && { nodes: Object.fromEntries(pairs.map(([host, priority]) => [host, Number(priority)])) };
  return changeRule(state, { ...parameters, ...hosts, ...(strict ? { strict: true } : {}) }, parameters);
}

/** Only `delete` enables a rule. */
function changeRule(state: ProxmoxState, found: Properties, parameters: Record<string, string>): null {
  const { disable, ...rule }: Properties = { ...found, resources: parameters.resources?.split(",") ?? found.resources };
  if (parameters.disable === "1" || (disable && parameters.delete !== "disable")) rule.disable = true;
  assertRule(state, rule);
  haOf(state).rules[rule.rule] = rule;
  return null;
}
