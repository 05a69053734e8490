import { z } from "zod";
import { defineAddon } from "../addons/addon.ts";
import { missingExtensions } from "../addons/extensions.ts";
import { gpuNodes, gpuWarnings } from "../addons/gpu-nodes.ts";
import { tolerationsOf } from "../addons/placement.ts";
import { chartVersionOf } from "../addons/versions/chart-version.ts";

const settings = z.strictObject({
  /**
   * PCI mappings of Intel GPUs. Nodes whose `gpu` override lists one of these mappings get the plugin. So do bare-metal
   * machines, and VMs with such a mapping in `pciDevices`, if the node's extensions include `siderolabs/i915` or
   * `siderolabs/xe`. The plugin tolerates these nodes' taints. @default all mappings
   */
  mappings: z.array(z.string().min(1)).min(1).optional(),
  /** Number of pods that can share a GPU. @default 1 */
  sharedBy: z.number().int().min(1).default(1),
});

const chart = {
  repository: "https://intel.github.io/helm-charts",
  name: "intel-device-plugins-operator",
  version: "0.37.3",
};
const drivers = ["siderolabs/i915", "siderolabs/xe"];
const gpuLabel = "intel.feature.node.kubernetes.io/gpu";
const vendor = { drivers, label: gpuLabel, countsRelease: true };

export default defineAddon({
  description: "makes Intel GPUs of the nodes available to pods",
  tested: "objects",
  sources: [
    "https://github.com/intel/helm-charts, intel-device-plugins-operator-0.36.0: charts/device-plugin-operator/values.yaml, crds/, README.md: needs cert-manager",
    "https://github.com/intel/helm-charts, intel-device-plugins-gpu-0.36.0: charts/gpu-device-plugin/templates/gpu.yaml: fields of GpuDevicePlugin",
    "https://github.com/intel/intel-device-plugins-for-kubernetes, README.md: newer plugins work with older Kubernetes",
  ],
  chart,
  // Plugins access devices of the host.
  namespace: { name: "intel-device-plugins", podSecurity: "privileged" },
  movable: true,
  settings,
  values: () => ({ manager: { devices: { gpu: true } } }),
  objects: (facts, { sharedBy, mappings }) => [
    {
      apiVersion: "deviceplugin.intel.com/v1",
      kind: "GpuDevicePlugin",
      metadata: { name: "gpu" },
      spec: {
        image: `intel/intel-gpu-plugin:${chartVersionOf("intel-device-plugins", chart, facts)}`,
        sharedDevNum: sharedBy,
        logLevel: 2,
        enableMonitoring: true,
        nodeSelector: { [gpuLabel]: "true" },
        tolerations: tolerationsOf(gpuNodes(facts, mappings, vendor)),
      },
    },
  ],
  needs: (facts, { mappings }) => [
    { capability: "crd:cert-manager.io" },
    ...missingExtensions(facts, [drivers], gpuNodes(facts, mappings, vendor)),
  ],
  warnings: (facts, { mappings }, platform) => gpuWarnings(facts, mappings, vendor, platform),
  classes: () => [{ kind: "DeviceResource", name: "gpu.intel.com" }],
  provides: () => ["crd:deviceplugin.intel.com"],
  definitions: {
    "deviceplugin.intel.com/v1": {
      clusterWide: `DlbDevicePlugin DsaDevicePlugin FpgaDevicePlugin GpuDevicePlugin IaaDevicePlugin NpuDevicePlugin
        QatDevicePlugin SgxDevicePlugin`.split(/\s+/),
    },
  },
  workloads: () => [{ kind: "Deployment", name: "inteldeviceplugins-controller-manager" }],
  // Sets the label that node feature discovery would set.
  machine: (facts, { mappings }) =>
    gpuNodes(facts, mappings, vendor).map(({ name }) => ({
      nodes: { name },
      patch: { machine: { nodeLabels: { [gpuLabel]: "true" } } },
      reason: "the node has an Intel GPU",
    })),
});
