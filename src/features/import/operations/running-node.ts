import type { TalosType } from "../../../operations/clients/talos-resources.ts";
import type { NodeAddress, Talosctl } from "../../../operations/clients/talosctl.ts";
import { versionsIn } from "../../../operations/observed/configured-versions.ts";
import { isWritable } from "../../../operations/observed/install-disk.ts";
import type { NetworkStatus } from "../../../operations/observed/node-link.ts";
import { bootsSecurely, type InstalledImage, imageOf, specsOf } from "../../../operations/observed/running-image.ts";
import { stablePath } from "../../../operations/observed/stable-selectors.ts";
import { mainDocumentOf } from "../../../talos/config/configuration-diff.ts";
import { settingAt } from "../../../talos/config/patches/stack-patches.ts";

export interface RunningNode extends NodeAddress {
  role: "controlplane" | "worker";
  /** Contains secrets. */
  configuration: string;
  talos: string;
  /** Of the installed system. @default none: no Image Factory has built it */
  schematic?: string;
  kubernetes: string;
  image: InstalledImage;
}

export interface NodeDetails extends RunningNode {
  /** Addresses of the node in Kubernetes. */
  internalAddresses: string[];
  network: NetworkStatus;
  /** Its path, which is a stable link if the machine has other disks. Undefined in a container. */
  systemDisk?: string;
}

const quick = { timeoutSeconds: 20 };

/** @throws ToolError if the node does not answer, or does not accept the credentials */
export async function readNode(talosctl: Talosctl, at: NodeAddress): Promise<RunningNode> {
  const configuration = await talosctl.machineConfiguration(at, quick);
  const [talos, image, [name]] = await Promise.all([
    talosctl.version(at),
    readImage(talosctl, at),
    specsOf(talosctl, at, "nodename"),
  ]);
  return {
    name: name?.nodename ?? at.name,
    address: at.address,
    role: settingAt(mainDocumentOf(configuration), "machine.type") === "worker" ? "worker" : "controlplane",
    configuration,
    talos,
    schematic: image.schematic,
    image,
    kubernetes: versionsIn(configuration).kubernetes,
  };
}

/**
 * Reads the network and the system disk of a running node.
 * Source of the fields: github.com/siderolabs/talos, v1.13.9: pkg/machinery/resources.
 */
export async function readDetails(talosctl: Talosctl, node: RunningNode, internalAddresses: string[]) {
  const read = <Type extends TalosType>(type: Type) => specsOf(talosctl, node, type);
  const [links, addresses, routes, operators] = await Promise.all([
    read("links"),
    read("addresses"),
    read("routes"),
    read("operatorspecs"),
  ]);
  const [[disk], disks] = await Promise.all([read("systemdisk"), read("disks")]);
  const own = disks.filter(isWritable).length > 1 ? disks.find((each) => each.dev_path === disk?.devPath) : undefined;
  return {
    ...node,
    internalAddresses,
    network: { links, addresses, routes, operators },
    systemDisk: (own && stablePath(own)) ?? disk?.devPath,
  } satisfies NodeDetails;
}

async function readImage(talosctl: Talosctl, node: NodeAddress): Promise<InstalledImage> {
  const [secureBoot, [{ platform = "metal" } = {}], extensions] = await Promise.all([
    bootsSecurely(talosctl, node),
    specsOf(talosctl, node, "platformmetadata"),
    specsOf(talosctl, node, "extensions"),
  ]);
  return { ...imageOf(extensions.map(({ metadata }) => metadata)), secureBoot, platform };
}
