/** Collects the clusters of all stack files with their address plans, for checks across stacks. Pure functions. */

import { type ClusterConfig, pathOf, type SharedConfig, type StackFiles } from "../../config/index.ts";
import type { AddressPlan } from "../../model/facts.ts";
import { parseRange, type Range } from "../../model/ranges.ts";
import type { Guest } from "./guards/proxmox/vm-id-conflicts.ts";
import { planAddresses } from "./network/addresses.ts";

export interface Site extends StackFiles {
  /** VMs and containers on the Proxmox hosts. @default unknown */
  guests?: readonly Guest[];
  /** Stacks that are known to be deployed. @default none */
  deployedStacks?: readonly string[];
  /** The planned stack, if it is known to create a new cluster. @default none */
  newStack?: string;
  /** Whether an earlier plan of the stack from the same files has found no conflicts. @default false */
  isCompared?: boolean;
}

/** One of the two clusters in a check for conflicts. */
export interface Side {
  stack: string;
  config: ClusterConfig;
  plan: AddressPlan;
}

/** A range of addresses with its purpose and its path in the stack file. */
interface NamedRange {
  /** Path of the setting that determines the range, below `orrery:cluster`. */
  path: string;
  /** Name of the range's list in the address plan: `podSubnets`. @default the range is only part of a listed one */
  key?: string;
  /** Purpose: `nodes`, `pods`. */
  what: string;
  range: Range;
}

export function sidesOf({ clusters, shared }: Site): Side[] {
  return Object.entries(clusters).map(([stack, config]) => ({
    stack,
    config,
    plan: addressesOf(stack, config, shared),
  }));
}

export function rangesOf({ config, plan }: Pick<Side, "config" | "plan">): NamedRange[] {
  const lists = [
    { key: "nodeSubnets", what: "nodes", cidrs: plan.nodeSubnets.map(({ cidr }) => cidr) },
    { key: "podSubnets", what: "pods", cidrs: plan.podSubnets },
    { key: "serviceSubnets", what: "services", cidrs: plan.serviceSubnets },
    { key: "loadBalancerRanges", what: "load balancers", cidrs: plan.loadBalancerRanges },
    { key: "loopbackRanges", what: "loopbacks", cidrs: plan.loopbackRanges },
  ];
  return lists.flatMap(({ key, what, cidrs }) =>
    cidrs.map((cidr) => ({ path: pathOfRange(config, key, cidr), key, what, range: parseRange(cidr) })),
  );
}

function pathOfRange({ network }: ClusterConfig, key: string, cidr: string): string {
  if (network.mode !== "external") return "id";
  const written = (network as unknown as Record<string, string[]>)[key] ?? [];
  return pathOf(["network", key, written.findIndex((candidate) => parseRange(candidate).cidr === cidr)]);
}

type Planner<T> = (stack: string, config: ClusterConfig, shared: SharedConfig) => T;

/** Caches a function's result for each stack, because every stack is compared with all others. */
export function plannedOnce<T>(plan: Planner<T>): Planner<T> {
  const known = new WeakMap<SharedConfig, WeakMap<ClusterConfig, T>>();
  return (stack, config, shared) => {
    const plans = known.get(shared) ?? new WeakMap<ClusterConfig, T>();
    known.set(shared, plans);
    const found = plans.get(config) ?? plan(stack, config, shared);
    plans.set(config, found);
    return found;
  };
}

export const addressesOf = plannedOnce((stack, config, shared) => planAddresses(config, shared, stack).plan);
