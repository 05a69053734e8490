import type { ClusterConfig } from "../../../config/index.ts";
import type { ClusterFacts } from "../../../model/facts.ts";
import type { ClusterPlan } from "../../../program/plan/cluster-plan.ts";
import type { Draft } from "../../../program/plan/draft.ts";
import type { HelperRelease, ManagedCluster } from "../../../program/plan/managed-cluster.ts";
import { downstreamValues, placeholderValues } from "../delivery/sveltos-downstream.ts";
import { contractProblems } from "../guards/cluster-api-versions.ts";
import { downstreamDataProblems, downstreamDatapathProblems } from "../guards/fixed-settings.ts";
import { chartOfAutoscaler } from "../resources/autoscaler.ts";
import type { DownstreamPlan } from "../resources/cluster-plan.ts";
import { capacityWarnings } from "./capacity.ts";
import { type Downstream, planDownstream } from "./downstream.ts";
import { deployedForms } from "./talos-form.compat.ts";
import { pinnableInstallers } from "./unpinned-installers.compat.ts";

declare module "../../../program/charts/planned-charts.ts" {
  interface ChartsPlan {
    downstream?: Downstream;
  }
}

/** Plans the downstream clusters of a stack, and adds their problems to the draft. */
export function planManagedClusters(plan: ClusterPlan, draft: Draft): ClusterPlan {
  const { facts, addons, backups } = plan;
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
  downstream?.warnings.push(...capacityWarnings(stack, { ...site, guests }, facts.nodes));
  return downstream ? { ...plan, downstream, managed: managedClusters(downstream) } : plan;
}

function hasMachineTemplates({ downstream }: ClusterConfig): boolean {
  return Object.values(downstream?.clusters ?? {}).some(({ infrastructure }) => infrastructure === "proxmox");
}

/** Describes the downstream clusters for the core, which checks their add-ons like those of the stack's own cluster. */
export function managedClusters({ clusters, addons, addonFacts, platform }: Downstream): ManagedCluster[] {
  return clusters.map((cluster): ManagedCluster => {
    const { name, backups, isParked } = cluster;
    const facts = addonFacts[name] as ClusterFacts;
    return {
      name,
      facts,
      addons: addons[name] ?? [],
      placeholders: placeholderValues(facts),
      annotations: downstreamValues(facts, true),
      settingsKeys: [["downstream", "clusters", name], ["downstream"]],
      deliveredBy: platform,
      helpers: helpersOf(cluster),
      services: cluster,
      backups,
      isParked,
    };
  });
}

function helpersOf({ name: cluster, autoscaler }: DownstreamPlan): HelperRelease[] {
  if (!autoscaler) return [];
  const { name, namespace, values } = autoscaler;
  const title = `autoscaler of downstream cluster ${cluster}`;
  return [{ name, namespace, values, title, chart: chartOfAutoscaler(autoscaler) }];
}
