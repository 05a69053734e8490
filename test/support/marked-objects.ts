/** Live Kubernetes objects, with the marks that Helm, Argo CD, Flux, Sveltos and controllers leave on them. */
import { groupOf } from "../../src/model/facts.ts";

/** @param title `<apiVersion>/<kind> [<namespace>/]<name>` @param marks functions below, or fields of the object */
export function marked(title: string, ...marks) {
  const [, apiVersion, kind, namespace, name] = /^(.+)\/(\w+) (?:(.+)\/)?(.+)$/.exec(title);
  const object = { apiVersion, kind, metadata: { name, ...(namespace && { namespace }) } };
  for (const mark of marks) {
    const { labels, annotations, metadata, ...fields } = typeof mark === "function" ? mark(object) : mark;
    for (const [key, more] of Object.entries({ labels, annotations }))
      if (more) object.metadata[key] = { ...object.metadata[key], ...more };
    Object.assign(object.metadata, metadata);
    Object.assign(object, fields);
  }
  return object;
}

export const ofOrrery = { labels: { "app.kubernetes.io/part-of": "orrery-platform" } };

export const managedBy = (...names: string[]) => ({
  metadata: { managedFields: names.map((manager) => ({ manager })) },
});

export const ownedBy = (...owners) => ({
  metadata: { ownerReferences: owners.map(({ apiVersion, kind, metadata: { name } }) => ({ apiVersion, kind, name })) },
});

export function byHelm(place: string) {
  const [name, namespace] = place.split("/").reverse();
  const annotations = {
    "meta.helm.sh/release-name": name,
    ...(namespace && { "meta.helm.sh/release-namespace": namespace }),
  };
  return { annotations };
}

export const byArgo =
  (application: string) =>
  ({ apiVersion, kind, metadata: { name, namespace = "argocd" } }) => ({
    annotations: {
      "argocd.argoproj.io/tracking-id": `${application}:${groupOf(apiVersion)}/${kind}:${namespace}/${name}`,
    },
  });

export const byFlux = (name: string, namespace = "flux-system") => ({
  labels: { "kustomize.toolkit.fluxcd.io/name": name, "kustomize.toolkit.fluxcd.io/namespace": namespace },
});

export const bySveltos = (name: string, kind = "ClusterProfile") => ({
  annotations: { "projectsveltos.io/owner-name": name, "projectsveltos.io/owner-kind": kind },
});

export const inWave = (wave: number | string, options = "Prune=false,SkipDryRunOnMissingResource=true") => ({
  annotations: { "argocd.argoproj.io/sync-wave": String(wave), "argocd.argoproj.io/sync-options": options },
});

export const application = (place: string, ...marks) => marked(`argoproj.io/v1alpha1/Application ${place}`, ...marks);
