/**
 * Pauses the upgrade to a new release (a set of Talos, Kubernetes and other versions) after the nodes in
 * `rollout.canaries`. The cluster is planned with its current release, and only the Talos installers of these nodes
 * come from the new one.
 */
import { installerOf } from "../../../../components/talos-image/image-plan.ts";
import { minorNumber } from "../../../config/compatibility.ts";
import { ConfigError, clusterKey, locate, type StackFiles, stackFileName } from "../../../config/index.ts";
import type { Problem } from "../../../config/problems.ts";
import { type Canaries, describeCanaries } from "../../../model/canaries.ts";
import type { Warning } from "../../../model/effects.ts";
import type { ClusterFacts, Deployed, SharedFacts } from "../../../model/facts.ts";
import { concludeOne, refusals } from "../../../model/findings.ts";
import { withRunningVersions } from "../../../operations/observed/running-release.ts";
import { upgradeOrder } from "../../../operations/upgrade/upgrade-order.ts";
import { startedIn, withStarted } from "../../charts/started-defaults.ts";
import { checkCluster } from "../../plan/plan.ts";
import { isSameRelease, withCurrentRelease } from "../../staging/release-record.ts";
import { withConfirmedSecureBoot } from "../nodes/secure-boot.ts";

interface Hold {
  published: SharedFacts;
  reason: Warning;
}

interface Pause {
  held?: Hold;
  /** `facts` has the new release, and only the canaries as nodes. */
  canaries?: Canaries & { facts: ClusterFacts };
  /** Whether the release waits although it changes nothing on the canaries. @default false */
  isIdle?: true;
  problems: Problem[];
}

export type PlannedCanaries = NonNullable<Pause["canaries"]>;

const path = "rollout.canaries";

/**
 * Decides whether the upgrade pauses, and at which nodes.
 * @param staged set if the cluster waits for another one to upgrade first (the setting `after`). The deployed canaries
 * then keep their versions
 */
export async function pauseAtCanaries(
  stack: string,
  files: StackFiles,
  available: SharedFacts,
  deployed: Deployed,
  staged?: Hold,
): Promise<Pause> {
  const pause = await planPause(stack, files, available, deployed, staged);
  const findings = pause.problems.length > 0 ? refusals(new ConfigError(pause.problems).message) : [];
  return concludeOne("canary-pause", findings).kind === "allowed" ? { ...pause, problems: [] } : pause;
}

async function planPause(
  stack: string,
  files: StackFiles,
  available: SharedFacts,
  deployed: Deployed,
  staged?: Hold,
): Promise<Pause> {
  const unpaused = { held: staged, problems: [] };
  const { release: name = "", rollout, downstream } = files.clusters[stack] ?? {};
  const { release: before, upgradingTo } = deployed;
  const { nodes: wanted = [], release } =
    (staged ? deployed.canaries : { nodes: rollout?.canaries, release: available.releases[name] }) ?? {};
  // No pause is possible if no successful `up` has stored the current release. `checkUnpausedUpgrade` then asks the
  // nodes.
  if (!release || !before?.since || isSameRelease(before, release)) return unpaused;
  const refuse = (message: string, hint = "remove it to upgrade all nodes"): Pause => ({
    problems: locate([{ path, message, hint }], stackFileName(stack), clusterKey),
  });
  if (wanted.length === 0) {
    const isPaused = (deployed.canaries || deployed.isReleasePaused) && upgradingTo?.schematic === undefined;
    if (!isPaused || !rollout?.canaries) return unpaused;
    return refuse(
      "is empty while the upgrade pauses",
      "to roll the canaries back, set the previous release; to upgrade all nodes, remove the setting",
    );
  }
  if (!deployed.canaries && !upgradingTo) {
    const { release: running = before } = await withRunningVersions(deployed, release, true);
    if ((["talos", "kubernetes"] as const).some((part) => minorNumber(running[part]) > minorNumber(before[part]))) {
      return refuse(
        `cannot pause the upgrade, because nodes already run Talos ${running.talos} and Kubernetes ${running.kubernetes}`,
      );
    }
  }

  const existing = { deployed: await withConfirmedSecureBoot(deployed, files.clusters[stack], release), isHeld: true };
  const withNext = { ...available, releases: { ...available.releases, [name]: release } };
  const { plan, problems } = checkCluster(stack, files, { ...existing, published: withNext });
  if (!plan || problems.length > 0) return { problems };
  // A stored schematic (the ID of the Talos image) shows that the upgrade has begun for the whole cluster.
  if (upgradingTo?.schematic !== undefined && !staged) {
    return refuse(
      "cannot pause an upgrade that has begun for all nodes",
      "remove it, and run `up` to finish the upgrade",
    );
  }
  if (upgradeOrder(before, release)?.[0] !== "talos") {
    const hint = "remove it, and first deploy a release that only changes Kubernetes";
    return refuse(`Talos ${release.talos} does not support Kubernetes ${before.kubernetes}, which canaries keep`, hint);
  }
  // During the pause, the new release's name stands for the current versions, also for downstream clusters. So refuse
  // if one of them uses that name. With Crossplane, tenants can name any release.
  const isNamed =
    downstream?.crossplane || Object.values(downstream?.clusters ?? {}).some((each) => each.release === name);
  if (before.name !== name && isNamed) {
    return refuse(
      `downstream clusters with the release "${name}" would return to the versions that this cluster keeps`,
      `set \`release: ${before.name}\` and change the versions of that release, or remove \`${path}\``,
    );
  }
  const stranded =
    minorNumber(release.talos) > minorNumber(before.talos) ? strandedNodes(plan.facts, wanted, deployed) : [];
  if (stranded.length > 0) {
    return refuse(
      `${stranded.join(", ")} could not join etcd with Talos ${before.talos}, as a new or replaced node, once the other members run ${release.talos}`,
      `add ${stranded.join(", ")} to the list`,
    );
  }
  const published = withCurrentRelease(available, name, withStarted(before, startedIn(deployed), release));
  if (!published) return refuse("the stack has no record of the cluster's current release");
  const current = checkCluster(stack, files, { ...existing, published });
  if (!current.plan || current.problems.length > 0) {
    const paths = [...new Set(current.problems.map((problem) => problem.path))].join(", ");
    return refuse(`the cluster would keep its current release, but these settings need the new one: ${paths}`);
  }

  const nodes = plan.facts.nodes.filter((node) => wanted.includes(node.name));
  const facts = { ...plan.facts, nodes };
  const installersOf = (each: ClusterFacts) =>
    each.nodes.flatMap((node) => (wanted.includes(node.name) ? installerOf(each.release, node) : [])).join();
  if (installersOf(facts) === installersOf(current.plan.facts)) {
    const reason = `the new release waits, and does not change Talos on the canaries; to continue, remove \`${path}\` and run \`up\``;
    return { held: staged ?? { published, reason: pauseWarning(reason) }, isIdle: true, problems: [] };
  }
  const canaries = { nodes: nodes.map((node) => node.name), release, facts };
  const reason = describeCanaries(
    canaries,
    plan.facts.nodes.map((node) => node.name),
  );
  return { held: staged ?? { published, reason: pauseWarning(reason) }, canaries, problems: [] };
}

function pauseWarning(text: string): Hold["reason"] {
  return { text, waitsFor: { change: "release", reason: "canaries", text } };
}

/**
 * Returns the control plane nodes that would keep the previous Talos while no other etcd member does. Once all members
 * run a new minor version of etcd, a member with the older version can't join.
 * Source: github.com/etcd-io/etcd, v3.7.1: server/etcdserver/cluster_util.go (`isCompatibleWithVers`).
 */
function strandedNodes({ nodes }: ClusterFacts, canaries: readonly string[], deployed: Deployed): string[] {
  const controlPlanes = nodes.flatMap(({ name, role }) => (role === "worker" ? [] : name));
  const behind = controlPlanes.filter((name) => !canaries.includes(name));
  if (behind.length === controlPlanes.length) return [];
  return behind.length > 1 && behind.some((name) => deployed.nodes.has(name)) ? [] : behind;
}

/** Returns why canaries cannot return to an older Talos: another minor version can have changed the data of etcd. */
export function returnProblem({ canaries }: Deployed, facts: ClusterFacts, planned?: Canaries): string | undefined {
  // After a failed run, only the nodes know what they run, so leave the check to the upgrade, which asks them.
  if (!canaries || canaries.isUnfinished) return undefined;
  const { talos } = canaries.release;
  const returning = facts.nodes.filter(({ name, role }) => {
    const { release } = planned?.nodes.includes(name) ? planned : facts;
    return role !== "worker" && canaries.nodes.includes(name) && minorNumber(release.talos) < minorNumber(talos);
  });
  if (returning.length === 0) return undefined;
  return (
    `a control plane cannot return from Talos ${talos} to an earlier minor version: ${returning.map(({ name }) => name).join(", ")}; ` +
    `keep this minor version in the release, and keep the node in \`${path}\` or remove that setting`
  );
}
