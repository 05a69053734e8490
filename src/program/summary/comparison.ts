import { z } from "zod";
import { releaseVersions, versionChanges } from "./version-changes.ts";

const versions = releaseVersions.pick({ talos: true, kubernetes: true, cilium: true });

/** The outputs of a stack that a review compares. None is secret. In a preview, some can be unknown. */
const view = z.object({
  release: versions.optional().catch(undefined),
  releases: z.record(z.string(), releaseVersions).catch({}),
  nodes: z.array(z.object({ name: z.string(), role: z.string(), host: z.string().optional() })).catch([]),
  addons: z.array(z.object({ name: z.string(), version: z.string(), delivery: z.string() })).catch([]),
  chartChanges: z
    .record(z.string(), z.object({ from: z.string().optional(), version: z.string() }))
    .optional()
    .catch(undefined),
  downstream: z.object({ clusters: z.array(z.string()) }).catch({ clusters: [] }),
});

export type StackView = z.output<typeof view>;

/** A stack as it is deployed, and as it will be. */
export interface Comparison {
  /** Name of the cluster, with which the names of its resources begin; absent for `shared`. */
  cluster?: string;
  before: StackView;
  after: StackView;
  /** Clusters whose stack files select each release; only for `shared`. */
  followers?: Record<string, string[]>;
}

/** Returns the releases of `shared` with other versions: `release stable: Kubernetes 1.35.12 -> 1.36.8`. */
export function changedReleases({ before, after }: Comparison): { name: string; text: string }[] {
  const names = Object.keys({ ...before.releases, ...after.releases });
  return names
    .sort((a, b) => a.localeCompare(b, "en", { numeric: true }))
    .flatMap((name) => {
      const next = after.releases[name];
      const changes = next ? versionChanges(before.releases[name], next) : ["removed"];
      return changes.length > 0 ? { name, text: `release ${name}: ${changes.join(", ")}` } : [];
    });
}

/** Returns the charts that get another version, by add-on or by `<downstream cluster>/<add-on>`. */
export function newChartVersions({ before, after }: Comparison): { key: string; text: string }[] {
  return Object.entries(after.chartChanges ?? {}).flatMap(([key, { from, version }]) => {
    const last = before.chartChanges?.[key];
    return from && (last?.from !== from || last.version !== version)
      ? { key, text: `${key}: ${from} -> ${version}` }
      : [];
  });
}

export function viewOf(outputs: unknown): StackView {
  return view.parse(outputs ?? {});
}
