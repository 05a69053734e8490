/**
 * Determines which tool manages a Kubernetes object, from its labels, annotations and field managers. Pure functions.
 * Source: github.com/helm/helm, pkg/action/validate.go (`setMetadataVisitor`); github.com/argoproj/argo-cd, 3.6:
 * util/argo/resource_tracking.go, controller/state.go (`isSelfReferencedObj`), pkg/apis/application/v1alpha1/types.go
 * (`InstanceName`); github.com/fluxcd/kustomize-controller, internal/controller/kustomization_controller.go
 * (`SetOwnerLabels`); github.com/fluxcd/helm-controller, internal/postrender/common_renderer.go;
 * github.com/projectsveltos/libsveltos, lib/deployer/applier.go.
 */
import { valueAt } from "../../config/schema-tree.ts";
import { groupOf, type KubernetesObject } from "../../model/facts.ts";
import { isProvider } from "../../model/field-managers.ts";
import { type LiveObject, managersOf } from "./owner-inventory.ts";

/** The tools that have marked an object. It can have several, because it keeps the marks of earlier tools. */
interface Origin {
  /** `user` includes other Pulumi programs. Only the state can tell their objects from those that the stack applies. */
  kind: "orrery" | "controller" | "helm" | "argocd" | "flux" | "sveltos" | "user";
  /** True if a controller maintains it on behalf of another object, as with an owner reference. */
  isDerived: boolean;
  /** The Helm release that has applied the object, or whose release Secret the object is. */
  release?: Release;
  /**
   * Names of the Argo CD Application and the Flux Kustomization that apply the object. Each starts with `<namespace>/`,
   * unless that is the tool's usual namespace.
   */
  application?: string;
  kustomization?: string;
  /** True if its Application exists, and is not one that Orrery has written for an add-on. */
  hasOtherApplication: boolean;
  /** Name of a ClusterProfile of Sveltos, or `Profile/<name>`. */
  profile?: string;
  /** Name of Flux' HelmRelease. */
  helmRelease?: string;
  /** Field manager of a client or tool that people create objects with. */
  tool?: string;
}

/** A Helm release, or the add-on that installs it. An unknown namespace matches any. */
interface Release {
  name: string;
  namespace?: string | undefined;
}

type Marked = Partial<Pick<KubernetesObject, "apiVersion" | "kind">> & Pick<LiveObject, "metadata">;

/** Label of the objects that Orrery writes for Argo CD, Flux and Sveltos. */
export const partOf = { "app.kubernetes.io/part-of": "orrery-platform" } as const;

/** Argo CD's tracking annotation. Its value is `<application>:<group>/<kind>:<namespace>/<name>`. */
export const trackingAnnotation = "argocd.argoproj.io/tracking-id";

const [releaseName, releaseNamespace] = ["meta.helm.sh/release-name", "meta.helm.sh/release-namespace"];

const argoManagers = ["argocd-controller", "argocd-application-controller"];

/** Field managers of the tools with which users create objects. An edit, as by `kubectl-patch`, does not count. */
const userTools =
  `kubectl kubectl-autoscale kubectl-client-side-apply kubectl-create kubectl-expose kubectl-run helm flux
  helm-controller kustomize-controller ${argoManagers.join(" ")} Terraform HashiCorp OpenAPI-Generator
  Mozilla node-fetch dashboard kapp tanka velero velero-server`.split(/\s+/);

/** The folders that `orrery render` writes for Argo CD. Orrery's Applications for them have the same names. */
const renderedFolders = ["platform", "downstream"];

/** The first Argo CD sync wave that Orrery gives the objects of downstream clusters. */
const downstreamWave = 999;

/**
 * Returns the tools that manage an object.
 * @param deliverers the cluster's Argo CD Applications, to find those that apply the files from `orrery render`.
 * @default such Applications are recognized by their names
 */
export function originOf(object: Marked, deliverers: readonly LiveObject[] = []): Origin {
  const { labels = {}, annotations = {}, namespace } = object.metadata;
  const [name, kustomization] = [annotations[releaseName], labels["kustomize.toolkit.fluxcd.io/name"]];
  const record = labels.owner === "helm" && labels.name ? { name: labels.name, namespace } : undefined;
  const profile = annotations["projectsveltos.io/owner-name"];
  const helmRelease = labels["helm.toolkit.fluxcd.io/name"];
  const application = applicationOf(object);
  const deliverer = applicationNamed(application, deliverers);
  const marks = {
    release: name ? { name, namespace: annotations[releaseNamespace] } : record,
    application,
    hasOtherApplication: deliverer !== undefined && !hasOwnLabel(deliverer),
    kustomization:
      kustomization && qualified(kustomization, labels["kustomize.toolkit.fluxcd.io/namespace"], "flux-system"),
    profile: profile && (annotations["projectsveltos.io/owner-kind"] === "Profile" ? `Profile/${profile}` : profile),
    helmRelease,
    isDerived: isDerived(object, helmRelease, profile),
    tool: managersOf(object).find((manager) => userTools.includes(manager)),
  };
  return { kind: kindOf(object, marks, deliverers), ...marks };
}

export function isOfRelease({ release }: Origin, { name, namespace }: Release): boolean {
  return release?.name === name && (!namespace || !release.namespace || release.namespace === namespace);
}

/**
 * Returns whether an object is part of an add-on's chart, or of the objects that Flux or Sveltos applies for it.
 * @param cluster name of the downstream cluster that has the object, which starts the names of its Applications
 */
export function isOfAddon(origin: Origin, addon: Release, cluster?: string): boolean {
  const { application, kustomization, profile } = origin;
  const parts = [`${addon.name}-objects`, `${addon.name}-before`];
  return (
    isOfRelease(origin, addon) ||
    (cluster
      ? application === `${cluster}-${addon.name}`
      : application === addon.name && !origin.hasOtherApplication) ||
    profile === addon.name ||
    parts.some((part) => part === kustomization || part === profile)
  );
}

/** Returns the annotations by which Helm recognizes an object of a release. */
export function releaseAnnotations(name: string, namespace: string): Record<string, string> {
  return { [releaseName]: name, [releaseNamespace]: namespace };
}

/**
 * Returns whether Rook has created an object. Rook 1.19 creates its CSI drivers and their settings itself, but marks
 * them as part of a Helm release that does not exist.
 */
export function isFromRook(object: Marked): boolean {
  return groupOf(object.apiVersion ?? "") === "csi.ceph.io" && managersOf(object).includes("rook");
}

function kindOf(object: Marked, marks: Omit<Origin, "kind">, deliverers: readonly LiveObject[]): Origin["kind"] {
  if (hasOwnLabel(object) || isRendered(object, marks, deliverers)) return "orrery";
  if (marks.isDerived) return "controller";
  if (marks.release) return "helm";
  if (marks.application) return "argocd";
  if (marks.kustomization) return "flux";
  if (marks.profile) return "sveltos";
  const all = managersOf(object);
  return all.length === 0 || marks.tool || all.some(isProvider) ? "user" : "controller";
}

/** Returns whether a controller has created an object for another one, whose labels and annotations it often copies. */
function isDerived(object: Marked, helmRelease: string | undefined, profile = ""): boolean {
  return (
    Boolean(object.metadata.ownerReferences?.length) ||
    // Source: github.com/fluxcd/helm-controller, internal/reconcile/helmchart_template.go: only labels name its owner.
    (object.kind === "HelmChart" && helmRelease !== undefined) ||
    // Source: github.com/projectsveltos/event-manager, controllers/eventtrigger_deployer.go: the profile for an event.
    /^sveltos-[a-z0-9]{20}$/.test(profile) ||
    isFromRook(object)
  );
}

/**
 * Returns the Argo CD Application that tracks an object. The installation ID is not compared: an Argo CD without one,
 * as Orrery installs it, also claims and prunes the objects of another installation's Application with the same name.
 */
function applicationOf(object: Marked): string | undefined {
  const { apiVersion = "", kind, metadata } = object;
  const { labels = {}, annotations = {} } = metadata;
  const id = annotations[trackingAnnotation];
  if (id !== undefined) {
    const [, application = "", ...target] = /^([^:]+):(.*)\/(.*):(.*)\/(.*)$/.exec(id) ?? [];
    // Argo CD ignores an ID that was copied from another object. For a cluster-scoped object, any namespace matches.
    const own = [groupOf(apiVersion), kind, metadata.namespace ?? target[2], metadata.name];
    return own.join() === target.join() ? instanceName(application) : undefined;
  }
  // Argo CD 2 tracks with a label by default, and never tracks a CRD. Charts set `app.kubernetes.io/instance` too.
  if (kind === "CustomResourceDefinition") return undefined;
  const label =
    labels["argocd.argoproj.io/instance"] ?? (isByArgo(object) ? labels["app.kubernetes.io/instance"] : undefined);
  return label && instanceName(label);
}

/** Argo CD writes `<namespace>_<name>` for an Application outside its own namespace. */
function instanceName(text: string): string {
  const [name = "", namespace] = text.split("_").reverse();
  return qualified(name, namespace, "argocd");
}

function qualified(name: string, namespace: string | undefined, usual: string): string {
  return namespace === undefined || namespace === usual ? name : `${namespace}/${name}`;
}

/**
 * Returns whether an object comes from the manifests that `render` writes. Their only marks are a sync wave and sync
 * options, which users also set, so the tool that has applied the object must match too.
 */
function isRendered(object: Marked, marks: Omit<Origin, "kind">, deliverers: readonly LiveObject[]): boolean {
  const { annotations = {} } = object.metadata;
  const options = annotations["argocd.argoproj.io/sync-options"] ?? "";
  const wave = Number(annotations["argocd.argoproj.io/sync-wave"]);
  // These patterns match the annotations that `inWave` writes for add-ons and for downstream clusters.
  const isOfAnAddon = /^Prune=\w+,SkipDryRunOnMissingResource=true$/.test(options) && Number.isInteger(wave);
  const isOfCluster = options.endsWith("SkipDryRunOnMissingResource=true") && wave >= downstreamWave;
  if (!isOfAnAddon && !isOfCluster) return false;
  if (marks.application) return appliesRenderedFiles(marks.application, deliverers);
  if (marks.kustomization) return isOfCluster;
  if (marks.release || marks.profile || trackingAnnotation in annotations) return false;
  return !marks.tool || isByArgo(object) || managersOf(object).some(isProvider);
}

function appliesRenderedFiles(name: string, deliverers: readonly LiveObject[]): boolean {
  const application = applicationNamed(name, deliverers);
  if (!application) return renderedFolders.includes(name);
  const source = (...path: string[]): string => String(valueAt(application.spec, ["source", ...path]));
  if (source("directory", "exclude").includes("platform/")) return false;
  const isOfFolder = application.metadata.ownerReferences?.some((owner) => owner.name === "apps");
  return (
    source("directory", "include").includes("platform/") ||
    (isOfFolder && renderedFolders.includes(name)) ||
    // If one Application reads both the user's files and the rendered ones, their objects look the same, and count as
    // rendered.
    /clusters\/[^/]+\/apps(\/platform|\/downstream)?\/?$/.test(source("path")) ||
    deliverers.some((each) => hasOwnLabel(each) && applicationOf(each) === name)
  );
}

function applicationNamed(name: string | undefined, deliverers: readonly LiveObject[]): LiveObject | undefined {
  return deliverers.find(
    ({ kind, metadata }) => kind === "Application" && qualified(metadata.name, metadata.namespace, "argocd") === name,
  );
}

function hasOwnLabel({ metadata }: Marked): boolean {
  return metadata.labels?.["app.kubernetes.io/part-of"] === partOf["app.kubernetes.io/part-of"];
}

function isByArgo(object: Marked): boolean {
  return managersOf(object).some((manager) => argoManagers.includes(manager));
}
