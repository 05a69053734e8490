/** Checks which Talos and Kubernetes versions a deployed cluster can change to. Pure functions. */

import { isDeepStrictEqual } from "node:util";
import type { AddonPlan } from "../../../../addons/addon.ts";
import { overridesOf, withCilium } from "../../../../addons/versions/chart-version.ts";
import { cli, deployCommand, orrery, stackFileCommand } from "../../../../config/command-name.ts";
import { minorNumber } from "../../../../config/compatibility.ts";
import { hasArguments, hintedStack } from "../../../../config/hint-context.ts";
import {
  type ClusterConfig,
  type Release,
  type SharedConfig,
  sharedKey,
  stackFileName,
} from "../../../../config/index.ts";
import { type Problem, problemIf } from "../../../../config/problems.ts";
import { either } from "../../../../config/suggest.ts";
import type { NodePlan, SharedFacts } from "../../../../model/facts.ts";
import type { MaybeObserved } from "../../../../model/observed.ts";
import { joinTruncated, truncateList } from "../../../../model/truncate-list.ts";
import { upgradeOrder } from "../../../../operations/upgrade/upgrade-order.ts";
import { machinesOf } from "../../../../talos/infrastructures.ts";
import { controlPlaneRange } from "../../../../talos/nodes/node-members.ts";
import { sharedStack } from "../../../names.ts";
import { delayOf, downstreamReleases, versionChanges } from "../../../summary/version-changes.ts";
import { numberOf } from "../proxmox/vm-identities.ts";

/** The components in a release of `Pulumi.shared.yaml` that can only change by one minor version at a time. */
export const parts = { talos: "Talos", kubernetes: "Kubernetes", cilium: "Cilium" } as const;

/**
 * Returns why a running cluster cannot get another version; undefined if it can. The rules also apply to downstream
 * clusters, because their new machines join the old ones before replacing them.
 * @param between hint for a version that skips others
 */
export function stepProblem(
  cluster: string,
  part: keyof typeof parts,
  before: string,
  next: string,
  between?: string,
): Pick<Problem, "message" | "allowed" | "hint"> | undefined {
  const minor = minorNumber(before);
  const steps = minorNumber(next) - minor;
  const allowed = part === "cilium" ? [-1, 0, 1] : [0, 1];
  if (allowed.includes(steps)) return undefined;
  const reason = steps < 0 ? "cannot be downgraded" : "is upgraded one minor version at a time";
  return {
    message: `cluster ${cluster} runs ${parts[part]} ${before}, which ${reason}`,
    allowed: either(allowed.map((step) => `1.${minor + step}`)),
    ...(between && steps > 1 ? { hint: between } : {}),
  };
}

/**
 * Returns problems of the versions that the cluster would get: those that the stack `shared` has published, and those
 * in its file.
 * Source: kubernetes.io/releases/version-skew-policy: the control plane is upgraded by one minor version at a time and
 * never downgraded. Talos only tests upgrades from one minor version to the next: siderolabs/docs, upgrading-talos.mdx.
 * Cilium only tests upgrades and rollbacks between them: cilium/cilium, Documentation/operations/upgrade.rst.
 */
export function versionProblems(
  { release: before }: MaybeObserved,
  { release: name, addons }: ClusterConfig,
  clusterName: string,
  shared: SharedConfig,
  published?: SharedFacts,
): Problem[] {
  if (!before) return [];
  const { cilium } = overridesOf({ addons });
  const releases = [published?.releases[name], shared.releases[name]].flatMap((release) =>
    release ? withCilium(release, cilium) : [],
  );
  const checked = (Object.keys(parts) as (keyof typeof parts)[]).filter((part) => addons[part] !== false);
  const problems = checked.flatMap((part) => {
    const versions = new Set(releases.map((release) => release[part]));
    return [...versions].flatMap((version): Problem[] => {
      const between = `to upgrade through all versions between them, run ${stackFileCommand(`upgrade ${hintedStack("<cluster>")}`)}`;
      const problem = stepProblem(clusterName, part, before[part] ?? version, version, between);
      if (!problem) return [];
      // Suggest upgrading the lagging nodes by hand, because a release in between would downgrade the other nodes.
      const behind = part !== "cilium" && before.farBehind?.[part].join(", ");
      if (behind) {
        const way =
          part === "talos"
            ? `\`${cli("talosctl")} upgrade --nodes <address> --image <installer>\``
            : "the tool that has configured them";
        problem.hint = `the nodes are too far apart; first upgrade only ${behind} with ${way}, one minor version at a time`;
      }
      if (part === "cilium" && cilium) return [{ ...problem, path: "addons.cilium.chart.version", value: cilium }];
      if (before.name !== name)
        return [{ ...problem, path: "release", value: `${name}, with ${parts[part]} ${version}` }];
      const path = `${sharedKey}.releases.${name}.${part}`;
      const isPublishedOnly = version !== shared.releases[name]?.[part];
      const hint = `stack "${sharedStack}" has published it; to publish the version in the file: ${deployCommand(sharedStack)}`;
      return [
        { ...problem, file: stackFileName(sharedStack), path, value: version, ...(isPublishedOnly ? { hint } : {}) },
      ];
    });
  });
  if (problems.length > 0) return problems;
  const next = releases.find((release) => !upgradeOrder(before, release));
  if (!next) return [];
  const message = `Talos ${next.talos} does not support Kubernetes ${before.kubernetes}, and Talos ${before.talos} does not support Kubernetes ${next.kubernetes}`;
  return [{ path: "release", value: name, message, hint: "upgrade to a release between them first" }];
}

/**
 * Returns a problem if control plane nodes would be replaced during an upgrade. The run removes the old nodes first,
 * and the new ones only join at its end. In between, etcd only survives the loss of a member if three are left.
 */
export function replacementProblems(
  { release: before, nodes: deployed }: MaybeObserved,
  next: Release,
  nodes: NodePlan[],
): Problem[] {
  if (!before || (before.talos === next.talos && before.kubernetes === next.kubernetes)) return [];
  const names = nodes.filter(({ role }) => role === "controlplane").map(({ name }) => name);
  const added = names.filter((name) => deployed.get(name)?.address === undefined);
  const removed = [...deployed].filter(
    ([name, before]) =>
      before.role !== "worker" &&
      (numberOf(before)?.suffix ?? 0) <= controlPlaneRange.last &&
      !nodes.some((node) => node.name === name),
  );
  return problemIf(added.length > 0 && removed.length > 0 && names.length - added.length <= 2, {
    path: "controlPlanes",
    message: `control plane nodes cannot be replaced during an upgrade, because too few etcd members would be left (new: ${added.join(", ")})`,
    hint: "restore the control plane nodes or the release, run `up`, then make the other change",
  });
}

/**
 * Refuses a `platform` or `kernelArguments` that would rename the network interface of running VMs. After an upgrade,
 * they boot with their previous configuration, which has the old name.
 */
export function interfaceProblems(
  { release: before, nodes: deployed }: MaybeObserved,
  { release: value }: ClusterConfig,
  next: Release,
  nodes: NodePlan[],
): Problem[] {
  const node = nodes.find(({ name, vm }) => vm && deployed.get(name)?.address !== undefined);
  const { platform, kernelArguments } = before ?? {};
  if (!node || !platform || !kernelArguments) return [];
  const nameWith = (release: Release) => machinesOf(node).describe(node, release).networkInterface;
  const [old, wanted] = [nameWith({ ...next, platform, kernelArguments }), nameWith(next)];
  return problemIf(old !== wanted, {
    path: "release",
    value,
    message: `would rename the network interface of running VMs from ${old} to ${wanted}, and they would lose their connection`,
    hint: "restore `platform` and `kernelArguments` of the release",
  });
}

/**
 * Returns a warning for each release of the cluster and its downstream clusters with edits in `Pulumi.shared.yaml` that
 * the stack `shared` hasn't published. The cluster gets the published release.
 * @param isHeld whether the cluster's upgrade has to wait. Its own release is then skipped, as it has another warning
 */
export function releaseWarnings(
  config: ClusterConfig,
  shared: SharedConfig,
  published: SharedFacts,
  isHeld = false,
): string[] {
  const downstream = downstreamReleases(config);
  return unpublishedReleases(config, shared, published).flatMap(({ name, changes }) => {
    if (changes.length === 0 || (isHeld && name === config.release)) return [];
    const others = downstream.flatMap(([cluster, release]) => (release === name ? cluster : []));
    const targets = truncateList([...(name === config.release ? ["all nodes"] : []), ...others], 4).join(", ");
    const delay = delayOf(config, name);
    const when = delay
      ? `this cluster applies them to ${targets} (${delay})`
      : `the next \`up\` of this cluster applies them to ${targets}`;
    return `release "${name}" has changes that stack "${sharedStack}" has not published (${joinTruncated(changes, 4)}); after \`${deployCommand(sharedStack)}\`, ${when}${previewHint()}`;
  });
}

/**
 * Returns the cluster's releases that differ between `Pulumi.shared.yaml` and the outputs of the stack `shared`. For a
 * release that is not in the outputs at all, `changes` is empty.
 */
export function unpublishedReleases(
  config: ClusterConfig,
  shared: SharedConfig,
  published: SharedFacts,
): { name: string; changes: string[] }[] {
  const names = new Set([config.release, ...downstreamReleases(config).map(([, release]) => release)]);
  return [...names].flatMap((name) => {
    const changes = releaseChanges(published.releases[name], shared.releases[name]);
    const isNew = Object.hasOwn(shared.releases, name) && !Object.hasOwn(published.releases, name);
    return isNew || changes.length > 0 ? { name, changes } : [];
  });
}

/** Returns the end of a message about an unpublished release, with the command that already plans with it. */
export function previewHint(): string {
  // Omit the hint for a `Cluster` with arguments in the user's program, which `orrery` cannot preview.
  return hasArguments() ? "" : `; to see the whole upgrade now, run \`${orrery(`preview ${hintedStack()}`)}\``;
}

/** Returns the versions that change, followed by the names of the other settings that do. */
function releaseChanges(before: Release | undefined, after: Release | undefined): string[] {
  if (!before || !after) return [];
  const keys = Object.keys({ ...before, ...after }) as (keyof Release)[];
  const changed = keys.filter((key) => !isDeepStrictEqual(before[key], after[key]));
  const others = changed.filter((key) => versionChanges(before, { ...before, [key]: after[key] }).length === 0);
  return [...versionChanges(before, after), ...others];
}

export function addonWarnings(addons: readonly Pick<AddonPlan, "name" | "warnings">[]): string[] {
  return addons.flatMap(({ name, warnings = [] }) => warnings.map((text) => `add-on ${name}: ${text}`));
}
