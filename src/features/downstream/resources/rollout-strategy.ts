/**
 * Decides whether the control planes that Git or a tenant changes wait for `up`. Their provider never checks a new
 * machine, and deletes an old one even if that has not left etcd. With `OnDelete`, it only follows `replicas`.
 * Source: github.com/siderolabs/cluster-api-control-plane-provider-talos, v0.5.12: controllers/controlplane.go, scale.go.
 */

import type { DownstreamConfig } from "../../../config/index.ts";
import { type Problem, pathOf, problemIf } from "../../../config/problems.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import { waitsForUp } from "../operations/control-planes.ts";
import type { DownstreamCluster } from "../plan/downstream-cluster.ts";
import { type DownstreamPlan, planDownstreamCluster } from "./cluster-plan.ts";
import { controlPlaneOf, getsControlPlane, ownerIn, type Planned } from "./misnamed-control-planes.ts";
import type { Inputs } from "./new-machines.ts";

const setting = "downstream.controlPlaneUpdates";

export const providerWarning = `control plane nodes that Git or a tenant changes are replaced without a health check, so a wrong setting can stop their cluster; set ${setting} to up, which replaces no machine, or to provider: docs/downstream-clusters.md#control-plane-changes-from-git-or-tenants`;

/** Returns whether objects of clusters can change without Pulumi. */
export function hasOtherWriters(downstream: DownstreamConfig | undefined): boolean {
  return downstream?.delivery === "git" || downstream?.crossplane === true;
}

/**
 * Sets whether `up` or the provider replaces a cluster's control planes. Without `controlPlaneUpdates`, a new cluster
 * uses `up`, and a deployed one keeps its strategy until the provider would replace its only control plane.
 * @param before objects of the last `up`, or of the last `render`
 */
export function withStrategy(
  cluster: DownstreamCluster,
  isComposed: boolean,
  downstream: DownstreamConfig,
  before: readonly Inputs[],
): DownstreamCluster {
  const { controlPlaneUpdates: chosen, delivery } = downstream;
  const isKept = (): boolean => {
    if (isComposed)
      return before.some(
        ({ spec }) =>
          valueAt(spec, ["compositeTypeRef", "kind"]) === "TenantCluster" &&
          !JSON.stringify(spec).includes("type: OnDelete"),
      );
    const old = ownerIn(before, cluster.name);
    if (!old || waitsForUp(old.spec)) return false;
    const plan = planDownstreamCluster(cluster);
    return controlPlaneOf(plan).spec?.replicas !== 1 || !getsControlPlane(plan, before, []);
  };
  if (isComposed ? !hasOtherWriters(downstream) : delivery !== "git") return cluster;
  return { ...cluster, waitsForUp: chosen ? chosen === "up" : !isKept() };
}

/**
 * Returns when the provider replaces control planes on Harvester instead of `up`. A site can lack a route to the
 * Talos API of those machines, and must work without one.
 */
export function providerFallback(
  { config }: DownstreamCluster,
  { controlPlaneUpdates: chosen }: DownstreamConfig,
): Pick<DownstreamPlan, "leftToProvider"> {
  if (config.infrastructure !== "harvester" || chosen === "up") return {};
  return { leftToProvider: chosen ? "always" : "without a route" };
}

/** Returns the clusters in which a commit would make the provider delete a control plane that etcd can need. */
export function uncheckedDeletionProblems(before: readonly Inputs[], { clusters, interfaces }: Planned): Problem[] {
  return clusters.flatMap((cluster) => {
    const [old, { spec }] = [ownerIn(before, cluster.name)?.spec, controlPlaneOf(cluster)];
    if (!old) return [];
    const at = { path: pathOf(["downstream", "clusters", cluster.name, "controlPlanes"]), value: spec?.replicas };
    return waitsForUp(spec)
      ? problemIf(Number(at.value) < Number(old.replicas ?? old.controlPlanes), {
          ...at,
          message:
            "this commit would delete control plane nodes even if they fail to leave etcd, which can lose the cluster",
          hint: "keep their number, or follow docs/downstream-clusters.md#scale-down-the-control-plane",
        })
      : problemIf(at.value === 1 && getsControlPlane(cluster, before, interfaces), {
          ...at,
          message:
            "this commit would replace the only control plane without a health check, which can lose the cluster",
          hint: `set ${setting} to up`,
        });
  });
}

/** Returns the existing clusters whose control planes wait for `up` after a commit. */
export function waitingClusters(before: readonly Inputs[], { clusters, interfaces }: Planned): string[] {
  return clusters
    .filter((cluster) => ownerIn(before, cluster.name) && waitsForUp(controlPlaneOf(cluster).spec))
    .filter((cluster) => getsControlPlane(cluster, before, interfaces, false))
    .map(({ name }) => name);
}
