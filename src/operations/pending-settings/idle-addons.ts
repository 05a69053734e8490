/** Reports add-ons whose DaemonSets select no node. Kubernetes, Helm, Argo CD and Flux all call such a DaemonSet ready. */
import type { NodeObject, WorkloadObject } from "../clients/objects.ts";
import { isOfAddon, originOf } from "../observed/origin.ts";
import { foreignText } from "../observed/platform/foreign-text.ts";
import { isSame } from "../observed/platform/members.ts";
import type { ObjectName } from "../observed/platform/types.ts";
import { placementProblem } from "../observed/pod-placement.ts";
import type { AddonView, ClusterView } from "./cluster-view.ts";
import type { Finding } from "./finding.ts";

export interface AddonWithObjects extends AddonView {
  /** Objects that the add-on applies in addition to its Helm chart. @default none */
  objects?: readonly ObjectName[];
}

export async function idleAddonFindings(
  { list, stack }: Pick<ClusterView, "list" | "stack">,
  addons: readonly AddonWithObjects[],
): Promise<Finding[]> {
  if (addons.length === 0) return [];
  const [, downstream] = stack.split("/");
  const byAddon = Map.groupBy(await list<WorkloadObject>("daemonsets"), (set) => addonOf(set, addons, downstream));
  // A chart can have spare DaemonSets, such as for Windows or for NVIDIA's MPS, so one that has a node is enough.
  const idle = [...byAddon].flatMap(([addon, sets]) =>
    addon && sets.every(({ status }) => status?.desiredNumberScheduled === 0) ? { addon, sets } : [],
  );
  if (idle.length === 0) return [];
  const nodes = (await list<NodeObject>("nodes")).map(({ metadata: { name, labels = {} }, spec }) => ({
    name,
    labels,
    taints: spec?.taints ?? [],
  }));
  const { line } = foreignText();
  return idle.flatMap(({ addon, sets }): Finding | [] => {
    const problems = sets.map(({ spec }) => placementProblem(spec?.template?.spec ?? {}, nodes));
    const [problem] = problems;
    // Report nothing if a node does match: the DaemonSet's count is also 0 while that node is down or new.
    if (!problem || problems.includes(undefined)) return [];
    return {
      kind: "placement",
      addon: addon.name,
      subject: `the add-on ${addon.name}`,
      reason: line(`DaemonSet ${sets[0]?.metadata.name} runs on no node: ${problem.reason}`),
      next: () => `${problem.hint}, or disable the add-on`,
    };
  });
}

function addonOf(
  set: WorkloadObject,
  addons: readonly AddonWithObjects[],
  downstream?: string,
): AddonWithObjects | undefined {
  const { metadata } = set;
  const origin = originOf(set);
  const name = { apiVersion: "apps/v1", kind: "DaemonSet", metadata };
  // Only the namespace links the DaemonSet of an operator to its add-on.
  const isOfOperator = Boolean(metadata.ownerReferences?.length) && !/^(default|kube-system)$/.test(metadata.namespace);
  return (
    addons.find((addon) => isOfAddon(origin, addon, downstream) || addon.objects?.some((each) => isSame(each, name))) ??
    addons.findLast(({ namespace }) => isOfOperator && namespace === metadata.namespace)
  );
}
