/** Describes the version changes in `releases` of `Pulumi.shared.yaml`, and which clusters get them. */

import { z } from "zod";
import type { ClusterConfig } from "../../config/index.ts";

const byName = z.record(z.string(), z.string()).optional();
const extensions = z.array(z.object({ name: z.string(), image: z.string().optional() })).optional();

/** Every setting of a release that selects a version. */
export const releaseVersions = z.object({
  talos: z.string(),
  kubernetes: z.string(),
  cilium: z.string().optional(),
  gatewayApi: z.string().optional(),
  defaults: z.string().optional(),
  charts: byName,
  imageTags: byName,
  extensions: extensions.catch(undefined),
  customExtensions: extensions.catch(undefined),
});

type ReleaseVersions = z.output<typeof releaseVersions>;

/**
 * Returns texts such as `Kubernetes 1.35.12 -> 1.36.8`. For a new release, it only lists Talos, Kubernetes and Cilium.
 */
export function versionChanges(old: ReleaseVersions | undefined, next: ReleaseVersions): string[] {
  const after = labeledVersions(next);
  if (!old) return mainVersions(next).flatMap(([label, version]) => (version ? `${label} ${version}` : []));
  const before = labeledVersions(old);
  return [...new Set([...after.keys(), ...before.keys()])]
    .filter((label) => before.get(label) !== after.get(label))
    .map((label) => `${label} ${changeText(before.get(label), after.get(label))}`);
}

/** An extension without an image has an empty version, because Talos selects it. */
function changeText(from: string | undefined, to: string | undefined): string {
  if (from === undefined && to === "") return "added";
  if (from === "" && to === undefined) return "removed";
  return `${from || "unset"} -> ${to || "unset"}`;
}

function mainVersions({ talos, kubernetes, cilium }: ReleaseVersions): [string, string | undefined][] {
  return Object.entries({ Talos: talos, Kubernetes: kubernetes, Cilium: cilium });
}

function labeledVersions(release: ReleaseVersions): Map<string, string | undefined> {
  const { gatewayApi, defaults, charts = {}, imageTags = {}, extensions = [], customExtensions = [] } = release;
  return new Map([
    ...mainVersions(release),
    ...Object.entries({ "Gateway API": gatewayApi, defaults }),
    ...Object.entries(charts).map(([addon, version]) => [`chart ${addon}`, version] as const),
    ...Object.entries(imageTags).map(([image, tag]) => [`image ${image}`, tag] as const),
    ...[...extensions, ...customExtensions].map(({ name, image }) => [`extension ${name}`, image ?? ""] as const),
  ]);
}

/** Returns the downstream clusters of a cluster with the names of their releases. */
export function downstreamReleases({ release, downstream }: ClusterConfig): [cluster: string, release: string][] {
  return Object.entries(downstream?.clusters ?? {}).map(([name, cluster]) => [name, cluster.release ?? release]);
}

/** Returns what a cluster waits for before it gets a release; undefined if its next `up` applies it in full. */
export function delayOf({ release, after, rollout }: ClusterConfig, name: string): string | undefined {
  // Downstream clusters with another release don't wait.
  if (name !== release) return undefined;
  const delays = [after && `after ${after}`, rollout.canaries?.length && "paused by rollout.canaries"];
  return delays.filter(Boolean).join(", then ") || undefined;
}

/** Returns the clusters whose stack files select each release, such as `luna`, `sol (after luna)` and `sol/media`. */
export function followersOf(clusters: Readonly<Record<string, ClusterConfig>>): Record<string, string[]> {
  const followers: Record<string, string[]> = {};
  for (const [stack, config] of Object.entries(clusters).sort(([a], [b]) => a.localeCompare(b))) {
    const add = (release: string, name: string): void => {
      const delay = delayOf(config, release);
      followers[release] = [...(followers[release] ?? []), delay ? `${name} (${delay})` : name];
    };
    add(config.release, stack);
    for (const [name, release] of downstreamReleases(config)) add(release, `${stack}/${name}`);
  }
  return followers;
}
