/**
 * The Talos resources that Orrery reads, with the fields that it uses. Responses are not validated against these types.
 * Source: github.com/siderolabs/talos, pkg/machinery/resources.
 */
import type { MetalNode } from "../../config/index.ts";

export interface Disk extends Partial<Record<"model" | "serial" | "wwid" | "bus_path" | "transport", string>> {
  dev_path: string;
  /** In bytes. */
  size: number;
  rotational?: boolean;
  readonly?: boolean;
  cdrom?: boolean;
  symlinks?: string[];
  /** Names of the disks below a RAID or a logical volume. */
  secondary_disks?: string[];
}

interface LinkStatus {
  index?: number;
  /** Parent of a VLAN. */
  linkIndex?: number;
  /** Bond of a port. */
  masterIndex?: number;
  /** `ether`, `loopback`, ... */
  type?: string;
  kind: string;
  alias?: string;
  altNames?: string[];
  hardwareAddr: string;
  permanentAddr?: string;
  mtu: number;
  vlan?: { vlanID: number };
  bondMaster?: { mode: NonNullable<MetalNode["bond"]>["mode"] };
}

export interface AddressStatus {
  address: string;
  linkName: string;
  scope?: string;
  flags?: string;
}

export interface RouteStatus {
  /** Empty for a default route. */
  dst: string;
  family?: string;
  gateway: string;
  outLinkName: string;
  priority: number;
  protocol?: string;
  table: string;
}

/** The `spec` of each resource, by its name for `talosctl get`. */
export interface TalosSpecs {
  addresses: AddressStatus;
  blockdevices: { type: string; parent?: string };
  cmdline: { cmdline: string };
  discoveredvolumes: {
    dev_path: string;
    parent_dev_path?: string;
    name?: string;
    label?: string;
    partition_label?: string;
    partition_index?: number;
    size: number;
    offset?: number;
  };
  disks: Disk;
  etcdmembershipstatus: { phase: string; memberID?: string; error?: string };
  extensions: { metadata: { name: string; version: string; extraInfo?: string } };
  links: LinkStatus;
  machineconfig: string;
  machinestatus: { stage?: string; status?: { ready?: boolean; unmetConditions?: { name: string; reason: string }[] } };
  manifests: unknown;
  /** In KiB. */
  memorystats: { total: number };
  mountstatus: unknown;
  nodename: { nodename: string };
  operatorspecs: { operator: string; linkName: string };
  /** IDs in hexadecimal, such as `0x03` and `0x8086`. */
  pcidevices: { class_id: string; vendor_id: string; product_id: string };
  platformmetadata: { platform?: string };
  processors: { manufacturer?: string };
  resolvers: { dnsServers?: string[] };
  routes: RouteStatus;
  securitystate: { secureBoot?: boolean; bootedWithUKI?: boolean };
  staticpods: { metadata?: { annotations?: Record<string, string> } };
  systemdisk: { diskID: string; devPath: string };
  systeminformation: { uuid?: string; manufacturer?: string; productName?: string };
  timeservers: { timeServers?: string[] };
  timestatus: { synced?: boolean };
  version: { version: string };
  volumestatus: {
    phase?: string;
    errorMessage?: string;
    location?: string;
    parentLocation?: string;
    mountSpec?: { targetPath?: string };
  };
}

export type TalosType = keyof TalosSpecs;

export interface TalosResource<Type extends TalosType> {
  metadata: { id: string; owner?: string; created?: string; updated?: string };
  spec: TalosSpecs[Type];
}

/** Parses the output of `talosctl get`, which contains one object after another instead of a list. */
export function parseResources<Type extends TalosType>(text: string): TalosResource<Type>[] {
  return text
    .split(/^(?={)/m)
    .filter((part) => part.trim() !== "")
    .map((part) => JSON.parse(part));
}
