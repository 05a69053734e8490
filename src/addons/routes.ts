/** Helpers for add-ons that expose a Service through a Gateway API route. */
import { z } from "zod";
import type { KubernetesObject, Need, Values } from "./addon.ts";

/** Reference to the gateway of an add-on. */
export const gatewayReference = z.strictObject({
  /** Name of the Gateway. */
  name: z.string().min(1),
  /** Namespace of the Gateway. */
  namespace: z.string().min(1),
  /** Listener of the gateway, such as `https`. @default all, or those with TLS if the add-on envoy-gateway created it */
  sectionName: z.string().min(1).optional(),
});
type GatewayReference = z.output<typeof gatewayReference>;

const envoyNamespace = "envoy-gateway-system";

/**
 * Returns the reference for a route. For the gateway of the add-on envoy-gateway, it defaults to port 443, because that
 * gateway also has a listener without TLS.
 */
export function parentOf(gateway: GatewayReference): GatewayReference & { port?: number } {
  return gateway.namespace === envoyNamespace && !gateway.sectionName ? { ...gateway, port: 443 } : { ...gateway };
}

interface Route {
  name: string;
  namespace: string;
  hostname: string;
  port: number;
  /** @default all requests */
  matches?: Values[];
  /** @default those of the gateway: Envoy ends responses after 15 seconds */
  timeouts?: Values;
}

/** Returns a route from a host name to a service in the same namespace. */
export function httpRoute(
  { name, namespace, hostname, port, ...rule }: Route,
  gateway: GatewayReference,
  service = name,
): KubernetesObject {
  return {
    apiVersion: "gateway.networking.k8s.io/v1",
    kind: "HTTPRoute",
    metadata: { name, namespace },
    spec: {
      parentRefs: [parentOf(gateway)],
      hostnames: [hostname],
      rules: [{ backendRefs: [{ name: service, port }], ...rule }],
    },
  };
}

export function gatewayApiNeed(otherwise: string): Need {
  return { capability: "crd:gateway.networking.k8s.io", otherwise };
}

/** Requires the gateway that a setting names. Routes and issuers also work if it is created later. */
export function gatewayNeed({ name, namespace }: GatewayReference, namedBy = "gateway"): Need {
  const capability = `gateway:${namespace}/${name}`;
  const own = namespace === envoyNamespace ? { otherwise: "or set addons.envoy-gateway.settings.gateway" } : {};
  return { capability, namedBy, anytime: true, ...own };
}

export function gatewayNeeds(addon: string, gateway: GatewayReference | undefined): Need[] {
  if (!gateway) return [];
  return [
    gatewayNeed(gateway),
    gatewayApiNeed(`or leave out addons.${addon}.settings.gateway and create your own route`),
  ];
}
