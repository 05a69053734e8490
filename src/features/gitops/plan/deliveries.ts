/** Argo CD, Flux and Sveltos as deliveries. */

import type { AddonPlan, KubernetesObject, Values } from "../../../addons/addon.ts";
import { engineNamespace } from "../../../addons/argocd.ts";
import type { Delivery } from "../../../addons/delivery/delivery.ts";
import type { Addons } from "../../../addons/plan/feature-addons.ts";
import { managementNamespace, managementReference } from "../../../addons/sveltos-cluster.ts";
import { valuesInTemplate } from "../../../addons/template-values.ts";
import { cli } from "../../../config/command-name.ts";
import { engineTypes } from "../../../operations/clients/custom-objects.ts";
import { argoApplication } from "../delivery/argocd.ts";
import { type DeliveredChart, deliveredBy, hasChart } from "../delivery/delivered.ts";
import { fluxNamespaceName, fluxRelease } from "../delivery/flux.ts";
import { selectorOf, sveltosAddons, sveltosChart } from "../delivery/sveltos.ts";
import { templateFacts } from "../delivery/sveltos-templates.ts";
import { argoReadiness } from "../operations/argocd-status.ts";
import { isSuspended } from "../operations/engines.ts";
import { engineNames } from "../operations/git-readers.ts";
import { sveltosReadiness } from "../operations/sveltos-status.ts";
import { endTokenRenewal } from "../operations/sveltos-token.compat.ts";
import { argoHandover } from "../resources/argocd-hooks.ts";
import { fluxHandover } from "../resources/flux-hooks.ts";
import { sveltosHandover } from "../resources/sveltos-hooks.ts";

const argocd: Delivery = {
  name: "argocd",
  bypassesHelm: true,
  retriesUnknownKinds: true,
  chartKind: "Application",
  chartObjects: (addons) =>
    handedTo("argocd", addons).map((addon) => [
      addon.name,
      { objects: [argoApplication(addon)], waitFor: "jsonpath={.status.health.status}=Healthy" },
    ]),
  ownedByGit: (addons) => readFromGit("argocd", addons, (addon) => [argoApplication(addon)]),
  releaseIn({ kind, metadata, spec }) {
    const { source } = (spec ?? {}) as { source?: { helm?: { valuesObject?: Values } } };
    if (kind !== "Application" && !source?.helm) return undefined;
    return { name: metadata.name, delivery: "argocd", values: source?.helm?.valuesObject };
  },
  installation: { title: engineNames.argocd, namespace: engineNamespace, type: engineTypes.argocd },
  handover: argoHandover,
  // The next `up` enables the synchronization again.
  pauseStep({ metadata }) {
    const application = `applications.argoproj.io ${metadata?.name} --namespace ${metadata?.namespace}`;
    const patch = JSON.stringify({ spec: { syncPolicy: { automated: null } } });
    return `pause Argo CD with \`${cli("kubectl")} patch ${application} --type merge --patch '${patch}'\`, `;
  },
  chartReport: (name) => ({
    apiVersion: "argoproj.io/v1alpha1",
    kind: "Application",
    metadata: { name, namespace: engineNamespace },
  }),
  readiness: argoReadiness,
  driftHint: "check that argocd runs, and that the add-on's Application is not paused",
};

const flux: Delivery = {
  name: "flux",
  chartKind: "HelmRelease",
  chartObjects: (addons) =>
    handedTo("flux", addons).map((addon) => [addon.name, { objects: fluxRelease(addon), waitFor: "condition=Ready" }]),
  ownedByGit: (addons) => readFromGit("flux", addons, fluxRelease),
  releaseIn({ metadata, spec }) {
    const { values } = (spec ?? {}) as { values?: Values };
    return values ? { name: metadata.name, delivery: "flux", values } : undefined;
  },
  installation: { title: engineNames.flux, namespace: fluxNamespaceName, type: engineTypes.flux },
  handover: fluxHandover,
  isPaused: isSuspended,
  chartReport: (name) => ({
    apiVersion: "helm.toolkit.fluxcd.io/v2",
    kind: "HelmRelease",
    metadata: { name, namespace: fluxNamespaceName },
  }),
  gitReports: (addon) =>
    [`${addon}-before`, `${addon}-objects`].map((name) => ({
      apiVersion: "kustomize.toolkit.fluxcd.io/v1",
      kind: "Kustomization",
      metadata: { name, namespace: fluxNamespaceName },
    })),
};

const sveltos: Delivery = {
  name: "sveltos",
  templates: { factsOf: templateFacts, selectorOf },
  findsClusters: true,
  retriesUnknownKinds: true,
  chartKind: "ClusterProfile",
  // A profile does not report its progress; a hook reads it from another object of Sveltos.
  chartObjects: (addons, facts) =>
    sveltosAddons(addons).flatMap((addon) =>
      hasChart(addon) ? [[addon.name, { objects: sveltosChart(addon, addon.afterReleases, facts) }]] : [],
    ),
  releaseIn({ metadata, data }) {
    const template = (data as Record<string, string> | undefined)?.["values.yaml"];
    if (template === undefined) return undefined;
    return {
      name: metadata.name.replace(/-values$/, ""),
      delivery: "sveltos",
      // Parsed on demand, because a run compares the values of a few add-ons only.
      get values() {
        return valuesInTemplate(template);
      },
    };
  },
  // A job of the chart registers the cluster in this namespace.
  isCreatedByEngine: ({ metadata }) => (metadata.namespace ?? metadata.name) === managementNamespace,
  beforeEngineUpgrade: (kubeconfig, values) => endTokenRenewal(kubeconfig, managementReference, values),
  handover: sveltosHandover,
  chartReport: (addon) => ({
    apiVersion: "config.projectsveltos.io/v1beta1",
    kind: "ClusterSummary",
    metadata: { name: `${addon}-sveltos-${managementReference.name}`, namespace: managementReference.namespace },
  }),
  readiness: sveltosReadiness,
  overlooksDeletions: true,
};

export default { deliveries: [argocd, flux, sveltos] } satisfies Addons;

/** Returns the charts that Pulumi hands to an engine, and that the engine therefore doesn't read from Git alone. */
function handedTo(engine: "argocd" | "flux", addons: readonly AddonPlan[]): DeliveredChart[] {
  return deliveredBy(engine, addons)
    .filter(hasChart)
    .filter(({ fromGit }) => !fromGit);
}

function readFromGit(
  engine: "argocd" | "flux",
  addons: readonly AddonPlan[],
  chartObjects: (addon: DeliveredChart) => KubernetesObject[],
): KubernetesObject[] {
  return deliveredBy(engine, addons)
    .filter(({ fromGit }) => fromGit)
    .flatMap((addon) => [...addon.objectsBefore, ...(hasChart(addon) ? chartObjects(addon) : []), ...addon.objects]);
}
