/** VMs that Cluster API creates on Proxmox VE. */
import { installDisk } from "../../../proxmox/proxmox.ts";
import { controlPlaneHostname, proxmoxCredentials, proxmoxObjects, proxmoxProblems } from "./cluster-api.ts";
import type { ClusterApiMachines } from "./infrastructure.ts";

export const proxmox: ClusterApiMachines = {
  installDisk,
  selfManaged: true,
  controlPlaneHostname,
  requiredSettings: "url and tokenId",
  objects: proxmoxObjects,
  credentials: proxmoxCredentials,
  deployed: (at) => ({
    ProxmoxMachineTemplate: {
      vlanId: Number(at("template", "spec", "network", "networkDevices", 0, "vlan")) || false,
      templateTag: at("template", "spec", "templateSelector", "matchTags", 0),
      image: at("template", "spec", "templateSelector", "matchTags", 1),
    },
    ProxmoxCluster: {
      vip: at("controlPlaneEndpoint", "host"),
      nodes: at("ipv4Config", "addresses", 0),
      gateway: at("ipv4Config", "gateway"),
      infrastructure: "proxmox",
    },
  }),
  problems: proxmoxProblems,
};
