import { Applier } from "@muhlba91/pulumi-proxmoxve/sdn/applier.js";
import { Subnet } from "@muhlba91/pulumi-proxmoxve/sdn/subnet.js";
import { Vnet } from "@muhlba91/pulumi-proxmoxve/sdn/vnet.js";
import type * as pulumi from "@pulumi/pulumi";
import type { SharedConfig } from "../../config/index.ts";
import { sha256 } from "../../io/checksums.ts";

/**
 * Creates the VNets that belong to no cluster. Each has its own finalizer, so that its deletion is applied.
 * @param zone resource that applies the zone
 */
export function otherVnets(
  sdn: NonNullable<SharedConfig["sdn"]>,
  zone: pulumi.Resource,
  opts: pulumi.CustomResourceOptions,
): void {
  // Proxmox VE applies one change at a time.
  let previous = zone;
  for (const [id, { vni, subnets, snat }] of Object.entries(sdn.vnets ?? {})) {
    const name = `vnet-${id}`;
    const finalizer = new Applier(`${name}-finalizer`, { onCreate: false }, { ...opts, dependsOn: previous });
    const vnet = new Vnet(
      name,
      { resourceId: id, zone: sdn.zone, tag: vni },
      { ...opts, dependsOn: finalizer, deleteBeforeReplace: true },
    );
    const made = subnets.map(
      (subnet) =>
        new Subnet(
          `${name}-${subnet.cidr.replaceAll(/[:/]/g, "-")}`,
          { vnet: id, ...subnet, snat },
          { ...opts, dependsOn: vnet, deleteBeforeReplace: true },
        ),
    );
    const replacementTrigger = sha256(JSON.stringify([sdn.zone, vni, subnets, snat]));
    previous = new Applier(
      `${name}-applier`,
      { onDestroy: false },
      { ...opts, dependsOn: [vnet, ...made], replacementTrigger },
    );
  }
}
