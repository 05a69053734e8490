/** Turns the differences between a running node and a generated configuration into patches. Pure functions. */
import { isDeepStrictEqual } from "node:util";
import { isObject } from "../../../config/is-object.ts";
import { kubernetesImages } from "../../../talos/config/kept-problems.ts";
import { type Plain, settingAt } from "../../../talos/config/patches/stack-patches.ts";
import { isRestricted } from "../../../talos/nodes/node-labels.ts";
import { type Difference, differencesBelow, isSame } from "./differences.ts";

/** A value of the main document, or with an empty path another document. */
export interface Setting {
  path: string[];
  value: unknown;
  /** Whether the generated value is deleted first, because Talos would merge both. @default false */
  isReplacement?: true;
}

const deletion = { $patch: "delete" };

/** Returns the settings with which a node keeps its values. Those that follow the release are left out. */
export function settingsFor(differences: readonly Difference[]): Setting[] {
  return differences.flatMap(({ path, running, planned }): Setting | [] => {
    if (followsRelease(path.join("."), running, planned)) return [];
    if (running === undefined) return { path, value: path.length > 0 ? deletion : deletionOf(planned as Plain) };
    if (path.length === 0) return { path, value: running, ...(mergesInto(running, planned) ? {} : replacement) };
    if (!Array.isArray(running) || !Array.isArray(planned)) return { path, value: running };
    const value = added(running, planned, path.join("."));
    if (value) return { path, value };
    return running.length > 0 ? { path, value: running, ...replacement } : { path, value: deletion };
  });
}

const replacement = { isReplacement: true } as const;

function followsRelease(name: string, running: unknown, planned: unknown): boolean {
  if (name === "machine.install.image") return true;
  if (![...kubernetesImages, "cluster.proxy.image"].includes(name)) return false;
  const repository = (image: unknown) => String(image).replace(/(:[\w.+-]+)?(@sha256:\w+)?$/, "");
  return running === undefined || repository(running) === repository(planned);
}

/** Returns whether a document that is merged into the generated one leaves nothing of that. */
function mergesInto(running: unknown, planned: unknown): boolean {
  if (!isObject(planned)) return planned === undefined || (!Array.isArray(planned) && Boolean(running));
  return Object.entries(planned).every(([key, value]) => mergesInto(settingAt(running, [key]), value));
}

function deletionOf({ apiVersion, kind, name }: Plain): Plain {
  return { apiVersion, kind, ...(name === undefined ? {} : { name }), ...deletion };
}

/**
 * Returns the entries of a patch that extends a list; undefined if there is none. Talos appends entries, but merges admission
 * plug-ins by their names.
 */
function added(running: unknown[], planned: unknown[], name: string): unknown[] | undefined {
  const rest = running.slice(planned.length);
  if (planned.every((entry, index) => isSame(running[index], entry))) return rest;
  if (name !== "cluster.apiServer.admissionControl") return undefined;
  const plugins = planned.map((entry, index) => ({
    name: settingAt(entry, "name"),
    settings: settingsFor(differencesBelow({ path: [], running: running[index] ?? {}, planned: entry })),
  }));
  // Talos deletes nothing inside an entry of a list.
  const isMerged = ({ path, value, isReplacement }: Setting) =>
    path[0] !== "name" && value !== deletion && !isReplacement;
  if (!plugins.every(({ settings }) => settings.every(isMerged))) return undefined;
  return [...plugins.map(({ name, settings }) => ({ name, ...patchesOf(settings)[0] })), ...rest];
}

/** Returns the deletions that replacements need, one patch for the main document, and the other documents. */
export function patchesOf(settings: readonly Setting[]): Plain[] {
  const deletions = settings
    .filter(({ isReplacement }) => isReplacement)
    .map(({ path, value }) => ({ path, value: path.length > 0 ? deletion : deletionOf(value as Plain) }));
  return [deletions, settings].flatMap((list) => {
    const main: Plain = {};
    for (const { path, value } of list.filter((setting) => setting.path.length > 0)) {
      let parent = main;
      for (const key of path.slice(0, -1)) {
        parent[key] ??= {};
        parent = parent[key] as Plain;
      }
      parent[path.at(-1) ?? ""] = value;
    }
    const documents = list.flatMap(({ path, value }) => (path.length === 0 ? [value as Plain] : []));
    return [...(Object.keys(main).length > 0 ? [main] : []), ...documents];
  });
}

/** Removes the settings that all lists contain from them, and returns these. */
export function takeCommon(lists: Setting[][], isWanted = (_setting: Setting) => true): Setting[] {
  const has = (list: Setting[], setting: Setting) => list.some((each) => isDeepStrictEqual(each, setting));
  const common = (lists[0] ?? []).filter((setting) => isWanted(setting) && lists.every((list) => has(list, setting)));
  for (const list of lists) list.splice(0, list.length, ...list.filter((setting) => !has(common, setting)));
  return common;
}

/** Returns the path of a setting, or the kind of its document. */
export function nameOf({ path, value }: Pick<Setting, "path" | "value">): string {
  return path.length > 0 ? path.join(".") : String(settingAt(value, "kind"));
}

/**
 * Static pods and taints count too: in a cluster without workers, they serve the API or protect it.
 * Source: github.com/siderolabs/talos, v1.14.1: pkg/machinery/config (`ControlplaneOnlyDocument`, v1alpha1_validation.go).
 */
const ofControlPlanes = new RegExp(
  `^(${[
    "cluster\\.(?!(discovery|network|externalCloudProvider\\.enabled)\\b)",
    "machine\\.(controlPlane|pods|nodeTaints|features\\.kubernetesTalosAPIAccess|kubelet\\.(extraConfig\\.registerWithTaints|extraArgs\\.register-with-taints))\\b",
    "Etcd|Kube(?!let|Span|Prism|Network|CredentialProvider)",
  ].join("|")})`,
);

/** A second machine with the same value would be mistaken for the first one. */
const identities = /^machine\.kubelet\.(extraArgs\.(hostname-override|node-ip|provider-id)|extraConfig\.providerID)$/;

/** Returns whether a setting only fits the node that has it, even if that is the only one of its role. */
export function isOfOneNode(setting: Setting): boolean {
  return identities.test(nameOf(setting));
}

/** Returns whether a setting describes the disks or devices of a machine, which another one need not have. */
export function isOfHardware(setting: Setting): boolean {
  return /^(machine\.(install|disks|systemDiskEncryption)\b|(\w*Volume|Ethernet|PCIDriverRebind)Config$|LVM|RAID|UnattendedInstall)/.test(
    nameOf(setting),
  );
}

/** Returns whether the first worker gets a setting that all control planes have. */
export function isForEveryNode(setting: Setting): boolean {
  return !ofControlPlanes.test(nameOf(setting)) && !labelsOf(setting).some(isOfControlPlanes) && !isOfHardware(setting);
}

function labelsOf(setting: Setting): string[] {
  return Object.keys(settingAt(patchesOf([setting]).at(-1), "machine.nodeLabels") ?? {});
}

/** Kubernetes rejects a restricted label from a worker. */
function isOfControlPlanes(label: string): boolean {
  return isRestricted(label) || label === "node.kubernetes.io/exclude-from-external-load-balancers";
}
