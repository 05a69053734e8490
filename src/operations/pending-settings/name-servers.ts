/**
 * Finds CoreDNS pods that still forward to the previous DNS servers. A pod copies its node's servers when it starts.
 * Source: github.com/kubernetes/kubernetes, v1.36.3: pkg/kubelet/network/dns/dns.go; github.com/siderolabs/talos, v1.14.1:
 * internal/app/machined/pkg/controllers/network (resolver_spec.go, etcfile.go).
 */
import { mainDocumentOf } from "../../talos/config/configuration-diff.ts";
import { settingAt } from "../../talos/config/patches/stack-patches.ts";
import type { PodObject } from "../clients/objects.ts";
import { parseResources } from "../clients/talos-resources.ts";
import type { ClusterView, NodeView } from "./cluster-view.ts";
import type { Finding } from "./finding.ts";

export async function nameServerFindings(
  { node, configuration, talosctl }: NodeView,
  { list, kubectl }: ClusterView,
): Promise<Finding[]> {
  const pods = await list<PodObject>("pods", { namespace: "kube-system", selector: "k8s-app=kube-dns" });
  const starts = pods
    .filter(
      ({ spec, metadata }) =>
        spec?.dnsPolicy === "Default" && spec.nodeName === node.name && !metadata.deletionTimestamp,
    )
    .flatMap(({ status }) => status?.containerStatuses?.[0]?.state?.running?.startedAt ?? []);
  // If CoreDNS forwards to Talos' DNS cache, it needs no restart, because the cache's address never changes.
  const usesCache = settingAt(mainDocumentOf(configuration), "machine.features.hostDNS.forwardKubeDNSToHost") === true;
  if (starts.length === 0 || usesCache) return [];
  const { stdout } = await talosctl.call(node, ["get", "resolvers", "-o", "json"], { timeoutSeconds: 10 });
  const changedMs = Date.parse(parseResources<"resolvers">(stdout)[0]?.metadata.updated ?? "");
  if (!starts.some((time) => Date.parse(time) < changedMs)) return [];
  return [
    {
      node: node.name,
      kind: "name-servers",
      reason: "CoreDNS has started before the node's DNS servers or search domains changed",
      next: () => `run \`${kubectl} -n kube-system rollout restart deployment coredns\``,
    },
  ];
}
