/**
 * Checks that downstream pools have enough addresses during a change.
 * `up` changes one pool after the other, and deletes removed pools last. Until then, their machines keep their addresses.
 */

import { type Problem, pathOf, problemIf } from "../../../config/problems.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import { parseRange } from "../../../model/ranges.ts";
import type { DownstreamPlan } from "../resources/cluster-plan.ts";
import { deployedDownstream } from "../resources/deployed.ts";
import type { Inputs } from "../resources/new-machines.ts";

const minimum = "cluster.x-k8s.io/cluster-api-autoscaler-node-group-min-size";

/** Refuses a change in which a growing pool would wait for addresses or VM IDs that only a later step frees. */
export function transitionProblems(before: readonly Inputs[], plan: DownstreamPlan): Problem[] {
  // Crossplane changes all pools at once.
  if (plan.tenant) return [];
  const sizes = new Map(sizesOf(before.filter(({ metadata }) => metadata?.namespace === plan.name)));
  let peak = 0;
  for (const [name, size] of sizesOf(plan.steps.flat() as Inputs[])) {
    const grows = size > (sizes.get(name) ?? 0);
    sizes.set(name, size);
    if (grows)
      peak = Math.max(
        peak,
        [...sizes.values()].reduce((sum, each) => sum + each),
      );
  }
  const room = roomOf(plan);
  return problemIf(peak > room, {
    path: pathOf(["downstream", "clusters", plan.name, "workers"]),
    message: `needs addresses and VM IDs for ${peak} machines until the old ones are deleted, but the cluster has them for ${room}`,
    hint: "first make the old pools smaller, and run up",
  });
}

function sizesOf(objects: readonly Inputs[]): [string | undefined, number][] {
  return objects
    .filter(({ kind }) => kind === "TalosControlPlane" || kind === "MachineDeployment")
    .map(({ metadata, spec }) => [metadata?.name, Number(metadata?.annotations?.[minimum] ?? spec?.replicas ?? 0)]);
}

function roomOf({ name, cluster, steps }: DownstreamPlan): number {
  const nodes = deployedDownstream([cluster, ...steps.flat()]).get(name)?.nodes;
  const addresses = nodes ? [parseRange(nodes)] : [];
  const ids = steps.flat().flatMap(({ spec }) => valueAt(spec, ["template", "spec", "vmIDRange"]) ?? []) as Record<
    "start" | "end",
    number
  >[];
  return (
    1 +
    Math.min(...addresses.map(({ first, last }) => Number(last - first)), ...ids.map(({ start, end }) => end - start))
  );
}
