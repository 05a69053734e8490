/**
 * Reports the manual steps that are left after a change of the network plugin (CNI). Applying a configuration leaves
 * Talos' Flannel and kube-proxy in place, a pod keeps the network that it has started with, and a node only gets pod
 * ranges when it registers.
 * Source: github.com/siderolabs/talos, ad8823176: internal/app/machined/pkg/controllers/k8s (manifest_apply.go, internal/k8stemplates);
 * github.com/kubernetes/kubernetes, pkg/controller/nodeipam/ipam/range_allocator.go (`AllocateOrOccupyCIDR`).
 */
import { orrery } from "../../config/command-name.ts";
import { familyOf } from "../../model/ranges.ts";
import { mainDocumentOf } from "../../talos/config/configuration-diff.ts";
import { listAt, settingAt } from "../../talos/config/patches/stack-patches.ts";
import type { PodObject, WorkloadObject } from "../clients/objects.ts";
import type { ClusterView, NodeView } from "./cluster-view.ts";
import type { Finding } from "./finding.ts";

/** Names of the DaemonSets of common plugins. */
const plugins = /^(cilium|kube-flannel(-ds)?|calico-node|canal|weave-net|kube-ovn-cni|antrea-agent)$/;

/**
 * Finds the DaemonSet of a previous network plugin, and the nodes with pods that still use its network.
 * @param isAllowed whether `allowNetworkPluginChange` is set. If not, only Talos' Flannel counts as left over, because
 * other plugins can be chained on purpose
 */
export async function networkPluginFindings(view: ClusterView, isAllowed = false): Promise<Finding[]> {
  const { stack, kubectl, list, nodes } = view;
  const all = (await list<WorkloadObject>("daemonsets"))
    .map(({ metadata }) => metadata)
    .filter(({ name, deletionTimestamp }) => plugins.test(name) && !deletionTimestamp)
    .sort((a, b) => Date.parse(b.creationTimestamp) - Date.parse(a.creationTimestamp));
  const [current, ...older] = all;
  const previous = older.filter(({ name }) => isAllowed || name === "kube-flannel");
  if (!current || (!isAllowed && previous.length === 0)) return [];
  const ofPlugins = previous.map(
    ({ name, namespace }): Finding => ({
      kind: "network-plugin",
      subject: `DaemonSet ${namespace}/${name}`,
      reason: `the previous network plugin still runs beside ${current.name}`,
      next: () =>
        name === "kube-flannel"
          ? `run \`${kubectl} delete daemonset ${name} --namespace ${namespace}\``
          : "uninstall it, and remove its file from /etc/cni/net.d: docs/enable-add-ons.md#change-the-network-plugin",
    }),
  );
  // Compare start times, not creation times: a new cluster creates pods before its plugin, but starts them after.
  const old = (await list<PodObject>("pods")).filter(
    ({ spec, status }) =>
      !spec.hostNetwork &&
      status?.containerStatuses?.some(
        ({ state }) => Date.parse(state?.running?.startedAt ?? "") < Date.parse(current.creationTimestamp),
      ),
  );
  const ofNodes = nodes
    .filter(({ metadata }) => old.some(({ spec }) => spec.nodeName === metadata.name))
    .map(
      ({ metadata }): Finding => ({
        kind: "network-plugin",
        node: metadata.name,
        reason: `pods have started before ${current.name}, and still have the previous network`,
        next: (names) =>
          `${previous.length > 0 ? "after you have removed the previous plugin, " : ""}run \`${orrery(`reboot ${stack} ${names.join(" ")}`)}\``,
      }),
    );
  return [...ofPlugins, ...ofNodes];
}

/** Finds a kube-proxy that still runs although it is disabled. Only control planes have the settings of kube-proxy. */
export async function kubeProxyFindings(
  { node, configuration }: NodeView,
  { list, kubectl }: ClusterView,
): Promise<Finding[]> {
  const isDisabled = settingAt(mainDocumentOf(configuration), "cluster.proxy.disabled") === true;
  if (node.role !== "controlplane" || !isDisabled) return [];
  // The kube-proxy that Talos deploys has the label `tier: node`, and one from a Helm chart does not.
  const isLeft = (await list<WorkloadObject>("daemonsets")).some(
    ({ metadata }) =>
      metadata.name === "kube-proxy" && metadata.namespace === "kube-system" && metadata.labels?.tier === "node",
  );
  if (!isLeft) return [];
  return [
    {
      kind: "network-plugin",
      node: node.name,
      reason: "kube-proxy is disabled, but its DaemonSet still runs",
      next: () => `run \`${kubectl} delete daemonset kube-proxy --namespace kube-system\`, then reboot all nodes`,
    },
  ];
}

export function podRangeFindings({ node, object, configuration }: NodeView): Finding[] {
  const families = object.spec?.podCIDRs?.map(familyOf) ?? [];
  const subnets = listAt<string>(mainDocumentOf(configuration), "cluster.network.podSubnets");
  const missing = subnets.find((subnet) => !families.includes(familyOf(subnet)));
  // A node without any pod range is not reported, because a plugin can assign addresses without these ranges.
  if (families.length === 0 || missing === undefined) return [];
  return [
    {
      kind: "network-plugin",
      node: node.name,
      reason: `the node has no pod range from ${missing}`,
      next: () => "make one node at a time register again: docs/networks.md#add-an-address-family",
    },
  ];
}
