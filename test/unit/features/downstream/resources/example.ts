import { downstreamSchema } from "../../../../../src/config/downstream.ts";
import { releaseSchema } from "../../../../../src/config/shared.ts";
import type { DownstreamCluster } from "../../../../../src/features/downstream/plan/downstream-cluster.ts";
import { planDownstreamAddresses } from "../../../../../src/features/downstream/plan/network/downstream.ts";

/** Settings from the examples: `media` on Proxmox, and `dev` with an autoscaler on Harvester. */
export const downstreamSettings = {
  clusters: {
    media: { id: 1, labels: { cni: "cilium" } },
    dev: { id: 2, infrastructure: "harvester", workers: { min: 1, max: 3 } },
  },
  proxmox: { url: "https://pve01.example.net:8006" },
  harvester: {
    server: "https://harvester.example.net:6443",
    network: "default/vlan40",
    images: { stable: "default/talos-v1.11.5" },
    sshKeyPair: "default/unused",
  },
};

/** Returns the plan input for one of the two clusters, with changes. */
export function exampleCluster(
  name: "media" | "dev",
  changes: Record<string, unknown> = {},
  release: Record<string, unknown> = {},
): DownstreamCluster {
  const clusters = { ...downstreamSettings.clusters, [name]: { ...downstreamSettings.clusters[name], ...changes } };
  const downstream = downstreamSchema.parse({ ...downstreamSettings, clusters });
  const config = downstream.clusters[name];
  const addresses = planDownstreamAddresses(downstream).plans[name];
  if (!config || !addresses) throw new Error(`there is no ${name}`);
  return {
    name,
    config,
    release: releaseSchema.parse({
      talos: "v1.11.5",
      kubernetes: "1.31.4",
      cilium: "1.18.4",
      image: { source: "factory" },
      ...release,
    }),
    releaseName: "stable",
    installer:
      "factory.talos.dev/nocloud-installer/376567988ad370138ad8b2698212367b8edcb69b5fd68c80be1f2ec7d603b4ba:v1.11.5",
    templateTags: ["orrery-template", "v1.11.5-376567988ad3"],
    addresses,
    managementId: 101,
    hosts: ["pve01", "pve02", "pve03"],
    storage: "rbd-vm",
    dnsServers: ["1.1.1.1"],
    ntpServers: ["time.cloudflare.com"],
    registryMirrors: {},
    selection: { labels: {}, annotations: { "orrery/id": String(config.id) } },
    requirements: [],
    downstream,
  };
}
