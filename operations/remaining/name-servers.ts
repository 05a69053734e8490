/**
 * Finds pods of CoreDNS that forward to the previous name servers. A pod gets those of its node when it starts.
 * Source: github.com/kubernetes/kubernetes, v1.36.3: pkg/kubelet/network/dns/dns.go; github.com/siderolabs/talos, v1.14.1:
 * internal/app/machined/pkg/controllers/network (resolver_spec.go, etcfile.go).
 */
import { cli } from "../../config/command-name.ts";
import { mainDocumentOf } from "../../machines/config/configuration-diff.ts";
import { settingAt } from "../../machines/config/stack-patches.ts";
import type { KubernetesNodes } from "../clients/kubernetes-nodes.ts";
import type { PodObject } from "../clients/objects.ts";
import { type NodeAddress, objectsIn, type Talosctl } from "../clients/talosctl.ts";
import type { Finding } from "./finding.ts";

export async function dnsPodsOf(api: KubernetesNodes): Promise<PodObject[]> {
  const pods = await api.labeledPods("kube-system", "k8s-app=kube-dns");
  return pods.filter(({ spec, metadata }) => spec?.dnsPolicy === "Default" && !metadata.deletionTimestamp);
}

export async function nameServerFindings(
  node: NodeAddress,
  configuration: string,
  dnsPods: readonly PodObject[],
  talosctl: Pick<Talosctl, "call">,
): Promise<Finding[]> {
  const starts = dnsPods
    .filter(({ spec }) => spec.nodeName === node.name)
    .flatMap(({ status }) => status?.containerStatuses?.[0]?.state?.running?.startedAt ?? []);
  // The address of Talos' own cache does not change.
  const usesCache = settingAt(mainDocumentOf(configuration), "machine.features.hostDNS.forwardKubeDNSToHost") === true;
  if (starts.length === 0 || usesCache) return [];
  const { stdout } = await talosctl.call(node, ["get", "resolvers", "-o", "json"], { timeoutSeconds: 10 });
  const changedMs = Date.parse(objectsIn(stdout)[0]?.metadata.updated);
  if (!starts.some((time) => Date.parse(time) < changedMs)) return [];
  return [
    {
      node: node.name,
      kind: "name-servers",
      reason: "CoreDNS has started before the node's name servers or search domains changed",
      next: () => `run \`${cli("kubectl")} -n kube-system rollout restart deployment coredns\``,
    },
  ];
}
