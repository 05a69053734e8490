/**
 * With delivery by Git, the provider replaces control planes. It deletes the old one even if that has not left etcd, and
 * one of two members has no quorum.
 * Source: github.com/siderolabs/cluster-api-control-plane-provider-talos, v0.5.13: controllers/scale.go.
 */

import { type Problem, pathOf, problemIf } from "../../config/problems.ts";
import type { DownstreamCluster } from "../../facts/downstream-cluster.ts";
import { poolsOf } from "../../facts/machine-groups.ts";
import type { DownstreamObjects } from "./cluster-plan.ts";
import { controlPlaneOf, getsControlPlane } from "./misnamed-control-planes.ts";
import type { Inputs } from "./new-machines.ts";

export function onlyControlPlaneWarnings({ name, config }: DownstreamCluster): string[] {
  if (poolsOf(config)[0].replicas !== 1) return [];
  return [
    `the cluster ${name} has one control plane, which Git cannot replace safely, so \`render\` refuses an upgrade; set controlPlanes: 3`,
  ];
}

/** @param before objects in Git */
export function onlyControlPlaneProblems(
  before: readonly Inputs[],
  { clusters, interfaces }: Pick<DownstreamObjects, "clusters" | "interfaces">,
): Problem[] {
  const exists = (name: string): boolean =>
    before.some(({ kind = "", metadata }) => metadata?.namespace === name && /^(Tenant)?Cluster$/.test(kind));
  return clusters.flatMap((cluster) =>
    problemIf(
      controlPlaneOf(cluster).spec?.replicas === 1 &&
        exists(cluster.name) &&
        getsControlPlane(cluster, before, interfaces),
      {
        path: pathOf(["downstream", "clusters", cluster.name, "controlPlanes"]),
        value: 1,
        message: "this commit would replace the only control plane without a health check, which can lose the cluster",
        hint: "set it to 3, or let `up` make this change: docs/downstream-clusters.md#return-to-pulumi",
      },
    ),
  );
}
