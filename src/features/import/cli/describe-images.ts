/** Describes the image of a running node, so that its next upgrade gets the same content. Pure functions. */
import { schematicId } from "../../../../components/talos-image/schematic.ts";
import { type Problem, problemIf, type Release } from "../../../config/index.ts";
import { isSecretSetting } from "../../../operations/configuration/secret-settings.ts";
import type { Plain } from "../../../talos/config/patches/stack-patches.ts";
import { releaseExtensions } from "../../../talos/nodes/node-extensions.ts";
import { hasSignedInstaller, ownInstallerOf } from "../operations/installed-image.ts";
import type { FoundNode } from "./found-nodes.ts";

/** Returns the settings of a node for its extensions, its kernel arguments and its installer. */
export function describeImage(node: FoundNode, release: Release): Plain {
  const { vm, image } = node;
  const installer = ownInstallerOf(node);
  const secureBoot = image.secureBoot === hasSecureBoot(release) ? undefined : image.secureBoot;
  // Without a tag, the installer follows the release.
  if (installer)
    return { installer: installer.replace(/(:[\w.-]+)?(@sha256:\w+)?$/, ""), ...(vm ? {} : { secureBoot }) };
  const kernelArguments = argumentsOf(node).filter((argument) => !isSecretArgument(argument));
  return {
    // With a further extension, such as the guest agent, a node might not finish its boot.
    ...exactly(image.extensions, releaseExtensions(release), "extensions", "releaseExtensions"),
    ...exactly(kernelArguments, release.kernelArguments, "kernelArguments", "releaseKernelArguments"),
    ...(vm ? {} : { secureBoot, overlay: image.overlay }),
  };
}

/** Returns why a release has no image for a VM. */
export function releaseProblem({ name, vm, image }: FoundNode, release: Release): string | undefined {
  if (vm && ![release.platform, "container"].includes(image.platform)) {
    return `${name} is installed for the platform ${image.platform}, and could lose its address with another one; set platform to ${image.platform}`;
  }
  if (!vm || image.secureBoot === hasSecureBoot(release)) return undefined;
  return `${name} is installed ${image.secureBoot ? "with" : "without"} Secure Boot; set image.secureBoot to ${image.secureBoot}`;
}

/** Returns the parts of an image that Orrery cannot build again. @param path of the node's entry */
export function imageProblems(node: FoundNode, release: Release, path: string): Problem[] {
  const { name, image } = node;
  const installer = ownInstallerOf(node);
  // Only an Image Factory guarantees that the extensions of an image are official ones.
  const known = [...release.extensions, ...release.customExtensions].map((extension) => extension.name);
  const unknown = image.schematic ? [] : image.extensions.filter((extension) => !known.includes(extension));
  const secret = argumentsOf(node).filter(isSecretArgument);
  return [
    ...problemIf(installer, {
      path: `${path}.installer`,
      value: installer,
      message: `is neither Talos' own installer nor that of an Image Factory, so Orrery does not know what ${name} runs`,
      hint: "keep `installer` if you build this image for each Talos version",
    }),
    ...problemIf(image.secureBoot && !image.schematic && !installer && !hasSignedInstaller(node), {
      path: `${path}.installer`,
      message: `is missing: ${name} uses Secure Boot with a system that no Image Factory has built, so its firmware can refuse Orrery's installer`,
      hint: "set it to the installer that you sign with your keys",
    }),
    ...problemIf(unknown.length > 0, {
      path: `${path}.extensions`,
      value: unknown.map((extension) => extension.replace("siderolabs/", "")),
      message: `${name} has these from another source than an Image Factory, so they may not be official extensions`,
      hint: "add your own ones to customExtensions of a release with the imager, or set `installer` to an image that contains them",
    }),
    ...problemIf(secret.length > 0 && !installer, {
      path: `${path}.kernelArguments`,
      message: `cannot contain the secret in ${secret.map((argument) => argument.replace(/=.*/, "")).join(", ")}, so the next upgrade of ${name} would remove it`,
      hint: "move it to a document of the machine configuration, such as SideroLinkConfig",
    }),
  ];
}

/** Returns what the user must check before the next upgrade. */
export function imageWarnings({ name, image }: FoundNode): string[] {
  const { schematic, extensions, kernelArguments, otherParts = [] } = image;
  const plain = schematicId({ extraKernelArguments: [], officialExtensions: extensions, extensionImages: [] });
  return [
    schematic &&
      !kernelArguments &&
      schematic !== plain &&
      `${name} runs the schematic ${schematic}, of which it only reports the extensions: if that has kernel arguments or an overlay, add them before the next upgrade`,
    otherParts.length > 0 &&
      `the schematic of ${name} has ${otherParts.join(", ")}, which its next upgrade removes unless you set \`installer\``,
  ].filter((text) => typeof text === "string");
}

/** The platform is part of each image. */
function argumentsOf({ image }: FoundNode): string[] {
  return (image.kernelArguments ?? []).filter((argument) => argument !== `talos.platform=${image.platform}`);
}

function isSecretArgument(argument: string): boolean {
  return isSecretSetting(["machine", "install", "extraKernelArgs"], argument);
}

function hasSecureBoot({ image }: Release): boolean {
  return image.source === "factory" && image.secureBoot === true;
}

/** Returns the settings that give a node exactly its own entries of a list that it inherits from the release. */
function exactly(installed: string[], inherited: string[], key: string, inheritanceKey: string): Plain {
  const hasAll = inherited.every((each) => installed.includes(each));
  const own = installed.filter((each) => !hasAll || !inherited.includes(each));
  return { ...(hasAll ? {} : { [inheritanceKey]: false }), ...(own.length > 0 ? { [key]: own } : {}) };
}
