/** Checks for names and IDs that downstream clusters or nodes of another stack have. Pure functions. */
import { type Problem, pathOf, problemIf, type SharedConfig } from "../../config/index.ts";
import { nodesOf } from "./host-capacity.ts";
import type { Side } from "./site.ts";

/**
 * Returns the conflicts of the first stack. Names identify VMs, DHCP leases, DNS records and contexts in the whole
 * site.
 */
export function nameProblems(own: Side, other: Side, shared: SharedConfig): Problem[] {
  const theirs = other.config.downstream?.clusters ?? {};
  const { id } = own.config;
  const name = own.plan.clusterName;
  const sameId = Object.keys(theirs).find((child) => theirs[child]?.id === id);
  const message = `is also the name of a downstream cluster of stack ${other.stack}`;
  return [
    ...problemIf(Object.hasOwn(theirs, name), { path: "name", value: name, message, allowed: "another name" }),
    ...problemIf(sameId, {
      path: "id",
      value: id,
      message: `is also the ID of ${sameId}, a downstream cluster of stack ${other.stack}`,
      allowed: "another ID",
    }),
    ...Object.entries(own.config.downstream?.clusters ?? {}).flatMap(([child, { id: childId }]) => {
      const path = pathOf(["downstream", "clusters", child]);
      const allowed = "another name";
      return [
        ...problemIf(Object.hasOwn(theirs, child), { path, message, allowed }),
        ...problemIf(child === other.plan.clusterName, {
          path,
          value: child,
          message: "is already the name of another cluster",
          allowed,
        }),
        ...problemIf(childId === other.config.id, {
          path: `${path}.id`,
          value: childId,
          message: "is the ID of a cluster with its own stack",
        }),
      ];
    }),
    ...(name === other.plan.clusterName ? [] : nodeNameProblems(own, other, shared)),
  ];
}

/** Refuses a node name that another stack uses, unless both nodes are bare metal and don't share a router. */
function nodeNameProblems(own: Side, other: Side, shared: SharedConfig): Problem[] {
  const theirs = nodesOf(other.stack, other.config, shared);
  const routerOf = ({ config: { network } }: Side) => (network.mode === "external" ? undefined : network.router);
  const hasSameRouter = routerOf(own) !== undefined && routerOf(own) === routerOf(other);
  return nodesOf(own.stack, own.config, shared).flatMap((node) => {
    const twin = theirs.find(({ name }) => name === node.name);
    const index = own.config.metal.findIndex(({ name }) => name === (node.hostName ?? node.name));
    const owner = node.derivedName ? ["overrides", node.derivedName] : index < 0 ? [] : ["metal", index];
    return problemIf(twin && (hasSameRouter || node.vm || twin.vm), {
      path: pathOf([...owner, "name"]),
      value: owner.length === 0 ? own.plan.clusterName : node.name,
      message: `gives a node the name ${node.name}, which a node of stack ${other.stack} has`,
      allowed: "another name",
    });
  });
}
