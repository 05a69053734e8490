/** Derives the states of a cluster's add-ons, and the root causes of their problems. Pure functions. */

import { truncateList } from "../../../model/truncate-list.ts";
import { lostDnsFinding } from "./cluster-dns.ts";
import {
  absenceFindings,
  memberFindings,
  nodeFindings,
  type PlatformFault,
  suspensionFindings,
  unpushed,
} from "./findings.ts";
import { foreignText } from "./foreign-text.ts";
import { kubeletRequestFindings } from "./kubelet-requests.ts";
import { membersOf, versionOf } from "./members.ts";
import {
  type AddonState,
  type Cause,
  type ExpectedAddon,
  type ExpectedPlatform,
  onDownNode,
  type PlatformHealth,
  type SeenObject,
  type SeenPlatform,
} from "./types.ts";

/**
 * Derives the health of the add-ons, and the root causes, from the observed objects.
 * @param faults additional faults that the objects don't show, such as errors in a log
 * @param secrets values that no text of the result may contain
 */
export function judgePlatform(
  expected: ExpectedPlatform,
  seen: SeenPlatform,
  faults: readonly PlatformFault[],
  secrets: readonly string[] = [],
): PlatformHealth {
  const members = membersOf(expected, seen.objects);
  const objectsOf = (addon: ExpectedAddon): SeenObject[] =>
    members.flatMap((member) => (member.addon === addon ? member.object : []));
  const clean = foreignText(secrets);
  const all = [
    ...nodeFindings(expected, seen),
    ...(seen.hasLostDns ? [lostDnsFinding(expected)] : []),
    ...members.flatMap((member) => memberFindings(member, expected, seen)),
    ...members.flatMap((member) => suspensionFindings(member, expected)),
    ...kubeletRequestFindings(expected, seen),
    ...faults,
    ...(expected.isInstalling
      ? []
      : expected.addons.flatMap((each) => absenceFindings(each, objectsOf(each), expected, seen))),
  ]
    .map((each): PlatformFault => ({ ...each, reason: clean.line(each.reason), log: each.log && clean.log(each.log) }))
    .sort((a, b) => Number(b.state === "failed") - Number(a.state === "failed"));
  // A fault in the user's manifests only counts against the add-ons while an add-on is waiting to arrive from Git.
  const waitsForGit = all.some(isAwaitedFromGit);
  const counts = ({ isApplication, layer, addon }: PlatformFault): boolean =>
    !isApplication || (waitsForGit && layer === "git" && addon !== undefined);
  const own = all.filter(counts);
  const origins = [...own, ...all.filter(isUnpushed)];
  const first = all.filter(
    (finding) => !origins.some((other) => other !== finding && follows(finding, other, expected)),
  );
  // If faults explain each other in a cycle, none is the root cause, so report all. An example is a node that is not
  // ready and the pod of its network plugin.
  const causes = merged(first.some(counts) ? first.filter(counts) : own);
  const addons = expected.addons.map((addon): AddonState => {
    const [found] = [...first.filter(counts), ...own]
      .filter((finding) => finding.addon === addon)
      // A folder that was never pushed to Git is only pending, not failed, if the missing add-ons already report the
      // same cause.
      .map((each): PlatformFault => (isUnpushed(each) && !first.includes(each) ? { ...each, state: "pending" } : each))
      .map(withTimeLimit);
    const version = versionOf(addon, objectsOf(addon));
    const reason = found && `${found.object}: ${found.reason}`;
    return { name: addon.name, state: found?.state ?? "ready", ...(version && { version }), ...(reason && { reason }) };
  });
  const applications = merged(first.flatMap((each) => (counts(each) ? [] : { ...each, addon: undefined })));
  return { state: stateOf(causes), addons, causes, applications };
}

export function stateOf(causes: readonly Cause[]): PlatformHealth["state"] {
  if (causes.length === 0) return "healthy";
  return causes.every(({ state }) => state === "unknown") ? "unknown" : "degraded";
}

function isAwaitedFromGit({ layer, addon, state }: PlatformFault): boolean {
  return layer === "missing" && addon?.fromGit === true && state === "pending";
}

/** Returns whether a finding is a consequence of another one. */
function follows(finding: PlatformFault, other: PlatformFault, { addons }: ExpectedPlatform): boolean {
  const { layer, addon, reason } = finding;
  if (finding.waitsFor === other.object) return true;
  if (finding.isFirst || other.waitsFor === finding.object) return false;
  if (layer === "node") return /NetworkPluginNotReady/.test(reason) && isBaseFault(other) && !isOfNode(other);
  if (other.layer === "node") {
    return isOfNode(finding) && (finding.node === other.object || reason.startsWith("Unschedulable"));
  }
  if (layer === "missing") {
    const isEngineDown = other.addon?.name === addon?.delivery && other.isOutage === true;
    // A folder that was never pushed is not a failure of Git. The missing add-ons already tell the user to push.
    const isGitDown = other.layer === "git" && other.state === "failed" && !isUnpushed(other) && !waitsForOther(other);
    return isAwaitedFromGit(finding) && (isGitDown || isEngineDown);
  }
  if (isUnpushed(finding)) return isAwaitedFromGit(other);
  if (waitsForOther(finding)) return ["git", "engine"].includes(other.layer) && !waitsForOther(other);
  if (addon && addon === other.addon) {
    if (layer === "workload") return false;
    return other.layer === "workload" && (other.state === "failed" || finding.state === "pending");
  }
  if (!other.addon || !other.isOutage || !isBaseFault(other) || reason.startsWith("Unschedulable")) return false;
  return !addon || addons.indexOf(addon) > addons.indexOf(other.addon);
}

function isBaseFault({ addon, state }: PlatformFault): boolean {
  return addon?.isBase === true && state === "failed";
}

/** Returns whether a pod's fault is caused by a node. Newer schedulers only report "taint(s)", without the names. */
function isOfNode({ reason, [onDownNode]: isOnDownNode }: PlatformFault): boolean {
  return isOnDownNode || /^Evicted|^Unschedulable.*untolerated taint( \{node\.kubernetes\.io\/|\(s\)$)/.test(reason);
}

function isUnpushed({ layer, reason }: PlatformFault): boolean {
  return layer === "git" && unpushed.test(reason);
}

function waitsForOther({ reason }: PlatformFault): boolean {
  return /^DependencyNotReady|Source artifact not found/.test(reason);
}

/**
 * Turns a wait that has lasted too long into a failure. Apply this after {@link follows}, which explains a pending
 * object by more kinds of faults than a failed one.
 */
function withTimeLimit(finding: PlatformFault): PlatformFault {
  const { stuckSince, reason } = finding;
  if (!stuckSince) return finding;
  return {
    ...finding,
    state: "failed",
    reason: `${reason} (waiting since ${new Date(stuckSince).toISOString().slice(0, 19)}Z)`,
  };
}

/** Combines the findings that have the same reason and the same remedy. */
function merged(findings: readonly PlatformFault[]): Cause[] {
  const groups = Map.groupBy(findings.map(withTimeLimit), ({ reason, next, layer, state }) =>
    layer === "node" || state === "pending" ? reason : `${reason} ${next}`,
  );
  return [...groups.values()].map((group) => {
    const [{ object, reason, next, state, log = [], [onDownNode]: isOnDownNode }, ...rest] = group as [
      PlatformFault,
      ...PlatformFault[],
    ];
    const addons = [...new Set(group.flatMap(({ addon }) => addon?.name ?? []))];
    const others = rest.map((each) => each.object);
    return {
      object,
      reason,
      next,
      state,
      addons,
      ...(others.length > 0 && { others }),
      ...(log.length > 0 && { log }),
      ...(isOnDownNode && { [onDownNode]: true }),
    };
  });
}

/** Describes a cause on one line. */
export function causeLine({ object, others = [], addons, reason, cluster }: Cause): string {
  const objects = truncateList([object, ...others], 2, { keep: 1 }).join(" and ");
  const owner = addons.length === 1 && !object.startsWith("add-on ") ? `add-on ${addons[0]}: ` : "";
  return `${cluster ? `downstream cluster ${cluster}: ` : ""}${owner}${objects}: ${reason}`;
}

/** Describes a cause with its log and its next step, on several lines. */
export function describeCause(cause: Cause): string {
  return [causeLine(cause), ...(cause.log ?? []).map((line) => `| ${line}`), `next: ${cause.next}`].join("\n");
}
