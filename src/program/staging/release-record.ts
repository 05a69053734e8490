/**
 * Reads the stack output `release`, which records the release (a named set of versions in `Pulumi.shared.yaml`) that a
 * cluster runs.
 */
import { isDeepStrictEqual } from "node:util";
import { plainVersion } from "../../config/addons.ts";
import { oldestDefaults } from "../../config/defaults.ts";
import { type Release, releaseSchema } from "../../config/index.ts";
import type { Deployed, PublishedImage, SharedFacts } from "../../model/facts.ts";

/** A release, with its name, its boot image (`published`), and the time since which the cluster runs it. */
export type ReleaseRecord = NonNullable<Deployed["release"]>;

/** Compares the versions and settings of two releases, and ignores their names. */
export function isSameRelease(record: ReleaseRecord | undefined, release: Release): boolean {
  return record !== undefined && isDeepStrictEqual(comparable(record), comparable(release));
}

/**
 * Returns the outputs of the stack `shared`, with the named release replaced by the one that the cluster runs, so that
 * a plan from them upgrades nothing. Returns undefined if the record is incomplete.
 */
export function withCurrentRelease(
  published: SharedFacts,
  name: string,
  record: ReleaseRecord,
): SharedFacts | undefined {
  const release = releaseSchema.safeParse(releaseIn(record));
  if (!release.success || !record.published) return undefined;
  return {
    ...published,
    releases: { ...published.releases, [name]: release.data },
    images: { ...published.images, [name]: relocated(record.published, published.images[name]) },
  };
}

/** Returns the release without what one cluster adds to it, such as its own version of Cilium. */
function releaseIn(record: Partial<ReleaseRecord>): Partial<Release> {
  const { name: _name, since: _since, published: _published, ciliumOfRelease, ...release } = record;
  return { ...release, cilium: ciliumOfRelease ?? release.cilium };
}

/** Removes differences without a meaning: the `v` of a chart's version, and keys that are undefined or left out. */
function comparable(record: Partial<ReleaseRecord>): unknown {
  const { charts = {}, defaults = oldestDefaults, ...rest } = releaseIn(record);
  const versions = Object.entries(charts).map(([addon, version]) => [addon, plainVersion(version)]);
  return JSON.parse(JSON.stringify({ ...rest, defaults, charts: Object.fromEntries(versions) }));
}

/**
 * Returns the recorded image at its current locations, because hosts and storages may have changed since. The stack
 * `shared` keeps former images next to the newest one, so this combines the newest image's locations with the recorded
 * file name. A file ID looks like `local:import/talos.qcow2`.
 */
function relocated(recorded: PublishedImage, newest: PublishedImage = recorded): PublishedImage {
  const [fileName = ""] = Object.values(recorded.fileIds).map((id) => id.split("/").at(-1));
  const fileIds = Object.entries(newest.fileIds).map(([host, id]) => [host, id.replace(/[^/]+$/, fileName)]);
  return { ...recorded, fileIds: Object.fromEntries(fileIds) };
}
