/**
 * Relates a Gateway to the Service that its controller creates. Pure functions.
 * Source: github.com/cilium/cilium, v1.20.5: operator/pkg/model/ingestion/gateway.go; github.com/istio/istio:
 * manifests/charts/istio-control/istio-discovery/files/kube-gateway.yaml.
 */
import { valueAt } from "../../config/schema-tree.ts";
import type { KubernetesObject } from "../../model/facts.ts";
import { idOfObject } from "../observed/gitops-objects.ts";
import { addressAnnotation, addressesIn } from "./addresses.ts";
import { gatewayGroup } from "./routes.ts";

/** The objects that the add-ons will have after this run, by {@link idOfObject}. */
type Planned = ReadonlyMap<string, KubernetesObject>;

/** Returns the ID of the Gateway for which a controller has created an object; empty if there is none. */
export function gatewayOf({ metadata }: KubernetesObject): string {
  const { labels = {} } = metadata;
  const name = labels["gateway.envoyproxy.io/owning-gateway-name"] ?? labels[`${gatewayGroup}/gateway-name`];
  const namespace = labels["gateway.envoyproxy.io/owning-gateway-namespace"] ?? metadata.namespace;
  return name ? idOfObject({ apiVersion: `${gatewayGroup}/v1`, kind: "Gateway", metadata: { name, namespace } }) : "";
}

/** Returns the Service of a Gateway with the addresses and labels that the planned Gateway gives it. */
export function withPlannedRequest(service: KubernetesObject, planned: Planned): KubernetesObject {
  const gateway = planned.get(gatewayOf(service));
  if (service.kind !== "Service" || !gateway) return service;
  const labels = { ...service.metadata.labels, ...Object(valueAt(gateway.spec, ["infrastructure", "labels"])) };
  const annotations = serviceAnnotationsOf(gateway, planned);
  if (addressesIn(annotations).length === 0) return { ...service, metadata: { ...service.metadata, labels } };
  const spec = { ...Object(service.spec), loadBalancerIP: undefined };
  return { ...service, metadata: { ...service.metadata, labels, annotations }, spec };
}

/** Returns the annotations with which a Gateway's Service requests addresses, from the Gateway or its EnvoyProxy. */
export function serviceAnnotationsOf(gateway: KubernetesObject, planned: Planned): Record<string, string> {
  const { annotations: ofGateway, parametersRef } = Object(valueAt(gateway.spec, ["infrastructure"]));
  const metadata = { name: parametersRef?.name, namespace: gateway.metadata.namespace };
  const proxy = planned.get(idOfObject({ apiVersion: "gateway.envoyproxy.io/v1alpha1", kind: "EnvoyProxy", metadata }));
  const ofProxy = valueAt(proxy?.spec, ["provider", "kubernetes", "envoyService", "annotations"]);
  const annotations = { ...ofGateway, ...Object(ofProxy) };
  if (addressesIn(annotations).length > 0) return annotations;
  return { ...annotations, [addressAnnotation]: addressesInSpec(gateway).join() };
}

/**
 * Returns the entries of `spec.addresses` that a Gateway's Service requests from the load balancer: all with Cilium,
 * the first with Istio, and none with Envoy Gateway, which makes them external IPs.
 */
function addressesInSpec({ spec }: KubernetesObject): string[] {
  const { gatewayClassName, addresses = [] } = Object(spec);
  const all = (addresses as { value: string }[]).map(({ value }) => value);
  if (gatewayClassName === "cilium") return all;
  return gatewayClassName === "istio" ? all.slice(0, 1) : [];
}
