import type * as pulumi from "@pulumi/pulumi";
import { hasSnat } from "../../../components/network/sdn.ts";
import type { SdnResources } from "../../../components/network/sdn-resources.ts";
import type { SharedConfig } from "../../config/index.ts";
import { sha256 } from "../../util/checksums.ts";

export function vnetResourceName(id: string): string {
  return `vnet-${id}`;
}

/**
 * Creates the VNets that belong to no cluster. Each has its own "finalizer", a resource that applies the pending SDN
 * change after the VNet is deleted.
 * @param zone resource that applies the zone
 */
export function otherVnets(
  sdn: NonNullable<SharedConfig["sdn"]>,
  resources: SdnResources,
  zone: pulumi.Resource,
  opts: pulumi.CustomResourceOptions,
): void {
  // Make each VNet depend on the previous one, because Proxmox VE applies one change at a time.
  let previous = zone;
  for (const [id, { vni, subnets, snat }] of Object.entries(sdn.vnets ?? {})) {
    const name = vnetResourceName(id);
    const finalizer = resources.finalizer(`${name}-finalizer`, {}, { ...opts, dependsOn: previous });
    const vnet = resources.vnet(
      name,
      { resourceId: id, zone: sdn.zone, tag: vni },
      { ...opts, dependsOn: finalizer, deleteBeforeReplace: true },
    );
    const made = subnets.map((subnet) =>
      resources.subnet(
        `${name}-${subnet.cidr.replaceAll(/[:/]/g, "-")}`,
        { vnet: id, ...subnet, snat: hasSnat(snat, subnet.cidr) },
        { ...opts, dependsOn: vnet },
      ),
    );
    const hash = sha256(JSON.stringify([sdn.zone, vni, subnets, snat]));
    const applier = resources.applier(
      `${name}-applier`,
      {},
      { hash, object: name },
      { ...opts, dependsOn: [vnet, ...made] },
    );
    previous = resources.bridge(`${name}-bridge`, { zone: sdn.zone, vnet: id, hash }, applier, opts);
  }
}
