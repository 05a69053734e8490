/** Decides which versions a deployed chart can be upgraded or downgraded to, and which charts must share a version. */

// biome-ignore lint/correctness/noUnresolvedImports: a CommonJS module
import semver from "semver";
import { catalogue } from "../../catalogue/index.ts";
import type { Addon, UpgradePath } from "../addon.ts";
import { coreProvider, providerNamed } from "./providers.ts";

/** Returns the catalogue entry of an add-on; undefined for an add-on that a stack file defines. */
export function entryOf(addon: string): Addon | undefined {
  return catalogue().find(({ name }) => name === addon);
}

/** Returns the add-ons that always have the version of this one, including itself. The first represents the others. */
export function versionGroup(addon: string): readonly string[] {
  const first = entryOf(addon)?.sameVersionAs ?? addon;
  return [first, ...catalogue().flatMap(({ name, sameVersionAs }) => (sameVersionAs === first ? name : []))];
}

function ruleOf(addon: string): UpgradePath | undefined {
  // Source: github.com/kubernetes-sigs/cluster-api-operator, v0.28.0: internal/controller/preflight_checks.go.
  if (providerNamed(addon)) return { up: "any", down: "patch" };
  const { upgradePath, sameVersionAs } = entryOf(addon) ?? {};
  return upgradePath ?? (sameVersionAs ? entryOf(sameVersionAs)?.upgradePath : undefined);
}

export function hasUpgradeRule(addon: string): boolean {
  return ruleOf(addon) !== undefined;
}

interface RefusedStep {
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
  const lowest = { none: from.version, patch: minor(0), minor: minor(-1) }[rule.down];
  const allowed = rule.up === "any" ? `${lowest} or later` : `${lowest} to ${minor(1)}`;
  const satisfies = (range: string): boolean => semver.satisfies(to, range, { includePrerelease: true });
  if (!satisfies(`>=${lowest}`)) {
    if (rule.down !== "minor") return { reason: "cannot be downgraded", allowed };
    return { reason: "is downgraded one minor version at a time", allowed, between: lowest };
  }
  // Source: github.com/kubernetes-sigs/cluster-api, v1.14.2: cmd/clusterctl/client/cluster/upgrader.go.
  if (addon === coreProvider && !satisfies(`<=${minor(3)}`))
    return {
      reason: "is upgraded at most three minor versions at a time",
      allowed: `${lowest} to ${minor(3)}`,
      between: minor(3),
    };
  // Version 0 of the next major version is allowed too, because any minor version can be the last of its major version.
  if (rule.up === "any" || satisfies(`<=${minor(1)} || ${from.major + 1}.0`)) return undefined;
  return { reason: "is upgraded one minor version at a time", allowed, between: minor(1) };
}
