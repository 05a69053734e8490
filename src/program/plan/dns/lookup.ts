/** A host name that a part of a cluster must resolve. */
import { isIP } from "node:net";
import { leavesOf } from "../../../config/leaf-values.ts";
import { pathOf } from "../../../config/problems.ts";
import { isInZone } from "../../../model/dns-zones.ts";
import type { ClusterPlan } from "../cluster-plan.ts";

type Cluster = Pick<ClusterPlan, "facts" | "addons">;

export interface Lookup {
  name: string;
  /** Setting that causes it, below `orrery:cluster`. */
  path: string;
  /** Client: `the nodes`, `the API server`, `the add-on argocd`, `the downstream cluster media`. */
  user: string;
  /** Nameservers that receive the query. Pods use those of their nodes. */
  servers: string[];
  /** Setting that overrides the shared nameservers for this user. */
  serversPath: "machine.dnsServers" | "downstream.network.dnsServers";
}

/** A URL, a Git address, or a host with an optional port. */
export type Target = { target: string | undefined } & Pick<Lookup, "path" | "user">;

/** Returns the lookups that some targets send to nameservers outside the cluster. */
export function asking(
  cluster: Cluster,
  servers: string[],
  serversPath: Lookup["serversPath"],
  targets: Target[],
): Lookup[] {
  return targets.flatMap(({ target, ...rest }): Lookup[] => {
    const name = hostOf(target ?? "");
    return name && !isInCluster(name, cluster) ? [{ name, ...rest, servers, serversPath }] : [];
  });
}

/** Keys of settings that name a server for pods. `issuer` can also be the name of a ClusterIssuer. */
const serverKeys: Record<string, RegExp> = {
  ...Object.fromEntries(["url", "server", "endpoint", "principal", "token", "userinfo"].map((key) => [key, /./])),
  issuer: /^https:/,
};

export function serversIn(settings: unknown, at: string[] = []): Omit<Target, "user">[] {
  return leavesOf(settings, at).flatMap(({ leaf, path }) =>
    typeof leaf === "string" && serverKeys[String(path.at(-1))]?.test(leaf) ? { target: leaf, path: pathOf(path) } : [],
  );
}

/** Returns undefined for addresses, and for names without a dot, which depend on the search domains. */
function hostOf(target: string): string | undefined {
  const [, host] = /^(?:[a-z0-9+]+:\/\/)?(?:[^@/]+@)?((?:[\w-]+\.)+[\w-]+)\.?(?:[:/]|$)/i.exec(target) ?? [];
  return host && !isIP(host) ? host.toLowerCase() : undefined;
}

/** Returns whether the cluster resolves a name itself: its DNS has the names of Services, and Talos those of nodes. */
function isInCluster(name: string, { facts, addons }: Cluster): boolean {
  const [first, ...parent] = name.split(".");
  return (
    ["svc", "cluster.local", facts.dnsDomain].some((zone) => zone && isInZone(name, zone)) ||
    addons.some(({ namespace }) => namespace.name === parent.join(".")) ||
    facts.nodes.some((node) => node.name === first)
  );
}
