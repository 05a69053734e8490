/**
 * Routes and policies depend on the listeners of a Gateway. This follows from their specifications, because a route can
 * keep the status `Accepted` after its Gateway is gone. Pure functions.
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

/** Requests that reach a route. */
interface Attachment {
  port: number;
  /** As the route names it; `*` if it accepts the host names of its listeners. */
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

/** Returns the references of a route, of a ListenerSet or of a policy. */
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
  // A route that gains a host name in the place of the lost one moves to another domain.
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
  // An implementation can have its own protocols, such as Istio's HBONE.
  const allowed = kinds.length > 0 ? kinds.map((each) => each.kind) : (kindsByProtocol[protocol] ?? [kind]);
  if (!allowed.includes(kind)) return false;
  if (from !== "Selector") return from === "All" || namespace === gateway.metadata.namespace;
  const labels = namespaces.find(({ metadata }) => metadata.name === namespace)?.metadata.labels;
  return selects(selector, { ...labels, "kubernetes.io/metadata.name": namespace ?? "" });
}

/** A wildcard stands for one or more labels. */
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
