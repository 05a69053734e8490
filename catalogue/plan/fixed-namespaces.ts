/** Reasons why an add-on cannot have the namespace that a stack file chooses. */
import type { ClusterConfig, Problem } from "../../config/index.ts";
import type { Addon } from "../addon.ts";
import { builtInNamespaces } from "./own-addons.ts";

type Reasons = Readonly<Record<string, readonly string[]>>;

/** Add-ons that are not `movable`, by the reason. */
const always: Reasons = {
  "Orrery creates its objects there": ["argocd", "argocd-agent", "argocd-agent-principal", "flux", "sveltos"],
  "it is a part of the cluster itself": ["cilium", "coredns", "kubelet-csr-approver"],
  "its objects have no namespace": ["gateway-api", "login-roles", "network-policies"],
  "other add-ons read its certificate authorities there": ["cert-manager"],
  "the names of its CSI drivers contain the namespace": ["rook-ceph", "rook-ceph-cluster"],
  "its certificate and the settings of its clients contain the namespace": ["openbao"],
  "the machine configuration only allows this namespace to take snapshots": ["talos-backup"],
};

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
    : (reasonIn(always) ?? "its chart or other add-ons expect it in its own namespace");
  if (reason) return { message: `cannot be set, because ${reason}`, allowed: addon.namespace.name };
  if (wanted !== "kube-system" && builtInNamespaces.includes(wanted)) {
    return { message: "is a namespace of Kubernetes that is not for add-ons", allowed: "kube-system, or another name" };
  }
  const isCluster = Object.hasOwn(downstream?.clusters ?? {}, wanted);
  return isCluster ? { message: "is the namespace of a downstream cluster", allowed: "another name" } : undefined;
}
