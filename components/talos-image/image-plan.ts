/**
 * Plans the Talos boot image of a release (a set of versions and extensions), and the installers of single machines.
 */
import { deployCommand } from "../../src/config/command-name.ts";
import type { Release, SharedConfig } from "../../src/config/index.ts";
import type { ClusterFacts, NodePlan, PublishedImage } from "../../src/model/facts.ts";
import { ownExtensions, releaseExtensions } from "../../src/talos/nodes/node-extensions.ts";
import { imageFileName, imageName, installerReference, withoutDigest } from "./image-names.ts";
import { type ImageLocation, imageLocations } from "./locations.ts";
import { type MachineExtensions, type Schematic, schematicId, schematicOf } from "./schematic.ts";

export interface ImagePlan {
  /** Name from the Talos version and the schematic ID, such as `v1.11.5-a1b2c3d4e5f6`. */
  name: string;
  schematic: Schematic;
  fileName: string;
  locations: ImageLocation[];
  published: PublishedImage;
}

/** A machine with its own installer. */
export interface MetalMachine extends MachineExtensions {
  name: string;
  /** Whether the machine uses Secure Boot. @default the setting of the release */
  secureBoot?: boolean;
  /** Reference of the user's own installer. @default built from the release */
  installer?: string;
}

export function planImage(release: Release, proxmox: SharedConfig["proxmox"]): ImagePlan {
  const schematic = schematicOf(release);
  const id = schematicId(schematic);
  const fileName = imageFileName(release, id);
  const locations = imageLocations(proxmox);
  const fileIds: Record<string, string> = {};
  for (const { hosts, storage } of locations) {
    for (const host of hosts) fileIds[host] = `${storage}:iso/${fileName}`;
  }
  const published = { schematic: id, installer: installerReference(release, id), fileIds };
  return { name: imageName(release, id), schematic, fileName, locations, published };
}

/** Returns the differences between a node's image and that of its release. */
export function installedMachine(release: Release, node: NodePlan): MetalMachine {
  const { name, image, metal } = node;
  if (!image) return { name, extensions: metal?.extensions ?? [], releaseExtensions: metal?.releaseExtensions };
  if (image.installer) return { name, extensions: [], installer: image.installer };
  return {
    name,
    extensions: ownExtensions(node).filter((extension) => image.extensions.includes(extension)),
    excludedExtensions: releaseExtensions(release).filter((extension) => !image.extensions.includes(extension)),
    secureBoot: image.secureBoot === true,
    overlay: image.overlay,
    kernelArguments: image.kernelArguments,
  };
}

/** Returns the images of the bare-metal machines or the VMs of a cluster. */
export function machinesIn({ nodes, release }: ClusterFacts, kind: "metal" | "vm"): MetalMachine[] {
  return nodes.filter((node) => node[kind]).map((node) => installedMachine(release, node));
}

/** Returns the image reference of a node's installer. Only a custom installer's reference can have a digest here. */
export function installerOf(release: Release, node: NodePlan): string {
  if (node.image?.installer) return node.image.installer;
  return planInstaller(release, installedMachine(release, node), node.metal ? "metal" : release.platform).reference;
}

/** Returns the installers of bare-metal machines. Machines with the same image share one. */
export function planMetalInstallers(release: Release, machines: MetalMachine[]): InstallerPlan[] {
  return planInstallers(release, machines, []);
}

interface InstallerPlan {
  name: string;
  schematic: Schematic;
  id: string;
  platform: Release["platform"];
  reference: string;
  machines: string[];
}

/**
 * Returns the installers that a cluster needs in addition to the published one. A VM boots the ISO of its release, whose
 * extensions do not matter in maintenance mode, and installs its own image.
 */
export function planInstallers(release: Release, metal: MetalMachine[], vms: MetalMachine[]): InstallerPlan[] {
  const published = installerReference(release, schematicId(schematicOf(release)));
  const isBuilt = ({ installer }: MetalMachine) => installer === undefined;
  const all = [
    ...metal.filter(isBuilt).map((machine) => planInstaller(release, machine, "metal")),
    ...vms
      .filter(isBuilt)
      .map((machine) => planInstaller(release, machine, release.platform))
      .filter(({ reference }) => reference !== published),
  ];
  return [...Map.groupBy(all, ({ reference }) => reference).values()].flatMap((group) =>
    group.slice(0, 1).map((first) => ({ ...first, machines: group.flatMap(({ machines }) => machines) })),
  );
}

function planInstaller(release: Release, machine: MetalMachine, platform: Release["platform"]): InstallerPlan {
  const { secureBoot } = machine;
  const isOwn = release.image.source === "factory" && secureBoot !== undefined;
  const variant = isOwn ? { ...release, image: { ...release.image, secureBoot } } : release;
  const schematic = schematicOf(release, machine);
  const id = schematicId(schematic);
  const reference = installerReference(variant, id, platform);
  return {
    name: imageName({ ...variant, platform }, id),
    schematic,
    id,
    platform,
    reference,
    machines: [machine.name],
  };
}

const hint = () => `run: ${deployCommand("shared")}`;

/** Returns why a cluster cannot use the image that the stack `shared` has published; undefined if it can. */
export function unusableReason(
  releaseName: string,
  plan: ImagePlan,
  published: PublishedImage | undefined,
): string | undefined {
  if (!published) return `release "${releaseName}" has no published image; ${hint()}`;
  const wanted = plan.published;
  const installer = withoutDigest(published.installer);
  if (installer !== wanted.installer) {
    return `the image of release "${releaseName}" was published as ${installer}, but the stack file requires ${wanted.installer}; ${hint()}`;
  }
  const missing = Object.keys(wanted.fileIds).filter((host) => published.fileIds[host] !== wanted.fileIds[host]);
  if (missing.length === 0) return undefined;
  const hosts = missing.map((host) => `${host} (${wanted.fileIds[host]})`).join(", ");
  return `the image of release "${releaseName}" was not published for ${hosts}; ${hint()}`;
}
