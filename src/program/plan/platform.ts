/** The steps of a plan for what runs in a cluster: add-ons, their backups, and downstream clusters. */

import { type AddonPlan, planAddons } from "../../addons/plan/addon-plan.ts";
import { withCephSizes } from "../../addons/plan/ceph-sizes.ts";
import { dataProblems } from "../../addons/plan/fixed-settings.ts";
import { withHostSpread } from "../../addons/plan/host-spread.ts";
import { withSpegelMirrors } from "../../addons/plan/spegel-mirrors.ts";
import type { ClusterConfig } from "../../config/index.ts";
import { type DataBackups, withRcloneImage } from "../../features/backups/operations/data/record.ts";
import { withAllAlerts } from "../../features/backups/plan/alerts.ts";
import { planBackups } from "../../features/backups/plan/backups.ts";
import { planWithBarman } from "../../features/backups/plan/barman-plugin.ts";
import { planItems } from "../../features/backups/plan/items.ts";
import { contractProblems } from "../../features/downstream/guards/cluster-api-versions.ts";
import { downstreamDataProblems, downstreamDatapathProblems } from "../../features/downstream/guards/fixed-settings.ts";
import { capacityWarnings } from "../../features/downstream/plan/capacity.ts";
import { type Downstream, planDownstream } from "../../features/downstream/plan/downstream.ts";
import { deployedForms } from "../../features/downstream/plan/talos-form.compat.ts";
import { pinnableInstallers } from "../../features/downstream/plan/unpinned-installers.compat.ts";
import type { ClusterFacts, NodePlan } from "../../model/facts.ts";
import { registryPatches } from "../../talos/config/patches/patches.ts";
import type { PatchContext } from "../../talos/config/types.ts";
import { finishedCharts } from "../charts/stored-charts.ts";
import { withDeployedPrefix } from "./dns/annotation-prefix.compat.ts";
import type { Draft } from "./draft.ts";
import { datapathProblems } from "./guards/network/cilium-datapath.ts";
import { uninstalledPluginProblems } from "./guards/network/cni-change.ts";
import { oneGroupProblems } from "./guards/proxmox/standalone-hosts.ts";
import { cephDefaultDiskProblems } from "./guards/storage/ceph-default-disks.ts";
import { withAllowedNodes } from "./kept/allowed-nodes.ts";
import { withCiliumDefaults } from "./kept/cilium-defaults.ts";
import { withDeployedListeners } from "./kept/listeners.ts";
import { withDeployedLogin } from "./kept/spegel-login.ts";
import { withTrustedNamespaces } from "./kept/trusted-namespaces.ts";
import { withNetbootMachines } from "./netboot.ts";

interface Platform {
  /** In the order of their installation. */
  addons: AddonPlan[];
  backups: DataBackups | undefined;
}

/** Selects the add-ons and the backups of their data. The images and configurations of the nodes depend on them. */
export function planPlatform(draft: Draft, facts: ClusterFacts): Platform {
  const { config, shared, guards, problems } = draft;
  const { deployed, target, keepsBuiltInBarman } = draft.existing;
  const { addons: chosen, problems: addonProblems } = planWithBarman(
    config,
    (each) => planAddons(withDeployedLogin(each, draft.delivered, deployed), facts, undefined, target),
    (addons) => (keepsBuiltInBarman ? undefined : planItems(config, shared, addons).backups),
  );
  const { backups: saved, addons: ordered, problems: backupProblems } = planBackups(facts.name, config, shared, chosen);
  const backups = saved && withRcloneImage(saved, facts);
  const alerted = withAllAlerts({ addons: ordered, backups }, config);
  const addons = withHostSpread(withCephSizes(alerted, config, facts, deployed), config, facts, deployed);
  const names = addons.map(({ name }) => name);
  // The plan lacks invalid add-ons.
  const isComplete = addonProblems.length === 0;
  problems.push(...(isComplete ? backupProblems : addonProblems));
  problems.push(...oneGroupProblems(config, shared.proxmox, facts.nodes, names));
  problems.push(...cephDefaultDiskProblems({ config, facts, addons }));
  if (deployed) problems.push(...guards.by("addon-data", dataProblems(deployed, addons)));
  if (deployed) problems.push(...guards.by("network-plugin", datapathProblems(deployed, config, addons)));
  if (deployed && isComplete)
    problems.push(...guards.by("network-plugin", uninstalledPluginProblems(deployed, config, addons)));
  return { addons, backups };
}

/**
 * Adds the values that depend on the finished nodes or on what is deployed: the prefix of annotations for DNS, the
 * names of listeners, the defaults of Cilium, the mirrors of Spegel, and the machines that Tinkerbell boots.
 * @param planOther plans another stack, whose machines can boot from this cluster
 */
export function completeAddons(
  { stack, site, config, delivered, existing: { deployed } }: Draft,
  context: PatchContext,
  addons: AddonPlan[],
  planOther: Parameters<typeof withNetbootMachines>[3],
): AddonPlan[] {
  const { facts } = context;
  const prefixed = withDeployedPrefix(addons, config, delivered);
  const named = withDeployedListeners(prefixed, config, delivered, { cluster: facts.name });
  const trusting = withTrustedNamespaces(named, config, delivered, { cluster: facts.name });
  const allowing = withAllowedNodes(trusting, config, delivered, { cluster: facts.name });
  const kept = withCiliumDefaults(allowing, delivered, {
    finished: deployed && finishedCharts(deployed)({ addon: "cilium" }),
  });
  const mirrored = withSpegelMirrors(kept, facts, () => facts.nodes.map((node) => registryPatches(context, node)));
  return withNetbootMachines(stack, { ...context, addons: mirrored }, site.clusters, planOther);
}

/** Plans the clusters that this one manages. @returns undefined if it has none */
export function planManagedClusters(
  draft: Draft,
  { facts, addons, backups }: Platform & { facts: ClusterFacts },
  nodes: NodePlan[],
): Downstream | undefined {
  const { stack, site, config, shared, existing, delivered } = draft;
  const { deployed, published, installers, guests } = existing;
  const others = Object.entries(site.clusters).filter(([name]) => name !== stack);
  const ofShared = Object.values(published?.images ?? {}).flatMap((image) => image.downstreamInstaller ?? []);
  const { downstream, problems: downstreamProblems } = planDownstream({
    config,
    shared,
    writtenReleases: site.shared.releases,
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
    installers: installers ?? pinnableInstallers(ofShared, config.downstream ? delivered() : []),
  });
  draft.problems.push(...contractProblems(addons), ...downstreamProblems);
  if (downstream && deployed) {
    draft.problems.push(
      ...draft.guards.by("addon-data", downstreamDataProblems(deployed, config, downstream)),
      ...draft.guards.by("network-plugin", downstreamDatapathProblems(deployed, config, downstream)),
    );
  }
  downstream?.warnings.push(...capacityWarnings(stack, { ...site, guests }, nodes));
  return downstream;
}

function hasMachineTemplates({ downstream }: ClusterConfig): boolean {
  return Object.values(downstream?.clusters ?? {}).some(({ infrastructure }) => infrastructure === "proxmox");
}
