/** Reads which image a node has booted. */
import { parse } from "yaml";
import type { Overlay } from "../../model/node-image.ts";
import { parseResources, type TalosType } from "../clients/talos-resources.ts";
import type { NodeAddress, Talosctl } from "../clients/talosctl.ts";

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

export async function specsOf<Type extends TalosType>(talosctl: Talosctl, node: NodeAddress, type: Type) {
  const { stdout } = await talosctl.call(node, ["get", type, "-o", "json"], { timeoutSeconds: 20 });
  return parseResources<Type>(stdout).map(({ metadata, spec }) => Object.assign({}, spec, { id: metadata.id }));
}

/** Returns whether the firmware of a node enforces Secure Boot. */
export async function bootsSecurely(talosctl: Talosctl, node: NodeAddress): Promise<boolean> {
  const [security] = await specsOf(talosctl, node, "securitystate");
  return security?.secureBoot === true;
}

/**
 * Derives the content of a node's image from its installed extensions.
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
