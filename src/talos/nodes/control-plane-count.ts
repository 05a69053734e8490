/**
 * Checks the number of control plane nodes. etcd needs a majority of its members, so an even number of them has no
 * benefit.
 */

import type { ClusterConfig } from "../../config/index.ts";
import { type Problem, problemIf } from "../../config/problems.ts";
import { describeSetting } from "../../model/answers.ts";
import type { NodePlan } from "../../model/facts.ts";

type Nodes = readonly Pick<NodePlan, "role">[];

const setting = "controlPlanes.allowEvenCount";

export function quorumProblems(nodes: Nodes, { controlPlanes }: ClusterConfig): Problem[] {
  const count = countOf(nodes);
  const problem = { path: "controlPlanes", value: count, allowed: "an odd number: 1, 3, 5, 7 or 9" };
  if (count === 0) return [{ ...problem, message: "the cluster has no control plane" }];
  return problemIf(count % 2 === 0 && !controlPlanes.allowEvenCount, {
    ...problem,
    message: drawbackOf(count),
    hint: `if the cluster already has ${count}, set ${describeSetting(setting, true)}`,
  });
}

export function evenCountWarnings(nodes: Nodes): string[] {
  const count = countOf(nodes);
  if (count % 2 === 1) return [];
  const limit = count === 2 ? ", so Orrery reboots and upgrades neither" : "";
  return [`${drawbackOf(count)}${limit}; add or remove one, run \`up\`, and delete \`${setting}\``];
}

function countOf(nodes: Nodes): number {
  return nodes.filter(({ role }) => role === "controlplane").length;
}

function drawbackOf(count: number): string {
  return `${count} control plane nodes tolerate no more failures than ${count - 1}, and lose quorum more easily`;
}
