/** The sites of the days with bystanders, as edits of the usual cluster. Together, they have each kind of shared object. */
import type { Edit } from "../steps.ts";

export const routerHost = "10.0.0.1";

const router = { host: routerHost, hostKey: "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIHk", interface: "eth1" };

const dataDisk: Edit = { set: "nodes.dataDisksGiB", to: [10] };

export const sites = {
  "a VLAN with a router": [
    { file: "shared", set: "sdn", to: null },
    { file: "shared", set: "routers.vyos01", to: router },
    { file: "shared", set: "routers.vyos01.dhcp", to: { first: 200, last: 249, nameServers: [routerHost] } },
    { set: "network", to: { mode: "vlan", router: "vyos01" } },
    dataDisk,
  ],
  "a VNet with high availability": [{ set: "nodes.ha", to: true }, dataDisk],
  "a downstream cluster": [
    { set: "controlPlanes", to: { count: 1 } },
    { set: "workers", to: {} },
    { file: "shared", set: "releases.candidate.extensions", to: ["siderolabs/qemu-guest-agent"] },
    { set: "addons", to: { "cert-manager": true, "cluster-api-operator": true, sveltos: true } },
    { set: "downstream.proxmox", to: { url: "https://pve01.example.net:8006" } },
    { set: "downstream.clusters.media", to: { id: 1, workers: 1 } },
  ],
} satisfies Record<string, Edit[]>;

export type SiteName = keyof typeof sites;
