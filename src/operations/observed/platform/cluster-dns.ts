/**
 * Detects that the CoreDNS that Talos deployed was deleted. It belongs to no add-on, so only the Service `kube-dns`
 * shows that the cluster had it.
 * Source: github.com/siderolabs/talos, v1.13.9:
 * internal/app/machined/pkg/controllers/k8s/internal/k8stemplates/coredns.go.
 */
import { orrery } from "../../../config/command-name.ts";
import { hintedStack } from "../../../config/hint-context.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import type { Kubectl } from "../../clients/kubectl.ts";
import type { PlatformFault } from "./findings.ts";
import { readPage } from "./lists.ts";
import type { ExpectedPlatform, SeenObject } from "./types.ts";

/** Returns whether the cluster has lost its DNS server. Only sends a request if no workload and no add-on serves DNS. */
export async function hasLostDns(
  kubectl: Kubectl,
  { addons }: ExpectedPlatform,
  objects: readonly SeenObject[],
): Promise<boolean> {
  const isServer = (object: SeenObject): boolean =>
    valueAt(object, ["spec", "selector", "matchLabels", "k8s-app"]) === "kube-dns";
  if (objects.some(isServer) || addons.some(({ name }) => name === "coredns")) return false;
  const path = "/api/v1/namespaces/kube-system";
  const { items } = await readPage(kubectl, `${path}/services`, { fieldSelector: "metadata.name=kube-dns" });
  if (valueAt(items, [0, "spec", "selector", "k8s-app"]) !== "kube-dns") return false;
  // Also look for pods, because another tool's workload can have the label on its pods, but not in its selector.
  return (await readPage(kubectl, `${path}/pods`, { labelSelector: "k8s-app=kube-dns" })).items.length === 0;
}

export function lostDnsFinding({ downstream }: ExpectedPlatform): PlatformFault {
  const up = downstream ? "deploy its management cluster" : `run \`${orrery(`up ${hintedStack()}`)}\``;
  return {
    layer: "missing",
    state: "failed",
    object: "Deployment kube-system/coredns",
    reason: "it does not exist, so pods cannot resolve names",
    next: `to install it again, set \`coredns: true\` in the cluster's add-ons, and ${up}`,
  };
}
