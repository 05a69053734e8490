/** Reads an add-on's limits for the versions of its chart. Pure functions. */

// biome-ignore lint/correctness/noUnresolvedImports: a CommonJS module
import semver from "semver";
import { z } from "zod";
import { compareVersions, minorNumber } from "../../config/compatibility.ts";
import type { Defaults } from "../../config/defaults.ts";
import { pathOf } from "../../config/problems.ts";
import { includesDefaults } from "../../model/defaults/defaults.ts";
import type { Addon, BreakingVersions, ClusterFacts, KubernetesRange, PlannedAddons } from "../addon.ts";
import { inRange } from "../charts/version-range.ts";

/**
 * Returns the Kubernetes versions that a chart version supports; undefined if the add-on does not list that version.
 */
export function kubernetesOf(
  { kubernetes = {} }: Pick<Addon, "kubernetes">,
  version: string,
): KubernetesRange | undefined {
  return Object.entries(kubernetes).find(([versions]) => inRange(version, versions))?.[1];
}

/** Returns by how many minor versions a Kubernetes version is outside a range. */
export function minorsOutside(kubernetes: string, range: KubernetesRange | undefined): number {
  if (!range) return 0;
  const minor = minorNumber(kubernetes);
  return Math.max(0, minorNumber(range.from) - minor, range.to ? minor - minorNumber(range.to) : 0);
}

export function rangeText({ from, to }: KubernetesRange): string {
  return to ? `${from} to ${to}` : `${from} or later`;
}

/**
 * Returns the ranges of chart versions that support a Kubernetes version: those newer than `current` if there are any,
 * otherwise all.
 */
export function versionsFor(addon: Pick<Addon, "kubernetes">, current: string, kubernetes: string): string[] {
  const fitting = Object.entries(addon.kubernetes ?? {}).flatMap(([versions, range]) =>
    minorsOutside(kubernetes, range) === 0 ? versions : [],
  );
  const newer = fitting.filter((versions) => compareVersions(versions, current) > 0);
  return newer.length > 0 ? newer : fitting;
}

/** Returns the entries of `breakingVersions` that apply to a version in a cluster with these add-ons and this release. */
export function breaksOf(
  { breakingVersions = [] }: Pick<Addon, "breakingVersions">,
  version: string,
  addons: PlannedAddons,
  release: Pick<ClusterFacts["release"], "talos">,
): BreakingVersions[] {
  return breakingVersions.filter(
    ({ versions, when }) => inRange(version, versions) && (when?.(addons, release) ?? true),
  );
}

/**
 * Returns the newer defaults (a numbered set of Orrery's default versions) that a cluster needs so that this chart
 * version does not break; undefined if it needs none.
 */
export function neededDefaults(
  { breakingVersions = [] }: Pick<Addon, "breakingVersions">,
  version: string,
  defaults: Defaults,
): Defaults | undefined {
  return breakingVersions.find(
    ({ versions, preventedSince }) =>
      preventedSince && !includesDefaults(defaults, preventedSince) && inRange(version, versions),
  )?.preventedSince;
}

const minor = z.string('must be a text such as "1.35"').regex(/^1\.\d+$/, 'must be a minor version such as "1.35"');
const notARange = 'must be a range of versions such as "1.2" or ">=2.0"';
const versions = z
  .string(notARange)
  .refine((text) => text.trim() !== "" && semver.validRange(text) !== null, notARange);

const limitsSchema = z.object({
  kubernetes: z
    .record(
      versions,
      z
        .strictObject({ from: minor, to: minor.optional() })
        .refine(({ from, to = from }) => compareVersions(from, to) <= 0, "must not end before it begins"),
      { error: ({ code }) => (code === "invalid_key" ? notARange : undefined) },
    )
    .optional(),
  breakingVersions: z.array(z.object({ versions, effect: z.string(), hint: z.string() })).optional(),
  upgradePath: z.strictObject({ up: z.enum(["minor", "any"]), down: z.enum(["none", "patch", "minor"]) }).optional(),
  sameVersionAs: z.string().optional(),
});

/** Returns the first mistake in an add-on's version limits. Nothing checks the types of a site's add-on files. */
export function limitsProblem(addon: object): string | undefined {
  const [issue] = limitsSchema.safeParse(addon).error?.issues ?? [];
  return issue && `${pathOf(issue.path)}: ${issue.message}`;
}
