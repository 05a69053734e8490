/** Delays a release until another cluster has run it for some time. */

import { isDeepStrictEqual } from "node:util";
import { RunError } from "@pulumi/pulumi";
import { builtInFiles } from "../../catalogue/addons/index.ts";
import { installingAddon } from "../../catalogue/versions/providers.ts";
import { versionGroup } from "../../catalogue/versions/upgrade-rules.ts";
import { plainVersion } from "../../config/addons.ts";
import { settingsPlace } from "../../config/command-name.ts";
import { minorOf } from "../../config/compatibility.ts";
import { oldestDefaults } from "../../config/defaults.ts";
import { type ClusterConfig, type Release, releaseSchema } from "../../config/index.ts";
import { soakMs } from "../../config/soak.ts";
import type { Warning } from "../../facts/effects.ts";
import type { Deployed, PublishedImage, SharedFacts, Versions } from "../../facts/facts.ts";
import { messageOf } from "../../facts/message.ts";
import { healthProblem } from "../../operations/picture/deployed-nodes.ts";
import { startedIn, withStarted } from "../charts/started-defaults.ts";
import { firstDefaults } from "./first-defaults.ts";
import { readStaging } from "./staging-health.ts";

/**
 * Decides whether a cluster keeps its release, because the cluster in its setting `after` has not run the new one for
 * long enough.
 * @returns facts with the cluster's current release instead of the new one; undefined if it gets the new one
 */
export async function holdRelease(
  config: ClusterConfig,
  published: SharedFacts,
  deployed: Deployed,
  readCluster: (stack: string) => Promise<Deployed>,
): Promise<{ published: SharedFacts; reason: Warning; wait: Wait } | undefined> {
  const { after, soak, release: name } = config;
  const next = published.releases[name];
  const { release: before, upgradingTo } = deployed;
  const defaults = await firstDefaults(config, published, deployed, readCluster);
  if (next && defaults) {
    const cause = `cluster ${after} does not run the defaults ${next.defaults} yet`;
    return {
      published: { ...published, releases: { ...published.releases, [name]: { ...next, defaults } } },
      reason: { text: `the cluster begins with the defaults ${defaults}, because ${cause}` },
      wait: { cause },
    };
  }
  if (after === undefined || !next || !before || isSameRelease(before, next)) return undefined;
  // An interrupted upgrade continues, even if the other cluster is unhealthy now, and so does an interrupted first `up`.
  // Nodes with a new minor version cannot return to the previous one, but can get another patch.
  const started = before.published ? upgradingTo : before;
  const isMinor = started !== undefined && minorsOf(started) !== minorsOf(before);
  if (isMinor && minorsOf(started) === minorsOf(next)) return undefined;
  if (started?.talos === next.talos && started.kubernetes === next.kubernetes) return undefined;
  const raised = {
    talos: before.talos === next.talos ? undefined : next.talos,
    kubernetes: before.kubernetes === next.kubernetes ? undefined : next.kubernetes,
  };
  const wait = await readCluster(after).then(
    async (predecessor): Promise<Wait> =>
      waitOf(after, soak, next, predecessor.release, Date.now()) ?? {
        cause:
          (await healthProblem(after, predecessor, raised)) ??
          (await releaseProblem(after, predecessor, deployed, next)),
      },
    (error: unknown): Wait => ({ cause: `the state of cluster ${after} cannot be read: ${messageOf(error)}` }),
  );
  if (wait.cause === undefined) return undefined;
  const reason = describeWait(wait);
  const kept = withStarted(before, startedIn(deployed), next);
  const current = withCurrentRelease(published, name, kept);
  if (!current) {
    throw new RunError(
      `the new release waits because ${reason}, but the stack has no record of the cluster's current release; to upgrade it now, remove \`after\``,
    );
  }
  const charts = namedChartChanges(kept, next);
  const without = charts.length > 0 ? `, and does not get ${charts.join(", ")}` : "";
  const because = (cause: string) =>
    `the cluster keeps Talos ${before.talos} and Kubernetes ${before.kubernetes}${without}, because ${cause}; ` +
    `all other changes are applied; to upgrade it now, remove \`after\` from ${settingsPlace()}`;
  return { published: current, reason: { text: because(reason), stableText: because(wait.cause) }, wait };
}

/** Returns which health check, or which add-on that a release affects, fails in the cluster that runs it first. */
export async function releaseProblem(
  after: string,
  predecessor: Deployed,
  deployed: Deployed,
  next: Release,
): Promise<string | undefined> {
  const affected = affectedAddons(deployed, next);
  return (await readStaging(after, predecessor, affected))(affected);
}

/**
 * Returns the add-ons of a cluster that a release affects: those with a new chart. A new Talos, Kubernetes or network can
 * also break all other add-ons of the catalogue. The user's own applications then only count through health checks.
 */
export function affectedAddons({ release: before, outputs }: Deployed, next: Release): string[] {
  const charts = Object.keys({ ...before?.charts, ...next.charts })
    .filter((addon) => before?.charts?.[addon] !== next.charts?.[addon])
    .map(installingAddon)
    .flatMap(versionGroup);
  const platform = isSameRelease(before, { ...next, charts: before?.charts }) ? [] : builtInFiles().keys();
  const affected = new Set([...charts, ...platform]);
  return ((outputs?.().addons ?? []) as { name: string }[])
    .map(({ name }) => name)
    .filter((name) => affected.has(name));
}

/** Returns the facts with a cluster's current release under a name; undefined if its stack has no record of it. */
export function withCurrentRelease(
  published: SharedFacts,
  name: string,
  before: NonNullable<Deployed["release"]>,
): SharedFacts | undefined {
  const record = releaseSchema.safeParse(releaseOf(before));
  if (!record.success || !before.published) return undefined;
  return {
    ...published,
    releases: { ...published.releases, [name]: record.data },
    images: { ...published.images, [name]: atLocationsOf(before.published, published.images[name]) },
  };
}

/** Returns the versions of add-ons that only the next release names: `cert-manager v1.21.2`. */
function namedChartChanges(before: Partial<Release>, next: Release): string[] {
  const namedIn = ({ defaults, charts = {}, imageTags = {} }: Partial<Release>): string[] => [
    ...(defaults ? [`the defaults ${defaults}`] : []),
    ...Object.entries(charts).map(([addon, version]) => `${addon} ${version}`),
    ...Object.entries(imageTags).map(([image, tag]) => `the image ${image} ${tag}`),
  ];
  return namedIn(next).filter((each) => !namedIn(before).includes(each));
}

function minorsOf({ talos, kubernetes }: Versions): string {
  return `${minorOf(talos)} ${minorOf(kubernetes)}`;
}

/** Returns an image in the locations of the next one, where the stack `shared` also keeps former images. */
function atLocationsOf(image: PublishedImage, next: PublishedImage = image): PublishedImage {
  const [file = ""] = Object.values(image.fileIds).map((id) => id.split("/").at(-1));
  const fileIds = Object.entries(next.fileIds).map(([host, id]) => [host, id.replace(/[^/]+$/, file)]);
  return { ...image, fileIds: Object.fromEntries(fileIds) };
}

export interface Wait {
  /** Absent if the cluster does not wait. */
  cause?: string;
  /** Rest of the soak time: `3 hours`. */
  left?: string;
}

export function describeWait({ cause = "", left }: Wait): string {
  return left ? `${cause}; ${left} remaining` : cause;
}

/** Returns why a cluster has not run a release for long enough; undefined if it has. */
export function waitingFor(...args: Parameters<typeof waitOf>): string | undefined {
  const wait = waitOf(...args);
  return wait && describeWait(wait);
}

function waitOf(
  after: string,
  soak: string,
  next: Release,
  release: Deployed["release"],
  nowMs: number,
): Wait | undefined {
  if (!release) return { cause: `cluster ${after} is not deployed` };
  if (!isSameRelease(release, next)) return { cause: `cluster ${after} does not run the new release yet` };
  return soakWait(`cluster ${after} must run the new release for ${soak}`, release.since, soak, nowMs);
}

/** Returns undefined if the soak time has passed since its start. */
export function soakWait(cause: string, start: string | undefined, soak: string, nowMs: number): Wait | undefined {
  const since = Date.parse(start ?? "");
  const leftMs = (Number.isNaN(since) ? nowMs : since) + soakMs(soak) - nowMs;
  if (leftMs <= 0) return undefined;
  const minutes = Math.ceil(leftMs / 60_000);
  const left = minutes < 120 ? `${minutes} minutes` : `${Math.ceil(minutes / 60)} hours`;
  return { cause, left };
}

export function isSameRelease(record: Deployed["release"], release: Release): boolean {
  const plain = ({ charts = {}, defaults = oldestDefaults, ...rest }: Partial<Release>) => [
    defaults,
    JSON.parse(JSON.stringify(rest)),
    new Map(Object.entries(charts).map(([addon, version]) => [addon, plainVersion(version)])),
  ];
  return record !== undefined && isDeepStrictEqual(plain(releaseOf(record)), plain(releaseOf(release)));
}

/** Returns the release without the additions of one cluster. */
function releaseOf(record: Partial<NonNullable<Deployed["release"]>>): Partial<Release> {
  const { name: _, since: _since, published: _published, ciliumOfRelease, ...release } = record;
  return { ...release, cilium: ciliumOfRelease ?? release.cilium };
}
