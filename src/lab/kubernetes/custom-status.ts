/**
 * The status of custom resources whose controllers the lab does not run. It is derived when kubectl reads an object, so
 * stored labs have it too. A stored status, such as that of a test, has priority.
 * Source: github.com/envoyproxy/gateway, v1.9.0: internal/gatewayapi; cert-manager/trust-manager: pkg/bundle/bundle.go.
 */
import { groupOf } from "../../model/facts.ts";
import type { KubernetesObject, Yaml } from "../talos/interface.ts";
import type { ClusterApi } from "./api.ts";
import { condition } from "./fields.ts";

const statuses: [RegExp, (object: KubernetesObject, api: ClusterApi) => Yaml][] = [
  [/^cert-manager\.io (Certificate|(Cluster)?Issuer)$/, (object) => report(object, { Ready: "" })],
  [/^external-secrets\.io (Cluster)?SecretStore$/, (object) => report(object, { Ready: "" })],
  [/^trust\.cert-manager\.io Bundle$/, (object) => report(object, { Synced: "" })],
  [/^gateway\.networking\.k8s\.io GatewayClass$/, (object) => report(object, { Accepted: "" })],
  [/^gateway\.networking\.k8s\.io Gateway$/, ofGateway],
  [/^gateway\.networking\.k8s\.io \w+Route$/, ofRoute],
];

export function withCustomStatus(api: ClusterApi, object: KubernetesObject): KubernetesObject {
  if (object.status) return object;
  const type = `${groupOf(object.apiVersion)} ${object.kind}`;
  const status = statuses.find(([pattern]) => pattern.test(type))?.[1](object, api);
  return status ? { ...object, status } : object;
}

/** @param failures the reason for each type of condition; empty if it is true */
function report({ metadata }: KubernetesObject, failures: Record<string, string>): Yaml {
  const conditions = Object.entries(failures).map(([type, reason]) =>
    condition(type, !reason, { reason: reason || type, observedGeneration: metadata.generation }),
  );
  return { conditions };
}

/** Without a pool of Cilium, the lab assumes that another tool assigns addresses. */
function ofGateway(gateway: KubernetesObject, api: ClusterApi): Yaml {
  const pools = api.all("ciliumloadbalancerippools.cilium.io");
  const hasAddress = pools.length === 0 || pools.some(({ spec }) => !spec?.disabled);
  const working = report(gateway, { Programmed: "", Accepted: "", ResolvedRefs: "" });
  return {
    ...report(gateway, { Accepted: "", Programmed: hasAddress ? "" : "AddressNotAssigned" }),
    listeners: gateway.spec?.listeners?.map(({ name }: Yaml) => ({ name, ...working })),
  };
}

/** The lab assumes that another tool provides a missing Gateway, unless its namespace has other ones. */
function ofRoute(route: KubernetesObject, api: ClusterApi): Yaml {
  const parents = (route.spec?.parentRefs ?? []).flatMap((parentRef: Yaml) => {
    const { name, namespace = route.metadata.namespace } = parentRef;
    const gateways = api
      .all("gateways.gateway.networking.k8s.io")
      .filter(({ metadata }) => metadata.namespace === namespace);
    const gateway = gateways.find(({ metadata }) => metadata.name === name);
    if (!gateway && gateways.length > 0) return [];
    return {
      parentRef,
      ...report(route, { Accepted: gateway ? rejection(route, parentRef, gateway) : "", ResolvedRefs: "" }),
    };
  });
  return { parents };
}

function rejection(route: KubernetesObject, { sectionName, port }: Yaml, gateway: KubernetesObject): string {
  const listeners: Yaml[] = (gateway.spec?.listeners ?? []).filter(
    (each: Yaml) => each.name === (sectionName ?? each.name) && each.port === (port ?? each.port),
  );
  if (listeners.length === 0) return "NoMatchingParent";
  const hosts: string[] = route.spec.hostnames?.length ? route.spec.hostnames : ["*"];
  const isServed = listeners.some(({ hostname = "*" }) =>
    hosts.some((host) => covers(hostname, host) || covers(host, hostname)),
  );
  return isServed ? "" : "NoMatchingListenerHostname";
}

function covers(pattern: string, host: string): boolean {
  return pattern.startsWith("*") ? host.endsWith(pattern.slice(1)) : pattern === host;
}
