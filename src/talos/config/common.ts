/** Patches for every Talos machine, both in clusters with their own stack and in downstream clusters. */
import type { ClusterConfig, SharedConfig } from "../../config/index.ts";
import type { AddressPlan } from "../../model/facts.ts";
import type { MachinePatch, MachineSection } from "./types.ts";

interface CommonSettings {
  addresses: AddressPlan;
  /** Pod and service ranges. @default those that Cluster API sets */
  ranges?: Pick<AddressPlan, "podSubnets" | "serviceSubnets">;
  /** Whether the network plugin is that of Talos or of another tool. @default false */
  hasOtherCni?: boolean;
  resolver: MachineSection["network"];
  /** @default those of Talos */
  ntpServers?: string[] | undefined;
  kubelet: MachineSection["kubelet"];
  registryMirrors: SharedConfig["registryMirrors"];
  registryCredentials?: ClusterConfig["machine"]["registryCredentials"];
}

/**
 * Returns the patches that all machines get (`base`), and those that only some clusters need. Add a new setting to
 * `optional`, and return undefined for clusters that do not use it: Cluster API replaces machines whose configuration
 * changes, even if only the text of a patch differs.
 */
export function commonPatches(settings: CommonSettings): { base: MachinePatch[]; optional: MachinePatch[] } {
  const { addresses, ranges, resolver, ntpServers, kubelet, registryMirrors, registryCredentials } = settings;
  return {
    base: [
      { machine: { network: resolver, ...(ntpServers && { time: { servers: ntpServers } }) } },
      // A loopback must not become the address of a node.
      { machine: { kubelet: { ...kubelet, nodeIP: { validSubnets: addresses.nodeSubnets.map(({ cidr }) => cidr) } } } },
      settings.hasOtherCni
        ? { cluster: { network: { ...ranges } } }
        : // Cilium replaces the CNI and kube-proxy.
          { cluster: { network: { cni: { name: "none" }, ...ranges }, proxy: { disabled: true } } },
    ],
    optional: [registriesPatch(registryMirrors, registryCredentials)].filter((patch) => patch !== undefined),
  };
}

export function registriesPatch(
  mirrors: SharedConfig["registryMirrors"],
  credentials: ClusterConfig["machine"]["registryCredentials"] = {},
): MachinePatch | undefined {
  const names = Object.keys(mirrors).sort();
  const registries = Object.keys(credentials).sort();
  if (names.length + registries.length === 0) return undefined;
  return {
    machine: {
      registries: {
        ...(names.length > 0
          ? { mirrors: Object.fromEntries(names.map((name) => [name, mirrorOf(mirrors[name] ?? [])])) }
          : {}),
        ...(registries.length > 0
          ? { config: Object.fromEntries(registries.map((name) => [name, { auth: { ...credentials[name] } }])) }
          : {}),
      },
    },
  };
}

/**
 * Sets `overridePath` if a mirror's URL has a path after `/v2`, as in `https://harbor.example.net/v2/docker-hub`.
 * Containerd then no longer appends `/v2`, so it is added here to the registry's other mirrors.
 * Source: github.com/containerd/containerd, docs/hosts.md: `override_path`, which Talos sets for all mirrors of a
 * registry.
 */
function mirrorOf(endpoints: string[]): { endpoints: string[]; overridePath?: boolean } {
  if (!endpoints.some((url) => url.includes("/v2/"))) return { endpoints };
  return {
    endpoints: endpoints.map((url) => (url.includes("/v2") ? url : `${url.replace(/\/$/, "")}/v2`)),
    overridePath: true,
  };
}
