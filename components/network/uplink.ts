import type * as pulumi from "@pulumi/pulumi";

/** Router configuration as text. If there's nothing to configure, the text says so. */
export interface RouterConfiguration {
  /** Commands for VyOS in configuration mode; for version 1.4, unless the cluster has a router with another version. */
  vyos: string;
  /** FRR configuration; in mode `sdn` it is for `/etc/frr/frr.conf.local` on the Proxmox hosts. */
  frr: string;
  /** Shell script to run on each Proxmox host. It includes the configuration in `frr`. Only in mode `sdn`. */
  hosts?: string;
}

/** The resources that connect the network of a cluster with the rest of the site. */
export interface Uplink {
  /** Resources that must exist before the cluster's VMs are created. */
  ready: pulumi.Resource[];
  /** Resources that must exist before machines of managed clusters are created. */
  managedReady: pulumi.Resource[];
  /** The configuration that users apply themselves. */
  configuration: RouterConfiguration;
}

export const noUplink: Uplink = { ready: [], managedReady: [], configuration: { vyos: "", frr: "" } };
