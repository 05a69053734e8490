/** Content of a boot image in addition to plain Talos, and the ID that identifies it. */
import { isOtherTypeInGo } from "../../src/config/go-yaml.ts";
import type { Release } from "../../src/config/index.ts";
import type { Overlay } from "../../src/model/node-image.ts";
import { sha256 } from "../../src/util/checksums.ts";

export interface Schematic {
  extraKernelArguments: string[];
  /** Sorted names of official extensions. An Image Factory finds the matching images itself. */
  officialExtensions: string[];
  /** Sorted image references; only for the imager, which needs full references. */
  extensionImages: string[];
  /** Only for an Image Factory. @default none */
  overlay?: Overlay;
}

export interface MachineExtensions {
  /** Names of the machine's own extensions. For the imager, the release lists their images. */
  extensions: string[];
  /** Whether to include the extensions of the release. @default true */
  releaseExtensions?: boolean;
  /** Extensions of the release to leave out. @default none */
  excludedExtensions?: string[];
  /** The Talos overlay, for a single-board computer. @default none */
  overlay?: Overlay;
  /** Extra kernel arguments. @default those of the release */
  kernelArguments?: string[];
}

export function schematicOf(release: Release, machine: MachineExtensions = { extensions: [] }): Schematic {
  const { extensions, releaseExtensions = true, excludedExtensions = [], overlay } = machine;
  const extraKernelArguments = machine.kernelArguments ?? release.kernelArguments;
  const isInherited = ({ name }: { name: string }) => releaseExtensions && !excludedExtensions.includes(name);
  const official = release.extensions.filter(isInherited);
  const enabled = release.customExtensions.filter((extension) => extension.enabled && isInherited(extension));
  if (release.image.source === "factory") {
    const names = official.map((extension) => extension.name);
    const officialExtensions = unique([...names, ...extensions]);
    return { extraKernelArguments, officialExtensions, extensionImages: [], ...(overlay ? { overlay } : {}) };
  }
  const own = [...release.extensions, ...release.customExtensions].filter(({ name }) => extensions.includes(name));
  const images = [...official, ...enabled, ...own].flatMap(({ image }) => image ?? []);
  return { extraKernelArguments, officialExtensions: [], extensionImages: unique(images) };
}

/**
 * Returns the schematic as YAML, with the exact bytes from which an Image Factory computes the checksum: indented by
 * four spaces, without empty parts. Source: siderolabs/image-factory, pkg/schematic. The schematic of a factory cannot
 * contain extension images. For builds with the imager, this adds them under the key `images`, so that their ID also
 * depends on their extensions.
 */
export function schematicYaml(schematic: Schematic): string {
  const extensions = [
    ...list("officialExtensions", schematic.officialExtensions, 8),
    ...list("images", schematic.extensionImages, 8),
  ];
  const customization = [
    ...list("extraKernelArgs", schematic.extraKernelArguments, 4),
    ...(extensions.length > 0 ? ["    systemExtensions:", ...extensions] : []),
  ];
  const lines = customization.length > 0 ? ["customization:", ...customization] : ["customization: {}"];
  return `${[...overlayLines(schematic.overlay), ...lines].join("\n")}\n`;
}

function overlayLines(overlay: Overlay | undefined): string[] {
  if (!overlay) return [];
  const options = Object.entries(overlay.options ?? {})
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([key, value]) => {
      const start = `        ${scalar(key)}: `;
      if (!value.includes("\n")) return start + scalar(value);
      const lines = value.replace(/\n$/, "").split("\n");
      return [start + (value.endsWith("\n") ? "|" : "|-"), ...lines.map((line) => line && " ".repeat(12) + line)];
    });
  const names = [`    image: ${scalar(overlay.image)}`, `    name: ${scalar(overlay.name)}`];
  return ["overlay:", ...names, ...(options.length > 0 ? ["    options:", ...options] : [])];
}

/** Returns the SHA-256 of the canonical YAML: the ID that an Image Factory would assign. */
export function schematicId(schematic: Schematic): string {
  return sha256(schematicYaml(schematic));
}

function list(key: string, values: string[], indent: number): string[] {
  if (values.length === 0) return [];
  const space = " ".repeat(indent);
  return [`${space}${key}:`, ...values.map((value) => `${space}    - ${scalar(value)}`)];
}

/** Strings that YAML 1.1 parsers read as another type. Go's encoder quotes them. */
const ambiguous =
  /^(?:~|null|true|false|yes|no|on|off|y|n|\.nan|[-+]?\.inf|[-+]?[0-9][0-9_]*|[-+]?0[xob][0-9a-f_]+|[-+]?(?:[0-9][0-9_]*)?\.?[0-9]+(?:e[-+]?[0-9]+)?|<<|=|\d{4}-\d\d?-\d\d?)$/i;

/** Strings that need quotes: a leading indicator, `: `, ` #`, or spaces at the start or end. */
const unplain = /^(?:[,[\]{}#&*!|>'"%@`]|[-?:](?:\s|$))|: |:$| #|^\s|\s$/;

function scalar(value: string): string {
  if (value === "" || ambiguous.test(value) || isOtherTypeInGo(value)) return JSON.stringify(value);
  return unplain.test(value) ? `'${value.replaceAll("'", "''")}'` : value;
}

function unique(values: string[]): string[] {
  return [...new Set(values)].sort();
}
