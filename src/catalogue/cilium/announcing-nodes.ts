/**
 * Selects the nodes that answer ARP and NDP, and finds settings with which no node answers. Cilium ignores taints when
 * it elects a node. Source: github.com/cilium/cilium, v1.20.5: pkg/l2announcer/l2announcer.go.
 */

import type { ClusterFacts, NodePlan, Values } from "../../addons/addon.ts";
import { compareVersions } from "../../config/compatibility.ts";
import { valueAt } from "../../config/schema-tree.ts";
import { otherSubnetsOf } from "../../model/addressing.ts";

type Labels = Readonly<Record<string, string>>;

const controlPlaneLabel = "node-role.kubernetes.io/control-plane";
const hostnameLabel = "kubernetes.io/hostname";

/** Returns the nodes in the cluster's main subnets, because ARP and NDP requests do not cross a router. */
function localNodes({ nodes, addresses }: ClusterFacts): NodePlan[] {
  return nodes.filter((node) => otherSubnetsOf(addresses, node).length === 0);
}

function excludesControlPlanes(facts: ClusterFacts): boolean {
  const hasWorkers = localNodes(facts).some(({ role }) => role === "worker");
  return hasWorkers && !facts.podsOnControlPlanes;
}

/** Returns the label selector of the announcement policy. @param chosen `l2NodeSelector` */
export function announcingNodes(facts: ClusterFacts, chosen: Labels | undefined): object {
  const local = localNodes(facts);
  const remote = facts.nodes.filter((node) => !local.includes(node)).map(({ name }) => name);
  const matchExpressions = [
    ...(!chosen && excludesControlPlanes(facts) ? [{ key: controlPlaneLabel, operator: "DoesNotExist" }] : []),
    ...(remote.length > 0 ? [{ key: hostnameLabel, operator: "NotIn", values: remote }] : []),
  ];
  return {
    ...(chosen && Object.keys(chosen).length > 0 && { matchLabels: chosen }),
    ...(matchExpressions.length > 0 && { matchExpressions }),
  };
}

/** Warns if `l2NodeSelector` selects no node. */
export function announcingNodeWarnings(facts: ClusterFacts, chosen: Labels | undefined): string[] {
  if (!chosen || localNodes(facts).some((node) => !node.isOffline && canMatch(node, chosen))) return [];
  return [
    "l2NodeSelector matches no node that can answer ARP, so no load-balancer address is announced unless another tool sets these labels",
  ];
}

/**
 * Returns whether a node can match a selector. Labels below `kubernetes.io` that the stack file does not set count as
 * matching, because Kubernetes and Orrery add more of them, such as the zone.
 */
export function canMatch({ name, role, settings }: NodePlan, selector: Labels): boolean {
  const labels: Record<string, string | undefined> = {
    [controlPlaneLabel]: role === "controlplane" ? "" : undefined,
    [hostnameLabel]: name,
    ...settings.labels,
  };
  return Object.entries(selector).every(([key, value]) =>
    key in labels ? labels[key] === value : /^(topology\.)?kubernetes\.io\//.test(key),
  );
}

/** Warns about chart values with which no node announces an address. */
export function unannouncedWarnings({ release, addresses }: ClusterFacts, values: Values): string[] {
  const isOn = (...path: string[]): boolean => valueAt(values, [...path, "enabled"]) === true;
  if (!isOn("l2announcements")) {
    return isOn("bgpControlPlane") || (addresses.ownLoadBalancerRanges ?? addresses.loadBalancerRanges).length === 0
      ? []
      : [
          "no node announces load-balancer addresses, so they are only reachable through static routes; enable l2Announcements, or set router",
        ];
  }
  // Only Cilium from 1.20.2 to before 1.21.0 needs the next warning. These versions only elect nodes with a pod of the
  // Service, and Cilium's proxy has none (cilium/cilium#48799). 1.20.6 still has the fault, and 1.21.0-pre.5 has the
  // fix.
  if (compareVersions(release.cilium, "1.20.2") < 0 || compareVersions(release.cilium, "1.21.0") >= 0) return [];
  const proxies = [
    { part: "gatewayAPI", path: ["externalTrafficPolicy"], served: "gateways" },
    { part: "ingressController", path: ["service", "externalTrafficPolicy"], served: "Ingresses" },
  ];
  return proxies
    .filter(({ part, path }) => isOn(part) && !isOn(part, "hostNetwork") && valueAt(values[part], path) === "Local")
    .map(
      ({ part, path, served }) =>
        `with ${[part, ...path].join(".")}: Local, no node of Cilium ${release.cilium} announces its ${served} with ARP; remove that value, because Cilium's proxy sees the addresses of clients without it`,
    );
}
