/**
 * Detects the routes and policies that lose their Gateway listener in a change. It compares their `spec`, because a
 * route can keep the status `Accepted` after its Gateway is gone. Pure functions.
 * Source: github.com/envoyproxy/gateway, v1.10.0: internal/gatewayapi/helpers.go (`GetReferencedListeners`,
 * `computeHosts`), contexts.go (`AllowsKind`, `AllowsNamespace`); issue 774.
 */
import { isDeepStrictEqual } from "node:util";
import { valueAt } from "../../config/schema-tree.ts";
import type { KubernetesObject } from "../../model/facts.ts";
import { selects } from "../clients/label-selector.ts";
import type { Selector } from "../clients/objects.ts";
import type { Loss, Remainder, Rule } from "./rule.ts";

export const gatewayGroup = "gateway.networking.k8s.io";
export const routeTypes = ["http", "grpc", "tls", "tcp", "udp"].map((kind) => `${kind}routes.${gatewayGroup}`);

const attachedTypes = [
  `listenersets.${gatewayGroup}`,
  ...["backendtraffic", "clienttraffic", "envoyextension", "envoypatch", "security"].map(
    (kind) => `${kind}policies.gateway.envoyproxy.io`,
  ),
];

interface Listener {
  name: string;
  port: number;
  protocol: string;
  hostname?: string;
  allowedRoutes?: { kinds?: { kind: string }[]; namespaces?: { from?: string; selector?: Selector } };
}

interface ParentReference {
  group?: string;
  kind?: string;
  name: string;
  namespace?: string;
  sectionName?: string;
  port?: number;
}

/** A port and a host name on which a route receives requests. */
interface Attachment {
  port: number;
  /** Host name from the route's `hostnames`; `*` if it has none, and so accepts those of its listeners. */
  host: string;
  /** False if the listener only has some of the names that the route's wildcard matches. */
  isWhole: boolean;
}

const kindsByProtocol: Record<string, string[]> = {
  HTTP: ["HTTPRoute", "GRPCRoute"],
  HTTPS: ["HTTPRoute", "GRPCRoute"],
  TLS: ["TLSRoute", "TCPRoute"],
  TCP: ["TCPRoute"],
  UDP: ["UDPRoute"],
};

export const gatewayRule: Rule = {
  group: gatewayGroup,
  loses: "parent",
  remedy:
    "change or delete these objects; a route can list its old and its new parent in parentRefs, and its old and its new host name in hostnames",
  typesFor: () => [...routeTypes, ...attachedTypes, "namespaces"],
  narrows: (before, after) =>
    listenersOf(before).some((old) => !listenersOf(after).some((each) => isSameListener(old, each))),
  lossOf: (user, gateway, remainder) =>
    user.kind.endsWith("Route") ? routeLoss(user, gateway, remainder) : targetLoss(user, gateway, remainder),
};

/** Returns the parents or targets that a route, a ListenerSet or a policy refers to. */
export function parentsOf({ spec }: KubernetesObject): ParentReference[] {
  const fields = ["parentRefs", "parentRef", "targetRefs", "targetRef"];
  return fields.flatMap((field) => (valueAt(spec, [field]) ?? []) as ParentReference[]);
}

export function isGatewayReference({ group = gatewayGroup, kind = "Gateway" }: ParentReference): boolean {
  return group === gatewayGroup && kind === "Gateway";
}

export function referencesTo(user: KubernetesObject, { metadata }: KubernetesObject): ParentReference[] {
  return parentsOf(user)
    .filter(isGatewayReference)
    .filter(
      ({ name, namespace = user.metadata.namespace }) => name === metadata.name && namespace === metadata.namespace,
    );
}

export function attachmentsOf(
  route: KubernetesObject,
  gateway: KubernetesObject,
  namespaces: readonly KubernetesObject[],
): Attachment[] {
  const named = (valueAt(route.spec, ["hostnames"]) ?? []) as string[];
  return referencesTo(route, gateway)
    .flatMap((reference) => selectedBy(reference, gateway))
    .filter((listener) => admits(listener, route, gateway, namespaces))
    .flatMap(({ port, hostname = "*" }): Attachment[] =>
      named.length === 0
        ? [{ port, host: "*", isWhole: true }]
        : named
            .filter((host) => covers(hostname, host) || covers(host, hostname))
            .map((host) => ({ port, host, isWhole: covers(hostname, host) })),
    );
}

/**
 * Returns the host names and ports that a route loses. The port counts, because a route without its HTTPS listener is
 * still attached to the one for HTTP.
 */
function routeLoss(route: KubernetesObject, gateway: KubernetesObject, remainder: Remainder): Loss | undefined {
  const { providers, namespaces } = remainder;
  const missingIn = (gateways: readonly KubernetesObject[]): Attachment[] => {
    const left = gateways.flatMap((each) => attachmentsOf(route, each, namespaces));
    return attachmentsOf(route, gateway, namespaces).filter(
      ({ port, host, isWhole }) =>
        !left.some((each) => each.port === port && each.host === host && (each.isWhole || !isWhole)),
    );
  };
  const lost = missingIn(successorOf(gateway, remainder));
  if (lost.length === 0) return undefined;
  const detail = [...new Set(lost.map(({ host, port }) => (host === "*" ? `port ${port}` : `${host}:${port}`)))];
  const earlier = attachmentsOf(route, gateway, namespaces);
  const kept = successorOf(gateway, remainder).flatMap((each) => attachmentsOf(route, each, namespaces));
  const gained = kept.filter(({ port, host }) => !earlier.some((each) => each.port === port && each.host === host));
  const hasLostPorts = (some: Attachment[]): boolean =>
    lost.every(({ port }) => some.some((each) => each.port === port));
  if (missingIn(providers).length === 0) return { detail: detail.join(", "), isPartial: true };
  // If the route gains another host name on the same ports, it only moves to another domain: a partial loss.
  return {
    detail: detail.join(", "),
    ...(hasLostPorts(kept) && { loses: "host name", isPartial: hasLostPorts(gained) }),
  };
}

function targetLoss(user: KubernetesObject, gateway: KubernetesObject, remainder: Remainder): Loss | undefined {
  const hasTarget = (reference: ParentReference, each: KubernetesObject): boolean =>
    selectedBy(reference, each).length > 0;
  const lost = referencesTo(user, gateway).filter(
    (reference) =>
      hasTarget(reference, gateway) && !successorOf(gateway, remainder).some((each) => hasTarget(reference, each)),
  );
  if (lost.length === 0) return undefined;
  const others = remainder.providers.filter((each) => !isSameGateway(each, gateway));
  return { detail: lost[0]?.sectionName, isPartial: others.some((each) => referencesTo(user, each).length > 0) };
}

function successorOf(gateway: KubernetesObject, { providers }: Remainder): KubernetesObject[] {
  return providers.filter((each) => isSameGateway(each, gateway));
}

function isSameGateway({ metadata: one }: KubernetesObject, { metadata: other }: KubernetesObject): boolean {
  return one.name === other.name && one.namespace === other.namespace;
}

function selectedBy({ sectionName, port }: ParentReference, gateway: KubernetesObject): Listener[] {
  return listenersOf(gateway).filter(
    (each) => each.name === (sectionName ?? each.name) && each.port === (port ?? each.port),
  );
}

function admits(
  { protocol, allowedRoutes: { kinds = [], namespaces: { from = "Same", selector } = {} } = {} }: Listener,
  { kind, metadata: { namespace } }: KubernetesObject,
  gateway: KubernetesObject,
  namespaces: readonly KubernetesObject[],
): boolean {
  // For a protocol that is not in the table, such as Istio's HBONE, assume that the route's kind is allowed.
  const allowed = kinds.length > 0 ? kinds.map((each) => each.kind) : (kindsByProtocol[protocol] ?? [kind]);
  if (!allowed.includes(kind)) return false;
  if (from !== "Selector") return from === "All" || namespace === gateway.metadata.namespace;
  const labels = namespaces.find(({ metadata }) => metadata.name === namespace)?.metadata.labels;
  return selects(selector, { ...labels, "kubernetes.io/metadata.name": namespace ?? "" });
}

/** Returns whether a host name matches a pattern, in which `*` stands for one or more DNS labels. */
function covers(pattern: string, host: string): boolean {
  return pattern.startsWith("*") ? host.endsWith(pattern.slice(1)) : pattern === host;
}

function isSameListener(one: Listener, other: Listener): boolean {
  const keys = ["name", "port", "protocol", "hostname", "allowedRoutes"] as const;
  return keys.every((key) => isDeepStrictEqual(one[key], other[key]));
}

function listenersOf({ spec }: KubernetesObject): Listener[] {
  return (valueAt(spec, ["listeners"]) ?? []) as Listener[];
}
