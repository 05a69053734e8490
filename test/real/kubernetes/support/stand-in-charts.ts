/**
 * Stand-ins for the catalogue's charts. They have the workloads and the kinds that the catalogue lists. Their version is
 * the tag of their image, and a ConfigMap has their values. Cilium's real chart is tested on real Talos, because its CRDs
 * need its operator, which takes too long to build for every commit.
 */
import { stringify } from "yaml";
import type { AddonPlan, Workload } from "../../../../src/addons/addon.ts";
import { type Chart, packChart } from "../../../../src/addons/charts/archive.ts";
import type { Bag } from "../../../../src/addons/charts/chart-files.ts";
import { catalogue } from "../../../../src/catalogue/index.ts";
import { definitionsOf } from "../../../../src/lab/kubernetes/charts.ts";
import { definitionOf } from "./definitions.ts";

const valuesMap = `apiVersion: v1
kind: ConfigMap
metadata: { name: {{ .Release.Name }}-values }
data: { values: {{ toJson .Values | quote }} }
`;

export function standInChart(addon: AddonPlan): Buffer {
  const { name, version, manifests } = addon.chart as Chart;
  const { valueKeys = [], definitionsFrom } = entryOf(addon) ?? {};
  const objects = [
    ...addon.workloads.map((each) => workloadOf(each, version)),
    ...(definitionsFrom ? [] : crdsOf(addon)),
  ];
  return packChart(name, version, {
    "values.yaml": JSON.stringify(Object.fromEntries(valueKeys.filter(Boolean).map((key) => [key, null]))),
    "templates/objects.yaml": objects.map((object) => `---\n${stringify(object)}`).join(""),
    ...(!manifests && { "templates/values.yaml": valuesMap }),
  });
}

/** Returns the CRDs that an add-on's operator registers when it starts. */
export function registeredDefinitions(addon: AddonPlan): Bag[] {
  return entryOf(addon)?.definitionsFrom ? crdsOf(addon) : [];
}

function entryOf({ name }: AddonPlan) {
  return catalogue().find((entry) => entry.name === name);
}

function crdsOf(addon: AddonPlan): Bag[] {
  const definitions = Object.entries(definitionsOf(entryOf(addon) ?? {})).map(([key, isNamespaced]) => {
    const [group, version, kind = ""] = key.split("/");
    return definitionOf(`${group}/${version}`, kind, isNamespaced ? "Namespaced" : "Cluster");
  });
  // A kind gets only one of its versions.
  return [...new Map(definitions.map((each) => [JSON.stringify(each.metadata), each])).values()];
}

/** The pods pass the Pod Security level `restricted`, unless they use the host's network. */
function workloadOf({ kind, name, namespace, hostNetwork = false }: Workload, version: string): object {
  const labels = { app: name };
  const securityContext = {
    runAsNonRoot: true,
    allowPrivilegeEscalation: false,
    capabilities: { drop: ["ALL"] },
    seccompProfile: { type: "RuntimeDefault" },
  };
  const containers = [{ name, image: `registry.example.net/${name}:${version}`, securityContext }];
  const template = { metadata: { labels }, spec: { hostNetwork, containers } };
  const spec = { selector: { matchLabels: labels }, template };
  return { apiVersion: "apps/v1", kind, metadata: { name, namespace }, spec };
}
