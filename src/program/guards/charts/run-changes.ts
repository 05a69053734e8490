/** Lists what a run changes outside of charts. Whatever the state cannot confirm counts as changed. */
import type { AddonPlan } from "../../../addons/addon.ts";
import { objectResourceName, secretResourceName } from "../../../addons/delivery/object-names.ts";
import { hasSameValues, storedInputs } from "../../../addons/delivery/stored-inputs.ts";
import { isKeptNamespace, namespacesOf } from "../../../addons/plan/namespaces.ts";
import { type Deployed, type ExpectedSecret, type KubernetesObject, secretPlaceholder } from "../../../model/facts.ts";
import { nameOf, normalized } from "../../../operations/charts/manifest.ts";
import { withSecrets } from "../../charts/changed-releases.ts";
import type { ChartsPlan } from "../../charts/planned-charts.ts";
import type { RunChange } from "./api-rejections.ts";

type Secrets = Readonly<Record<string, string>>;

/** Settings of Talos that install CRDs or enable APIs. */
const kindSettings = /TalosAPIAccess|(extra|inline)Manifests|ManifestConfig|runtime-config/;

/**
 * Lists the changes of this run that could resolve an objection to a chart.
 * @param hasUnknownSteps whether the run can restore objects, or has resources of the user's own code
 */
export function runChanges(
  plan: ChartsPlan,
  deployed: Deployed,
  secrets: Secrets,
  hasUnknownSteps: boolean,
): RunChange[] {
  const { facts, config, addons, managed = [] } = plan;
  const stored = storedInputs(deployed);
  const ifChanged = (resource: string, object: KubernetesObject, change: RunChange): RunChange[] => {
    const before = stored.get(resource) as KubernetesObject | undefined;
    const isSame =
      before?.metadata && hasSameValues(contentOf(before), contentOf(withSecrets(object, secrets) as KubernetesObject));
    return isSame ? [] : [{ ...change, object: nameOf(object) }];
  };
  const objectsOf = (addon: AddonPlan, cluster?: string): RunChange[] =>
    [...addon.objectsBefore, ...addon.objects].flatMap((object) => {
      const stage = addon.objectsBefore.includes(object) ? "before" : "after";
      return ifChanged(objectResourceName(cluster ?? facts.name, addon, object), object, {
        cluster,
        addon: addon.name,
        stage,
      });
    });
  const first: RunChange = { stage: "before" };
  const isOtherCluster =
    deployed.release?.kubernetes !== facts.release.kubernetes ||
    facts.nodes.some(({ name }) => !deployed.nodes.has(name));
  return [
    ...(hasUnknownSteps || isOtherCluster ? [first] : []),
    ...(kindSettings.test(nodeSettings(config)) ? [{ ...first, onlyAddsKinds: true }] : []),
    ...plannedNamespaces(addons).flatMap((each) =>
      ifChanged(`${facts.name}-namespace-${each.metadata.name}`, each, first),
    ),
    ...addons
      .flatMap((addon) => addon.secrets)
      .flatMap((each) => ifChanged(secretResourceName(facts.name, each), secretOf(each, secrets), first)),
    ...addons.flatMap((addon) => objectsOf(addon)),
    ...managed.flatMap((cluster) => cluster.addons.flatMap((each) => objectsOf(each, cluster.name))),
  ];
}

export function hasTalosManifests({ config }: ChartsPlan): boolean {
  return /(extra|inline)Manifests|ManifestConfig/.test(nodeSettings(config));
}

function nodeSettings(config: ChartsPlan["config"]): string {
  return JSON.stringify([config.machine, config.nodes, config.controlPlanes, config.overrides, config.metal]);
}

/** Returns the namespaces whose level of Pod Security the stack sets. */
export function plannedNamespaces(addons: readonly AddonPlan[]): KubernetesObject[] {
  const owned = namespacesOf(addons).filter(({ name }) => !isKeptNamespace(name, addons));
  return owned.map((metadata) => ({ apiVersion: "v1", kind: "Namespace", metadata }));
}

function secretOf(secret: ExpectedSecret, secrets: Secrets): KubernetesObject {
  const { manifest, configKey, name, namespace, labels, keys } = secret;
  if (manifest) return manifest;
  const fill = (text: string): string => text.replaceAll(secretPlaceholder, () => secrets[configKey] ?? "");
  const stringData = Object.fromEntries(Object.entries(keys).map(([key, text]) => [key, fill(text)]));
  return { apiVersion: "v1", kind: "Secret", metadata: { name, namespace, labels }, stringData };
}

/**
 * Returns the comparable content of an object. It omits the namespace, which is in the Pulumi resource's name, and the
 * `pulumi.com/` annotations.
 */
function contentOf(object: KubernetesObject): object {
  const { metadata, ...content } = normalized(object, "");
  const annotations = Object.entries(metadata.annotations ?? {}).filter(([key]) => !key.startsWith("pulumi.com/"));
  return { ...content, labels: metadata.labels, annotations: Object.fromEntries(annotations) };
}
