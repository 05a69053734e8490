/**
 * Load-balancer addresses of Cilium in downstream clusters, and the event-manager of Sveltos, which reports them to the
 * management cluster. Lua functions are not run: a resource matches if it has the kind and the namespace of the source,
 * if the function contains its name, and if it has an address. The real event-manager also misses a cluster's label that
 * returns before it has deleted the profiles of that cluster.
 * Source: github.com/projectsveltos/event-manager, v1.13.0: api/v1beta1/eventtrigger_types.go,
 * controllers/eventtrigger_deployer.go (`instantiateResources`: other ConfigMaps are copied unchanged); libsveltos,
 * api/v1beta1/eventsource_type.go; github.com/cilium/cilium, 1.18: Documentation/network/lb-ipam.rst.
 */
import { isDeepStrictEqual } from "node:util";
import { nthAddress, parseRange } from "../../../model/ranges.ts";
import type { KubernetesObject, Yaml } from "../../talos/interface.ts";
import type { ClusterApi } from "../api.ts";
import { objectsOf } from "../engines/sveltos.ts";
import { selects } from "../label-selector.ts";

const proxy = { name: "capsule-proxy", namespace: "capsule-system" };
const libraryApi = "lib.projectsveltos.io/v1beta1";
/** Names the cluster whose event has created an object. Sveltos has a profile for each event instead. */
const sourceLabel = "lab.orrery/event-cluster";

/** Assigns addresses to services of type LoadBalancer. */
export function assignAddresses(api: ClusterApi): void {
  const [pool] = api.all("ciliumloadbalancerippools.cilium.io");
  if (!pool) return;
  if (
    api.runs(`Deployment.apps/${proxy.namespace}/${proxy.name}`) &&
    !api.get("v1", "Service", proxy.name, proxy.namespace)
  ) {
    const spec = { type: "LoadBalancer", ports: [{ name: "proxy", port: 9001 }] };
    api.create({ apiVersion: "v1", kind: "Service", metadata: { ...proxy }, spec });
  }
  for (const { metadata, spec } of api.all("gateways.gateway.networking.k8s.io")) {
    const own = { name: `cilium-gateway-${metadata.name}`, namespace: metadata.namespace };
    const service = { apiVersion: "v1", kind: "Service", metadata: own, spec: { type: "LoadBalancer" } };
    if (spec.gatewayClassName === "cilium" && !api.live(service)) api.create(service);
  }
  const services = api.all("services").filter(({ spec }) => spec?.type === "LoadBalancer");
  const [{ cidr, start }] = pool.spec.blocks;
  const range = parseRange(cidr ?? start);
  for (const service of services.filter(({ status }) => !status)) {
    const taken = services.map(({ status }) => status?.loadBalancer.ingress[0].ip);
    // The first address of a prefix is reserved.
    const ip = services
      .map((_, index) => nthAddress(range, cidr ? index + 1 : index))
      .find((each) => !taken.includes(each));
    api.setStatus(service, { loadBalancer: { ingress: [{ ip }] } });
  }
}

/** Creates, updates and deletes the objects of triggers in the management cluster, for the events of a cluster. */
export function forwardEvents(home: ClusterApi, cluster: KubernetesObject, api: ClusterApi): void {
  if (!home.runs("Deployment.apps/projectsveltos/event-manager")) return;
  const { name } = cluster.metadata;
  const stale = new Set(
    Object.values(home.state.objects).filter(({ metadata }) => metadata.labels?.[sourceLabel] === name),
  );
  for (const object of triggered(home, cluster, api)) {
    const { metadata, ...content } = object;
    const live = home.live(object);
    if (live) stale.delete(live);
    if (isDeepStrictEqual(live, { ...live, ...content })) continue;
    home.apply({ ...object, metadata: { ...metadata, labels: { ...metadata.labels, [sourceLabel]: name } } });
  }
  for (const object of stale) home.deleteObject(object);
}

function* triggered(home: ClusterApi, cluster: KubernetesObject, api: ClusterApi): Generator<KubernetesObject> {
  for (const trigger of home.all("eventtriggers.lib.projectsveltos.io")) {
    const { sourceClusterSelector, eventSourceName, policyRefs, destinationCluster } = trigger.spec;
    if (destinationCluster?.name !== "mgmt") continue;
    if (!selects(sourceClusterSelector, cluster.metadata.labels)) continue;
    const source = home.get(libraryApi, "EventSource", eventSourceName);
    for (const resource of matching(source, api)) {
      for (const reference of policyRefs) yield* withEvent(reference, cluster, resource, home);
    }
  }
}

/** Returns the objects in a ConfigMap for the destination, with the event's data or as part of a profile. */
function withEvent(
  reference: Yaml,
  cluster: KubernetesObject,
  resource: KubernetesObject,
  home: ClusterApi,
): KubernetesObject[] {
  const found = home.get("v1", reference.kind, reference.name, reference.namespace);
  // A trigger without its ConfigMap has no effect yet.
  if (!found) return [];
  if (found.metadata.annotations?.["projectsveltos.io/instantiate"] !== undefined)
    return objectsOf(reference, cluster, home, { Resource: resource });
  const destination = home.get(libraryApi, "SveltosCluster", "mgmt", "mgmt");
  try {
    return destination ? objectsOf(reference, destination, home) : [];
  } catch {
    // The profile reports the error and deploys nothing.
    return [];
  }
}

function matching(source: KubernetesObject | undefined, api: ClusterApi): KubernetesObject[] {
  const selectors: Yaml[] = source?.spec?.resourceSelectors ?? [];
  return selectors.flatMap(({ kind, namespace, evaluate }) =>
    api
      .all(kind)
      .filter(({ metadata }) => metadata.namespace === namespace && String(evaluate).includes(`'${metadata.name}'`))
      .filter(({ status }) => status?.loadBalancer?.ingress),
  );
}
