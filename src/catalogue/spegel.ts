import { z } from "zod";
import { type ClusterFacts, defineAddon, secretPlaceholder } from "../addons/addon.ts";
import { forbiddenPathProblems } from "../addons/url-paths.ts";
import { compareVersions, minorNumber } from "../config/compatibility.ts";
import { containerdPatch } from "../talos/config/containerd.ts";

const settings = z.strictObject({
  /**
   * Registries whose images nodes share: `https://docker.io`. Any pod
   * [can run these images](../patches.md#private-registries), even private ones. After you change a registry's
   * credentials, restart Spegel's pods. @default all for which the nodes have no credentials
   */
  registries: z.array(z.url({ protocol: /^https?$/ })).default([]),
  /**
   * Makes nodes use a password to fetch images from each other, and disables the debug page. A change restarts Spegel.
   * @default true for a new installation, unless `acceptRisks` has `spegel-shares-images`
   */
  login: z.boolean().optional(),
});

export const loginSecret = "spegel-login";

/**
 * Paths of the chart values that enable the login. They include the switch for the debug page, which has no login and
 * lists the images of its node.
 */
export const loginValues = ["basicAuthSecretName", "spegel.debugWebEnabled"];

export function isIpv6First({ addresses }: ClusterFacts): boolean {
  return addresses.nodeSubnets[0]?.family === "ipv6";
}

/**
 * Returns whether containerd must get a single mirror address (target) for Spegel. Spegel only puts brackets around the
 * IPv6 address of its first target (main.go, configurationCommand). The chart has a single target with
 * `trafficDistribution: PreferSameNode`, which Kubernetes accepts from 1.34 on.
 */
function hasOneTarget(facts: ClusterFacts): boolean {
  return isIpv6First(facts) && minorNumber(facts.release.kubernetes) >= 34;
}

export default defineAddon({
  description: "allows nodes to fetch images from each other instead of a registry",
  tested: "pods",
  sources: [
    "https://github.com/spegel-org/spegel, v0.7.4: charts/spegel/values.yaml, templates/daemonset.yaml",
    "https://github.com/spegel-org/spegel, v0.7.4: main.go, pkg/oci/containerd.go, pkg/registry/registry.go: containerd and the peers send the login",
    "https://github.com/spegel-org/spegel, v0.8.0: pkg/oci/containerd/containerd.go, Validate: version of containerd",
    "https://github.com/siderolabs/talos, v1.12.7 and v1.12.8: pkg/machinery/constants/constants.go: version of containerd",
    "https://spegel.dev/docs/getting-started/: chart in oci://ghcr.io/spegel-org/helm-charts",
    "https://github.com/cilium/cilium, v1.19.5: pkg/loadbalancer/reflectors/k8s.go, upsertHostPort: host ports",
    "https://docs.siderolabs.com/kubernetes-guides/advanced-guides/spegel: unpacked layers are kept, namespace is privileged",
    "https://github.com/siderolabs/talos, v1.11.5: internal/app/machined/pkg/controllers/files/cri_registry_config.go: folder of registry hosts",
  ],
  chart: { repository: "oci://ghcr.io/spegel-org/helm-charts", name: "spegel", version: "0.7.4" },
  breakingVersions: [
    {
      versions: ">=0.8",
      effect: "its pods crash, because they need containerd 2.2",
      hint: "upgrade Talos to v1.12.8 or later",
      when: (_, { talos }) => compareVersions(talos, "1.12.8") < 0,
    },
  ],
  // Reads containerd's content and writes its registry configuration on every node.
  namespace: { name: "spegel", podSecurity: "privileged" },
  movable: true,
  settings,
  warnings: ({ nodes }) =>
    nodes.length === 1 ? ["its pod does not become ready without a second node; add one, or disable the add-on"] : [],
  hazards: (_, { registries }) =>
    registries.flatMap((url, index) => forbiddenPathProblems(`registries[${index}]`, url, "Spegel")),
  // The chart already sets the priority system-node-critical, requests and tolerations for all nodes.
  values: (facts, { registries }) => ({
    basicAuthSecretName: loginSecret,
    spegel: {
      debugWebEnabled: false,
      // Registry folder that Talos configures for containerd; the chart's default is read-only.
      containerdRegistryConfigPath: "/etc/cri/conf.d/hosts",
      mirroredRegistries: registries,
      // Keeps the mirrors of listed registries; plan/spegel-mirrors.ts completes the list.
      prependExisting: true,
    },
    // Cilium ignores host ports in the range of node ports, where the chart's default is.
    service: { registry: hasOneTarget(facts) ? { usePreferSameNodeTrafficDistribution: true } : { hostPort: 20_020 } },
    // The chart limits memory to 128 MiB. CPU has no limit, so that layers are transferred at full speed.
    resources: { requests: { cpu: "20m" } },
  }),
  // When a pod starts, it reads the login, and writes it into containerd's mirror configuration as a header.
  secrets: () => [
    {
      configKey: "spegelPassword",
      description: "password with which the nodes fetch images from each other",
      name: loginSecret,
      namespace: "spegel",
      keys: { username: "spegel", password: secretPlaceholder },
      random: "hex32",
    },
  ],
  // By default, Cilium ignores `trafficDistribution`, and layers would pass through a third node.
  valuesOfOthers: (facts) => ({ cilium: hasOneTarget(facts) ? { loadBalancer: { serviceTopology: true } } : {} }),
  // Only downstream clusters and the nodes under the stack file's `kept` need this patch. Orrery already applies it to
  // all other nodes.
  machine: ({ clusterApi, nodes }) =>
    (clusterApi ? ["all" as const] : nodes.flatMap(({ name, isKept }) => (isKept ? { name } : []))).map((target) => ({
      nodes: target,
      patch: { ...containerdPatch() },
      reason: "containerd keeps layers for other nodes",
    })),
  workloads: () => [{ kind: "DaemonSet", name: "spegel" }],
});
