/** Settings of a node, merged from all places in the stack file, with defaults by role. */
import type { ClusterConfig, NodeSettings } from "../../config/index.ts";
import { nodeSettings } from "../../config/node.ts";
import type { Problem } from "../../config/problems.ts";
import { definitionOf } from "../../config/schema-tree.ts";
import type { NodePlan, VmPlan } from "../../model/facts.ts";

type Role = NodePlan["role"];

/** Recommended sizes, which are the defaults, and minimum sizes for Talos. Source: Talos docs, system requirements. */
const sizes = {
  cores: { controlplane: { minimum: 2, usual: 2 }, worker: { minimum: 1, usual: 4 }, is: "too few cores", unit: "" },
  memoryMiB: {
    controlplane: { minimum: 2048, usual: 4096 },
    worker: { minimum: 1024, usual: 8192 },
    is: "too little memory",
    unit: " MiB",
  },
  diskGiB: {
    controlplane: { minimum: 10, usual: 32 },
    worker: { minimum: 10, usual: 64 },
    is: "too small a system disk",
    unit: " GiB",
  },
} as const;

interface SettingsLayer {
  path: string;
  settings: NodeSettings;
}

/** A planned node, or a member that is about to be planned. */
export type NodeIdentity = Pick<NodePlan, "name" | "derivedName" | "role" | "pool" | "suffix"> & { metal?: object };

/** Returns the key of a node in `overrides`. */
export function overrideKey({ name, derivedName = name }: Pick<NodePlan, "name" | "derivedName">): string {
  return derivedName;
}

/** Returns the places of a node's settings, from general to specific: all nodes, its pool, the node, its machine. */
export function settingsLayers(config: ClusterConfig, node: NodeIdentity): SettingsLayer[] {
  const { role, pool, suffix, metal } = node;
  const name = overrideKey(node);
  const ofPool =
    role === "controlplane"
      ? { path: "controlPlanes", settings: config.controlPlanes }
      : { path: `workers.${pool}`, settings: config.workers[pool] ?? {} };
  return [
    { path: "nodes", settings: config.nodes },
    ofPool,
    { path: `overrides.${name}`, settings: config.overrides[name] ?? {} },
    ...config.metal.flatMap((settings, index) =>
      metal && settings.suffix === suffix ? { path: `metal[${index}]`, settings } : [],
    ),
  ];
}

/** Returns all settings of nodes in the stack file, with the roles of the nodes that they affect. */
export function settingsPlaces(
  { nodes, controlPlanes, workers, overrides, metal }: ClusterConfig,
  members: readonly Pick<NodePlan, "name" | "derivedName" | "role">[],
): (SettingsLayer & { roles: Role[] })[] {
  const roleOf = (key: string) => members.flatMap((member) => (overrideKey(member) === key ? [member.role] : []));
  return [
    { path: "nodes", settings: nodes, roles: [...new Set(members.map(({ role }) => role))] },
    { path: "controlPlanes", settings: controlPlanes, roles: ["controlplane"] },
    ...Object.entries(workers).map(([pool, settings]) => ({
      path: `workers.${pool}`,
      settings,
      roles: ["worker"] as Role[],
    })),
    ...Object.entries(overrides).map(([name, settings]) => ({
      path: `overrides.${name}`,
      settings,
      roles: roleOf(name),
    })),
    ...metal.map((settings, index) => ({ path: `metal[${index}]`, settings, roles: [settings.role] })),
  ];
}

const keys = Object.keys(nodeSettings.shape) as (keyof NodeSettings)[];

/**
 * Merges settings from general to specific. Later values take precedence; records are merged by key. Patches, extensions, tags,
 * kernel arguments and user volumes are combined, and a volume replaces an earlier one with the same name. Ignores keys of pools, overrides and
 * bare-metal nodes that are not settings of nodes.
 */
export function mergeSettings(...layers: readonly NodeSettings[]): NodeSettings {
  const merged = Object.fromEntries(
    keys.flatMap((key): [string, unknown][] => {
      const values = layers.map((layer) => layer[key]).filter((value) => value !== undefined);
      if (values.length === 0) return [];
      const isRecord = definitionOf(nodeSettings.shape[key]).type === "record";
      return [[key, isRecord ? Object.assign({}, ...values) : values.at(-1)]];
    }),
  ) as NodeSettings;
  const patches = layers.flatMap((layer) => layer.patches ?? []);
  if (patches.length > 0) merged.patches = patches;
  const tags = layers.flatMap((layer) => layer.tags ?? []);
  if (tags.length > 0) merged.tags = tags;
  const volumes = layers.flatMap((layer) => layer.userVolumes ?? []);
  if (volumes.length > 0) merged.userVolumes = [...new Map(volumes.map((volume) => [volume.name, volume])).values()];
  if (merged.installer) {
    const described = layers.slice(layers.findLastIndex(({ installer }) => installer));
    // A custom installer only contains the extensions that are set on the same level as it, or on a more specific one.
    return { ...merged, extensions: [], ...mergeExtensions(described), releaseExtensions: false };
  }
  const kernelArguments = addArguments(...layers.map((layer) => layer.kernelArguments ?? []));
  return { ...merged, ...mergeExtensions(layers), ...(kernelArguments.length > 0 ? { kernelArguments } : {}) };
}

/** Joins lists of kernel arguments in their order, without those that an earlier list has. */
export function addArguments(...lists: readonly (readonly string[])[]): string[] {
  return lists.flatMap((list, index) =>
    list.filter((argument) => !lists.slice(0, index).some((earlier) => earlier.includes(argument))),
  );
}

/** The most specific setting that names an extension decides whether the node gets it. */
function mergeExtensions(layers: readonly NodeSettings[]): NodeSettings {
  const wanted = new Map<string, boolean>();
  for (const { extensions = [], excludedExtensions = [] } of layers) {
    for (const name of excludedExtensions) wanted.set(name, false);
    for (const name of extensions) wanted.set(name, true);
  }
  const names = (isWanted: boolean) => [...wanted.keys()].filter((name) => wanted.get(name) === isWanted);
  return wanted.size === 0 ? {} : { extensions: names(true), excludedExtensions: names(false) };
}

/** Returns the disks of a VM, system disk first. @param usual storage of the VM, if it sets none */
export function disksOf(settings: NodeSettings, role: Role, usual: string): VmPlan["disks"] {
  const { storage = usual, dataDisksGiB = [] } = settings;
  return [sizesOf(settings, role).diskGiB, ...dataDisksGiB].flatMap((disk, index) => {
    if (typeof disk === "string") return [];
    const own = typeof disk === "number" ? { sizeGiB: disk } : disk;
    return { interface: `scsi${index}`, sizeGiB: own.sizeGiB, storage: own.storage ?? storage };
  });
}

/** Returns 0 for the system disk, and otherwise the position in `dataDisksGiB`, from 1. */
export function diskNumber(disk: { interface: string }): number {
  return Number(disk.interface.replace(/^\D+/, ""));
}

export function sizesOf(settings: NodeSettings, role: Role) {
  return {
    cores: settings.cores ?? sizes.cores[role].usual,
    memoryMiB: settings.memoryMiB ?? sizes.memoryMiB[role].usual,
    diskGiB: settings.diskGiB ?? sizes.diskGiB[role].usual,
    cpuType: settings.cpuType ?? "host",
  };
}

/** Returns the path of the most specific value of a setting, or that of the node's pool. */
export function settingsPath(config: ClusterConfig, node: NodeIdentity, key: keyof NodeSettings): string {
  const layers = settingsLayers(config, node);
  const layer = layers.findLast(({ settings }) => settings[key] !== undefined) ?? layers[1];
  return `${layer?.path}.${key}`;
}

export function sizeProblems(config: ClusterConfig, node: NodeIdentity): Problem[] {
  const roleName = node.role === "controlplane" ? "the control plane node" : "the worker";
  const settings = mergeSettings(...settingsLayers(config, node).map((layer) => layer.settings));
  return (["cores", "memoryMiB", "diskGiB"] as const).flatMap((key): Problem | [] => {
    const { is, unit, [node.role]: bounds } = sizes[key];
    const value = settings[key];
    if (value === undefined || value >= bounds.minimum) return [];
    return {
      path: settingsPath(config, node, key),
      value,
      message: `${is} for ${roleName} ${node.name}: below Talos' minimum`,
      allowed: `${bounds.minimum}${unit} or more; ${bounds.usual} by default`,
    };
  });
}
