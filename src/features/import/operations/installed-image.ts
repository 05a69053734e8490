/** Finds out which installer has written the system of a node. Pure functions. */

import type { NodeImage } from "../../../model/node-image.ts";
import { emptySchematic, versionsIn } from "../../../operations/observed/configured-versions.ts";
import type { NodeDetails, RunningNode } from "./running-node.ts";

const ofTalos = /^ghcr\.io\/(siderolabs|talos-systems)\/installer[:@]/;
const ofFactory = /[/-]installer(-secureboot)?\/([0-9a-f]{64})[:@]/;

/** Returns the installer in a node's configuration if it is neither Talos' own nor that of an Image Factory. */
export function ownInstallerOf({ configuration }: NodeDetails): string | undefined {
  const { installer } = versionsIn(configuration);
  return installer === "" || ofTalos.test(installer) || ofFactory.test(installer) ? undefined : installer;
}

/** Returns whether the installer in a node's configuration is that of an Image Factory for Secure Boot. */
export function hasSignedInstaller({ configuration }: RunningNode): boolean {
  return ofFactory.exec(versionsIn(configuration).installer)?.[1] !== undefined;
}

/** Returns the image of a node for the state. The planned one supplies what the node does not report. */
export function recordedImage(node: RunningNode, planned: NodeImage = { extensions: [] }): NodeImage {
  const { extensions, kernelArguments, overlay } = node.image;
  const { secureBoot: isPlanned, ...others } = planned;
  // A signed system also runs on a firmware that does not check it.
  const isSigned = node.image.secureBoot || (isPlanned && hasSignedInstaller(node));
  return {
    ...others,
    ...(kernelArguments && { extensions, kernelArguments, overlay }),
    ...(isSigned && { secureBoot: true }),
  };
}

/**
 * Returns an installer for the system that a node runs. That of its configuration can be outdated, because `talosctl upgrade`
 * does not change it.
 * @param planned Orrery's installer for the node
 */
export function installerFor(node: NodeDetails, planned: string): string {
  const { talos, configuration, image } = node;
  const { installer } = versionsIn(configuration);
  const isCurrent = installer.replace(/@sha256:\w+$/, "").endsWith(`:${talos}`);
  const named = ofFactory.exec(installer)?.[2];
  if (ownInstallerOf(node)) return isCurrent ? installer : planned;
  const canBoot = !image.secureBoot || hasSignedInstaller(node);
  if (isCurrent && canBoot && (named ?? emptySchematic) === (image.schematic ?? emptySchematic)) return installer;
  if (!image.schematic) return image.secureBoot ? planned : `ghcr.io/siderolabs/installer:${talos}`;
  if (ofFactory.test(planned)) return planned.replace(/[0-9a-f]{64}(?=:)/, image.schematic);
  return `factory.talos.dev/${image.platform}-installer${image.secureBoot ? "-secureboot" : ""}/${image.schematic}:${talos}`;
}
