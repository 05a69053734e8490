/** Stack files with the management cluster `sol` and its downstream cluster `media`, which has two machines. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { stringify } from "yaml";
import { readStackFiles } from "../../../../config/load.ts";
import { planCluster } from "../../../../stacks/plan/plan.ts";
import type { Target } from "../../proxmox/support/target.ts";
import { sol } from "../../servers/example.ts";
import type { Description } from "./driver.ts";

/** The default of `downstream.network.gateway`. */
export const gateway = "10.10.40.1";

export const repositoryUrl = "https://git.example.net/clusters.git";

const argocd = { settings: { repository: { url: repositoryUrl } } };

const cilium = {
  settings: { gatewayApi: false, hubble: false },
  values: { l7Proxy: false, envoy: { enabled: false }, operator: { replicas: 1 } },
};

/** @param proxmox settings for `downstream.proxmox` */
export function writeSite(folder: string, target: Target, driver: Description, proxmox: object): void {
  const { hosts, imageStorage, diskStorage, pool, id, bridge } = target;
  const { dnsServers, ntpServers, registryMirrors, patches } = driver.machine;
  const storages = {
    [imageStorage.name]: { shared: imageStorage.shared, content: ["iso", "images"] },
    [diskStorage.name]: { shared: diskStorage.shared, content: ["iso", "images"] },
  };
  const { talos, cilium: version } = sol.facts.release;
  const release = { talos, cilium: version, kubernetes: driver.kubernetes[0], image: { source: "factory" } };
  const shared = {
    proxmox: {
      ...{ hosts: { [hosts[0]]: {} }, storages, pool },
      ...{ imageStorage: imageStorage.name, diskStorage: diskStorage.name },
    },
    ...{ dns: { servers: dnsServers }, ntpServers, registryMirrors },
    releases: { stable: { ...release, kubernetes: driver.kubernetes[1] }, media: release },
  };
  const media = { id: 1, release: "media", workers: 1, cores: 2, memoryMiB: 2048, diskGiB: 10, patches };
  const cluster = {
    ...{ id, release: "stable", network: { mode: "vlan" }, controlPlanes: { count: 1 }, workers: {} },
    addons: {
      "cert-manager": { settings: { gatewayApi: false } },
      "cluster-api-operator": true,
      sveltos: true,
      argocd,
      cilium,
      "gateway-api": false,
    },
    downstream: {
      ...{ network: { bridge }, proxmox, kubeRoute: "none", clusters: { media } },
      addons: { cilium, "gateway-api": false, "cert-manager": false, "external-secrets": false },
    },
  };
  writeFileSync(join(folder, "Pulumi.shared.yaml"), stringify({ config: { "orrery:shared": shared } }));
  writeFileSync(join(folder, "Pulumi.sol.yaml"), stringify({ config: { "orrery:cluster": cluster } }));
}

export function planOf(folder: string) {
  const plan = planCluster("sol", readStackFiles(folder));
  const downstream = plan.downstream ?? assert.fail();
  return { ...plan, downstream, media: downstream.clusters[0] ?? assert.fail() };
}
