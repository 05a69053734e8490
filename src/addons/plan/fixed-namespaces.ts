/** Reasons why an add-on cannot have the namespace that a stack file chooses. */
import type { ClusterConfig, Problem } from "../../config/index.ts";
import type { Addon } from "../addon.ts";
import { builtInNamespaces } from "./own-addons.ts";

type Reasons = Readonly<Record<string, readonly string[]>>;

const inManagementCluster: Reasons = {
  "the services for downstream clusters use it there":
    "crossplane external-dns-powerdns kube-prometheus-stack seaweedfs".split(" "),
};

const inDownstreamCluster: Reasons = {
  "the management cluster expects it there": ["capsule-proxy", "crossplane", "external-secrets"],
  "no guard protects its volumes in a downstream cluster":
    "kube-prometheus-stack minio powerdns proxmox-csi seaweedfs zitadel".split(" "),
};

export function namespaceRefusal(
  addon: Addon,
  wanted: string,
  { downstream }: Pick<ClusterConfig, "downstream">,
  isDownstream: boolean,
): Omit<Problem, "path"> | undefined {
  const reasonIn = (reasons: Reasons) => Object.keys(reasons).find((each) => reasons[each]?.includes(addon.name));
  const reason = addon.movable
    ? reasonIn(isDownstream ? inDownstreamCluster : downstream ? inManagementCluster : {})
    : (addon.namespaceReason ?? "its chart or other add-ons expect it in its own namespace");
  if (reason) return { message: `cannot be set, because ${reason}`, allowed: addon.namespace.name };
  if (wanted !== "kube-system" && builtInNamespaces.includes(wanted)) {
    return { message: "is a namespace of Kubernetes that is not for add-ons", allowed: "kube-system, or another name" };
  }
  const isCluster = Object.hasOwn(downstream?.clusters ?? {}, wanted);
  return isCluster ? { message: "is the namespace of a downstream cluster", allowed: "another name" } : undefined;
}
