/**
 * Objects of Talos' providers for Cluster API.
 * Source: github.com/siderolabs/cluster-api-control-plane-provider-talos, v0.5.13:
 * api/v1alpha3/taloscontrolplane_types.go, README.md (Talos 1.3 to 1.13, Kubernetes 1.26 to 1.36).
 * github.com/siderolabs/cluster-api-bootstrap-provider-talos, v0.6.12: api/v1alpha3/talosconfig_types.go, README.md
 * (Talos 1.12 does not support JSON patches), controllers/ (pod and service ranges are those of the Cluster).
 */

import { minorOf } from "../../../config/compatibility.ts";
import { clusterLabel } from "../../../model/downstream-names.ts";
import type { KubernetesObject } from "../../../model/facts.ts";
import type { MachineGroup } from "../../../model/machine-groups.ts";
import { hasDocuments, olderForm } from "../../../talos/config/forms/versions.ts";
import { clusterApiMachines } from "../infrastructure/infrastructures.ts";
import { clusterApiPatches } from "../plan/cluster-api-patches.ts";
import type { DownstreamCluster } from "../plan/downstream-cluster.ts";
import { groupsOf } from "../plan/machine-groups.ts";
import { namedByContent } from "../plan/object-names.ts";

/**
 * Returns the TalosControlPlane of a cluster.
 * Control planes are replaced one at a time when their version, template or configuration changes.
 */
export function controlPlane(args: DownstreamCluster, machineTemplate: KubernetesObject): KubernetesObject {
  const { name, release } = args;
  const [group] = groupsOf(args);
  const { apiVersion, kind, metadata } = machineTemplate;
  return {
    apiVersion: "controlplane.cluster.x-k8s.io/v1alpha3",
    kind: "TalosControlPlane",
    metadata: { name: `${name}-control-plane`, namespace: name, labels: { [clusterLabel]: name } },
    spec: {
      version: `v${release.kubernetes}`,
      replicas: group.replicas,
      infrastructureTemplate: { apiVersion, kind, name: metadata.name, namespace: name },
      controlPlaneConfig: { controlplane: generated(args, group) },
      rolloutStrategy: { type: args.waitsForUp ? "OnDelete" : "RollingUpdate", rollingUpdate: { maxSurge: 1 } },
    },
  };
}

export function workerConfig(args: DownstreamCluster, group: MachineGroup): KubernetesObject {
  const { name } = args;
  return namedByContent({
    apiVersion: "bootstrap.cluster.x-k8s.io/v1alpha3",
    kind: "TalosConfigTemplate",
    metadata: { name: `${name}-${group.name}`, namespace: name, labels: { [clusterLabel]: name } },
    spec: { template: { spec: generated(args, group) } },
  });
}

function generated(cluster: DownstreamCluster, group: MachineGroup) {
  const { role } = group;
  const machines = clusterApiMachines[cluster.config.infrastructure];
  const source = role === "controlplane" ? machines.controlPlaneHostname?.(cluster) : undefined;
  return {
    generateType: role,
    talosVersion: downstreamForm(cluster.release.talos, cluster.keptForms),
    hostname: { source: source ?? "MachineName" },
    strategicPatches: clusterApiPatches(cluster, group, machines),
  };
}

/**
 * Returns the form to request from Cluster API. The patches of downstream machines have the older form.
 * @param kept Talos versions whose deployed machines have asked for their own form
 */
export function downstreamForm(talos: string, kept: readonly string[] = []): string {
  return hasDocuments(talos) && !kept.includes(talos) ? olderForm : `v${minorOf(talos)}`;
}
