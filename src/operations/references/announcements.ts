/**
 * Detects the Services whose addresses Cilium would no longer announce, with ARP or BGP, after a change. Pure
 * functions.
 * Source: github.com/cilium/cilium, v1.20.5: pkg/l2announcer/l2announcer.go (`upsertSvc`),
 * pkg/bgp/manager/reconciler/service.go.
 */
import { isDeepStrictEqual } from "node:util";
import { valueAt } from "../../config/schema-tree.ts";
import type { KubernetesObject } from "../../model/facts.ts";
import type { Selector, ServiceObject } from "../clients/objects.ts";
import { isLoadBalancer, selectsService } from "./addresses.ts";
import type { Rule } from "./rule.ts";

interface Method {
  /** Key in Cilium's Helm values that enables this method of announcing. */
  feature: string;
  /** The only `loadBalancerClass` that this method accepts. */
  className: string;
  selectorsIn: (spec: unknown) => Selector[];
}

interface Advertisement {
  advertisementType: string;
  service?: { addresses?: string[] };
  selector?: Selector;
}

const methods: Record<string, Method> = {
  CiliumBGPAdvertisement: {
    feature: "bgpControlPlane",
    className: "io.cilium/bgp-control-plane",
    selectorsIn: (spec) =>
      ((valueAt(spec, ["advertisements"]) ?? []) as Advertisement[]).flatMap(
        ({ advertisementType, service, selector }) =>
          advertisementType === "Service" && service?.addresses?.includes("LoadBalancerIP") ? (selector ?? []) : [],
      ),
  },
  CiliumL2AnnouncementPolicy: {
    feature: "l2announcements",
    className: "io.cilium/l2-announcer",
    selectorsIn: (spec) => (valueAt(spec, ["loadBalancerIPs"]) ? [valueAt(spec, ["serviceSelector"]) ?? {}] : []),
  },
};

export const announcementRules: Record<string, Rule> = Object.fromEntries(
  Object.entries(methods).map(([kind, method]) => [kind, ruleFor(kind, method)]),
);

function ruleFor(kind: string, { feature, selectorsIn }: Method): Rule {
  return {
    group: "cilium.io",
    loses: "announcement",
    remedy: "announce these addresses in another way, with Cilium's settings l2Announcements, l2NodeSelector or router",
    alternatives: Object.keys(methods).filter((each) => each !== kind),
    enabledBy: { addon: "cilium", path: [feature, "enabled"] },
    typesFor: () => ["services", "nodes"],
    narrows: (before, after) =>
      Object.entries(nodeLabelsOf(after)).some(([key, value]) => nodeLabelsOf(before)[key] !== value) ||
      selectorsIn(before.spec).some((old) => !selectorsIn(after.spec).some((each) => isDeepStrictEqual(old, each))),
    lossOf(service, provider, { providers, hasNodeWith = () => true }) {
      const serves = (each: KubernetesObject): boolean => announces(each, service) && hasNodeWith(nodeLabelsOf(each));
      const { ingress = [] } = (service as ServiceObject).status?.loadBalancer ?? {};
      if (!isLoadBalancer(service) || ingress.length === 0 || !serves(provider)) return undefined;
      const left = providers.filter(serves);
      if (left.some((each) => each.kind === kind)) return undefined;
      // If only the other method (ARP or BGP) is left, report a partial loss: clients in the address's own subnet need
      // ARP, and all others need a route.
      return { detail: ingress.flatMap(({ ip }) => ip ?? []).join(", "), isPartial: left.length > 0 };
    },
  };
}

/**
 * Returns the node labels that a policy requires, from the setting `l2NodeSelector`. `matchExpressions` are ignored,
 * because Orrery derives them from the current nodes, so they always select a node.
 */
function nodeLabelsOf({ spec }: KubernetesObject): Record<string, string> {
  return Object(valueAt(spec, ["nodeSelector", "matchLabels"]) ?? {});
}

function announces({ kind, spec }: KubernetesObject, service: KubernetesObject): boolean {
  const method = methods[kind];
  if (!method || (valueAt(service.spec, ["loadBalancerClass"]) ?? method.className) !== method.className) return false;
  return method.selectorsIn(spec).some((selector) => selectsService(selector, service));
}
