/**
 * Reads the hardware and the network of a machine in maintenance mode, and changes nothing.
 * Source: github.com/siderolabs/talos, v1.14.1 and v1.15.0: pkg/machinery/resources, and `rules` in
 * internal/app/machined/pkg/system/services/machined.go. A container has no SMBIOS tables and no PCI devices.
 */
import { talosHas } from "../../config/talos-versions.ts";
import { missingCredential } from "../../model/credentials.ts";
import { LiveCluster } from "../clients/live-cluster.ts";
import type { TalosSpecs, TalosType } from "../clients/talos-resources.ts";
import type { NodeAddress, Talosctl } from "../clients/talosctl.ts";
import { type InstalledImage, imageOf } from "../observed/running-image.ts";
import { readDisks, type SeenDisk } from "../observed/storage/disk-contents.ts";
import { type NodeLink, nodeLinkOf } from "./node-link.ts";

export interface EmptyMachine {
  /** Address in maintenance mode. */
  address: string;
  talos: string;
  /** `amd64` or `arm64`. Undefined if its Talos doesn't report it. */
  architecture?: string;
  isContainer: boolean;
  model?: string;
  /** SMBIOS UUID; empty if it has none. */
  uuid: string;
  enforcesSecureBoot: boolean;
  /** Manufacturers, as the firmware names them. */
  processors: string[];
  /** Without the part that the kernel has reserved. Undefined if Talos has not measured it yet. */
  memoryMiB?: number;
  pciDevices: TalosSpecs["pcidevices"][];
  disks: SeenDisk[];
  /** The link that has `address`. */
  link: NodeLink;
  /** MAC addresses of all its NICs. */
  macAddresses: string[];
  nameServers: string[];
  timeServers: string[];
  /** The content of the image that it has booted. */
  image: Pick<InstalledImage, "extensions" | "overlay">;
}

/**
 * @param address an IPv4 address
 * @param client version of Talos whose `talosctl` is preferred
 * @throws ToolError if no machine in maintenance mode answers
 */
export async function readEmptyMachine(address: string, client: string): Promise<EmptyMachine> {
  const talosconfig = async () => missingCredential("talosconfig");
  const talosctl = await new LiveCluster({ name: "", talos: client, nodes: [], talosconfig }).talosctl();
  const at = { name: "the machine", address };
  const specs = async <Type extends TalosType>(type: Type) =>
    (await talosctl.listFromAny(at, type)).map(({ metadata, spec }) => Object.assign({}, spec, { id: metadata.id }));
  const { stage } = await talosctl.maintenanceStatus(at);
  if (stage !== "maintenance") throw new Error(`its stage is ${stage}`);
  const [[version], [system], [security], [memory], [resolvers], [time]] = await Promise.all([
    specs("version"),
    specs("systeminformation"),
    specs("securitystate"),
    specs("memorystats"),
    specs("resolvers"),
    specs("timeservers"),
  ]);
  if (!version || !security) throw new Error("Talos has not reported its version and its firmware yet");
  const [links, addresses, routes, processors, pciDevices, extensions] = await Promise.all([
    specs("links"),
    specs("addresses"),
    specs("routes"),
    specs("processors"),
    specs("pcidevices"),
    specs("extensions"),
  ]);
  if (!addresses.some((each) => each.address.startsWith(`${address}/`))) {
    throw new Error("it has another address, so it seems to be behind NAT");
  }
  return {
    address,
    talos: version.version,
    architecture: talosHas(version.version, "versionInMaintenance") ? await architectureOf(at, talosctl) : undefined,
    isContainer: await talosctl.isContainer(at),
    model: system?.productName,
    uuid: system?.uuid ?? "",
    enforcesSecureBoot: security.secureBoot === true,
    processors: processors.flatMap(({ manufacturer }) => manufacturer ?? []),
    memoryMiB: memory && memory.total / 1024,
    pciDevices,
    disks: await readDisks(at, talosctl),
    // Pass no operators: every machine in maintenance mode uses DHCP, which doesn't mean that the node should.
    link: nodeLinkOf(address, { links, addresses, routes, operators: [] }, [address], ["ipv4"]),
    macAddresses: links.filter(({ type, kind }) => type === "ether" && !kind).map(({ hardwareAddr }) => hardwareAddr),
    nameServers: resolvers?.dnsServers ?? [],
    timeServers: time?.timeServers ?? [],
    image: imageOf(extensions.map(({ metadata }) => metadata)),
  };
}

/** Reads the architecture from `talosctl version`, because no Talos resource has it. */
async function architectureOf(at: NodeAddress, talosctl: Talosctl): Promise<string | undefined> {
  const { stdout } = await talosctl.call(at, ["version", "--insecure"], { timeoutSeconds: 10 });
  return /^Server:[\s\S]*?^\s*OS\/Arch:\s+linux\/(\w+)/m.exec(stdout)?.[1];
}
