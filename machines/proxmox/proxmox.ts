/** VMs on Proxmox VE. */
import { createRequire } from "node:module";
import type { ClusterApiMachines, OwnMachines } from "../infrastructure.ts";
import { proxmoxObjects, proxmoxProblems } from "./cluster-api.ts";

const require = createRequire(import.meta.url);

/** Device name of the disk scsi0. */
const installDisk = "/dev/sda";

export const proxmox: { own: OwnMachines; clusterApi: ClusterApiMachines } = {
  own: {
    describe: ({ vm }, { platform, kernelArguments }) => ({
      installDisk,
      // Images for nocloud boot with `net.ifnames=0`; otherwise the first interface on q35 is called ens18.
      networkInterface: platform === "nocloud" || kernelArguments.includes("net.ifnames=0") ? "eth0" : "ens18",
      labels: vm ? topology(vm.host) : {},
    }),
    // Plans do not need the provider's SDK.
    create: (...args) => (require("./vm.ts") as typeof import("./vm.ts")).createVm(...args),
  },
  clusterApi: {
    installDisk,
    selfManaged: true,
    requiredSettings: "url and tokenId",
    objects: proxmoxObjects,
    deployed: (at) => ({
      ProxmoxMachineTemplate: {
        vlanId: Number(at("template", "spec", "network", "networkDevices", 0, "vlan")) || undefined,
        templateTag: at("template", "spec", "templateSelector", "matchTags", 0),
      },
      ProxmoxCluster: {
        vip: at("controlPlaneEndpoint", "host"),
        gateway: at("ipv4Config", "gateway"),
        infrastructure: "proxmox",
      },
    }),
    problems: proxmoxProblems,
  },
};

/** A Proxmox cluster is a region, and its hosts are zones, so that replicas are spread over the hosts. */
function topology(host: string): Record<string, string> {
  return { "topology.kubernetes.io/region": "proxmox", "topology.kubernetes.io/zone": host };
}
