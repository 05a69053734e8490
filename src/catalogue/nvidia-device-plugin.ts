import { z } from "zod";
import { defineAddon, type MachineRequirement } from "../addons/addon.ts";
import { missingExtensions } from "../addons/extensions.ts";
import { canRunPlugin, gpuNodes, gpuWarnings } from "../addons/gpu-nodes.ts";
import { tolerationsOf } from "../addons/placement.ts";
import { minorOf } from "../config/compatibility.ts";
import { problemIf } from "../config/problems.ts";
import { talosHas } from "../config/talos-versions.ts";

const settings = z.strictObject({
  /**
   * PCI mappings of NVIDIA GPUs. Nodes whose `gpu` override lists one of these mappings get the plugin. So do
   * bare-metal machines, and VMs with such a mapping in `pciDevices`, if the node's `extensions` in the cluster's stack
   * file include the NVIDIA kernel modules. The plugin tolerates these nodes' taints. @default all mappings
   */
  mappings: z.array(z.string().min(1)).min(1).optional(),
});

const runtimeClass = {
  apiVersion: "node.k8s.io/v1",
  kind: "RuntimeClass",
  metadata: { name: "nvidia" },
  handler: "nvidia",
};

const drivers = [
  "siderolabs/nvidia-open-gpu-kernel-modules-lts",
  "siderolabs/nvidia-open-gpu-kernel-modules-production",
  "siderolabs/nvidia-open-gpu-kernel-modules-new-feature",
  "siderolabs/nonfree-kmod-nvidia-lts",
  "siderolabs/nonfree-kmod-nvidia-production",
];
const toolkits = ["lts", "production", "new-feature"].map((branch) => `siderolabs/nvidia-container-toolkit-${branch}`);
const gpuLabel = "nvidia.com/gpu.present";
// A node only counts as a GPU node by its own extensions, not by those that the release gives all nodes: a node that
// loads the kernel modules without having a GPU never finishes its boot.
const vendor = { drivers, label: gpuLabel, countsRelease: false };

export default defineAddon({
  description: "makes NVIDIA GPUs of the nodes available to pods, up to Talos 1.14",
  tested: "objects",
  sources: [
    "https://github.com/NVIDIA/k8s-device-plugin, v0.20.0: deployments/helm/nvidia-device-plugin/values.yaml, README.md: Kubernetes 1.10 and newer",
    "https://github.com/siderolabs/docs, public/talos/v1.11/configure-your-talos-cluster/hardware-and-drivers/nvidia-gpu.mdx: extensions, kernel modules, runtime class",
  ],
  chart: {
    repository: "https://nvidia.github.io/k8s-device-plugin",
    name: "nvidia-device-plugin",
    version: "0.20.2",
  },
  // The plugin accesses devices of the host.
  namespace: { name: "nvidia-device-plugin", podSecurity: "privileged" },
  movable: true,
  settings,
  check: (facts, { mappings }, others) =>
    problemIf(talosHas(facts.release.talos, "lacksNvidiaRuntime") && canRunPlugin(facts, mappings, vendor, others), {
      path: "",
      message: `Talos ${minorOf(facts.release.talos)} lacks NVIDIA's container runtime, so the plugin and pods with a GPU cannot start`,
      hint: "use Talos 1.14, or replace the add-on with NVIDIA's GPU Operator: docs/clusters.md#nvidia-gpus-on-talos-115",
    }),
  // The chart already sets the priority system-node-critical and selects nodes with the label below.
  values: (facts, { mappings }) => ({
    runtimeClassName: "nvidia",
    // Tolerations of the chart, and of nodes that are reserved for pods with a GPU.
    tolerations: [
      { key: "nvidia.com/gpu", operator: "Exists", effect: "NoSchedule" },
      ...tolerationsOf(gpuNodes(facts, mappings, vendor)),
    ],
    resources: { requests: { cpu: "10m", memory: "64Mi" }, limits: { memory: "256Mi" } },
  }),
  needs: (facts, { mappings }) => missingExtensions(facts, [drivers, toolkits], gpuNodes(facts, mappings, vendor)),
  warnings: (facts, { mappings }, platform) => gpuWarnings(facts, mappings, vendor, platform),
  classes: () => [
    { kind: "RuntimeClass", name: runtimeClass.metadata.name },
    { kind: "DeviceResource", name: "nvidia.com" },
  ],
  after: [],
  workloads: () => [{ kind: "DaemonSet", name: "nvidia-device-plugin" }],
  machine: (facts, { mappings }) => [
    // Talos creates the RuntimeClass, so that it exists before the chart is installed. Pods with an unknown runtime
    // class are rejected.
    {
      nodes: "controlplane",
      patch: {
        cluster: { inlineManifests: [{ name: "runtime-class-nvidia", contents: JSON.stringify(runtimeClass) }] },
      },
      reason: "pods with an NVIDIA GPU use NVIDIA's container runtime",
    },
    ...gpuNodes(facts, mappings, vendor).map(
      ({ name }): MachineRequirement => ({
        nodes: { name },
        patch: {
          machine: {
            kernel: {
              modules: ["nvidia", "nvidia_uvm", "nvidia_drm", "nvidia_modeset"].map((module) => ({ name: module })),
            },
            sysctls: { "net.core.bpf_jit_harden": "1" },
            nodeLabels: { [gpuLabel]: "true" },
          },
        },
        reason: "the node has an NVIDIA GPU",
      }),
    ),
  ],
});
