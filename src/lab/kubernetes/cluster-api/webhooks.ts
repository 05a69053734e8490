/**
 * Changes and checks that the webhooks of Cluster API and its providers apply to an object before it is stored.
 * Source: github.com/kubernetes-sigs/cluster-api, v1.12.10: internal/webhooks/machinedeployment.go;
 * siderolabs/cluster-api-control-plane-provider-talos, v0.5.12: api/v1alpha3/taloscontrolplane_webhook.go;
 * siderolabs/cluster-api-bootstrap-provider-talos, v0.6.12: api/v1alpha3/talosconfigtemplate_webhook.go;
 * ionos-cloud/cluster-api-provider-proxmox, v0.8.2: internal/webhook/proxmoxmachinetemplate_webhook.go;
 * tinkerbell/cluster-api-provider-tinkerbell: api/v1beta1/tinkerbellmachinetemplate_webhook.go. Harvester's provider,
 * v0.10.1, has none for its machine templates.
 */
import { isDeepStrictEqual } from "node:util";
import type { KubernetesObject } from "../../talos/interface.ts";
import { ApiError } from "../errors.ts";

type Webhook = (object: KubernetesObject, before: KubernetesObject | undefined) => KubernetesObject;

const clusterName = "cluster.x-k8s.io/cluster-name";
const nodeGroup = "cluster.x-k8s.io/cluster-api-autoscaler-node-group";

const webhooks: Record<string, Webhook> = {
  "cluster.x-k8s.io/MachineDeployment": machineDeployment,
  "controlplane.cluster.x-k8s.io/TalosControlPlane": talosControlPlane,
  "infrastructure.cluster.x-k8s.io/ProxmoxMachineTemplate": (object, before) => {
    if (!changed(object, before)) return object;
    const problem = `spec: Forbidden: ${object.kind} is immutable`;
    throw invalid("validation.proxmoxmachinetemplate.infrastructure", object, problem);
  },
  "infrastructure.cluster.x-k8s.io/TinkerbellMachineTemplate": unchangeable(
    "validation.tinkerbellmachinetemplate.infrastructure",
  ),
  "bootstrap.cluster.x-k8s.io/TalosConfigTemplate": unchangeable("vtalosconfigtemplate"),
};

/**
 * Applies the webhooks to an object of Cluster API.
 * @returns the object with their defaults
 * @throws ApiError if one of them refuses it
 */
export function admit(object: KubernetesObject, before: KubernetesObject | undefined): KubernetesObject {
  const [group] = object.apiVersion.split("/");
  return webhooks[`${group}/${object.kind}`]?.(object, before) ?? object;
}

/** If the number of workers is not set, the autoscaler controls it: keeps the current number, within the limits. */
function machineDeployment(object: KubernetesObject, before: KubernetesObject | undefined): KubernetesObject {
  const { spec } = object;
  const old = before?.spec;
  if (old && old.clusterName !== spec.clusterName) {
    throw invalid("validation.machinedeployment", object, "spec.clusterName: Forbidden: field is immutable");
  }
  const { min, max } = boundsOf(object) ?? { min: 1, max: 1 };
  const present = old?.replicas === undefined ? min : Number(old.replicas);
  const replicas = spec.replicas ?? Math.min(max, Math.max(min, present));
  return {
    ...object,
    metadata: { ...object.metadata, labels: { ...object.metadata.labels, [clusterName]: String(spec.clusterName) } },
    spec: { ...spec, replicas },
  };
}

/** Returns the autoscaler's limits in a MachineDeployment; undefined if there are none. */
export function boundsOf({ metadata }: KubernetesObject): { min: number; max: number } | undefined {
  const { annotations = {} } = metadata;
  const [min, max] = [annotations[`${nodeGroup}-min-size`], annotations[`${nodeGroup}-max-size`]];
  return min === undefined || max === undefined ? undefined : { min: Number(min), max: Number(max) };
}

function talosControlPlane(object: KubernetesObject): KubernetesObject {
  const { spec } = object;
  const { type = "RollingUpdate" } = spec.rolloutStrategy ?? {};
  if (type !== "RollingUpdate" && type !== "OnDelete") {
    const problem = `spec.rolloutStrategy: Invalid value: "${type}": valid values are: ["RollingUpdate" "OnDelete"]`;
    throw invalid("validate.taloscontrolplane.controlplane", object, problem);
  }
  const version = String(spec.version);
  return {
    ...object,
    spec: {
      ...spec,
      replicas: spec.replicas ?? 1,
      version: version.startsWith("v") ? version : `v${version}`,
      rolloutStrategy: {
        ...(type === "RollingUpdate" && { rollingUpdate: { maxSurge: 1 } }),
        ...spec.rolloutStrategy,
        type,
      },
    },
  };
}

function unchangeable(webhook: string): Webhook {
  return (object, before) => {
    if (changed(object, before)) throw refused(webhook, "BadRequest", `${object.kind}.Spec is immutable`);
    return object;
  };
}

function changed({ spec }: KubernetesObject, before: KubernetesObject | undefined): boolean {
  return before !== undefined && !isDeepStrictEqual(spec, before.spec);
}

function invalid(webhook: string, { apiVersion, kind, metadata }: KubernetesObject, problem: string): ApiError {
  return refused(webhook, "Invalid", `${kind}.${apiVersion.split("/")[0]} "${metadata.name}" is invalid: ${problem}`);
}

function refused(webhook: string, reason: "Invalid" | "BadRequest", message: string): ApiError {
  return new ApiError(reason, `admission webhook "${webhook}.cluster.x-k8s.io" denied the request: ${message}`);
}
