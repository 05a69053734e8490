import { z } from "zod";
import { containerdPatch } from "../../machines/config/containerd.ts";
import { defineAddon } from "../addon.ts";
import { forbiddenPathProblems } from "../url-paths.ts";

const settings = z.strictObject({
  /** Registries whose images nodes share: `https://docker.io`. @default all */
  registries: z.array(z.url({ protocol: /^https?$/ })).default([]),
});

export default defineAddon({
  description: "allows nodes to fetch images from each other instead of a registry",
  tested: "objects",
  sources: [
    "https://github.com/spegel-org/spegel, v0.7.4: charts/spegel/values.yaml, templates/daemonset.yaml",
    "https://spegel.dev/docs/getting-started/: chart in oci://ghcr.io/spegel-org/helm-charts",
    "https://github.com/cilium/cilium, v1.19.5: pkg/loadbalancer/reflectors/k8s.go, upsertHostPort: host ports",
    "https://docs.siderolabs.com/kubernetes-guides/advanced-guides/spegel: unpacked layers are kept, namespace is privileged",
    "https://github.com/siderolabs/talos, v1.11.5: internal/app/machined/pkg/controllers/files/cri_registry_config.go: folder of registry hosts",
  ],
  chart: { repository: "oci://ghcr.io/spegel-org/helm-charts", name: "spegel", version: "0.7.4" },
  // Reads containerd's content and writes its registry configuration on every node.
  namespace: { name: "spegel", podSecurity: "privileged" },
  movable: true,
  settings,
  // If a node's first address is IPv6, only the host port works: for the node port, this version omits the brackets
  // around the address (main.go, configurationCommand). The chart already sets the priority system-node-critical,
  // requests and tolerations for all nodes.
  hazards: (_, { registries }) =>
    registries.flatMap((url, index) => forbiddenPathProblems(`registries[${index}]`, url, "Spegel")),
  values: (_, { registries }) => ({
    spegel: {
      // Registry folder that Talos configures for containerd; the chart's default is read-only.
      containerdRegistryConfigPath: "/etc/cri/conf.d/hosts",
      mirroredRegistries: registries,
      // Keeps mirrors from the machine configuration as a fallback.
      prependExisting: true,
    },
    // Cilium ignores host ports in the range of node ports, where the chart's default is.
    service: { registry: { hostPort: 20_020 } },
    // The chart limits memory to 128 MiB. CPU has no limit, so that layers are transferred at full speed.
    resources: { requests: { cpu: "20m" } },
  }),
  // Other nodes of own clusters always keep packed layers.
  machine: ({ clusterApi, nodes }) =>
    (clusterApi ? ["all" as const] : nodes.flatMap(({ name, isKept }) => (isKept ? { name } : []))).map((target) => ({
      nodes: target,
      patch: { ...containerdPatch() },
      reason: "containerd keeps layers for other nodes",
    })),
  workloads: () => [{ kind: "DaemonSet", name: "spegel" }],
});
