/** A management cluster on an ordinary LAN, whose hosts only have local disks. */
export const lan = { vlanId: false, nodeSubnet: "192.168.7.0/24", gateway: "192.168.7.1", announcements: "l2" };

export const ownRanges = {
  vip: "192.168.7.100",
  nodeRange: "192.168.7.101-192.168.7.140",
  loadBalancerRanges: ["192.168.7.200-192.168.7.209"],
};

export function homeShared(hosts: object = { pve1: {} }) {
  const storages = { local: { content: ["iso"] }, "local-lvm": { content: ["images"] } };
  const versions = { talos: "v1.14.1", kubernetes: "1.35.12", cilium: "1.20.5", gatewayApi: "1.6.1" };
  return {
    proxmox: { hosts, storages, imageStorage: "local", diskStorage: "local-lvm" },
    releases: { stable: { ...versions, image: { source: "factory" }, extensions: ["siderolabs/qemu-guest-agent"] } },
  };
}

export function homeCluster(media: object, downstream: object = {}) {
  return {
    id: 50,
    release: "stable",
    network: {
      mode: "external",
      nodeSubnets: [lan.nodeSubnet],
      gateways: [lan.gateway],
      vip: "192.168.7.10",
      podSubnets: ["10.244.0.0/16"],
      serviceSubnets: ["10.96.0.0/16"],
    },
    controlPlanes: { count: 1 },
    workers: {},
    addons: { "cert-manager": true, "cluster-api-operator": true, sveltos: true, crossplane: true },
    downstream: {
      proxmox: { url: "https://pve.example.net:8006", pool: "downstream" },
      clusters: { media: { id: 1, ...media } },
      ...downstream,
    },
  };
}
