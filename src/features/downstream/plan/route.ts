/** Checks the route to capsule-proxy in downstream clusters before Sveltos creates it. */

import { acmeProblems } from "../../../addons/acme.ts";
import { issuerNeed } from "../../../addons/common-needs.ts";
import { unknownNameProblem } from "../../../addons/plan/capabilities.ts";
import { hasGatewayApi, newestGatewayApiHint } from "../../../catalogue/gateway-api/version.ts";
import { catalogue } from "../../../catalogue/index.ts";
import type { ClusterConfig, DownstreamConfig, Problem } from "../../../config/index.ts";
import { toEnable } from "../../../config/problems.ts";
import type { ClusterFacts, KubernetesObject } from "../../../model/facts.ts";

export interface RouteSite {
  config: ClusterConfig;
  facts: ClusterFacts;
  addonNames: readonly string[];
  provided: readonly string[];
}

/**
 * Checks that the management cluster can expose the APIs of downstream clusters.
 * An Ingress without a controller, or a route with a missing Gateway, is created without an error but does not work.
 * @param clusters with capsule-proxy
 */
export function routeProblems(
  clusters: readonly { name: string }[],
  objects: readonly KubernetesObject[],
  { config, facts, addonNames, provided: own }: RouteSite,
): Problem[] {
  const { downstream } = config;
  if (!downstream || !objects.some(({ kind }) => kind === "EventTrigger")) return [];
  const provided = [...own, ...config.provided];
  if (!provided.includes("delivery:sveltos")) {
    const message = "exposes capsule-proxy in clusters that have it, and requires Sveltos, which reads its address";
    return [
      {
        path: "downstream.kubeRoute",
        message,
        hint: "enable addons.sveltos, or set it to none",
        edits: [toEnable("sveltos")],
      },
    ];
  }
  return [
    ...serverProblems(downstream, provided),
    ...passthroughProblems(downstream, clusters, { config, facts, addonNames, provided: own }),
    ...issuerProblems(downstream, clusters, { config, facts, addonNames, provided }),
  ];
}

function serverProblems({ kubeRoute: route }: DownstreamConfig, provided: readonly string[]): Problem[] {
  const [server, message, maker] =
    route === "ingress"
      ? [
          "ingress-class:nginx",
          "creates Ingresses of the class nginx, but there is no controller for them",
          "name a Gateway as in docs/downstream-clusters.md#expose-the-kubernetes-api-with-capsule, enable addons.ingress-nginx",
        ]
      : [`gateway:${route}`, "refers to a Gateway that does not exist", "set addons.envoy-gateway.settings.gateway"];
  if (provided.includes(server)) return [];
  const hint = `${maker}, add ${server} to provided if it is installed by other means, or set it to none`;
  return [{ path: "downstream.kubeRoute", value: route, message: `${message} in the management cluster`, hint }];
}

/** A Gateway ignores a TLSRoute without a matching listener. Only the listeners of envoy-gateway are known. */
function passthroughProblems(
  { kubeRoute: route, kubeRoutePassthrough, domain }: DownstreamConfig,
  clusters: readonly { name: string }[],
  { config, facts, provided }: RouteSite,
): Problem[] {
  if (!kubeRoutePassthrough) return [];
  const path = "downstream.kubeRoutePassthrough";
  if (route === "ingress") {
    return [{ path, message: "needs a Gateway", hint: "set downstream.kubeRoute to its namespace/name" }];
  }
  if (provided.includes("crd:gateway.networking.k8s.io") && !hasGatewayApi(facts, "1.5")) {
    return [{ path, message: "needs the kind TLSRoute of a newer Gateway API", hint: newestGatewayApiHint(facts) }];
  }
  const envoy = config.addons["envoy-gateway"];
  if (typeof envoy !== "object" || !provided.includes(`gateway:${route}`)) return [];
  const { passthrough = [], hostnames = [`*.${facts.domain}`] } = (envoy.settings?.gateway ?? {}) as Listeners;
  const zone = domain ?? facts.domain;
  return clusters
    .map(({ name }) => `kube.${name}.${zone}`)
    .filter((host) => matchLength(passthrough, host) <= matchLength(hostnames, host))
    .map((host) => ({
      path,
      message: `has no listener that forwards ${host}`,
      hint: `add it to addons.envoy-gateway.settings.gateway.passthrough`,
    }));
}

type Listeners = Partial<Record<"passthrough" | "hostnames", string[]>>;

/** The listener with the longest matching name gets a connection. A wildcard matches several labels. */
function matchLength(names: readonly string[], host: string): number {
  const matches = (name: string) => (name.startsWith("*.") ? host.endsWith(name.slice(1)) : host === name);
  return Math.max(0, ...names.filter(matches).map((name) => name.replace("*", "").length));
}

/** If the issuer is missing or cannot sign the names, the Ingress never gets a certificate. */
function issuerProblems(
  { kubeRoute: route, kubeRouteIssuer: issuer, domain }: DownstreamConfig,
  clusters: readonly { name: string }[],
  { config, facts, addonNames, provided }: RouteSite,
): Problem[] {
  if (issuer === undefined) return [];
  const path = "downstream.kubeRouteIssuer";
  if (route !== "ingress") {
    const message = "is for an Ingress, and an HTTPRoute uses the certificate of its Gateway";
    return [{ path, value: issuer, message, hint: "remove it, or set downstream.kubeRoute to ingress" }];
  }
  const need = issuerNeed(issuer, "kubeRouteIssuer");
  if (!provided.includes(need.capability)) {
    const rest = catalogue().filter(({ name }) => !addonNames.includes(name));
    return [unknownNameProblem(path, need, { rest, facts, known: provided })];
  }
  if (issuer !== "acme") return [];
  const hosts = clusters.map(({ name }) => `kube.${name}.${domain ?? facts.domain}`);
  const certManager = config.addons["cert-manager"];
  return acmeProblems(hosts, typeof certManager === "object" ? certManager.settings : undefined, path);
}
