/** Replaces the effects of containers that do not run. */
import { isDeepStrictEqual } from "node:util";
import type { ClusterFacts } from "../../../../src/model/facts.ts";
import { type Api, type ApiObject, pathOf } from "./api.ts";

const admission = "/apis/admissionregistration.k8s.io/v1";
const summaries = "/apis/config.projectsveltos.io/v1beta1/namespaces/mgmt/clustersummaries";

/**
 * Disables all webhooks, because no pod responds to them. Uses a condition, which is kept when the chart is upgraded;
 * Helm would restore a changed failure policy.
 */
export async function disableWebhooks(api: Api): Promise<void> {
  const matchConditions = [{ name: "test", expression: "false" }];
  for (const path of [`${admission}/mutatingwebhookconfigurations`, `${admission}/validatingwebhookconfigurations`]) {
    for (const object of await api.list(path)) {
      const webhooks = (object.webhooks ?? []) as { matchConditions?: unknown }[];
      if (webhooks.every((webhook) => isDeepStrictEqual(webhook.matchConditions, matchConditions))) continue;
      await api.patch(pathOf(path, object), { webhooks: webhooks.map((webhook) => ({ ...webhook, matchConditions })) });
    }
  }
}

/** Prevents the API from calling a webhook for other versions of a custom resource. */
export async function disableConversion(api: Api, definition: ApiObject): Promise<void> {
  if (definition.spec.conversion?.strategy !== "Webhook") return;
  const conversion = { strategy: "None", webhook: null };
  const path = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
  await api.patch(pathOf(path, definition), { spec: { conversion } });
}

/** Removes an API that a pod would serve, because Kubernetes deletes no namespace while one is unavailable. */
export async function removeExtension(api: Api, service: ApiObject): Promise<void> {
  if (service.spec.service) await api.delete(pathOf("/apis/apiregistration.k8s.io/v1/apiservices", service));
}

/** Creates a volume for a claim. */
export async function bindVolume(api: Api, { metadata, spec, status }: ApiObject): Promise<void> {
  if (status?.phase !== "Pending" || spec.volumeName) return;
  const { name, namespace, uid } = metadata;
  await api.create("/api/v1/persistentvolumes", {
    apiVersion: "v1",
    kind: "PersistentVolume",
    metadata: { name: `test-${uid}` },
    spec: {
      accessModes: spec.accessModes,
      capacity: spec.resources.requests,
      claimRef: { apiVersion: "v1", kind: "PersistentVolumeClaim", name, namespace, uid },
      hostPath: { path: "/tmp" },
      persistentVolumeReclaimPolicy: "Retain",
      storageClassName: spec.storageClassName ?? "",
      volumeMode: spec.volumeMode,
    },
  });
}

/** Creates the ClusterSummary with which Sveltos reports the progress of a profile. */
export async function reportProfile(api: Api, { metadata, spec }: ApiObject): Promise<void> {
  const name = `${metadata.name}-sveltos-mgmt`;
  const target = { clusterName: "mgmt", clusterNamespace: "mgmt", clusterType: "Sveltos" };
  const summary = { spec: { ...target, clusterProfileSpec: spec } };
  const identity = { apiVersion: "config.projectsveltos.io/v1beta1", kind: "ClusterSummary" };
  await api.create(summaries, { ...identity, metadata: { name, namespace: "mgmt" }, ...summary });
  await api.patch(`${summaries}/${name}`, summary);
}

/**
 * Deletes the network and the DNS of an earlier cluster, which are kept when its add-ons are removed and have other
 * addresses.
 */
export async function removeLeftovers(api: Api): Promise<void> {
  const definitions = await api.list("/apis/apiextensions.k8s.io/v1/customresourcedefinitions");
  const network = definitions.filter(({ spec }) => spec.group === "cilium.io");
  const custom = network.map(({ spec }) => `/apis/cilium.io/${spec.versions[0].name}/${spec.names.plural}`);
  const inNamespace = ["/api/v1/services", "/apis/apps/v1/daemonsets", "/apis/apps/v1/deployments"];
  for (const path of [...custom, ...inNamespace]) {
    for (const object of await api.list(path)) {
      if (custom.includes(path) || object.metadata.namespace === "kube-system") await api.delete(pathOf(path, object));
    }
  }
}

/** Adds the planned service addresses of a cluster. */
export async function allowServices(
  api: Api,
  { clusterName, serviceSubnets }: ClusterFacts["addresses"],
): Promise<void> {
  const apiVersion = "networking.k8s.io/v1";
  const path = `/apis/${apiVersion}/servicecidrs`;
  if (!(await api.get(path))) throw new Error("the cluster has no ServiceCIDR; use Kubernetes 1.33 or newer");
  const metadata = { name: clusterName };
  await api.create(path, { apiVersion, kind: "ServiceCIDR", metadata, spec: { cidrs: serviceSubnets } });
}
