/**
 * Cluster API's own objects.
 * Source: github.com/kubernetes-sigs/cluster-api, v1.12.10: api/core/v1beta2/cluster_types.go,
 * machinedeployment_types.go, machinehealthcheck_types.go, common_types.go (annotations of the autoscaler; without
 * `replicas`, a MachineDeployment starts with the minimum), internal/controllers/machineset/machineset_controller.go
 * (templates that only an old MachineSet refers to can be deleted), internal/controllers/machinedeployment/mdutil/util.go
 * (a change of `deletion` replaces no machine).
 */

import { clusterLabel } from "../../../model/downstream-names.ts";
import type { KubernetesObject } from "../../../model/facts.ts";
import type { MachineGroup } from "../../../model/machine-groups.ts";
import type { DownstreamCluster } from "../plan/downstream-cluster.ts";
import { mostMachines } from "../plan/machine-groups.ts";
import { reference } from "../plan/object-names.ts";

const apiVersion = "cluster.x-k8s.io/v1beta2";
export const deploymentLabel = "cluster.x-k8s.io/deployment-name";
const autoscaler = "cluster.x-k8s.io/cluster-api-autoscaler-node-group";

export function clusterObject(
  { name, config, addresses, selection }: DownstreamCluster,
  infrastructure: KubernetesObject,
  planes: KubernetesObject,
): KubernetesObject {
  return {
    apiVersion,
    kind: "Cluster",
    metadata: {
      name,
      namespace: name,
      labels: { [clusterLabel]: name, ...selection.labels, ...config.labels },
      ...(Object.keys(selection.annotations).length > 0 ? { annotations: selection.annotations } : {}),
    },
    spec: {
      clusterNetwork: {
        pods: { cidrBlocks: addresses.podSubnets },
        services: { cidrBlocks: addresses.serviceSubnets },
        serviceDomain: "cluster.local",
      },
      controlPlaneRef: reference(planes),
      infrastructureRef: reference(infrastructure),
    },
  };
}

/** Creates the workers: a fixed number, or a minimum and maximum for the autoscaler. */
export function machineDeployment(
  { name, release }: DownstreamCluster,
  group: MachineGroup,
  bootstrap: KubernetesObject,
  machineTemplate: KubernetesObject,
): KubernetesObject {
  const deployment = `${name}-${group.name}`;
  const labels = { [clusterLabel]: name, [deploymentLabel]: deployment };
  const { replicas: workers } = group;
  const scaled = typeof workers === "number" ? undefined : workers;
  return {
    apiVersion,
    kind: "MachineDeployment",
    metadata: {
      name: deployment,
      namespace: name,
      labels: { [clusterLabel]: name },
      ...(scaled
        ? { annotations: { [`${autoscaler}-min-size`]: `${scaled.min}`, [`${autoscaler}-max-size`]: `${scaled.max}` } }
        : {}),
    },
    spec: {
      clusterName: name,
      ...(scaled ? {} : { replicas: workers }),
      selector: { matchLabels: labels },
      rollout: { strategy: { type: "RollingUpdate", rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } } },
      template: {
        metadata: { labels },
        spec: {
          clusterName: name,
          version: `v${release.kubernetes}`,
          bootstrap: { configRef: reference(bootstrap) },
          infrastructureRef: reference(machineTemplate),
          // Any other value overrides the disruption budget that protects the last replica of a volume in Longhorn.
          deletion: { nodeDrainTimeoutSeconds: 0 },
        },
      },
    },
  };
}

/**
 * Replaces workers that are not ready, unless too many are affected: then the cause is elsewhere, and replacing
 * machines would make it worse. Control planes are excluded, because Talos' provider does not support this.
 * One check counts all pools, because a group with a single worker could never have too many failures.
 */
export function healthCheck({ name, config }: DownstreamCluster, groups: readonly MachineGroup[]): KubernetesObject {
  const { unhealthyAfterSeconds, startTimeoutSeconds } = config;
  const most = mostMachines(groups);
  const values = groups.map((group) => `${name}-${group.name}`).sort();
  const selector =
    values.length > 1
      ? { matchExpressions: [{ key: deploymentLabel, operator: "In", values }] }
      : { matchLabels: { [clusterLabel]: name, [deploymentLabel]: values[0] } };
  const timeoutSeconds = unhealthyAfterSeconds;
  return {
    apiVersion,
    kind: "MachineHealthCheck",
    metadata: { name: `${name}-workers`, namespace: name, labels: { [clusterLabel]: name } },
    spec: {
      clusterName: name,
      selector,
      checks: {
        nodeStartupTimeoutSeconds: startTimeoutSeconds,
        unhealthyNodeConditions: [
          { type: "Ready", status: "Unknown", timeoutSeconds },
          { type: "Ready", status: "False", timeoutSeconds },
        ],
      },
      remediation: { triggerIf: { unhealthyLessThanOrEqualTo: Math.max(1, Math.floor(most / 2)) } },
    },
  };
}
