/**
 * Decides from an object's own status whether it is ready. Pure functions.
 * Source: github.com/kubernetes-sigs/cli-utils, pkg/kstatus/status: generic.go and core.go.
 */
import { conditionOf, failed, pending, type Unready, unread, wordsOf } from "./conditions.ts";
import { controllerProblem } from "./controller-status.ts";
import { deliveryStatuses } from "./delivery-status.ts";
import type { ObjectName, SeenObject, SeenPod } from "./types.ts";

export function labelOf({ kind, metadata: { name, namespace } }: Omit<ObjectName, "apiVersion">): string {
  return `${kind} ${namespace ? `${namespace}/` : ""}${name}`;
}

export function isWorkload({ apiVersion }: ObjectName): boolean {
  return apiVersion === "apps/v1";
}

export function isNode({ apiVersion, kind }: ObjectName): boolean {
  return apiVersion === "v1" && kind === "Node";
}

export function isPod({ apiVersion, kind }: ObjectName): boolean {
  return apiVersion === "v1" && kind === "Pod";
}

export function podCounts({ kind, spec, status }: SeenObject): { ready: number; wanted: number; updated: number } {
  if (kind !== "DaemonSet") {
    return { ready: status?.readyReplicas ?? 0, wanted: spec?.replicas ?? 1, updated: status?.updatedReplicas ?? 0 };
  }
  const { numberReady = 0, desiredNumberScheduled = 0, updatedNumberScheduled = 0 } = status ?? {};
  return { ready: numberReady, wanted: desiredNumberScheduled, updated: updatedNumberScheduled };
}

/** Returns why an object is not ready; undefined if it is. */
export function unreadyOf(object: SeenObject): Unready | undefined {
  return controllerProblem(object) ?? undeliveredOf(object);
}

/** Like {@link unreadyOf}, without the rules in `controller-status.ts`. Flux judges its objects in the same way. */
export function undeliveredOf(object: SeenObject): Unready | undefined {
  const { apiVersion, kind, metadata, spec, status } = object;
  if (metadata.deletionTimestamp) return ofDeleted(object);
  const own = isWorkload(object) ? ofWorkload(object) : ruleFor(`${apiVersion} ${kind}`)(object);
  // Flux only updates `observedGeneration` after a success, so report a problem even if the status looks outdated.
  const isOutdated = !spec?.suspend && Number(status?.observedGeneration) < Number(metadata.generation);
  return own ?? (isOutdated ? unread(object) : undefined);
}

type Rule = (object: SeenObject) => Unready | undefined;

function ruleFor(type: string): Rule {
  return (
    rules[type] ?? deliveryStatuses().find(({ readiness }) => readiness?.[type])?.readiness?.[type] ?? ofConditions
  );
}

const rules: Record<string, Rule> = {
  "batch/v1 Job": (job) => {
    const failure = conditionOf(job, "Failed", "True");
    if (failure) return failed(wordsOf(failure));
    return conditionOf(job, "Complete", "True") || job.spec?.suspend ? undefined : pending("it has not finished");
  },
  "v1 PersistentVolumeClaim": ({ status }) => {
    if (status?.phase === "Lost") return failed("its volume no longer exists");
    return status?.phase === "Bound" ? undefined : pending("it has no volume");
  },
  "v1 Service": ({ spec, status }) =>
    spec?.type === "LoadBalancer" && !status?.loadBalancer?.ingress?.length
      ? pending("it has no load balancer address")
      : undefined,
};

function ofDeleted({ metadata: { deletionTimestamp, finalizers = [] } }: SeenObject): Unready {
  const cause = finalizers.length > 0 ? `, and waits for the finalizer ${finalizers.join(" and ")}` : "";
  return pending(`it is being deleted${cause}`, deletionTimestamp);
}

function ofWorkload(workload: SeenObject): Unready | undefined {
  const { ready, wanted, updated } = podCounts(workload);
  const { type, rollingUpdate } = workload.spec?.updateStrategy ?? {};
  const toUpdate = type === "OnDelete" ? 0 : wanted - (rollingUpdate?.partition ?? 0);
  // Also require a finished rollout, because the ready pods can still be the old ones.
  const isRolledOut = updated >= toUpdate && (workload.status?.replicas ?? 0) <= wanted;
  if (ready >= wanted && isRolledOut) return undefined;
  const failure = conditionOf(workload, "ReplicaFailure", "True") ?? conditionOf(workload, "Progressing", "False");
  if (failure) return failed(wordsOf(failure));
  return pending(ready < wanted ? `${ready} of ${wanted} pods are ready` : "its rollout has not finished");
}

function ofConditions(object: SeenObject): Unready | undefined {
  const stalled = conditionOf(object, "Stalled", "True");
  // Some kinds, such as the packages of Crossplane, only report `Healthy`.
  const ready = conditionOf(object, "Ready") ?? conditionOf(object, "Healthy");
  if (ready?.status === "False") {
    const isWaiting = /Progressing|Pending|DependencyNotReady/.test(ready.reason ?? "") && !stalled;
    return isWaiting ? pending(wordsOf(ready), ready.lastTransitionTime) : failed(wordsOf(ready));
  }
  // While Flux retries, `Ready` is unknown, and only this condition keeps the error.
  const failure = stalled ?? conditionOf(object, "FetchFailed", "True");
  if (failure) return failed(wordsOf(failure));
  const active = ready?.status === "True" ? undefined : (ready ?? conditionOf(object, "Reconciling", "True"));
  return active && pending(wordsOf(active), active.lastTransitionTime);
}

/** Returns the conditions that keep a node from running pods. */
export function nodeProblems(node: SeenObject): string[] {
  const ready = conditionOf(node, "Ready");
  if (ready?.status !== "True") return [wordsOf(ready ?? {})];
  const pressures = ["DiskPressure", "MemoryPressure", "PIDPressure", "NetworkUnavailable"];
  return pressures.flatMap((type) => {
    const found = conditionOf(node, type, "True");
    return found ? wordsOf({ ...found, reason: type }) : [];
  });
}

/**
 * Returns the nodes that are not ready.
 * @param pod if it uses the host's network, as the agent of a CNI does, a node that only lacks its CNI can run it
 */
export function downNodes(objects: readonly SeenObject[], pod?: SeenPod): Set<string> {
  const canRunPod = (node: SeenObject): boolean =>
    pod?.spec?.hostNetwork === true && /NetworkPluginNotReady/.test(conditionOf(node, "Ready", "False")?.message ?? "");
  const down = objects.filter((each) => isNode(each) && !conditionOf(each, "Ready", "True") && !canRunPod(each));
  return new Set(down.map(({ metadata }) => metadata.name));
}
