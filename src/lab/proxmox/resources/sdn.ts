import { z } from "zod";
import { contains, parseRange } from "../../../model/ranges.ts";
import { isUnknown, type Properties, withoutNotes } from "../../protocol/properties.ts";
import type { CheckFailure, ResourceType } from "../../protocol/provider.ts";
import { withSome } from "../../schema/check-inputs.ts";
import type { DataCenter } from "../datacenter.ts";
import { rejected } from "../errors.ts";
import { applySdn, createSdn, deleteSdn, readSdn, sdnId, updateSdn } from "../sdn.ts";
import type { SdnObject } from "../state.ts";
import { type Definition, define } from "./define.ts";

const id = z.string().regex(sdnId, "2 to 8 letters and digits, starting with a letter");
const vni = z.int().min(1).max(16_777_215);

interface SdnResource extends Pick<Definition, "token" | "type" | "validate" | "replaces"> {
  kind: SdnObject["kind"];
}

export function sdnResources(dataCenter: DataCenter): [string, ResourceType][] {
  const resources: SdnResource[] = [
    {
      token: "proxmoxve:sdn/controller/evpn:Evpn",
      kind: "controller",
      type: withSome({ sdnControllerEvpnId: id, asn: z.int().min(1).max(4_294_967_295) }),
      validate: (inputs) =>
        inputs.peers === undefined && inputs.fabric === undefined
          ? [{ property: "peers", reason: "one of peers and fabric must be set" }]
          : [],
      replaces: ["sdnControllerEvpnId"],
    },
    {
      token: "proxmoxve:sdn/zone/evpn:Evpn",
      kind: "zone",
      type: withSome({
        resourceId: id,
        mtu: z.int().min(1280).max(65_520),
        vrfVxlan: vni,
        rtImport: z.string().regex(/^\d+:\d+$/, "<ASN>:<number>"),
      }),
      // An empty list of nodes makes the provider return an inconsistent result.
      validate: ({ nodes }) =>
        Array.isArray(nodes) && nodes.length === 0
          ? [{ property: "nodes", reason: "must name nodes or be left out" }]
          : [],
      replaces: ["resourceId"],
    },
    {
      token: "proxmoxve:sdn/vnet:Vnet",
      kind: "vnet",
      type: withSome({ resourceId: id, tag: vni, alias: z.string().max(256) }),
      replaces: ["resourceId"],
    },
    {
      token: "proxmoxve:sdn/subnet:Subnet",
      kind: "subnet",
      type: withSome({ cidr: z.union([z.cidrv4(), z.cidrv6()]) }),
      validate: gatewayInside,
      // The provider replaces a subnet for every change, because its ID is computed. Pulumi creates the new one first.
      // Source: github.com/bpg/terraform-provider-proxmox, v0.112.0: fwprovider/cluster/sdn/subnet/resource.go.
      replaces: ["cidr", "gateway", "snat", "vnet"],
    },
  ];
  return [...resources.map((resource) => sdnResource(dataCenter, resource)), applier(dataCenter)];
}

function sdnResource(dataCenter: DataCenter, { kind, ...definition }: SdnResource): [string, ResourceType] {
  return define({
    ...definition,
    async create(inputs) {
      const id = inputs.resourceId ?? inputs.sdnControllerEvpnId ?? subnetId(dataCenter, inputs);
      await createSdn(dataCenter, { kind, id, config: withoutNotes(inputs) });
      await readSdn(dataCenter, kind, id);
      return { id, outputs: withoutNotes(inputs) };
    },
    async read(id, { vnet }) {
      // An import of a subnet has the ID `<vnet>/<subnet>`.
      const object = await readSdn(dataCenter, kind, id.replace(/^.*\//, ""));
      // Source: github.com/proxmox/pve-network, src/PVE/API2/Network/SDN/Subnets.pm (`read`). A deletion has no such check.
      if (object && vnet !== undefined && object.config.vnet !== vnet) throw rejected({ vnet: "wrong vnet" });
      return object && { id: object.id, inputs: { ...object.config, __defaults: [] }, outputs: object.config };
    },
    async update(id, _olds, _outputs, news) {
      await updateSdn(dataCenter, kind, id, withoutNotes(news));
      await readSdn(dataCenter, kind, id);
      return withoutNotes(news);
    },
    delete: (id) => deleteSdn(dataCenter, kind, id),
  });
}

/** Returns the ID of a subnet: `evpnz1-10.101.0.0-24`. */
function subnetId(dataCenter: DataCenter, inputs: Properties): string {
  const zone = dataCenter.state.sdn.wanted[`vnet/${inputs.vnet}`]?.config.zone;
  return `${zone ?? ""}-${inputs.cidr.replace("/", "-")}`;
}

function gatewayInside(inputs: Properties): CheckFailure[] {
  const { cidr, gateway } = inputs;
  if (gateway === undefined || isUnknown(gateway) || isUnknown(cidr)) return [];
  return contains(parseRange(cidr), parseRange(gateway))
    ? []
    : [{ property: "gateway", reason: `gateway ${gateway} is not within the subnet ${cidr}` }];
}

/** Only applies the configuration when it is created and deleted, not when the network changes. */
function applier(dataCenter: DataCenter): [string, ResourceType] {
  return define({
    token: "proxmoxve:sdn/applier:Applier",
    defaults: { onCreate: true, onDestroy: true },
    async create(inputs) {
      if (inputs.onCreate !== false) await applySdn(dataCenter);
      return { id: String(dataCenter.world.clock.nowMs), outputs: withoutNotes(inputs) };
    },
    read: async (id, inputs) => ({ id, outputs: withoutNotes(inputs) }),
    update: async (_id, _olds, _outputs, news) => withoutNotes(news),
    async delete(_id, inputs) {
      if (inputs.onDestroy !== false) await applySdn(dataCenter);
    },
  });
}
