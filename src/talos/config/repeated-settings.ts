/**
 * Finds patches that set a setting that Orrery manages to the same value that Orrery would set, which is common in
 * patches from other tools. Such settings are accepted instead of refused.
 */
import { isDeepStrictEqual } from "node:util";
import { isObject } from "../../config/is-object.ts";
import { joinPath } from "../../config/problems.ts";
import { clusterName } from "../../config/values.ts";
import { otherSubnetsOf } from "../../model/addressing.ts";
import type { NodePlan } from "../../model/facts.ts";
import { podsOnControlPlanes } from "../../model/scheduling.ts";
import { diskIn, foldedPatch, pathIn, withOlderKeys } from "./forms/fold.ts";
import { sectionOf } from "./forms/sections.ts";
import { etcdFilter, keepsAddresses, kubeletFilter, withNarrowerFilters } from "./network/address-filters.ts";
import {
  isDeletion,
  isWritten,
  keptEntryOf,
  type PlacedPatch,
  type Plain,
  placedPatches,
  settingAt,
  stackPatches,
} from "./patches/stack-patches.ts";
import { featuresPatch } from "./system.ts";
import type { PatchContext } from "./types.ts";

/** Lists whose entries a patch can repeat in any order, or in part. Talos would append them. */
const sets = /(validSubnets|advertisedSubnets)$/;

/** Kinds of required documents, which a patch can only delete in order to replace them with the older keys. */
const replacedKinds = /^(Kubelet|Kube(Node|APIServer|ControllerManager|Scheduler|Network)|Resolver)Config$/;

/** Returns the paths of the repeated settings, in the format of the problems from `reserved-settings.ts`. */
export function repeatedSettings(context: PatchContext): Set<string> {
  const { config, facts } = context;
  const common = clusterValues(context);
  const uses = [
    // Worker patches are checked even if the cluster has no workers.
    ...placedPatches("machine.workerPatches", config.machine.workerPatches).flatMap(({ path, content }) =>
      compare(path, content, { ...common, "machine.type": "worker" }),
    ),
    ...facts.nodes.flatMap((node) => {
      const patches = stackPatches(config, node);
      const values = { ...common, ...nodeValues(context, node, withOlderKeys(patches)) };
      return patches.flatMap((patch) => {
        const { path = "", content } = patch;
        const found = compare(path, content, values);
        if (keptEntryOf(config, node.name) || !isIdleDeletion(patch, patches)) return found;
        return [{ path }, ...found].map((use) => ({ path: use.path, isSame: true }));
      });
    }),
  ];
  const different = new Set(uses.filter(({ isSame }) => !isSame).map(({ path }) => path));
  return new Set(uses.map(({ path }) => path).filter((path) => !different.has(path)));
}

/** Returns the paths of the repeated settings in patches that are not in the stack file yet. */
export function repeatedIn(context: PatchContext, node: NodePlan, patches: readonly PlacedPatch[]): string[] {
  const values = { ...clusterValues(context), ...nodeValues(context, node, withOlderKeys(patches)) };
  return patches
    .flatMap(({ path = "", content }) => compare(path, content, values))
    .flatMap(({ path, isSame }) => (isSame ? path : []));
}

function compare(place: string, content: Plain, values: Plain): { path: string; isSame: boolean }[] {
  if (content.kind === "HostnameConfig") {
    const { apiVersion: _, ...document } = content;
    const own = { kind: content.kind, auto: "off", hostname: values["machine.network.hostname"] };
    return [{ path: `${place}.kind`, isSame: repeats(document, own, "") }];
  }
  const { older } = foldedPatch(content);
  return Object.entries(values).flatMap(([key, own]) => {
    const value = settingAt(older, key);
    return value === undefined ? [] : { path: joinPath(place, pathIn(content, key)), isSame: repeats(value, own, key) };
  });
}

/** @param own Orrery's value, or a function that accepts several */
function repeats(value: unknown, own: unknown, path: string): boolean {
  if (typeof own === "function") return own(value);
  if (isObject(value) && isObject(own))
    return Object.entries(value).every(([key, each]) => repeats(each, own[key], key));
  if (sets.test(path) && Array.isArray(value) && Array.isArray(own)) return value.every((each) => own.includes(each));
  return isDeepStrictEqual(value, own);
}

function clusterValues({ config, facts: { name, nodes, addresses, release } }: PatchContext): Plain {
  const subnets = addresses.nodeSubnets.map(({ cidr }) => cidr);
  const image = (component: string) => `registry.k8s.io/kube-${component}:v${release.kubernetes}`;
  return {
    "machine.features.kubePrism": featuresPatch().machine?.features?.kubePrism,
    "machine.kubelet.nodeIP": { validSubnets: subnets },
    "machine.kubelet.image": `ghcr.io/siderolabs/kubelet:v${release.kubernetes}`,
    "cluster.etcd.advertisedSubnets": subnets.slice(0, 1),
    "cluster.apiServer.image": image("apiserver"),
    "cluster.controllerManager.image": image("controller-manager"),
    "cluster.scheduler.image": image("scheduler"),
    // A name that is invalid as the stack file's `name` is accepted too, because the user could not set it there.
    "cluster.clusterName": (value: unknown) =>
      value === name || (typeof value === "string" && !clusterName.safeParse(value).success),
    "cluster.controlPlane": { endpoint: addresses.endpoint, localAPIServerPort: 6443 },
    "cluster.network.podSubnets": addresses.podSubnets,
    "cluster.network.serviceSubnets": addresses.serviceSubnets,
    "cluster.allowSchedulingOnControlPlanes": podsOnControlPlanes(config.machine.scheduleOnControlPlanes, nodes),
  };
}

/** @param patches of the stack file for the node, with older keys */
function nodeValues({ facts: { addresses, nodes } }: PatchContext, node: NodePlan, patches: PlacedPatch[]): Plain {
  const subnets = [...addresses.nodeSubnets, ...otherSubnetsOf(addresses, node)].map(({ cidr }) => cidr);
  // The first disk of a VM is its system disk.
  const { installDisk = "/dev/sda" } = node.metal ?? {};
  const fits = (filter: string) => (keepsAddresses(patches, filter, subnets, node) ? Array.isArray : undefined);
  // A worker can use any control plane as its endpoint, because the API's certificate has all their addresses.
  const endpoints = nodes
    .flatMap((each) => (each.role === "controlplane" ? each.addresses : []))
    .map((address) => `https://${address.includes(":") ? `[${address}]` : address}:6443`);
  const endpoint = (value: unknown) => [addresses.endpoint, ...endpoints].includes(String(value));
  return {
    "machine.type": node.role,
    "machine.network.hostname": node.hostName ?? node.name,
    "machine.kubelet.nodeIP": { validSubnets: fits(kubeletFilter) ?? subnets },
    [etcdFilter]: fits(etcdFilter) ?? subnets.slice(0, 1),
    ...(node.role === "worker" ? { "cluster.controlPlane": { endpoint, localAPIServerPort: 6443 } } : {}),
    "machine.install.disk": typeof installDisk === "string" ? installDisk : undefined,
    "machine.install.diskSelector": (value: unknown) =>
      settingAt(value, "match") === undefined
        ? typeof installDisk !== "string" && repeats(value, installDisk, "")
        : isDeepStrictEqual(diskIn(String(settingAt(value, "match"))), installDisk),
  };
}

/**
 * Removes the repeated settings from the user's patches that would cause a conflict: duplicate list entries, a host
 * name in two documents, or an install disk in addition to Orrery's disk selector. The plan has refused all other
 * values.
 */
export function withoutRepeats(patches: readonly PlacedPatch[]): readonly PlacedPatch[] {
  if (!hasOwnSettings(patches)) return patches;
  const hasSelector = patches.some(({ path, content }) => !path && settingAt(content, "machine.install.diskSelector"));
  const keys = ["machine.kubelet.nodeIP", etcdFilter, "machine.network.hostname", "machine.install.diskSelector.match"];
  if (hasSelector) keys.push("machine.install.disk");
  return withNarrowerFilters(patches).map((patch) => {
    const found = isWritten(patch) ? keys.filter((key) => settingAt(patch.content, key) !== undefined) : [];
    if (found.length === 0) return patch;
    const content = structuredClone(patch.content);
    for (const path of found.map((key) => key.split("."))) {
      // An empty selector would match every disk.
      if (path.at(-1) === "match") path.pop();
      delete (settingAt(content, path.slice(0, -1)) as Plain)[path.at(-1) ?? ""];
    }
    return { ...patch, content };
  });
}

/** Removes the user's deletions of generated documents that Orrery makes unnecessary: see {@link isIdleDeletion}. */
export function withoutIdleDeletions(patches: readonly PlacedPatch[]): readonly PlacedPatch[] {
  return hasOwnSettings(patches) ? patches.filter((patch) => !isIdleDeletion(patch, patches)) : patches;
}

/** Returns whether the patches include Orrery's own settings. That is false for an imported node in `kept`. */
function hasOwnSettings(patches: readonly PlacedPatch[]): boolean {
  return patches.some(({ path, content }) => !path && settingAt(content, "machine.kubelet.nodeIP"));
}

/**
 * Returns whether a patch only deletes a generated document to make room for a host name or for the older v1alpha1
 * keys. Plain `talosctl` requires such a deletion. Orrery chooses between documents and keys itself, and would lose its
 * settings in that document.
 */
function isIdleDeletion(patch: PlacedPatch, patches: readonly PlacedPatch[]): boolean {
  const { kind } = patch.content;
  if (!isWritten(patch) || !isDeletion(patch.content)) return false;
  const written = patches.filter(isWritten);
  if (written.slice(0, written.indexOf(patch)).some(({ content }) => content.kind === kind && !isDeletion(content))) {
    return false;
  }
  if (kind === "HostnameConfig" || kind === "UnattendedInstallConfig") return true;
  const olderKeys = replacedKinds.test(String(kind)) ? (sectionOf(kind)?.olderKeys ?? []) : [];
  return written.some(({ content }) => olderKeys.some((key) => settingAt(content, key) !== undefined));
}
