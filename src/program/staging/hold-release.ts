/**
 * Delays a new release (a named set of versions in `Pulumi.shared.yaml`) until the cluster's staging cluster, which it
 * names in `after`, has run that release for the time in `soak` and is healthy. Until then, the cluster is planned with
 * its current release, and gets all other changes.
 */
import { RunError } from "@pulumi/pulumi";
import { settingsPlace } from "../../config/command-name.ts";
import { minorOf } from "../../config/compatibility.ts";
import type { ClusterConfig, Release } from "../../config/index.ts";
import type { Warning } from "../../model/effects.ts";
import type { Deployed, SharedFacts, Versions } from "../../model/facts.ts";
import { messageOf } from "../../model/message.ts";
import { healthProblem } from "../../operations/observed/deployed-nodes.ts";
import { startedIn, withStarted } from "../charts/started-defaults.ts";
import { firstDefaults } from "./initial-defaults.ts";
import { isSameRelease, type ReleaseRecord, withCurrentRelease } from "./release-record.ts";
import { describeWait, releaseWait, type Wait, waitsFor } from "./soak-time.ts";
import { releaseProblem } from "./staging-health.ts";

interface HeldRelease {
  /** The facts of the stack `shared`, with the release that the cluster gets instead of the new one. */
  published: SharedFacts;
  reason: Warning;
  wait: Wait;
}

type ReadCluster = (stack: string) => Promise<Deployed>;

/**
 * Returns the release that a cluster keeps while it waits for staging; undefined if it gets the published one.
 * @param deployed what the state of the cluster has
 */
export async function holdRelease(
  config: ClusterConfig,
  published: SharedFacts,
  deployed: Deployed,
  readCluster: ReadCluster,
): Promise<HeldRelease | undefined> {
  const { after, soak, release: name } = config;
  const next = published.releases[name];
  if (after === undefined || !next) return undefined;

  // A new cluster has no release to keep, but can begin with older `defaults` (the set of default add-on versions).
  const older = await firstDefaults(config, published, deployed, readCluster);
  if (older) {
    const { defaults, ...wait } = older;
    return {
      published: { ...published, releases: { ...published.releases, [name]: { ...next, defaults } } },
      reason: {
        text: `the cluster begins with the defaults ${defaults}, because ${wait.cause}`,
        waitsFor: waitsFor(wait, { cluster: after, change: "defaults" }),
      },
      wait,
    };
  }

  const current = deployed.release;
  if (!current || isSameRelease(current, next) || hasBegun(next, current, deployed.upgradingTo)) return undefined;
  const wait = await stagingWait(after, soak, next, deployed, readCluster);
  if (!wait) return undefined;

  const kept = withStarted(current, startedIn(deployed), next);
  const withKept = withCurrentRelease(published, name, kept);
  if (!withKept) {
    throw new RunError(
      `the new release waits because ${describeWait(wait)}, but the stack has no record of the cluster's current release; to upgrade it now, remove \`after\``,
    );
  }
  const reason = { ...heldWarning(kept, next, wait), waitsFor: waitsFor(wait, { cluster: after, change: "release" }) };
  return { published: withKept, reason, wait };
}

/** Returns whether an interrupted run has begun the upgrade to `next`, which then continues even if staging fails. */
function hasBegun(next: Release, current: ReleaseRecord, upgradingTo: Versions | undefined): boolean {
  // An interrupted first `up` has stored no boot image (`published`), and `current` has the versions that it began
  // with.
  const begun = current.published ? upgradingTo : current;
  if (!begun) return false;
  if (begun.talos === next.talos && begun.kubernetes === next.kubernetes) return true;
  // Nodes with a new minor version cannot return to the previous one, but can get another patch.
  return !haveSameMinors(begun, current) && haveSameMinors(begun, next);
}

function haveSameMinors(a: Versions, b: Versions): boolean {
  return minorOf(a.talos) === minorOf(b.talos) && minorOf(a.kubernetes) === minorOf(b.kubernetes);
}

/** Checks the staging cluster's state, then its nodes, then its add-ons, and returns the first reason to wait. */
async function stagingWait(
  name: string,
  soak: string,
  next: Release,
  waiting: Deployed,
  readCluster: ReadCluster,
): Promise<Wait | undefined> {
  let staging: Deployed;
  try {
    staging = await readCluster(name);
  } catch (error) {
    return { cause: `the state of cluster ${name} cannot be read: ${messageOf(error)}`, reason: "unknown" };
  }
  const wait = releaseWait(name, soak, next, staging.release, Date.now());
  if (wait) return wait;

  const newVersions = {
    talos: waiting.release?.talos === next.talos ? undefined : next.talos,
    kubernetes: waiting.release?.kubernetes === next.kubernetes ? undefined : next.kubernetes,
  };
  const cause =
    (await healthProblem(name, staging, newVersions)) ?? (await releaseProblem(name, staging, waiting, next));
  return cause === undefined ? undefined : { cause };
}

/** Builds the warning about a delayed release. `stableText` omits the remaining time, which differs in each run. */
function heldWarning(kept: ReleaseRecord, next: Release, wait: Wait): Warning {
  const keptVersions = addonVersionsIn(kept);
  const withheld = addonVersionsIn(next).filter((version) => !keptVersions.includes(version));
  const without = withheld.length > 0 ? `, and does not get ${withheld.join(", ")}` : "";
  const sentence = (cause = ""): string =>
    `the cluster keeps Talos ${kept.talos} and Kubernetes ${kept.kubernetes}${without}, because ${cause}; ` +
    `all other changes are applied; to upgrade it now, remove \`after\` from ${settingsPlace()}`;
  return { text: sentence(describeWait(wait)), stableText: sentence(wait.cause) };
}

/** Returns texts such as `cert-manager v1.21.2`. */
function addonVersionsIn({ defaults, charts = {}, imageTags = {} }: Partial<Release>): string[] {
  return [
    ...(defaults ? [`the defaults ${defaults}`] : []),
    ...Object.entries(charts).map(([addon, version]) => `${addon} ${version}`),
    ...Object.entries(imageTags).map(([image, tag]) => `the image ${image} ${tag}`),
  ];
}
