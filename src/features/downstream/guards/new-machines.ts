/** Refuses new machines of downstream clusters that would not work. Pure functions. */

import type { ClusterConfig, SharedConfig } from "../../../config/index.ts";
import { type Problem, pathOf, problemIf } from "../../../config/problems.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import type { Deployed } from "../../../model/facts.ts";
import { groupName } from "../../../model/machine-groups.ts";
import { waitingExtensions } from "../plan/extensions.ts";
import { ignoresConfiguration } from "../plan/talos-platform.ts";
import type { DownstreamObjects } from "../resources/cluster-plan.ts";
import { tenantPools } from "../resources/crossplane/groups.ts";
import { misnamedProblems, misnamedReplacementProblems } from "../resources/misnamed-control-planes.ts";
import type { Inputs } from "../resources/new-machines.ts";
import { isRemovedPool } from "../resources/removed-pools.ts";
import { transitionProblems } from "./free-addresses.ts";

interface Planned {
  config: ClusterConfig;
  shared: SharedConfig;
  downstream?: DownstreamObjects;
}

export function downstreamMachineProblems(deployed: Deployed, plan: Planned): Problem[] {
  const { downstream } = plan;
  if (!downstream) return [];
  const before = [...deployed.resources].map(({ outputs }) => outputs);
  const requests = before.map((each) => valueAt(each, ["environment", "ORRERY_REPLACE"])).join();
  const replaced = [...misnamedReplacementProblems(requests, downstream), ...orphanProblems(before, downstream)];
  // With Git, `up` creates no machines, and the state does not show which exist.
  if (downstream.delivery === "git") return replaced;
  return [
    ...downstream.clusters.flatMap((cluster) => transitionProblems(before, cluster)),
    ...replaced,
    ...misnamedProblems(before, downstream),
    ...extensionProblems(before, plan),
    ...platformProblems(before, plan),
  ];
}

/** A cluster whose templates or TenantCluster already have such an image only gets a warning. */
function platformProblems(before: readonly object[], { config, shared }: Planned): Problem[] {
  return Object.entries(config.downstream?.clusters ?? {}).flatMap(
    ([name, { release = config.release, infrastructure, createdBy }]) => {
      // A tenant chooses the release, and its cluster is not in the state.
      if (createdBy === "tenant") return [];
      const isDeployed = before
        .filter((each) => valueAt(each, ["metadata", "namespace"]) === name)
        .some(
          (each) =>
            valueAt(each, ["spec", "release"]) === release ||
            String(valueAt(each, ["spec", "template", "spec", "templateSelector", "matchTags"])).includes("-metal"),
        );
      return problemIf(ignoresConfiguration(infrastructure, shared.releases[release]) && !isDeployed, {
        path: pathOf(["downstream", "clusters", name, "release"]),
        value: release,
        message: "has the platform metal, which does not read the address and the configuration from Cluster API",
        allowed: "a release with the platform nocloud",
      });
    },
  );
}

/** Clusters that exist only get a warning, because the state does not list their extensions. */
function extensionProblems(before: readonly object[], { config, shared }: Planned): Problem[] {
  return Object.entries(config.downstream?.clusters ?? {}).flatMap(([name, cluster]) => {
    const { release = config.release } = cluster;
    const found = shared.releases[release];
    const waiting = found ? waitingExtensions(found, cluster) : [];
    return problemIf(waiting.length > 0 && !before.some((each) => valueAt(each, ["metadata", "namespace"]) === name), {
      path: pathOf(["downstream", "clusters", name, "release"]),
      value: release,
      message: `has ${waiting.join(" and ")}, which the machines cannot start, so they would reboot every 70 minutes`,
      allowed: "a release without it",
    });
  });
}

/** The old owner of a cluster's objects deletes none of them, and the new one does not know a removed pool. */
function orphanProblems(before: readonly Inputs[], { clusters, delivery }: DownstreamObjects): Problem[] {
  return clusters.flatMap((plan) => {
    const { name, tenant, steps } = plan;
    const old = before.find(({ kind, metadata }) => kind === "TenantCluster" && metadata?.name === name);
    const isPlanned = (pool: string): boolean =>
      steps.flat().some(({ metadata }) => metadata.name === `${name}-${groupName(pool)}`);
    const leavesPool = old
      ? !tenant && !Object.keys(tenantPools(old.spec)).every(isPlanned)
      : (tenant || delivery === "git") && before.some((object) => isRemovedPool(plan, object));
    return problemIf(leavesPool, {
      path: pathOf(["downstream", "clusters", name, "workers"]),
      message:
        "cannot lose a pool or a host while writeAs or delivery changes, because nothing would delete its machines",
      hint: "deploy the two changes one at a time",
    });
  });
}
