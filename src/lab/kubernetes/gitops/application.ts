/**
 * Reads an Application of Argo CD and its folder in a Git repository.
 * Source: github.com/argoproj/argo-cd, v3.2.3: reposerver/repository/repository.go (which files of a folder are read),
 * docs/user-guide/resource_tracking.md, sync-waves.md, sync-options.md.
 */
import { annotated } from "../../../model/annotated.ts";
import { groupOf } from "../../../model/facts.ts";
import { kustomized } from "../../git/kustomize.ts";
import { manifestsIn } from "../../git/manifests.ts";
import type { Repositories } from "../../git/repositories.ts";
import type { KubernetesObject, Yaml } from "../../talos/interface.ts";
import type { ClusterApi } from "../api.ts";
import { instantiate } from "../engines/template.ts";
import { annotationOf, inNamespace } from "./tree.ts";

/** Annotation that identifies objects of Argo CD. */
export const trackingId = "argocd.argoproj.io/tracking-id";

/** Finalizer of applications whose resources are deleted with them. */
export const finalizer = "resources-finalizer.argocd.argoproj.io";

export function onDeleteOf({ metadata: { finalizers } }: KubernetesObject): "keep" | "remove" {
  return Array.isArray(finalizers) && finalizers.includes(finalizer) ? "remove" : "keep";
}

/** Returns the destination cluster of an application; undefined for Argo CD's own cluster. */
export function destinationOf({ spec }: KubernetesObject): string | undefined {
  const name = spec.destination?.name;
  return name === "in-cluster" ? undefined : name;
}

/** Returns whether the source of an application is a folder in Git: manifests, or a chart. */
export function isFromFolder({ spec }: KubernetesObject): boolean {
  return spec.source?.path !== undefined && spec.source.chart === undefined;
}

/** Returns the namespace for objects without one. */
export function namespaceOf({ spec }: KubernetesObject): string {
  return spec.destination?.namespace ?? "default";
}

/**
 * Returns the desired objects of an application at a commit.
 * @throws Error if the folder does not exist or a file is invalid
 */
export function treeOf(
  application: KubernetesObject,
  commit: string,
  repositories: Repositories,
  api: ClusterApi,
): KubernetesObject[] {
  const { source } = application.spec;
  const path = source.path.replace(/^\.\/|\/$/g, "");
  const all = repositories.files(source.repoURL, commit, path);
  if (all.size === 0) throw new Error(`${path}: app path does not exist`);
  const namespace = namespaceOf(application);
  const place = (object: KubernetesObject, name: string) => inNamespace(api, object, name);
  // An explicit type of source disables the detection of Kustomize.
  const built = source.directory ? undefined : kustomized(all, path, place);
  if (built) return built.map((object) => tracked(application, place(object, namespace)));
  const { recurse, include = "*", exclude = "" } = source.directory ?? {};
  const isRead = (file: string): boolean =>
    (recurse || !file.includes("/")) && matches(include, file) && !matches(exclude, file);
  const files = all.has(`${path}/Chart.yaml`)
    ? templated(application, all, `${path}/templates/`)
    : [...all].filter(([file]) => isRead(file.slice(path.length + 1)));
  return manifestsIn(new Map(files)).map((object) => tracked(application, inNamespace(api, object, namespace)));
}

/** Of Argo CD's patterns, the lab knows a list in braces, and `*` at the end, which also matches slashes. */
function matches(pattern: string, file: string): boolean {
  const choices = /^\{(.*)\}$/.exec(pattern)?.[1]?.split(",") ?? [pattern];
  return choices.some((each) => (each.endsWith("*") ? file.startsWith(each.slice(0, -1)) : file === each));
}

function templated(
  application: KubernetesObject,
  files: ReadonlyMap<string, string>,
  folder: string,
): [string, string][] {
  const { helm = {} } = application.spec.source;
  const data = {
    Values: helm.valuesObject ?? {},
    Release: { Name: helm.releaseName ?? application.metadata.name, Namespace: namespaceOf(application) },
  };
  return [...files].filter(([file]) => file.startsWith(folder)).map(([file, text]) => [file, instantiate(text, data)]);
}

function tracked(application: KubernetesObject, object: KubernetesObject): KubernetesObject {
  return annotated(object, { [trackingId]: trackingIdOf(application, object) });
}

export function trackingIdOf(application: KubernetesObject, { apiVersion, kind, metadata }: KubernetesObject): string {
  return `${application.metadata.name}:${groupOf(apiVersion)}/${kind}:${metadata.namespace ?? ""}/${metadata.name}`;
}

/** Groups objects by sync wave. Namespaces and definitions come first in each wave. */
export function wavesOf(objects: readonly KubernetesObject[]): KubernetesObject[][] {
  const waves = Map.groupBy(objects, (object) => Number(annotationOf(object, "argocd.argoproj.io/sync-wave") ?? 0));
  const isFirst = ({ kind }: KubernetesObject) => Number(kind === "Namespace" || kind === "CustomResourceDefinition");
  return [...waves].sort(([a], [b]) => a - b).map(([, wave]) => wave.sort((a, b) => isFirst(b) - isFirst(a)));
}

export function hasOption(object: KubernetesObject | undefined, option: string): boolean {
  return (annotationOf(object, "argocd.argoproj.io/sync-options") ?? "").split(",").includes(option);
}

/** Returns whether a route leaves a field of one of its lists to the defaults of the Gateway API. */
function omitsDefaults({ apiVersion, kind, spec }: KubernetesObject): boolean {
  if (groupOf(apiVersion) !== "gateway.networking.k8s.io" || !kind.endsWith("Route")) return false;
  const lacks = (references: Yaml[] = [], ...fields: string[]) =>
    references.some((reference) => fields.some((field) => reference[field] === undefined));
  return (
    lacks(spec.parentRefs, "group", "kind") ||
    (kind === "HTTPRoute" && lacks(spec.rules, "matches")) ||
    (spec.rules ?? []).some(({ backendRefs }: Yaml) => lacks(backendRefs, "group", "kind", "weight"))
  );
}

/**
 * Returns whether an object stays out of sync after it was applied. With server-side apply, but without server-side
 * diff, Argo CD replaces atomic lists with the desired ones, which lack the defaults. The lab only knows those of routes.
 */
export function neverMatches(application: KubernetesObject, object: KubernetesObject): boolean {
  const options = annotationOf(application, "argocd.argoproj.io/compare-options") ?? "";
  const isServerSide = application.spec.syncPolicy?.syncOptions?.includes("ServerSideApply=true");
  return isServerSide && !options.split(",").includes("ServerSideDiff=true") && omitsDefaults(object);
}
