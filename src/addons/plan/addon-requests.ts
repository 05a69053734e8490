/**
 * Estimates the CPU and memory requests of an add-on, without rendering its chart. Requests that a chart sets by
 * default are not counted, so the result is a lower bound.
 */

import { catalogue } from "../../catalogue/index.ts";
import { isObject } from "../../config/is-object.ts";
import { acceptsPods } from "../../model/scheduling.ts";
import type { AddonPlan, ClusterFacts } from "../addon.ts";
import { type PodRequests, requestsIn } from "../requests.ts";

type Pods = PodRequests["pods"];

export function requestsOfAddon(addon: AddonPlan, facts: ClusterFacts): PodRequests[] {
  const { name, values, workloads, objects, objectsBefore } = addon;
  const everyNode = facts.nodes.flatMap((node) => (acceptsPods(facts, node) ? node.name : []));
  const declared = catalogue().find((entry) => entry.name === name)?.requests;
  const isOnEveryNode = workloads[0]?.kind === "DaemonSet" && !values.nodeSelector && !values.affinity;
  return [
    ...(declared?.(facts, values) ?? requestsBelow(values, isOnEveryNode ? everyNode : 1)),
    ...[...objectsBefore, ...objects].flatMap(({ kind, spec }) =>
      kind.endsWith("Job") ? [] : requestsBelow(spec, kind === "DaemonSet" ? everyNode : 1),
    ),
  ];
}

/**
 * Keys that belong to the same workload as their parent, and so inherit its replica count. Other keys in chart values
 * can describe other workloads.
 */
const partOfPod = /^(resources|template|spec|containers?$)/;

function requestsBelow(value: unknown, inherited: Pods): PodRequests[] {
  if (Array.isArray(value)) return value.flatMap((each) => requestsBelow(each, inherited));
  if (!isObject(value) || value.enabled === false) return [];
  const count = value.replicaCount ?? value.replicas ?? value.instances;
  const pods = typeof count === "number" ? count : inherited;
  if (isObject(value.requests)) return [{ ...requestsIn(value), pods }];
  return Object.entries(value).flatMap(([key, part]) =>
    /job|^init/i.test(key) ? [] : requestsBelow(part, partOfPod.test(key) ? pods : 1),
  );
}
