/** Checks for VM IDs and MAC addresses that machines of two stacks have. Pure functions. */
import { type Problem, uniqueByPath } from "../../config/index.ts";
import { vmIdRange } from "../../model/reserved-vm-ids.ts";
import { type Identifier, identifiersOf } from "../../talos/nodes/node-identities.ts";
import { planMembers } from "../../talos/nodes/node-members.ts";
import { plannedOnce, type Side, type Site } from "./site.ts";

const identifiersIn = plannedOnce((stack, config) => {
  const all = planMembers(config, config.name ?? stack).members.flatMap((member) => identifiersOf(config, member));
  return new Map(all.map((identifier) => [`${identifier.kind} ${identifier.value}`, identifier]));
});

/** Returns the identifiers of a stack that another one has; paths are relative to `orrery:cluster`. */
export function identifierCollisions(own: Side, other: Side, { shared }: Site): Problem[] {
  // Skip clusters with the same ID: that is reported once, instead of for each machine.
  if (own.config.id === other.config.id) return [];
  const [mine, theirs] = [own, other].map(({ stack, config }) => identifiersIn(stack, config, shared));
  const isOfMetal = ({ path }: Identifier) => path.startsWith("metal[");
  const same = [...(mine ?? [])].flatMap(([key, identifier]): Problem | [] => {
    const taken = theirs?.get(key);
    if (!taken || (isOfMetal(identifier) && isOfMetal(taken))) return [];
    const { kind, path, value, node, isOwn } = identifier;
    const owner = `${taken.node} of stack ${other.stack}`;
    return {
      path,
      value,
      message: isOwn ? `is also the ${kind} of ${owner}` : `gives ${node} the ${kind} of ${owner}`,
      allowed: `a ${kind} that no other machine has`,
    };
  });
  const reserving = [...(theirs?.values() ?? [])].flatMap((identifier): Problem | [] => {
    const range = rangeWith(identifier, own);
    const message = `reserves the VM IDs ${range?.text}, but ${identifier.node} of stack ${other.stack} has ${identifier.value}`;
    return range ? { path: `downstream.clusters.${range.cluster}.id`, message } : [];
  });
  return uniqueByPath([...same, ...reservedIdProblems(own, other, { shared }), ...reserving]);
}

/** Returns VM IDs of a stack that Cluster API can give to the machines of a stack, which can be the same one. */
export function reservedIdProblems(own: Side, other: Side, { shared }: Pick<Site, "shared">): Problem[] {
  return [...identifiersIn(own.stack, own.config, shared).values()].flatMap((identifier): Problem | [] => {
    const range = rangeWith(identifier, other);
    if (!range) return [];
    const message = `is reserved for ${range.cluster}, a downstream cluster of stack ${other.stack}`;
    return { path: identifier.path, value: identifier.value, message, allowed: `a VM ID outside ${range.text}` };
  });
}

function rangeWith({ kind, value }: Identifier, { config }: Side): { cluster: string; text: string } | undefined {
  if (kind !== "VM ID") return undefined;
  for (const [cluster, { id, infrastructure, vmIdCount }] of Object.entries(config.downstream?.clusters ?? {})) {
    const { start, end } = vmIdRange(config.id, id, vmIdCount);
    const isInside = infrastructure === "proxmox" && Number(value) >= start && Number(value) <= end;
    if (isInside) return { cluster, text: `${start} to ${end}` };
  }
  return undefined;
}
