/** Finds the machines that a changed object makes Cluster API replace, because Pulumi only shows the object. */

import { isDeepStrictEqual } from "node:util";
import { isObject } from "../../../config/is-object.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import type { KubernetesObject } from "../../../model/facts.ts";
import { type TenantGroup, tenantPlanes, tenantPools } from "./crossplane/groups.ts";

export interface Machines {
  controlPlanes?: number;
  /** A number, or the minimum and maximum for the autoscaler. */
  workers?: string | number;
  /** Version change that is the reason: `Kubernetes v1.35.12 -> v1.36.8`. */
  upgrade?: string;
}

export interface Inputs {
  kind?: string;
  metadata?: { name: string; namespace?: string; annotations?: Record<string, string> };
  spec?: Record<string, unknown>;
}

/**
 * Describes the effect of a changed object on existing machines; empty if they are kept.
 * @param tenants `TenantCluster` objects of the stack file, from which the composition creates machines
 */
export function replacedMachines(before: Inputs, after: Inputs, tenants: readonly KubernetesObject[]): string[] {
  // All objects of a cluster are in a namespace with its name.
  const own = sentence(before.metadata?.namespace, replacedBy(before, after));
  return [
    own ?? [],
    replacedOfTenants(before, after, tenants).flatMap((each) => sentence(each.name, each) ?? []),
  ].flat();
}

function sentence(cluster: string | undefined, { controlPlanes, workers, upgrade }: Machines): string | undefined {
  const parts = [...counted(controlPlanes, "control plane"), ...counted(workers, "worker")];
  if (parts.length === 0) return undefined;
  const reason = upgrade === undefined ? "" : ` (${upgrade})`;
  return `the cluster ${cluster} replaces machines, one at a time: ${parts.join(", ")}${reason}`;
}

export function replacedOfTenants(
  before: Inputs,
  after: Inputs,
  tenants: readonly KubernetesObject[],
): (Machines & { name: string })[] {
  if (before.kind !== "Composition") return [];
  const [old, next] = [templateOf(before), templateOf(after)];
  return tenants.map(({ metadata, spec }) => {
    const { infrastructure, release, id } = spec as { infrastructure: string; release: string; id: number };
    // Without addresses, as for a removed cluster on a LAN, the composition fails and changes nothing.
    if (id in old.blocks && !(id in next.blocks)) return { name: metadata.name };
    const section = (name: string) => old.sections.get(`${infrastructure} ${name}`);
    const differs = (name: string) =>
      section(name) !== undefined && section(name) !== next.sections.get(`${infrastructure} ${name}`);
    const [was, is] = [old.releases[release], next.releases[release]];
    const moved = (key: string) => valueAt(old.blocks, [`${id}`, key]) !== valueAt(next.blocks, [`${id}`, key]);
    // Clusters with a new release have no machines yet.
    const all = (was !== undefined && !isDeepStrictEqual(was, is)) || moved("start") || moved("end");
    const planes = all || moved("vip") || differs("controlPlane") || differs("taloscontrolplane");
    // Apart from its version and its templates, a MachineDeployment changes in place.
    const workers = all || ["worker", "bootstrap"].some(differs);
    const machines = machinesOf(spec as Record<string, unknown>);
    return {
      name: metadata.name,
      ...(planes ? { controlPlanes: machines.controlPlanes } : {}),
      ...(workers ? { workers: machines.workers } : {}),
      ...upgradeOf("Kubernetes", valueAt(was, ["kubernetes"]), valueAt(is, ["kubernetes"])),
    };
  });
}

interface CompositionValues extends Record<"releases" | "blocks", Record<string, unknown>> {
  vlanId?: number | false;
  gateway?: string;
}

/** Returns releases by name and addresses by ID in a composition of `TenantCluster`; empty for other objects. */
export function compositionValues(object: Inputs): CompositionValues {
  if (object.kind !== "Composition") return { releases: {}, blocks: {} };
  const { releases, blocks, sections } = templateOf(object);
  const vlan = /\bvlan: (\d+)/.exec(sections.get("proxmox worker") ?? "")?.[1];
  const gateway = /\bgateway: ([\d.]+)/.exec([...sections.values()].join("\n"))?.[1];
  return {
    releases,
    blocks,
    ...(sections.has("proxmox worker") ? { vlanId: Number(vlan) || false } : {}),
    ...(gateway ? { gateway } : {}),
  };
}

/** Reads the values in the template of a composition by release, by ID and by the name of a definition. */
function templateOf({ spec }: Inputs) {
  const [step] = (spec?.pipeline ?? []) as { input?: { inline?: { template?: string } } }[];
  // Ignore the rollout strategy in the comparison, because changing it replaces no machine.
  const text = (step?.input?.inline?.template ?? "").replaceAll("type: OnDelete", "type: RollingUpdate");
  const known = (name: string): Record<string, unknown> =>
    JSON.parse(new RegExp(`\\$${name} := fromJson \`([^\`]*)\``).exec(text)?.[1] ?? "{}");
  const [, ...parts] = text.split(/\{\{- define "([^"]+)" -\}\}/);
  const sections = new Map<string, string>();
  for (let index = 0; index < parts.length; index += 2) sections.set(parts[index] ?? "", parts[index + 1] ?? "");
  return { releases: known("releases"), blocks: known("blocks"), sections };
}

function machinesOf(tenant: Record<string, unknown> | undefined): Required<Omit<Machines, "upgrade">> {
  return {
    controlPlanes: valueAt(tenant, ["controlPlanes"]) as number,
    workers: sizeOf(Object.values(tenantPools(tenant))),
  };
}

function sizeOf(pools: readonly TenantGroup[]): string | number {
  const sum = (bound: "min" | "max"): number => pools.reduce((all, pool) => all + (pool.count ?? pool[bound] ?? 0), 0);
  return between(sum("min"), sum("max"));
}

function counted(count: string | number | undefined, what: string): string[] {
  if (count === undefined || count === 0) return [];
  return [`${count} ${what}${count === 1 ? "" : "s"}`];
}

export function replacedBy(before: Inputs, after: Inputs): Machines {
  const differ = (...path: string[]) => !isDeepStrictEqual(valueAt(before.spec, path), valueAt(after.spec, path));
  const any = (...keys: string[]) => keys.some((key) => differ(key));
  if (before.kind === "TalosControlPlane") {
    if (!any("version", "infrastructureTemplate", "controlPlaneConfig")) return {};
    return {
      controlPlanes: valueAt(before.spec, ["replicas"]) as number,
      ...upgradeOf("Kubernetes", before.spec?.version, after.spec?.version),
    };
  }
  if (before.kind === "MachineDeployment") {
    const template = ["version", "bootstrap", "infrastructureRef"];
    if (!template.some((key) => differ("template", "spec", key))) return {};
    const { annotations = {} } = before.metadata ?? {};
    const bound = (name: string) => annotations[`cluster.x-k8s.io/cluster-api-autoscaler-node-group-${name}-size`];
    const version = ["template", "spec", "version"];
    return {
      workers: (valueAt(before.spec, ["replicas"]) as number | undefined) ?? between(bound("min"), bound("max")),
      ...upgradeOf("Kubernetes", valueAt(before.spec, version), valueAt(after.spec, version)),
    };
  }
  if (before.kind !== "TenantCluster") return {};
  const changes = (was: TenantGroup, is: TenantGroup = was): boolean =>
    any("release") || !isDeepStrictEqual(was.machine, is.machine);
  const { controlPlanes, workers } = machinesOf(before.spec);
  // Without workers, pods run on control planes.
  const moved = (workers === 0) !== (machinesOf(after.spec).workers === 0);
  const next = tenantPools(after.spec);
  const pools = Object.entries(tenantPools(before.spec)).flatMap(([name, pool]) =>
    changes(pool, next[name]) ? pool : [],
  );
  return {
    ...(moved || changes(tenantPlanes(before.spec), tenantPlanes(after.spec)) ? { controlPlanes } : {}),
    ...(pools.length > 0 ? { workers: sizeOf(pools) } : {}),
    ...upgradeOf("release", before.spec?.release, after.spec?.release),
  };
}

function upgradeOf(what: string, before: unknown, after: unknown): Pick<Machines, "upgrade"> {
  return before === after ? {} : { upgrade: `${what} ${before} -> ${after}` };
}

function between(min: string | number | undefined, max: string | number | undefined): string | number {
  return `${min}` === `${max}` ? Number(min) : `${min} to ${max}`;
}

/** Leaves out the fields that the API server has added to an object. */
export function withoutDefaults<T>(stored: T, planned: unknown): T {
  if (!isObject(stored) || !isObject(planned)) return stored;
  return Object.fromEntries(Object.keys(planned).map((key) => [key, withoutDefaults(stored[key], planned[key])])) as T;
}
