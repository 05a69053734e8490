/** The objects of examples/platform, for servers on loopback. */
import assert from "node:assert/strict";
import { join } from "node:path";
import type { AddonPlan, Values } from "../../../src/addons/addon.ts";
import { mergeValues } from "../../../src/addons/merge.ts";
import type { ClusterConfig } from "../../../src/config/index.ts";
import { readStackFiles } from "../../../src/config/load.ts";
import { repositoryObjects } from "../../../src/features/downstream/resources/cluster-plan.ts";
import type { KubernetesObject } from "../../../src/model/facts.ts";
import { planCluster } from "../../../src/program/plan/plan.ts";
import type { Servers } from "./servers.ts";

const root = join(import.meta.dirname, "../../..");

export const folder = join(root, "examples/platform");
export const sol = planCluster("sol", readStackFiles(folder));
export const downstream = sol.downstream ?? assert.fail();
/** Objects for downstream clusters in the management cluster. */
export const managementObjects = repositoryObjects(downstream);

/** Returns the add-ons of the management cluster with more keys below `addons`. */
export function addonsWith(addons: Values): readonly AddonPlan[] {
  const site = readStackFiles(folder);
  const config = mergeValues(site.clusters.sol ?? assert.fail(), { addons }) as ClusterConfig;
  return planCluster("sol", { ...site, clusters: { sol: config } }).addons;
}

export function named<T extends { name: string }>(all: readonly T[] | undefined, name: string): T {
  return all?.find((each) => each.name === name) ?? assert.fail(name);
}

export function objectOf(objects: readonly KubernetesObject[], kind: string, name: string): KubernetesObject {
  return objects.find((each) => each.kind === kind && each.metadata.name === name) ?? assert.fail(name);
}

/** Returns a copy with other addresses or paths. */
export function replaced<T>(value: T, texts: Record<string, string>): T {
  return JSON.parse(Object.entries(texts).reduce((all, [from, to]) => all.replaceAll(from, to), JSON.stringify(value)));
}

/** Applies objects after their namespaces. */
export function applyAll(servers: Servers, objects: readonly KubernetesObject[]): void {
  const namespaces = new Set(objects.flatMap(({ metadata }) => metadata.namespace ?? []));
  servers.apply(...[...namespaces].map((name) => ({ apiVersion: "v1", kind: "Namespace", metadata: { name } })));
  servers.apply(...objects);
}
