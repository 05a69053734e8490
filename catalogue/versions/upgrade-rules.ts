/** The versions that a running chart can change to, and the charts that have one version. Pure functions. */
import semver from "semver";

/** The first add-on of each list represents the others in messages. */
const groups: readonly (readonly string[])[] = [
  ["istio-base", "istiod", "istio-cni", "istio-ztunnel"],
  ["rook-ceph", "rook-ceph-cluster"],
];

/** Returns the add-ons that always have the version of this one, including itself. */
export function versionGroup(addon: string): readonly string[] {
  return groups.find((group) => group.includes(addon)) ?? [addon];
}

interface UpgradeRule {
  /** The largest supported downgrade. */
  back: "none" | "patch" | "minor";
  /** @default false */
  canSkip?: true;
}

/** cert-manager, external-secrets and CloudNativePG only recommend single steps, so they have no rule. */
const rules = new Map<string, UpgradeRule>([
  // cilium/cilium, Documentation/operations/upgrade.rst
  ["cilium", { back: "minor" }],
  // crossplane/docs, guides/upgrade-to-crossplane-v2.md
  ["crossplane", { back: "minor" }],
  // istio/istio.io, docs/setup/upgrade/in-place
  ["istio-base", { back: "minor" }],
  // longhorn/longhorn-manager, upgrade/util/util.go: the manager does not start otherwise.
  ["longhorn", { back: "none" }],
  // openbao/openbao, v2.6.2, upgrade guide: an older server may be unable to read the data.
  ["openbao", { back: "patch", canSkip: true }],
  // rook/rook, v1.20.6, Documentation/Upgrade/rook-upgrade.md. The chart also selects the version of Ceph.
  ["rook-ceph", { back: "patch" }],
]);

function ruleOf(addon: string): UpgradeRule | undefined {
  return rules.get(versionGroup(addon)[0] ?? addon);
}

export function hasUpgradeRule(addon: string): boolean {
  return ruleOf(addon) !== undefined;
}

export interface RefusedStep {
  /** Completes "runs longhorn 1.12.1, which". */
  reason: string;
  allowed: string;
  /** The minor version to deploy first: `1.13`. Absent if no steps lead to the wanted version. */
  between?: string;
}

/** Returns why a running chart cannot change to another version; undefined if it can. */
export function refusedStep(addon: string, running: string, wanted: string): RefusedStep | undefined {
  const [rule, from, to] = [ruleOf(addon), semver.parse(running, true), semver.parse(wanted, true)];
  if (!rule || !from || !to) return undefined;
  const minor = (step: number): string => `${from.major}.${Math.max(0, from.minor + step)}`;
  const lowest = { none: from.version, patch: minor(0), minor: minor(-1) }[rule.back];
  const allowed = rule.canSkip ? `${lowest} or later` : `${lowest} to ${minor(1)}`;
  const satisfies = (range: string): boolean => semver.satisfies(to, range, { includePrerelease: true });
  if (!satisfies(`>=${lowest}`)) {
    if (rule.back !== "minor") return { reason: "cannot be downgraded", allowed };
    return { reason: "is downgraded one minor version at a time", allowed, between: lowest };
  }
  // Any minor version can be the last one of its major version.
  if (rule.canSkip || satisfies(`<=${minor(1)} || ${from.major + 1}.0`)) return undefined;
  return { reason: "is upgraded one minor version at a time", allowed, between: minor(1) };
}
