/** Simulated Crossplane: packages, definitions, composites, and the providers for Kubernetes objects and Helm. */
import type { KubernetesObject } from "../../talos/interface.ts";
import { type ClusterApi, definedBy } from "../api.ts";
import { condition } from "../fields.ts";
import { compose } from "./composites.ts";
import { installReleases } from "./provider-helm.ts";
import { applyObjects } from "./provider-kubernetes.ts";

const controller = "Deployment.apps/crossplane-system/crossplane";

/** Time to download and start a package, and until the API serves a new kind. */
const installMs = 20_000;
const establishMs = 3_000;

const definitions: Record<string, Record<string, boolean>> = {
  "provider-helm": {
    "helm.m.crossplane.io/v1beta1/Release": true,
    "helm.m.crossplane.io/v1beta1/ClusterProviderConfig": false,
  },
  "provider-kubernetes": {
    "kubernetes.m.crossplane.io/v1alpha1/Object": true,
    "kubernetes.m.crossplane.io/v1alpha1/ObservedObjectCollection": true,
    "kubernetes.m.crossplane.io/v1alpha1/ProviderConfig": true,
    "kubernetes.m.crossplane.io/v1alpha1/ClusterProviderConfig": false,
  },
};

export function runCrossplane(api: ClusterApi): void {
  if (!api.runs(controller)) return;
  const healthy = installPackages(api);
  for (const resource of serveDefinitions(api)) {
    for (const composite of api.all(resource)) compose(api, composite, healthy);
  }
  // The providers write the status that composites read in the next round.
  if (healthy.has("provider-kubernetes")) applyObjects(api);
  const helm = api.all("providers.pkg.crossplane.io").find((each) => packageOf(each) === "provider-helm");
  if (helm && healthy.has(helm.metadata.name)) installReleases(api, accountOf(api, helm));
}

/** Returns `provider-kubernetes` for `xpkg.crossplane.io/crossplane-contrib/provider-kubernetes:v1.2.1`. */
function packageOf({ spec }: KubernetesObject): string {
  return /([^/:]+)(:[^/]*)?$/.exec(spec.package)?.[1] ?? "";
}

/** Without a template, the service account has the generated name of the package's revision. */
function accountOf(api: ClusterApi, { metadata, spec }: KubernetesObject): string {
  const runtime = api.get("pkg.crossplane.io/v1beta1", "DeploymentRuntimeConfig", spec.runtimeConfigRef?.name);
  return runtime?.spec.serviceAccountTemplate?.metadata?.name ?? `${metadata.name}-${metadata.uid}`;
}

/** Installs packages. Returns the names of the running ones. */
function installPackages(api: ClusterApi): Set<string> {
  const healthy = new Set<string>();
  for (const object of ["functions", "providers"].flatMap((type) => api.all(`${type}.pkg.crossplane.io`))) {
    const message = runtimeProblem(api, object);
    const runs = message === undefined && api.isOlderThan(object, installMs);
    if (runs) {
      healthy.add(object.metadata.name);
      api.define(definitions[packageOf(object)] ?? {});
    }
    const details = message === undefined ? {} : { message };
    api.setStatus(object, { conditions: ["Installed", "Healthy"].map((type) => condition(type, runs, details)) });
  }
  return healthy;
}

function runtimeProblem(api: ClusterApi, { spec }: KubernetesObject): string | undefined {
  const { apiVersion, kind, name } = spec.runtimeConfigRef ?? {};
  if (!name || api.get(apiVersion, kind, name)) return undefined;
  return `cannot get referenced deployment runtime config: DeploymentRuntimeConfig.pkg.crossplane.io "${name}" not found`;
}

/** Adds defined kinds to the API. Returns their resource types for kubectl. */
function serveDefinitions(api: ClusterApi): string[] {
  const objects = api.all("compositeresourcedefinitions.apiextensions.crossplane.io");
  const established = objects.filter((object) => api.isOlderThan(object, establishMs));
  return established.map((object) => {
    api.define(definedBy(object));
    api.setStatus(object, { conditions: [condition("Established", true)] });
    return `${object.spec.names.plural}.${object.spec.group}`;
  });
}
