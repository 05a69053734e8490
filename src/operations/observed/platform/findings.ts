/**
 * Lists all faults of a cluster's add-ons and nodes, including those that follow from another fault. Pure functions.
 */

import { valueAt } from "../../../config/schema-tree.ts";
import { appsApplication, appsKustomization, platformApplication } from "../../../model/git-objects.ts";
import { certificateProblem, isCertificate } from "./certificates.ts";
import { conditionOf, failed, isOverdue, type Unready } from "./conditions.ts";
import { deliveryStatus } from "./delivery-status.ts";
import { builtInKinds, checksSyncs, customTypesOf, hasOnlyStatus, isCustom } from "./lists.ts";
import { isOfEngine, isSame, type Member, versionOf } from "./members.ts";
import { applyChartAgain, deployAgain, hintOf, inspectionHint, resumeHint } from "./next-steps.ts";
import { claimReason, reasonIn } from "./pod-reasons.ts";
import {
  downNodes,
  isNode,
  isWorkload,
  labelOf,
  nodeProblems,
  podCounts,
  undeliveredOf,
  unreadyOf,
} from "./readiness.ts";
import { secretWriter } from "./secret-writers.ts";
import {
  type Cause,
  type Evidence,
  type ExpectedAddon,
  type ExpectedPlatform,
  type ObjectName,
  onDownNode,
  type SeenObject,
  type SeenPlatform,
} from "./types.ts";

export interface PlatformFault extends Omit<Cause, "addons"> {
  /**
   * Where the fault is. `git` and `engine` are objects of Argo CD, Flux or Sveltos that read a repository or install a
   * chart. `missing` is an object that is absent, or a chart with the wrong version.
   */
  layer: "node" | "git" | "engine" | "workload" | "object" | "missing";
  addon?: ExpectedAddon;
  /** Whether it is reported with the user's applications, which don't affect the cluster's health. */
  isApplication?: boolean;
  /** Whether its reason shows that no other fault causes it. */
  isFirst?: boolean;
  /** Whether the main workload of its add-on has no ready pod. */
  isOutage?: boolean;
  /** The node on which the faulty object's pod runs, as `Node <name>`. */
  node?: string;
  /** If the faulty object lacks a Secret: the object that should write it, as `<Kind> <namespace>/<name>`. */
  waitsFor?: string;
  /** Start of a wait that has lasted too long. */
  stuckSince?: string;
}

/** Matches the errors of Argo CD and Flux for a repository that lacks the cluster's branch or folder. */
export const unpushed =
  /repository is empty|unable to resolve '|couldn't find remote ref|path (does not exist|not found)/;

export function nodeFindings({ absentNodes = [] }: ExpectedPlatform, { objects }: SeenPlatform): PlatformFault[] {
  const nodes = objects.filter((each) => isNode(each) && !absentNodes.includes(each.metadata.name));
  return nodes.flatMap((node) =>
    nodeProblems(node).map((reason): PlatformFault => {
      const next = hintOf(reason, node) ?? inspectionHint(reason, node);
      return { layer: "node", object: labelOf(node), state: "failed", reason, next };
    }),
  );
}

/** Returns the fault of one object, with its next step and the flags by which `causes.ts` finds the root causes. */
export function memberFindings(member: Member, expected: ExpectedPlatform, seen: SeenPlatform): PlatformFault[] {
  const { object, addon, isPlatform } = member;
  const evidence = seen.evidence[labelOf(object)] ?? {};
  const problem = problemOf(object, evidence, expected, seen);
  if (!problem || repeatsApps(object, problem.reason, seen)) return [];
  const { state, reason } = problem;
  const writer = secretWriter(reason, object, seen.objects);
  const hint = writer ? inspectionHint("", writer) : hintOf(reason, object, problem.source);
  const isStuck = state === "pending" && checksSyncs(expected) && isOverdue(problem.since, seen.nowMs);
  const layer = layerOf(object);
  const [main] = addon?.workloads ?? [];
  const isOwnFolder = state === "failed" && addon?.optional?.some((each) => isSame(each, object));
  const isOfUser = readsOnlyApplications(object) && isAboutContent(object, reason) && !unpushed.test(reason);
  const finding: PlatformFault = {
    layer,
    addon: isOfUser ? undefined : addon,
    object: labelOf(object),
    state,
    reason: evidence.failure ? `${reason}; further details cannot be read: ${evidence.failure}` : reason,
    next: hint ?? inspectionHint(reason, problem.source ?? object, evidence),
    log: evidence.log?.split("\n"),
    isApplication: !isPlatform || (layer === "git" && !isOwnFolder && isAboutContent(object, reason)),
    isFirst: hint !== undefined || problem.source !== undefined,
    waitsFor: writer && labelOf(writer),
    stuckSince: isStuck ? problem.since : undefined,
    [onDownNode]: problem.isOnDownNode,
    isOutage: main && isSame(main, object) && podCounts(object).ready === 0,
    node: evidence.pod && `Node ${evidence.pod.spec.nodeName}`,
  };
  return [finding];
}

/** Reports that Flux no longer syncs an add-on. Users and restores suspend it on purpose, so the cluster stays healthy. */
export function suspensionFindings({ object, addon }: Member, expected: ExpectedPlatform): PlatformFault[] {
  if (!addon || !checksSyncs(expected) || !isOfEngine(object) || !object.spec?.suspend) return [];
  const [reason, next] = ["it is suspended, so Flux applies no changes", resumeHint(object)];
  return [
    { layer: "object", object: labelOf(object), state: "pending", reason, next, isApplication: true, isFirst: true },
  ];
}

function problemOf(
  object: SeenObject,
  evidence: Evidence,
  expected: ExpectedPlatform,
  { objects, nowMs, issuance }: SeenPlatform,
): Unready | undefined {
  const { absentNodes = [], isInstalling, isDelivery } = expected;
  if (checksSyncs(expected) && isCertificate(object)) return certificateProblem(object, nowMs, issuance);
  const own = isDelivery ? undeliveredOf(object) : unreadyOf(object);
  if (!own || conditionOf(object, "ReplicaFailure", "True")) return own;
  const { nodes = [], events = [] } = evidence;
  if (object.kind === "PersistentVolumeClaim" && own.state === "pending") {
    return claimReason(object.metadata.name, events) ?? (isInstalling || evidence.failure ? own : undefined);
  }
  const { ready, wanted } = podCounts(object);
  const excused = nodes.filter((node) => absentNodes.includes(node)).length;
  // Ignore a DaemonSet whose unready pods are all on nodes that are off on purpose. The sum can exceed `wanted`: a
  // DaemonSet that does not tolerate an unreachable node's taints keeps its pod there, but no longer counts it.
  const areAllExcused = excused > 0 && excused === nodes.length;
  if (object.kind === "DaemonSet" && areAllExcused && ready + excused >= wanted) return undefined;
  const found = reasonIn(evidence, nowMs);
  const [node] = nodes;
  // Prefer the pod's own error to that of its node, because a failing network plugin is what makes a node not ready.
  const hasOwnError = found?.state === "failed" && !/^(Node|Network)NotReady/.test(found.reason);
  if (node && !hasOwnError && downNodes(objects, evidence.pod).has(node))
    return { ...own, reason: `its node ${node} is not ready`, isOnDownNode: true };
  const problem = found && own.state === "failed" ? failed(found.reason) : (found ?? own);
  return object.kind === "Job" && problem.state === "pending" && !isInstalling ? undefined : problem;
}

function layerOf(object: SeenObject): PlatformFault["layer"] {
  if (!isOfEngine(object)) return hasOnlyStatus(object) ? "object" : "workload";
  const readsGit = /^(GitRepository|Kustomization|Application(Set)?)$/.test(object.kind);
  return readsGit && !valueAt(object, ["spec", "source", "chart"]) ? "git" : "engine";
}

/**
 * Returns whether the Argo CD Application for the add-ons only repeats an error of the Application for the user's
 * files. Both read the same folder, so both fail if it is unreadable.
 */
function repeatsApps({ metadata }: SeenObject, reason: string, { objects }: SeenPlatform): boolean {
  if (metadata.name !== platformApplication || !reason.startsWith("ComparisonError")) return false;
  return objects.some((other) => readsOnlyApplications(other) && unreadyOf(other)?.reason === reason);
}

/** Returns whether an Application or Kustomization only reads the user's files, so that it cannot block an add-on. */
function readsOnlyApplications(object: SeenObject): boolean {
  const { kind, metadata } = object;
  if (kind === "Kustomization") return metadata.name === appsKustomization;
  return metadata.name === appsApplication && valueAt(object, ["spec", "source", "directory", "exclude"]) !== undefined;
}

/** Returns whether Argo CD or Flux can reach its repository, so that the problem is in the user's files. */
function isAboutContent({ kind }: SeenObject, reason: string): boolean {
  if (unpushed.test(reason)) return true;
  if (kind !== "Application") return kind === "Kustomization";
  return (
    !reason.startsWith("ComparisonError") ||
    /Manifest generation error|kustomize build|helm template|Failed to unmarshal/.test(reason)
  );
}

/** Reports an add-on's missing objects, stopped workloads or wrong version. @param present its live objects */
export function absenceFindings(
  addon: ExpectedAddon,
  present: SeenObject[],
  expected: ExpectedPlatform,
  seen: SeenPlatform,
): PlatformFault[] {
  const { name, chart, fromGit, progress, workloads: [main] = [] } = addon;
  const lack = (object: string, reason: string, rest: Partial<PlatformFault> = {}): PlatformFault => {
    const state = fromGit ? "pending" : "failed";
    return { layer: "missing", addon, object, state, reason, next: deployAgain(addon), ...rest };
  };
  const listed = [...addon.objects, ...(addon.optional ?? [])];
  const unread = customTypesOf(addon, expected)
    .map((type) => seen.customFailures.get(type))
    .find(Boolean);
  if (unread || progress?.state === "unknown") {
    const reason = unread ? `cannot read the custom resources: ${unread}` : `${progress?.reason}`;
    const next = "fix the other problems first, or try again";
    return [lack(`add-on ${name}`, reason, { layer: "object", state: "unknown", next })];
  }
  if (progress && progress.state !== "delivered") {
    const next = `${addon.delivery} in the management cluster retries; if the reason stays, correct the add-on`;
    return [lack(`add-on ${name}`, progress.reason ?? "", { layer: "engine", state: progress.state, next })];
  }
  const missing = addon.objects.filter((each) => isLasting(each) && !seen.objects.some((one) => isSame(each, one)));
  if (missing.length > 0) {
    const reason = fromGit ? "it has not arrived from Git" : "it does not exist";
    return missing.map((each) => lack(labelOf(each), reason, { isOutage: main && isSame(main, each) }));
  }
  // While Argo CD, Flux or Sveltos is still installing the chart, its own object reports why workloads are missing.
  if (present.some((each) => layerOf(each) === "engine" && unreadyOf(each))) return [];
  const status =
    chart && deliveryStatus(addon.delivery).isByPulumi && seen.unfinished?.get(`${addon.namespace}/${name}`);
  if (status) {
    const state = status === "failed" ? "failed" : "pending";
    return [lack(`Helm release ${name}`, `its last revision has the status ${status}`, { layer: "engine", state })];
  }
  // Report an uninstalled release separately from a deleted workload. Its hint differs, because Helm cannot upgrade it.
  if (needsRecord(addon, present) && !seen.releases?.includes(name)) {
    return [lack(`Helm release ${name}`, "it is not deployed", { isOutage: true })];
  }
  const running = present.filter(isWorkload);
  const outage = { state: "failed", isOutage: true, next: applyChartAgain(addon) } as const;
  if (main && lacksMain(addon, running)) return [lack(labelOf(main), "it does not exist", outage)];
  const deleted = addon.rendered?.filter((each) => !seen.objects.some((one) => isSame(each, one))) ?? [];
  if (deleted.length > 0) {
    return deleted.map((each) =>
      lack(labelOf(each), "it does not exist", { ...outage, isOutage: main && isSame(main, each) }),
    );
  }
  const needed = [...(main ? [main] : []), ...(addon.isBuiltIn ? listed : [])];
  const stopped = running.find((each) => each.spec?.replicas === 0 && needed.some((one) => isSame(one, each)));
  if (stopped) return [lack(labelOf(stopped), "it is scaled to 0 pods", { ...outage, next: "scale it up again" })];
  const versions = [versionOf(addon, present), chart?.version, addon.plannedVersion];
  const [version, stored, wanted = stored] = versions.map((text) => text?.replace(/^v/, ""));
  const isOther = fromGit && version && version !== stored && version !== wanted;
  return isOther ? [lack(`add-on ${name}`, `Git delivers chart ${version} instead of ${wanted}`)] : [];
}

/**
 * Returns whether the main workload of an add-on was deleted. Values can rename workloads, so this normally needs all
 * of them to be missing. If the tool that delivers the add-on doesn't notice deletions, it is enough that the main
 * workload is missing while another one has its usual name.
 */
function lacksMain({ delivery, workloads = [] }: ExpectedAddon, running: readonly SeenObject[]): boolean {
  const [hasMain, ...others] = workloads.map(({ metadata }) =>
    running.some((one) => one.metadata.name === metadata.name),
  );
  return (
    running.length === 0 || (deliveryStatus(delivery).overlooksDeletions === true && !hasMain && others.includes(true))
  );
}

/** Returns whether an add-on has no workload, so that only its Helm release Secret can show that it is installed. */
export function needsRecord({ chart, delivery }: ExpectedAddon, present: readonly SeenObject[]): boolean {
  return chart !== undefined && deliveryStatus(delivery).isByPulumi === true && !present.some(isWorkload);
}

/**
 * Returns whether it is a fault if an object is not found. Finished Jobs can be deleted, and Services are only listed
 * during an installation.
 */
function isLasting(object: ObjectName): boolean {
  return isCustom(object) || (object.kind in builtInKinds && !["Job", "Service"].includes(object.kind));
}
