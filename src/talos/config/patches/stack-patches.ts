/** Collects the user's patches for a node, each with its path in the stack file, and reads values from patches. */
import type { ClusterConfig } from "../../../config/index.ts";
import type { KeptNode } from "../../../config/kept.ts";
import { joinPath, pathOf } from "../../../config/problems.ts";
import type { NodePlan } from "../../../model/facts.ts";
import { type NodeIdentity, settingsLayers } from "../../nodes/node-settings.ts";

export type Plain = Record<string, unknown>;

/** An entry of a list of patches: one document, or those of a file or text with several. */
export type PatchEntry = Plain | Plain[];

/** One document that is applied to a machine configuration. */
export interface PlacedPatch {
  content: Plain;
  /** Place in the stack file. @default none: Orrery or an add-on sets it */
  path?: string;
  /** True if Orrery derives the content from the setting at `path`, which has other keys. @default false */
  isDerived?: boolean;
}

export function isWritten(patch: PlacedPatch): patch is PlacedPatch & { path: string } {
  return patch.path !== undefined && !patch.isDerived;
}

/** Returns the documents of a list of patches. The second document of the third entry has the path `patches[2][1]`. */
export function placedPatches(path: string, entries: readonly PatchEntry[] = []): { path: string; content: Plain }[] {
  const documents = entries.flatMap((entry, index) =>
    Array.isArray(entry)
      ? entry.map((content, inner) => ({ path: `${path}[${index}][${inner}]`, content }))
      : { path: `${path}[${index}]`, content: entry },
  );
  // Talos rejects an empty patch.
  return documents.filter(({ content }) => Object.keys(content).length > 0);
}

/** Returns the patches of the stack file for a node, from general to specific. */
export function stackPatches(config: ClusterConfig, node: NodeIdentity): PlacedPatch[] {
  const ofRole = node.role === "controlplane" ? "controlPlanePatches" : "workerPatches";
  return [
    ...keptPatches(config, node.name),
    ...placedPatches("machine.patches", config.machine.patches),
    ...placedPatches(`machine.${ofRole}`, config.machine[ofRole]),
    ...settingsLayers(config, node).flatMap(({ path, settings }) => placedPatches(`${path}.patches`, settings.patches)),
  ];
}

/** Returns the entry of a node in `kept`; undefined if it gets Orrery's own settings. */
export function keptEntryOf({ kept }: ClusterConfig, node: string): KeptNode | undefined {
  return kept && Object.hasOwn(kept.nodes, node) ? kept.nodes[node] : undefined;
}

/**
 * Returns the patches of an imported node in `kept`. They replace Orrery's own patches, so they are marked `isDerived`,
 * and {@link isWritten} does not count them as the user's.
 */
export function keptPatches(config: ClusterConfig, node: string): (PlacedPatch & { path: string })[] {
  const path = joinPath("kept.nodes", pathOf([node, "patches"]));
  return placedPatches(path, keptEntryOf(config, node)?.patches).map((patch) => ({ ...patch, isDerived: true }));
}

/** Returns the path of the most specific definition of a user volume. */
export function volumePath(config: ClusterConfig, node: NodePlan, volume: string): string {
  for (const { path, settings } of settingsLayers(config, node).toReversed()) {
    const index = settings.userVolumes?.findIndex(({ name }) => name === volume) ?? -1;
    if (index >= 0) return `${path}.userVolumes[${index}]`;
  }
  return "nodes.userVolumes";
}

/** Returns the name under which Talos merges a document; empty for the main document. */
export function documentId({ kind, name }: Plain): string {
  return kind === undefined ? "" : [kind, name].filter((part) => part !== undefined).join("/");
}

/** Returns whether a value is Talos' instruction to delete a key, an entry of a list or a document. */
export function isDeletion(value: unknown): boolean {
  return (value as Plain | null | undefined)?.$patch === "delete";
}

/** Returns the value at a path such as `machine.kubelet`, in content of any shape. */
export function settingAt(content: unknown, path: string | readonly PropertyKey[]): unknown {
  let value = content;
  for (const key of typeof path === "string" ? keysOf(path) : path) {
    if (value === undefined || value === null) return undefined;
    value = (value as Record<PropertyKey, unknown>)[key];
  }
  return value;
}

/** Cache of split paths, because each patch of each node is searched for the same few hundred paths. */
const splitPaths = new Map<string, readonly string[]>();

function keysOf(path: string): readonly string[] {
  const keys = splitPaths.get(path) ?? path.split(".");
  splitPaths.set(path, keys);
  return keys;
}

/** Returns the list at a path; empty if there is none. */
export function listAt<Entry = Plain>(content: unknown, path: string): Entry[] {
  const value = settingAt(content, path);
  return Array.isArray(value) ? value.filter((entry) => entry !== null) : [];
}
