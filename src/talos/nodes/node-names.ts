/**
 * Names of nodes whose host names have a domain. Orrery calls a node as Kubernetes does: by the first label of its host name,
 * or by all of it with `registerWithFQDN`.
 * Source: github.com/siderolabs/talos, v1.14.1: internal/app/machined/pkg/controllers/k8s/nodename.go.
 */
import type { ClusterConfig } from "../../config/index.ts";
import { type Problem, problemIf } from "../../config/problems.ts";
import type { Deployed, DeployedNode, NodePlan } from "../../model/facts.ts";
import { shortName } from "../../model/node-names.ts";
import { removalSteps } from "../../model/removal-hints.ts";
import { settingAt, stackPatches } from "../config/patches/stack-patches.ts";
import type { NodeIdentity } from "./node-settings.ts";

/** A node with the path of the setting that defines it. */
type Named = NodeIdentity & { hostName?: string; path: string };

/** @param member with the name from the stack file */
export function withKubernetesName<Member extends Named>(
  member: Member,
  config: ClusterConfig,
  deployed?: Deployed["nodes"],
): Member {
  const { name: hostName } = member;
  const name = shortName(hostName);
  if (name === hostName) return member;
  // A node that was deployed without the domain keeps its short name, because a running node cannot be renamed.
  if (hasNoDomain(deployed?.get(name)) && !deployed?.has(hostName)) return { ...member, name };
  return { ...member, name: registersWithDomain(config, member) ? hostName : name, hostName };
}

/**
 * Returns whether a deployed node is known to have no domain. At the start of an import, the state only has the node's
 * address, so its host name is unknown.
 */
function hasNoDomain({ role, number, vmId, hostName }: DeployedNode = {}): boolean {
  return hostName === undefined && (role ?? number ?? vmId) !== undefined;
}

function registersWithDomain(config: ClusterConfig, member: Named): boolean {
  const values = stackPatches(config, member).map(({ content }) =>
    content.kind === "KubeNodeConfig"
      ? content.registerWithFQDN
      : settingAt(content, "machine.kubelet.registerWithFQDN"),
  );
  return values.findLast((value) => value !== undefined) === true;
}

/** Reports control planes that would have the same name in etcd as another one, including one that is still to be removed. */
export function etcdNameProblems(members: readonly Named[], deployed: Deployed["nodes"] = new Map()): Problem[] {
  const controlPlanes = members.filter(({ role }) => role === "controlplane");
  const running = [...deployed].flatMap(([name, { role }]) => (role === "worker" ? [] : name));
  return controlPlanes.flatMap(({ name, derivedName, path }, index) => {
    const others = [...controlPlanes.slice(0, index).map((each) => each.name), ...running];
    const other = others.find((each) => each !== name && shortName(each) === shortName(name));
    return problemIf(other, {
      path: derivedName ? `overrides.${derivedName}.name` : path.replace(/suffix$/, "name"),
      value: name,
      message: `would have the same name in etcd as ${other}`,
      allowed: "another name before the first dot",
    });
  });
}

/** Warns of domains in the stack file that deployed nodes do not get. */
export function ignoredDomainWarnings(
  config: ClusterConfig,
  nodes: readonly Pick<NodePlan, "name" | "hostName" | "role">[],
): string[] {
  const written = [...Object.values(config.overrides), ...config.metal].flatMap(({ name }) => name ?? []);
  return written
    .filter((full) => full.includes(".") && nodes.some(({ name, hostName }) => name === shortName(full) && !hostName))
    .map(
      (full) =>
        `${shortName(full)} was deployed without a domain, and does not get the host name ${full}; ` +
        `remove the domain, or ${removalSteps(nodes.find(({ name }) => name === shortName(full))?.role)}, then add it again`,
    );
}
