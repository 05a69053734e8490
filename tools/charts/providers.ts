/**
 * Checks the manifests that the Cluster API operator downloads. Each provider expects a namespace of its own, but they
 * share that of the operator.
 * Source: github.com/kubernetes-sigs/cluster-api-operator, v0.28.0: internal/controller/phase_fetch.go,
 * component_customizer.go, internal/patch.
 */

import { type Bag, isBag } from "../../src/addons/charts/chart-files.ts";
import { valueAt } from "../../src/config/schema-tree.ts";
import type { ObjectSet } from "./api/check-objects.ts";
import { providerManifests } from "./api/definition-sources.ts";
import type { PlannedChart } from "./planned.ts";
import { podProblems } from "./pods.ts";

export type ReadManifests = (url: string) => Promise<Bag[]>;

/** The objects of a provider, or of the operator's chart. */
type Part = Pick<ObjectSet, "from" | "objects">;

/** Checks all providers of an add-on together, because a cluster can have any of them. */
export async function checkProviders(
  { entry, namespace, podSecurity }: Pick<PlannedChart, "entry" | "namespace" | "podSecurity">,
  sets: readonly ObjectSet[],
  read: ReadManifests,
): Promise<{ installed: ObjectSet[]; problems: string[] }> {
  const own = sets.filter((set) => set.entry === entry);
  const parts = new Map<string, Part>();
  const installed: ObjectSet[] = [];
  const problems: string[] = [];
  const providers = own.flatMap((set) =>
    set.objects.flatMap((provider) => providerManifests(provider).map((url) => ({ set, provider, url }))),
  );
  for (const { set, provider, url } of providers) {
    const from = nameOf(provider);
    const objects = parts.get(from)?.objects ?? placed(await read(url), namespace);
    if (!parts.has(from)) {
      const found = [
        ...[...new Set(JSON.stringify(objects).match(/\$\{\w+\}/g))].map(
          (name) => `the variable ${name} has no default`,
        ),
        ...applyPatches(objects, provider),
        ...podProblems(objects, { namespace, podSecurity, workloads: [] }),
      ];
      problems.push(...found.map((problem) => `${from}: ${problem}`));
      parts.set(from, { from, objects });
    }
    const isListed = installed.some((other) => other.from === from && other.kubernetes === set.kubernetes);
    if (!isListed) installed.push({ ...set, from, objects });
  }
  const all = [...own.filter(({ from }) => from === "the chart").slice(0, 1), ...parts.values()];
  return { installed, problems: [...problems, ...sharedNames(all), ...sharedPods(all)] };
}

/** Returns the objects of a release as the operator does: in its namespace, and with the defaults of variables. */
export function placed<T extends Bag>(objects: readonly T[], namespace: string): T[] {
  const own = at(
    objects.find(({ kind }) => kind === "Namespace"),
    "/metadata/name",
  );
  const text = JSON.stringify(objects.filter(({ kind }) => kind !== "Namespace"));
  return JSON.parse(text.replace(/\$\{\w+:?=(?:\\"\\")?([^}]*)\}/g, "$1").replaceAll(`"${own}"`, `"${namespace}"`));
}

/** Changes the objects, and returns the problems. The catalogue only replaces fields, in all objects of a kind. */
function applyPatches(objects: readonly Bag[], provider: Bag): string[] {
  const problems: string[] = [];
  for (const { target, patch } of (at(provider, "/spec/patches") ?? []) as { target: Bag; patch: string }[]) {
    for (const object of objects.filter(({ kind }) => kind === target.kind)) {
      for (const { path, value } of JSON.parse(patch) as { path: string; value: unknown }[]) {
        const cut = path.lastIndexOf("/");
        if (at(object, path) === undefined) problems.push(`a patch replaces ${path}, which ${nameOf(object)} lacks`);
        else (at(object, path.slice(0, cut)) as Bag)[path.slice(cut + 1)] = value;
      }
    }
  }
  return problems;
}

function sharedNames(parts: readonly Part[]): string[] {
  const owners = new Map<string, string[]>();
  for (const { from, objects } of parts) {
    const secrets = ofKind(objects, "Certificate").map((object) => `Secret ${at(object, "/spec/secretName")}`);
    for (const name of new Set([...objects.map(nameOf), ...secrets]))
      owners.set(name, [...(owners.get(name) ?? []), from]);
  }
  return [...owners]
    .filter(([, all]) => all.length > 1)
    .map(([name, all]) => `${name} belongs to ${all.join(" and ")}`);
}

function sharedPods(parts: readonly Part[]): string[] {
  return parts.flatMap(({ from, objects }) =>
    ofKind(objects, "Service").flatMap((service) => {
      const others = parts.filter((other) => other.from !== from).flatMap((other) => other.objects);
      const selected = others.filter((workload) => selects(service, workload)).map(nameOf);
      return selected.length > 0 ? [`${from}: ${nameOf(service)} also selects the pods of ${selected.join(", ")}`] : [];
    }),
  );
}

function selects(service: Bag, workload: Bag): boolean {
  const [selector, labels] = [at(service, "/spec/selector"), at(workload, "/spec/template/metadata/labels")];
  return isBag(selector) && isBag(labels) && Object.entries(selector).every(([key, value]) => labels[key] === value);
}

function ofKind(objects: readonly Bag[], wanted: string): Bag[] {
  return objects.filter(({ kind }) => kind === wanted);
}

function nameOf(object: Bag): string {
  return `${object.kind} ${at(object, "/metadata/name")}`;
}

function at(object: unknown, pointer: string): unknown {
  return valueAt(object, pointer.split("/").slice(1));
}
