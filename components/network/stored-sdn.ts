/**
 * Reads the SDN objects of a stack from its state, whether Orrery has created them through the REST API or with
 * Pulumi's Proxmox VE provider.
 */
import { settingsIn } from "../../src/model/api-settings.ts";
import { types } from "../../src/model/resource-types.ts";
import type { StoredResources } from "../../src/model/stored-resources.ts";
import type { SdnObject } from "./sdn-objects.ts";

export interface StoredSdn {
  controller?: { id: string; urn: string; asn: number; peers: string[] };
  zone?: SdnObject;
  /** The VNets, by the names of their Pulumi resources. */
  vnets: Map<string, SdnObject>;
  subnets: { vnet: string; cidr: string }[];
}

export function storedSdn(state: StoredResources): StoredSdn {
  const stored: StoredSdn = { vnets: new Map(), subnets: [] };
  for (const { urn, name, type, outputs } of state) {
    const object = objectOf(type, outputs);
    if (object?.kind === "zone") stored.zone = object;
    if (object?.kind === "vnet") stored.vnets.set(name, object);
    if (type === types.subnet) stored.subnets.push({ vnet: String(outputs.vnet), cidr: String(outputs.cidr) });
    if (type === types.sdnController && name === "sdn-controller") {
      const { sdnControllerEvpnId: id, asn, peers = [] } = outputs;
      stored.controller = { id: String(id), urn, asn: Number(asn), peers: peers as string[] };
    }
  }
  return stored;
}

function objectOf(type: string, outputs: Record<string, unknown>): SdnObject | undefined {
  const [id, text] = [String(outputs.resourceId), (key: string) => outputs[key]?.toString()];
  if (type === types.vnet) return { kind: "vnet", id, values: { zone: text("zone"), tag: text("tag") } };
  if (type !== types.sdnZone) return settingsIn<SdnObject>(outputs);
  const values = { controller: text("controller"), "vrf-vxlan": text("vrfVxlan"), nodes: text("nodes") };
  return { kind: "zone", id, values };
}
