import { defineAddon, noSettings } from "../../addons/addon.ts";
import { istioEntry, istioImages } from "./common.ts";

export default defineAddon({
  ...istioEntry(
    { name: "cni", folder: "istio-cni" },
    "https://istio.io/latest/docs/ambient/install/platform-prerequisites/#cilium: cni.exclusive, bpf.masquerade",
    "https://github.com/cilium/cilium, v1.18.4: Documentation/network/servicemesh/istio.rst: socketLB.hostNamespaceOnly",
    "https://github.com/siderolabs/pkgs, v1.12.0: kernel/build/config-amd64: what it asks of the kernel is built in",
  ),
  description: "redirects the traffic of pods in the mesh to the node's ztunnel",
  tested: "pods",
  settings: noSettings,
  // The chart's default paths match those of Talos. It already sets the priority system-node-critical and tolerations
  // for all nodes.
  values: ({ addresses }) => ({
    profile: "ambient",
    global: { ...istioImages },
    ambient: { ipv6: addresses.podSubnets.some((cidr) => cidr.includes(":")) },
    resources: { requests: { cpu: "50m", memory: "100Mi" } },
  }),
  valuesOfOthers: () => ({
    cilium: {
      // By default, Cilium removes the configuration of plugins that are chained after its own.
      cni: { exclusive: false },
      // By default, Cilium selects the service's pod inside the sending pod, and ztunnel would never see the service.
      socketLB: { hostNamespaceOnly: true },
    },
  }),
  needs: () => [{ capability: "istiod" }],
  provides: () => ["istio-cni"],
  workloads: () => [{ kind: "DaemonSet", name: "istio-cni-node" }],
});
