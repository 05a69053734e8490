import { annotated } from "../../../model/annotated.ts";
import type { KubernetesObject } from "../../../model/facts.ts";
import { settledMark } from "./crossplane/tenant-cluster.ts";

/** Timeout for all machines of a cluster, which install, start and upgrade one at a time. */
export const timeoutSeconds = 3600;

/**
 * Adds annotations that make Pulumi's provider wait for an object. It ignores a status that belongs to a previous
 * generation.
 * Source: conditions of Cluster API v1.12.10 (api/core/v1beta2/machinedeployment_types.go); Talos' control plane
 * provider v0.5.12: api/v1alpha3/taloscontrolplane_types.go (`status.version` is the lowest version of its machines),
 * controllers/taloscontrolplane_controller.go, upgrade.go and scale.go (`Resized` is false while machines are added,
 * removed or replaced); github.com/pulumi/pulumi-kubernetes: provider/pkg/await/condition (generations);
 * github.com/crossplane/crossplane, v2.3.4: apis/apiextensions/v2/xrd_types.go.
 */
export function awaited(object: KubernetesObject): KubernetesObject {
  const conditions = conditionsOf(object);
  return conditions.length === 0 ? object : waiting(object, conditions);
}

/** Makes Pulumi wait until a `TenantCluster` has settled on its current specification. */
export function awaitedTenant(tenant: KubernetesObject): KubernetesObject {
  return waiting(tenant, [`jsonpath={.status.settled}=${settledMark(tenant)}`]);
}

function waiting(object: KubernetesObject, conditions: string[]): KubernetesObject {
  return annotated(object, {
    "pulumi.com/waitFor": JSON.stringify(conditions),
    "pulumi.com/timeoutSeconds": String(timeoutSeconds),
  });
}

/** Returns the same condition as a CEL query, which can also check the generation and all control planes. */
export function readinessOf({ kind }: KubernetesObject): string | undefined {
  const present = "has(object.status) && object.status.observedGeneration == object.metadata.generation";
  if (kind === "TalosControlPlane") {
    const same = "object.status.version == object.spec.version && object.status.readyReplicas == object.spec.replicas";
    return `${present} && ${same} && ${asked("Resized", "True")}`;
  }
  if (kind === "MachineDeployment")
    return `${present} && ${asked("Available", "True")} && ${asked("RollingOut", "False")}`;
  return undefined;
}

function asked(type: string, status: string): string {
  return `object.status.conditions.exists(c, c.type == '${type}' && c.status == '${status}')`;
}

function conditionsOf({ kind, spec }: KubernetesObject): string[] {
  if (kind === "TalosControlPlane") {
    const { version, replicas } = spec as { version: string; replicas: number };
    return [
      "condition=Resized",
      `jsonpath={.status.version}=${version}`,
      `jsonpath={.status.readyReplicas}=${replicas}`,
    ];
  }
  if (kind === "MachineDeployment") return ["condition=Available", "condition=RollingOut=False"];
  // Resources of this kind can be created only after Crossplane serves it.
  if (kind === "CompositeResourceDefinition") return ["condition=Established"];
  return [];
}
