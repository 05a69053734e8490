/** Finds what a node offers to the extensions in its image: devices, kernel modules and configurations of services. */
import type { SharedConfig } from "../../config/index.ts";
import { isObject } from "../../config/is-object.ts";
import { valueAt } from "../../config/schema-tree.ts";
import type { NodePlan } from "../../model/facts.ts";

type Document = Record<string, unknown>;

/** PCI vendor ID of NVIDIA. */
const nvidia = "10de:";

/** Returns whether one of the PCI mappings contains a device of NVIDIA. */
export function hasNvidiaDevice(mappings: readonly string[], { pciMappings }: SharedConfig["proxmox"]): boolean {
  return mappings.some((name) => pciMappings[name]?.some(({ id }) => id.startsWith(nvidia)));
}

export function pciMappingsOf({ gpu, settings }: NodePlan): string[] {
  return [...(gpu ? [gpu.mapping] : []), ...(settings.pciDevices ?? [])];
}

/** Returns the names of the services that patches configure. */
export function configuredServices(patches: readonly Document[]): string[] {
  return namesOf("ExtensionServiceConfig", patches);
}

/** Returns the paths of the files that patches create, relative to `/etc`. */
export function etcFiles(patches: readonly Document[]): string[] {
  return namesOf("EtcFileConfig", patches);
}

export function loadedModules(patches: readonly Document[]): string[] {
  const listed = patches.flatMap((patch) => listAt(patch, "machine", "kernel", "modules"));
  return [...listed.map(({ name }) => String(name)), ...namesOf("KernelModuleConfig", patches)];
}

/** Returns whether a patch encrypts a volume with a key in the TPM. */
export function usesTpm(patch: Document): boolean {
  const partitions = ["state", "ephemeral"].map((name) => ["machine", "systemDiskEncryption", name]);
  return [["encryption"], ...partitions].some((path) => listAt(patch, ...path, "keys").some((key) => "tpm" in key));
}

function namesOf(kind: string, patches: readonly Document[]): string[] {
  const last = new Map(patches.filter((patch) => patch.kind === kind).map((patch) => [String(patch.name), patch]));
  return [...last].flatMap(([name, { $patch }]) => ($patch === "delete" ? [] : name));
}

function listAt(patch: Document, ...path: string[]): Document[] {
  const value = valueAt(patch, path);
  return Array.isArray(value) ? value.filter(isObject) : [];
}
