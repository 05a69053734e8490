/** Plans a cluster stack: everything that is known before the first resource is registered. */

import { relative } from "node:path";
import { type AddonPlan, machineRequirements, planAddons } from "../../catalogue/plan/addon-plan.ts";
import { withCephSizes } from "../../catalogue/plan/ceph-sizes.ts";
import { dataProblems } from "../../catalogue/plan/fixed-settings.ts";
import { withHostSpread } from "../../catalogue/plan/host-spread.ts";
import { withSpegelMirrors } from "../../catalogue/plan/spegel-mirrors.ts";
import { withOverrides } from "../../catalogue/versions/chart-version.ts";
import { oldestDownstream } from "../../catalogue/versions/providers.ts";
import { minorOf } from "../../config/compatibility.ts";
import {
  type ClusterConfig,
  checkStackFiles,
  clusterKey,
  locate,
  type SharedConfig,
  type StackFiles,
  stackFileName,
  unknownName,
} from "../../config/index.ts";
import { ConfigError, describe, type Problem } from "../../config/problems.ts";
import { withWrittenIndexes } from "../../config/valid-part.ts";
import type { ClusterFacts } from "../../facts/facts.ts";
import type { GuardName } from "../../facts/guards.ts";
import { types } from "../../facts/resource-types.ts";
import { podsOnControlPlanes } from "../../facts/scheduling.ts";
import { fullTypeOf } from "../../facts/urn.ts";
import { checkConfigurations } from "../../machines/config/checks/index.ts";
import { formOf } from "../../machines/config/forms/versions.ts";
import { withPatchedScheduling } from "../../machines/config/patched-scheduling.ts";
import { registryPatches } from "../../machines/config/patches.ts";
import { repeatedSettings } from "../../machines/config/repeated-settings.ts";
import { keptIssuer } from "../../machines/config/token-issuer.ts";
import { planNodes } from "../../machines/nodes/node-plan.ts";
import { type DataBackups, withRcloneImage } from "../../operations/backup/data/record.ts";
import { keptDefaults } from "../charts/kept-defaults.ts";
import { newlyNamedCharts } from "../charts/stored-charts.ts";
import { addressChangeProblems } from "../checks/address-changes.ts";
import { contractProblems } from "../checks/cluster-api-range.ts";
import { downstreamMachineProblems } from "../checks/downstream-machines.ts";
import { fixedDiskProblems, takenDiskProblems } from "../checks/fixed-disks.ts";
import { fixedSettingProblems, removedClusterProblems, removedRouterProblems } from "../checks/fixed-settings.ts";
import { hazardsOf, splitHazards } from "../checks/hazards.ts";
import { heldDeviceProblems } from "../checks/held-devices.ts";
import { importedDeviceProblems } from "../checks/imported-devices.ts";
import { networkPluginProblems, uninstalledPluginProblems } from "../checks/network-plugin.ts";
import { moveProblems, oneGroupProblems } from "../checks/separate-hosts.ts";
import { SettingsGuards } from "../checks/settings-verdict.ts";
import { interfaceProblems, replacementProblems, versionProblems } from "../checks/version-changes.ts";
import { takenVmProblems } from "../checks/vm-id-conflicts.ts";
import { addonStorageProblems } from "./addon-storages.ts";
import { planBackups } from "./backups/backups.ts";
import { planWithBarman } from "./backups/barman-plugin.ts";
import { planItems } from "./backups/items.ts";
import { withPing } from "./backups/ping.ts";
import { withBackupAddons } from "./backups/settings.ts";
import { collisionProblems } from "./collisions.ts";
import { credentialProblems } from "./credentials.ts";
import { deliveredIn, withDeployedPrefix } from "./dns/annotation-prefix.compat.ts";
import { checkedLookups, deadlockProblems, localNameProblems } from "./dns/name-problems.ts";
import { planDnsDomain } from "./dns-domain.ts";
import { capacityWarnings } from "./downstream/capacity.ts";
import { type Downstream, planDownstream } from "./downstream/downstream.ts";
import { deployedForms } from "./downstream/talos-form.compat.ts";
import { type Existing, withPublished } from "./draft.ts";
import { memoryProblems } from "./host-capacity.ts";
import { planNodeImages } from "./images/node-images.ts";
import { canaryProblems, placeProblems, rangeProblems, releaseProblems } from "./machines.ts";
import { netbootProblems, withNetbootMachines } from "./netboot.ts";
import { planAddresses } from "./network/addresses.ts";
import { withoutRangeEffects } from "./network/range-causes.ts";
import { routerProblems } from "./network/router-access.ts";
import { routerAsnProblems } from "./network/router-asn.ts";
import type { Site } from "./site.ts";

export type { Existing };

export interface ClusterPlan {
  facts: ClusterFacts;
  /** In the order of their installation. */
  addons: AddonPlan[];
  downstream?: Downstream;
  /** @default only etcd can have backups */
  backups?: DataBackups;
  config: ClusterConfig;
  shared: SharedConfig;
  /** Warnings about the patches of the nodes. @default none */
  patchWarnings?: string[];
  /** Warnings about the extensions of the nodes. @default none */
  imageWarnings?: string[];
  /** Warnings about names that cannot be resolved. For a cluster that is known to be new, they are problems. @default none */
  nameWarnings?: string[];
  /** Harmful settings that the cluster already has, or whose state is unknown. @default none */
  tolerated?: Problem[];
}

/**
 * Plans a cluster stack.
 * @throws ConfigError with all problems of the stack, including conflicts with other stacks, the hosts and the deployed
 * cluster
 */
export function planCluster(stack: string, files: StackFiles, existing?: Existing): ClusterPlan {
  const { plan, problems } = checkCluster(stack, files, existing);
  if (!plan || problems.length > 0) throw new ConfigError(problems);
  return plan;
}

/**
 * Reads the stack files of a folder for one stack.
 * @param env environment with the credentials for Proxmox VE; not checked if undefined
 * @param value the stack's cluster, if the program defines it
 * @throws ConfigError with all problems of all files, including those in the plan of this stack
 */
export function readSite(
  stack: string,
  folder: string,
  env?: Record<string, string | undefined>,
  value?: unknown,
): StackFiles {
  const checked = checkStackFiles(folder, value === undefined ? undefined : { stack, value });
  const { shared, clusters, created, missingClusters } = checked;
  const problems = checked.problems.concat(missingClusters.get(stack) ?? []);
  if (!shared) throw new ConfigError(problems);
  const files = { shared, clusters, created };
  const missing = env ? credentialProblems(env, shared) : [];
  if (problems.length === 0 && missing.length === 0) return files;
  const own = stack in clusters ? checkCluster(stack, files).problems : [];
  const later = [...own, ...problemsOfOthers([stack], files)].filter((problem) => !isBelow(problem, problems));
  throw new ConfigError([...problems, ...later, ...missing]);
}

/** Returns whether another value was already reported in the same place. Its default only serves to find more problems. */
function isBelow({ file, path }: Problem, reported: readonly Problem[]): boolean {
  return reported.some(
    (other) =>
      other.file === file &&
      (path === other.path || /^[.[]/.test(path.slice(other.path.length))) &&
      path.startsWith(other.path),
  );
}

/**
 * Returns problems in the plans of other stacks, so that a failing run reports all of them. Each stack is planned
 * alone, because conflicts are reported for the stacks of the run.
 */
export function problemsOfOthers(stacks: readonly string[], { shared, clusters }: StackFiles): Problem[] {
  return Object.entries(clusters)
    .filter(([stack]) => !stacks.includes(stack))
    .flatMap(([stack, config]) => checkCluster(stack, { shared, clusters: { [stack]: config } }).problems);
}

interface Checked {
  plan?: ClusterPlan;
  problems: Problem[];
  /** The guard that has found each problem; undefined for an invalid setting. @default there is no plan */
  refusedBy?: (GuardName | undefined)[];
}

/**
 * Plans a cluster stack. If it has problems, the plan only serves to find more of them, such as missing secrets. An
 * unexpected error becomes a problem of the stack file, so that the user knows where to look.
 */
export function checkCluster(stack: string, site: Site, existing: Existing = {}): Checked {
  try {
    const checked = tryCluster(stack, site, existing);
    return { ...checked, problems: withWrittenIndexes(checked.problems, site.clusters[stack], clusterKey) };
  } catch (error) {
    const { message, stack: trace = "" } = error instanceof Error ? error : new Error(String(error));
    const [place] = trace.match(/[\w./-]+\.ts:\d+/) ?? [];
    const problem = {
      path: "",
      message: `cannot be planned: ${message}`,
      hint: `check the last change to this file; the program failed${place ? ` at ${relative(process.cwd(), place)}` : ""}`,
    };
    return { problems: locate([problem], stackFileName(stack), clusterKey) };
  }
}

function tryCluster(stack: string, site: Site, existing: Existing): Checked {
  const { published, installers, isHeld = false, guests, deployed, target } = existing;
  const written = site.clusters[stack];
  const config = written && withBackupAddons(withPatchedScheduling(written, stack), site.shared);
  const file = stackFileName(stack);
  if (!config) {
    const problems = unknownName("", stack, "cluster", Object.keys(site.clusters));
    return { problems: problems.map((problem) => ({ file, ...problem })) };
  }
  const shared = published ? withPublished(site.shared, published) : site.shared;
  const { by, guardOf } = new SettingsGuards(stack);
  const addresses = planAddresses(config, shared, stack);
  const { nodes, problems: nodeProblems } = planNodes(config, shared, addresses.plan, deployed?.nodes);
  const fixed = deployed ? by("fixed-settings", fixedSettingProblems(deployed, config, addresses.plan, nodes)) : [];
  const keepsItsId = deployed !== undefined && deployed.nodes.size > 0 && fixed.length === 0;
  const hasOwnId = !Object.entries(site.clusters).some(([name, { id }]) => name !== stack && id === config.id);
  const moves = deployed ? by("fixed-settings", moveProblems(nodes, shared.proxmox, deployed, existing.groups)) : [];
  // During an import, the state does not show yet which settings the cluster already has.
  const known = deployed?.urns?.some((urn) => fullTypeOf(urn) === types.unfinishedImport) ? undefined : deployed;
  let problems = [
    ...releaseProblems(config, site.shared, published),
    ...(deployed
      ? by(
          "versions",
          versionProblems(deployed, config, addresses.plan.clusterName, isHeld ? shared : site.shared, published),
        )
      : []),
    ...addresses.problems,
    ...routerProblems(config, site.shared, addresses.plan),
    ...collisionProblems(stack, { ...site, guests, ...(keepsItsId ? { deployedStacks: [stack] } : {}) }),
    ...addonStorageProblems(config, site.shared, known),
    ...nodeProblems,
    ...(nodeProblems.length === 0 ? canaryProblems(config, nodes) : []),
    ...fixed,
    ...moves,
    ...(deployed && moves.length === 0 ? by("fixed-disks", fixedDiskProblems(deployed, config, nodes)) : []),
    ...(deployed ? takenDiskProblems(stack, deployed, config, nodes) : []),
    ...(deployed && !existing.destroying ? heldDeviceProblems(deployed, config, nodes, shared.proxmox) : []),
    ...(deployed ? importedDeviceProblems(stack, deployed, config, nodes) : []),
    ...(deployed ? by("removed-clusters", removedClusterProblems(deployed, config)) : []),
    ...(deployed ? by("removed-router", removedRouterProblems(deployed, config, addresses.plan.clusterName)) : []),
    ...(deployed ? by("network-plugin", networkPluginProblems(deployed, config, nodes)) : []),
    // If another stack has the same ID, all VM IDs conflict too.
    ...(hasOwnId && guests && !existing.destroying
      ? by("vm-ids", takenVmProblems(nodes, config, addresses.plan.clusterName, guests, deployed, shared.proxmox))
      : []),
    // Workers stay on their hosts, which must be known.
    ...(guests ? memoryProblems(stack, { ...site, guests }, nodes) : []),
    ...placeProblems(config, nodes),
    ...(addresses.problems.length === 0 ? rangeProblems(nodes, addresses.plan) : []),
  ];
  // If the release is unknown, another one is used to find problems of the add-ons for the same error message.
  const release = shared.releases[config.release] ?? Object.values(shared.releases)[0];
  if (!release) return { problems: locate(problems, file, clusterKey) };
  if (deployed) {
    problems.push(
      ...by("versions", replacementProblems(deployed, release, nodes)),
      ...by("versions", interfaceProblems(deployed, config, release, nodes)),
    );
  }
  const form = formOf(release.talos, deployed?.firstTalos ?? config.kept?.format);
  const { domain, purpose, owner, contacts, labels, machine } = config;
  const { dnsDomain, problems: domainProblems } = planDnsDomain(config, nodes, deployed);
  problems.push(...domainProblems);
  const heldCharts = {
    ...(isHeld && deployed ? newlyNamedCharts(release, site.shared.releases[config.release], deployed) : {}),
    ...existing.heldCharts,
  };
  const ofRelease: ClusterFacts = {
    name: config.name ?? stack,
    ...(domain === undefined ? {} : { domain }),
    ...(dnsDomain ? { dnsDomain } : {}),
    ...{ purpose, owner, contacts, labels, releaseName: config.release, release, addresses: addresses.plan, nodes },
    hosts: Object.keys(shared.proxmox.hosts),
    ...(podsOnControlPlanes(machine.scheduleOnControlPlanes, nodes) ? { podsOnControlPlanes: true as const } : {}),
    ...(machine.oidc ? { oidcIssuer: machine.oidc.issuerUrl } : {}),
    ...keptIssuer(deployed, addresses.plan.endpoint),
    ...(minorOf(form) === minorOf(formOf(release.talos)) ? {} : { configurationVersion: form }),
    ...(Object.keys(heldCharts).length > 0 ? { heldCharts } : {}),
    ...(existing.kept ?? keptDefaults(config, deployed, published?.defaults)),
    // A downstream cluster whose release names no defaults has those of this cluster.
    ...(release.defaults ? { defaults: release.defaults } : {}),
    ...oldestDownstream(config, shared),
  };
  const facts = withOverrides(ofRelease, config);
  // Another ID or suffix, or an invalid network, also changes addresses.
  if (deployed && [...fixed, ...addresses.problems].length === 0)
    problems.push(...by("addresses", addressChangeProblems(deployed, config, facts)));
  const { addons: chosen, problems: addonProblems } = planWithBarman(
    config,
    (each) => planAddons(each, facts, undefined, target),
    (addons) => (existing.keepsBuiltInBarman ? undefined : planItems(config, shared, addons).backups),
  );
  const { backups: saved, addons: ordered, problems: backupProblems } = planBackups(facts.name, config, shared, chosen);
  const backups = saved && withRcloneImage(saved, facts);
  if (addonProblems.length === 0) problems.push(...backupProblems);
  const planned = withHostSpread(withCephSizes(ordered, config, facts, deployed), config, facts, deployed);
  problems.push(...addonProblems);
  problems.push(
    ...oneGroupProblems(
      config,
      shared.proxmox,
      nodes,
      planned.map(({ name }) => name),
    ),
  );
  if (deployed) problems.push(...by("addon-data", dataProblems(deployed, planned)));
  // The plan lacks invalid add-ons.
  if (deployed && addonProblems.length === 0)
    problems.push(...by("network-plugin", uninstalledPluginProblems(deployed, config, planned)));
  const context = { facts, config, shared, requirements: machineRequirements(planned), deployed };
  // Add-ons can load the kernel modules that extensions need.
  const images = planNodeImages(context, deployed);
  facts.nodes = images.nodes;
  const repeated = new Set([...images.repeatedInstallers, ...repeatedSettings(context)]);
  problems = [...problems.filter(({ path }) => !repeated.has(path)), ...images.problems];
  problems.push(...netbootProblems(stack, context, site.clusters));
  const planAlone = (other: string) =>
    checkCluster(other, { shared, clusters: { [other]: site.clusters[other] as ClusterConfig } }).plan;
  const { delivered = deliveredIn(deployed) } = existing;
  const prefixed = withDeployedPrefix(planned, config, delivered);
  const mirrored = withSpegelMirrors(prefixed, facts, () => facts.nodes.map((node) => registryPatches(context, node)));
  const addons = withNetbootMachines(stack, { ...context, addons: mirrored }, site.clusters, planAlone);
  const patched = addresses.problems.length === 0 ? checkConfigurations(context, problems) : undefined;
  problems.push(...(patched?.problems ?? []));
  const others = Object.entries(site.clusters).filter(([name]) => name !== stack);
  const { downstream, problems: downstreamProblems } = planDownstream({
    config,
    shared,
    facts,
    taken: { names: others.map(([name, other]) => other.name ?? name), ids: others.map(([, { id }]) => id) },
    hasOlderTemplates: others.some(([, other]) => other.id < config.id && hasMachineTemplates(other)),
    addons,
    backups,
    addonNames: addons.map(({ name }) => name),
    provided: addons.flatMap(({ provides }) => provides),
    ...(deployed?.downstream ? { running: deployed.downstream } : {}),
    observed: deployed,
    delivered,
    forms: existing.forms ?? (() => deployedForms(deployed)),
    access: deployed?.downstreamAccess ?? existing.downstreamAccess,
    installers:
      installers ?? Object.values(published?.images ?? {}).flatMap((image) => image.downstreamInstaller ?? []),
  });
  problems.push(...contractProblems(addons), ...downstreamProblems);
  downstream?.warnings.push(...capacityWarnings(stack, { ...site, guests }, nodes));
  const warnings = {
    ...(patched?.warnings.length ? { patchWarnings: patched.warnings } : {}),
    ...(images.warnings.length > 0 ? { imageWarnings: images.warnings } : {}),
  };
  const pinged = withPing(addons, config, { ...facts, backups }, downstream?.clusters);
  const plan = {
    facts,
    addons: pinged,
    ...(downstream ? { downstream } : {}),
    config,
    shared: site.shared,
    ...warnings,
  };
  const lookups = checkedLookups(plan);
  problems.push(...deadlockProblems(lookups, plan));
  // A cluster that runs can depend on public records that were created by hand.
  const unresolved = localNameProblems(lookups, site);
  const isNew = deployed?.nodes.size === 0 && !config.kept;
  if (isNew) problems.push(...unresolved);
  const names = isNew || unresolved.length === 0 ? {} : { nameWarnings: unresolved.map(describe) };
  const { refused, tolerated } = splitHazards(hazardsOf(plan, known, routerAsnProblems(stack, site)));
  problems.push(...by("harmful-settings", refused));
  // Without the published digests of installers, all machines would seem to change.
  if (known && published) problems.push(...by("downstream-settings", downstreamMachineProblems(known, plan)));
  const reported = withoutRangeEffects(problems, addresses.problems, config);
  return {
    plan: { ...plan, ...names, ...(backups ? { backups } : {}), ...(tolerated.length > 0 ? { tolerated } : {}) },
    problems: locate(reported, file, clusterKey),
    refusedBy: reported.map((problem) => guardOf.get(problem)),
  };
}

function hasMachineTemplates({ downstream }: ClusterConfig): boolean {
  return Object.values(downstream?.clusters ?? {}).some(({ infrastructure }) => infrastructure === "proxmox");
}
