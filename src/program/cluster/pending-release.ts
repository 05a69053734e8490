/**
 * Previews the releases (named sets of versions) that `Pulumi.shared.yaml` has, but that the stack `shared` has not
 * published in its outputs yet.
 */

import * as pulumi from "@pulumi/pulumi";
import { installerOf } from "../../../components/talos-image/image-plan.ts";
import { deployCommand } from "../../config/command-name.ts";
import type { SharedConfig, StackFiles } from "../../config/index.ts";
import { describe } from "../../config/problems.ts";
import type { Deployed, SharedFacts } from "../../model/facts.ts";
import { onlineNodes } from "../../model/offline.ts";
import { includesEdits } from "../../model/preview-variables.ts";
import { joinTruncated } from "../../model/truncate-list.ts";
import { wrapLongLists } from "../../model/wrap-list.ts";
import { savesPlan } from "../../operations/hooks/after-up.ts";
import { engineCommand } from "../../operations/hooks/engine-command.ts";
import { hookLog } from "../../operations/hooks/hooks.ts";
import { isSameInstaller } from "../../operations/observed/configured-versions.ts";
import { storedSystem } from "../../operations/observed/running-differences.ts";
import { keptInstaller } from "../../talos/config/kept-nodes.ts";
import { featureChecks } from "../guards/feature-checks.ts";
import { irreversibleSteps, versionsInState } from "../guards/upgrades/irreversible-steps.ts";
import { sharedStack } from "../names.ts";
import { unpublishedReleases } from "../plan/guards/upgrades/version-changes.ts";
import { type ClusterPlan, checkCluster, type Existing } from "../plan/plan.ts";
import { publishedImages } from "../shared/published-images.ts";
import { delayOf, releaseVersions, versionChanges } from "../summary/version-changes.ts";

/** Returns the outputs that the stack `shared` will have once its file is deployed. */
export function outputsAfterShared(outputs: SharedFacts, shared: SharedConfig): SharedFacts {
  const sdn = outputs.sdn ?? (shared.sdn && { zone: shared.sdn.zone, mtu: shared.sdn.mtu });
  return {
    ...outputs,
    releases: shared.releases,
    images: publishedImages(shared, Object.values(outputs.images)),
    ...(sdn ? { sdn: { ...sdn, mtu: shared.sdn?.mtu ?? sdn.mtu } } : {}),
  };
}

/** Returns whether a preview under the Pulumi CLI plans with the unpublished releases, and warns if it does. */
export function reviewsPendingReleases(stack: string, { shared, clusters }: StackFiles, outputs: SharedFacts): boolean {
  const config = clusters[stack];
  if (!config || !pulumi.runtime.isDryRun() || savesPlan()) return false;
  const pending = unpublishedReleases(config, shared, outputs);
  const hasNewRelease = pending.some(({ changes }) => changes.length === 0);
  if (pending.length === 0 || !includesEdits(engineCommand(), hasNewRelease)) return false;
  const lines = pending.map(({ name, changes }) => `release ${name}: ${changes.join(", ") || "new"}`);
  const note = `stack "${sharedStack}" has not published these edits, so run \`${deployCommand(sharedStack)}\` first; this preview includes them:`;
  hookLog("warn")(wrapLongLists([note, ...lines].join("\n")), { reason: "pending-release" });
  return true;
}

/**
 * Describes what the unpublished releases of a deployed cluster will do, for a preview that plans without them.
 * @returns undefined if there are none
 */
export function pendingReleaseWarning(
  stack: string,
  files: StackFiles,
  outputs: SharedFacts,
  existing: Existing & { deployed: Deployed },
): string | undefined {
  const { deployed } = existing;
  const config = files.clusters[stack];
  if (!config || !deployed.release || unpublishedReleases(config, files.shared, outputs).length === 0) return undefined;
  const published = outputsAfterShared(outputs, files.shared);
  const { plan, problems } = checkCluster(stack, files, { ...existing, published, isHeld: false });
  const next = files.shared.releases[config.release];
  const running = releaseVersions.safeParse({
    ...deployed.release,
    cilium: deployed.release.ciliumOfRelease ?? deployed.release.cilium,
  });
  const versions = next && running.success ? versionChanges(running.data, next) : [];
  const effects = plan && problems.length === 0 ? effectsOf(plan, deployed) : [];
  const lines = [...versions, ...effects, ...problems.map((problem) => `refused: ${describe(problem)}`)];
  return [`once stack "${sharedStack}" is deployed, this cluster gets:`, ...lines].join("\n  ");
}

function effectsOf(plan: ClusterPlan, deployed: Deployed): string[] {
  const { config, facts } = plan;
  const rebooted = onlineNodes(facts.nodes).flatMap((node) => {
    const stored = storedSystem(deployed, node.name, config);
    const installer = keptInstaller(config, node.name, installerOf(facts.release, node));
    const isSame = !stored || (stored.talos === facts.release.talos && isSameInstaller(stored.installer, installer));
    return isSame ? [] : node.name;
  });
  const delay = delayOf(config, config.release);
  // The state doesn't say which nodes an unfinished upgrade has reached, so the message then names no nodes.
  const isKnown = !deployed.upgradingTo && deployed.release?.published;
  const nodes = isKnown ? joinTruncated(rebooted, 10) : "each node that runs another Talos image";
  return [
    nodes
      ? `a drain and a reboot of ${nodes}${delay ? ` (${delay})` : ""}`
      : `no new Talos image, so no node of ${facts.name} reboots for an upgrade`,
    ...replacedMachines(plan, deployed),
    ...irreversibleSteps(plan, versionsInState(deployed)),
  ];
}

/** Describes the downstream clusters that get new machines, because an upgrade replaces their machines. */
function replacedMachines(plan: ClusterPlan, deployed: Deployed): string[] {
  const systems = featureChecks().flatMap((feature) => feature.systems?.(plan) ?? []);
  return systems.flatMap(([name, next]) => {
    const before = deployed.downstream?.get(name);
    if (!before || !next) return [];
    const hasOtherImage = before.image !== undefined && before.image !== next.image;
    const changes = versionChanges(before, next).join(", ") || (hasOtherImage && "another image");
    return changes ? `new machines for the downstream cluster ${name}: ${changes}` : [];
  });
}
