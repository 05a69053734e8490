/**
 * Plans and checks Secure Boot and the overlay (the boot files for a single-board computer) of a node's image. Pure
 * functions.
 */

import { type MetalNode, type Problem, problemIf, type Release } from "../../../config/index.ts";
import { describeSetting } from "../../../model/answers.ts";
import type { NodePlan } from "../../../model/facts.ts";
import type { NodeImage } from "../../../model/node-image.ts";
import { stackPatches } from "../../../talos/config/patches/stack-patches.ts";
import { usesTpm } from "../../../talos/nodes/node-provisions.ts";
import type { ImageContext } from "./extensions.ts";

/** Returns the entry of a bare-metal machine in the stack file, and its path. */
export function machineOf(
  { metal }: ImageContext["config"],
  node: NodePlan,
): { machine: MetalNode; path: string } | undefined {
  const index = node.metal ? metal.findIndex(({ suffix }) => suffix === node.suffix) : -1;
  const machine = metal[index];
  return machine && { machine, path: `metal[${index}]` };
}

/**
 * Returns the Secure Boot setting and the overlay of a node's image.
 * A board does not inherit Secure Boot from its release, because its boot loader is not signed.
 */
export function variantOf({ image }: Release, machine?: MetalNode): Pick<NodeImage, "secureBoot" | "overlay"> {
  const { overlay, secureBoot = !overlay && image.source === "factory" && image.secureBoot } = machine ?? {};
  return { ...(secureBoot ? { secureBoot } : {}), ...(overlay ? { overlay } : {}) };
}

export function variantProblems(context: ImageContext, node: NodePlan): Problem[] {
  const { machine, path } = machineOf(context.config, node) ?? {};
  const { release, releaseName } = context.facts;
  const keys = (["secureBoot", "overlay"] as const).filter((key) => machine?.[key]);
  return [
    ...keys.flatMap((key) =>
      problemIf(release.image.source === "imager" && !node.settings.installer, {
        path: `${path}.${key}`,
        message: `needs an Image Factory, but the imager builds the images of release "${releaseName}"`,
        hint: "use a release with image.source factory",
      }),
    ),
    ...problemIf(keys.length === 2, {
      path: `${path}.secureBoot`,
      value: true,
      message: "is not available for a board with an overlay",
      allowed: "false",
    }),
    ...tpmProblems(context, node),
  ];
}

/**
 * Refuses TPM disk encryption without Secure Boot. Talos seals the disk key to the public key that signs the boot
 * measurements, and only images for Secure Boot contain that key.
 * Source: github.com/siderolabs/talos, v1.13.9: internal/pkg/secureboot/tpm2/seal.go.
 */
function tpmProblems({ facts, config }: ImageContext, node: NodePlan): Problem[] {
  const isSet = config.machine.diskEncryption === "tpm";
  const path = isSet
    ? "machine.diskEncryption"
    : stackPatches(config, node).find(({ content }) => usesTpm(content))?.path;
  if (path === undefined) return [];
  if (!isSet && node.vm && !node.vm.isImported) {
    const message = `encrypts a volume with a TPM, which ${node.name} does not have`;
    return [
      { path, message, hint: `set ${describeSetting("machine.diskEncryption", "tpm")}, which adds one to each VM` },
    ];
  }
  const own = machineOf(config, node);
  const place = own
    ? describeSetting(`${own.path}.secureBoot`, true)
    : `${describeSetting(`releases.${facts.releaseName}.image`, { source: "factory", secureBoot: true })} in Pulumi.shared.yaml`;
  return problemIf(!variantOf(facts.release, own?.machine).secureBoot, {
    path,
    message: `keys in a TPM need an image for Secure Boot, and ${node.name} would not start without one`,
    hint: `${own?.machine.overlay ? "" : `set ${place}, or `}encrypt with nodeID`,
  });
}
