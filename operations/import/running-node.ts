/** Reads what a stack file must contain about a running node. All requests only read. */
import { parse } from "yaml";
import type { Overlay } from "../../facts/node-image.ts";
import { settingAt } from "../../machines/config/stack-patches.ts";
import { type NodeAddress, objectsIn, type Talosctl } from "../clients/talosctl.ts";
import { mainDocumentOf } from "../configuration/configuration-diff.ts";
import { versionsIn } from "../upgrade/node-versions.ts";
import type { NetworkStatus } from "./node-link.ts";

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

/** The system that an installer has written. */
export interface InstalledImage {
  /** Undefined if no Image Factory has built it. */
  schematic?: string;
  extensions: string[];
  /** Undefined if the image does not contain its schematic. */
  kernelArguments?: string[];
  overlay?: Overlay;
  /** Keys of its schematic that a stack file does not have, such as `meta`. @default none */
  otherParts?: string[];
  secureBoot: boolean;
  /** `metal`, `nocloud`, `container`, ... */
  platform: string;
}

export interface NodeDetails extends RunningNode {
  /** Addresses of the node in Kubernetes. */
  internalAddresses: string[];
  network: NetworkStatus;
  /** Undefined in a container. */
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

/** Source of the fields: github.com/siderolabs/talos, v1.13.9: pkg/machinery/resources. */
export async function readDetails(talosctl: Talosctl, node: RunningNode, internalAddresses: string[]) {
  const read = (type: string) => specsOf(talosctl, node, type);
  const [links, addresses, routes, operators] = await Promise.all([
    read("links"),
    read("addresses"),
    read("routes"),
    read("operatorspecs"),
  ]);
  const [disk] = await read("systemdisk");
  return {
    ...node,
    internalAddresses,
    network: { links, addresses, routes, operators },
    systemDisk: disk?.devPath,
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

/** Returns whether the firmware of a node enforces Secure Boot. */
export async function bootsSecurely(talosctl: Talosctl, node: NodeAddress): Promise<boolean> {
  const [security] = await specsOf(talosctl, node, "securitystate");
  return security?.secureBoot === true;
}

/**
 * An Image Factory adds the extension `schematic`, which can contain the whole schematic. Without it, the names of the
 * installed extensions are used. Source: github.com/siderolabs/image-factory, internal/artifacts/schematic.go.
 */
export function imageOf(
  installed: { name: string; version: string; extraInfo?: string }[],
): Omit<InstalledImage, "secureBoot" | "platform"> {
  const { version: schematic, extraInfo } = installed.find(({ name }) => name === "schematic") ?? {};
  if (!extraInfo) {
    const names = installed.map(({ name }) => name).filter((name) => !["schematic", "modules.dep"].includes(name));
    return { schematic, extensions: names.map((name) => `siderolabs/${name}`).sort() };
  }
  const { customization, overlay } = parse(extraInfo) ?? {};
  const otherParts = Object.keys(customization ?? {}).filter(
    (key) => !/^(systemExtensions|extraKernelArgs)$/.test(key),
  );
  return {
    schematic,
    ...(otherParts.length > 0 ? { otherParts } : {}),
    extensions: (customization?.systemExtensions?.officialExtensions ?? []).toSorted(),
    kernelArguments: customization?.extraKernelArgs ?? [],
    ...(overlay?.name ? { overlay } : {}),
  };
}

async function specsOf(talosctl: Talosctl, node: NodeAddress, type: string) {
  const { stdout } = await talosctl.call(node, ["get", type, "-o", "json"], quick);
  return objectsIn(stdout).map(({ metadata, spec }) => ({ ...spec, id: metadata.id }));
}
