/** Objects that the project creates itself: from catalogue entries, deliveries and features. */
import type { DeliveryName } from "../../src/addons/addon.ts";
import type { Bag } from "../../src/addons/charts/chart-files.ts";
import { samplesOfFeatures } from "../../src/program/charts/samples.ts";
import type { ClusterPlan } from "../../src/program/plan/plan.ts";
import type { ObjectSet } from "./api/check-objects.ts";
import { readManifests } from "./api/manifests.ts";
import { type Case, planOf } from "./planned.ts";
import type { NamedCluster } from "./sample-clusters.ts";

const engines: readonly DeliveryName[] = ["argocd", "flux", "sveltos"];

/** Returns the objects of add-ons, including those of the delivery engines. */
export function entryObjects(cases: readonly Case[]): ObjectSet[] {
  return cases.flatMap((one) => [...ownObjects(one), ...delivered(one)]);
}

/** Returns the objects that features create for these clusters. */
export function featureObjects(makers: readonly NamedCluster[]): ObjectSet[] {
  return makers.flatMap(({ cluster: plan, title }) =>
    samplesOfFeatures()
      .flatMap(({ objects }) => objects?.(plan) ?? [])
      .map(({ entry, from, objects }) => setOf(plan, entry, from, objects, title)),
  );
}

function ownObjects(one: Case): ObjectSet[] {
  const addon = planOf(one);
  const objects = [...(addon?.objectsBefore ?? []), ...(addon?.objects ?? [])];
  return objects.length > 0 ? [setOf(one.cluster, one.entry.name, "its objects", objects, one.title)] : [];
}

function delivered(one: Case): ObjectSet[] {
  const { cluster, entry, title } = one;
  if (entry.directOnly !== undefined) return [];
  return engines.flatMap((engine) => {
    const addon = planOf(one, engine);
    if (!addon) return [];
    const texts = samplesOfFeatures().flatMap(({ manifests }) => manifests?.(cluster.facts, addon) ?? []);
    const objects = texts.flatMap((text) => readManifests(text).objects);
    return objects.length > 0 ? [setOf(cluster, entry.name, `delivery by ${engine}`, objects, title)] : [];
  });
}

function setOf(
  { facts }: ClusterPlan,
  entry: string,
  from: string,
  objects: readonly object[],
  title: string,
): ObjectSet {
  return { entry, from, clusters: [title], kubernetes: facts.release.kubernetes, objects: objects as readonly Bag[] };
}
