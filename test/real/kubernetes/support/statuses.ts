/** Status that controllers write and the program waits for. All report success immediately. */
import { isDeepStrictEqual } from "node:util";
import { type Api, type ApiObject, pathOf } from "./api.ts";

type Status = Record<string, unknown>;

const operator = "/apis/operator.cluster.x-k8s.io/v1alpha2";
const packages = "/apis/pkg.crossplane.io/v1";

const installed = (object: ApiObject): Status => ({ conditions: [condition(object, "Ready")] });
const packaged = (object: ApiObject): Status => ({
  conditions: [condition(object, "Installed"), condition(object, "Healthy")],
});

/** Returns the status of an object, by the path of its resource. */
export const statuses: Readonly<Record<string, (object: ApiObject) => Status>> = {
  "/api/v1/services": ({ spec }) =>
    spec.type === "LoadBalancer" ? { loadBalancer: { ingress: [{ ip: "192.0.2.1" }] } } : {},
  "/apis/apiextensions.crossplane.io/v2/compositeresourcedefinitions": (object) => ({
    conditions: [condition(object, "Established")],
  }),
  "/apis/argoproj.io/v1alpha1/applications": ({ spec }) => ({
    health: { status: "Healthy" },
    sync: { status: "Synced", comparedTo: { source: spec.source, destination: spec.destination } },
  }),
  "/apis/cert-manager.io/v1/certificates": installed,
  "/apis/cert-manager.io/v1/clusterissuers": installed,
  "/apis/cluster.x-k8s.io/v1beta2/machinedeployments": (object) => ({
    observedGeneration: object.metadata.generation,
    conditions: [condition(object, "Available"), condition(object, "RollingOut", "False")],
  }),
  "/apis/config.projectsveltos.io/v1beta1/clustersummaries": () => ({
    featureSummaries: [{ featureID: "Helm", status: "Provisioned" }],
  }),
  "/apis/controlplane.cluster.x-k8s.io/v1alpha3/taloscontrolplanes": (object) => ({
    observedGeneration: object.metadata.generation,
    version: object.spec.version,
    readyReplicas: object.spec.replicas,
    conditions: [condition(object, "Resized")],
  }),
  "/apis/helm.toolkit.fluxcd.io/v2/helmreleases": (object) => ({
    observedGeneration: object.metadata.generation,
    conditions: [condition(object, "Ready")],
  }),
  [`${operator}/bootstrapproviders`]: installed,
  [`${operator}/controlplaneproviders`]: installed,
  [`${operator}/coreproviders`]: installed,
  [`${operator}/infrastructureproviders`]: installed,
  [`${operator}/ipamproviders`]: installed,
  [`${packages}/functions`]: packaged,
  [`${packages}/providers`]: packaged,
};

/** Writes the status of an object unless it is unchanged. */
export async function showStatus(api: Api, resource: string, object: ApiObject): Promise<void> {
  const status = statuses[resource]?.(object);
  const isShown = ({ status: shown = {} }: ApiObject) =>
    Object.entries(status ?? {}).every(([key, value]) => isDeepStrictEqual(shown[key], value));
  if (isShown(object)) return;
  const path = pathOf(resource, object);
  await api.patch(`${path}/status`, { status });
  // Some kinds have no separate status.
  const written = await api.get(path);
  if (written && !isShown(written)) await api.patch(path, { status });
}

function condition({ metadata }: ApiObject, type: string, status = "True"): Status {
  return {
    type,
    status,
    reason: "Test",
    message: "reported by the test",
    lastTransitionTime: metadata.creationTimestamp,
  };
}
