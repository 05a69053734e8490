/** Refuses changes to the names, VM IDs and MAC addresses of deployed VMs. Pure functions. */
import type { ClusterConfig, Problem } from "../../../../config/index.ts";
import { vmId } from "../../../../model/addressing.ts";
import type { Deployed, DeployedNode, NodePlan } from "../../../../model/facts.ts";
import { addAgainHint, removalSteps } from "../../../../model/removal-hints.ts";
import { overrideOf } from "../../../../talos/nodes/node-identities.ts";
import { overrideKey } from "../../../../talos/nodes/node-settings.ts";

/**
 * Returns the cluster ID and the suffix (the node's number in its cluster) of a deployed node. Older states don't store
 * them, so they are derived from the VM ID, which was always `id * 1000 + suffix` then.
 */
export function numberOf({ number, vmId: id }: DeployedNode): DeployedNode["number"] {
  return number ?? (id === undefined ? undefined : { clusterId: Math.floor(id / 1000), suffix: id % 1000 });
}

/** Returns the problem of each VM that would get another identifier, by the name of its planned node. */
export function fixedIdentityProblems(
  { nodes: deployed }: Deployed,
  config: ClusterConfig,
  nodes: readonly NodePlan[],
): Map<string, Problem> {
  const planned = new Set(nodes.map(({ name }) => name));
  const leaving = [...deployed].filter(([name, node]) => !planned.has(name) && node.vmId !== undefined);
  const problems = nodes.map((node): [string, Problem | undefined] => {
    const before = deployed.get(node.name);
    if (!node.vm) return [node.name, undefined];
    return [node.name, before ? changeProblem(node, before, config) : renameProblem(node, leaving, config)];
  });
  return new Map(problems.filter((entry): entry is [string, Problem] => entry[1] !== undefined));
}

function changeProblem(node: NodePlan, before: DeployedNode, config: ClusterConfig): Problem | undefined {
  const { name, vm, macAddress, suffix } = node;
  const at = `overrides.${overrideKey(node)}`;
  const number = numberOf(before);
  const hint = addAgainHint(node.role);
  if (before.vmId === undefined || !number) return undefined;
  // If the state has no suffix, it was guessed from the VM ID, so trust a mismatch only if the VM ID changes too.
  if (number.suffix !== suffix && (before.number || before.vmId !== vm?.vmId)) {
    // A node with a derived name only gets another suffix if its pool's `firstSuffix` changes, which is reported with
    // that setting.
    if (node.derivedName === undefined) return undefined;
    const message = `${name} is deployed with the suffix ${number.suffix}, and cannot become the node with the suffix ${suffix}`;
    return { path: `${at}.name`, value: name, message, hint };
  }
  if (before.vmId !== vm?.vmId) {
    const message = `cannot change while ${name} is deployed, because its VM would be replaced`;
    return { path: `${at}.vmId`, value: vm?.vmId, message, allowed: String(before.vmId), hint };
  }
  const isOwn = overrideOf(config, node).macAddress !== undefined || before.number !== undefined;
  if (before.macAddress === undefined || before.macAddress === macAddress || !isOwn) return undefined;
  const message = `cannot change while ${name} is deployed, because Talos selects its network interface by it`;
  return { path: `${at}.macAddress`, value: macAddress, message, allowed: before.macAddress, hint };
}

/**
 * Refuses to rename a deployed node. The name identifies it in the state and in Kubernetes, so its VM would be deleted.
 */
function renameProblem(node: NodePlan, leaving: [string, DeployedNode][], config: ClusterConfig): Problem | undefined {
  const { name, vm, macAddress, suffix } = node;
  const isSame = (before: DeployedNode) =>
    before.vmId === vm?.vmId || before.macAddress === macAddress || numberOf(before)?.suffix === suffix;
  const [old, before] = leaving.find(([, each]) => isSame(each)) ?? [];
  if (!before) return undefined;
  const at = `overrides.${overrideKey(node)}`;
  const ownId = before.vmId === vmId(config.id, suffix) ? "" : `, vmId: ${before.vmId}`;
  return {
    path:
      node.derivedName === undefined
        ? node.role === "worker"
          ? `workers.${node.pool}`
          : "controlPlanes"
        : `${at}.name`,
    value: name,
    message: `${name} would take the place of ${old}, but a deployed node cannot be renamed: its VM would be deleted`,
    hint: `keep it with ${at}: { name: ${old}${ownId} }, or ${removalSteps(before.role ?? node.role, old)}, then add ${name}`,
  };
}
