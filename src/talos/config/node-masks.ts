/**
 * Flags of the controller manager for the size of each node's pod range. The controller manager exits if it gets the
 * legacy `node-cidr-mask-size` together with an `-ipv4` or `-ipv6` flag, which Talos sets itself from 1.14 on.
 * Source: github.com/siderolabs/talos, v1.14.0-rc.1: internal/app/machined/pkg/controllers/k8s/control_plane_final.go;
 * github.com/kubernetes/kubernetes: `setNodeCIDRMaskSizes` in cmd/kube-controller-manager/app/core.go.
 */
import type { ClusterConfig } from "../../config/index.ts";
import type { Family } from "../../model/facts.ts";
import { familyOf } from "../../model/ranges.ts";
import { foldedPatch } from "./forms/fold.ts";
import { isDeletion, isWritten, type PlacedPatch, type Plain, settingAt } from "./patches/stack-patches.ts";

export const managerFlags = ["cluster", "controllerManager", "extraArgs"];

export const legacyMaskFlag = "node-cidr-mask-size";

export function maskFlagOf(podSubnet: string): string {
  return `${legacyMaskFlag}-${familyOf(podSubnet)}`;
}

/** Prefix lengths of the pod ranges of one node. */
export type NodeShares = Record<Family, number>;

export const defaultShares: NodeShares = { ipv4: 24, ipv6: 64 };

/** Returns the prefix lengths that the patches for all control planes set, or else the defaults. */
export function nodeShares({ machine }: ClusterConfig, podSubnets: readonly string[]): NodeShares {
  const patches = [...(machine.patches ?? []), ...(machine.controlPlanePatches ?? [])].flat();
  const lengthIn = (flag: string) =>
    patches.map((patch) => Number(flagsIn(foldedPatch(patch).older)?.[flag])).findLast(Number.isInteger);
  const own = podSubnets.flatMap((cidr) => {
    const length = lengthIn(maskFlagOf(cidr)) ?? (podSubnets.length === 1 ? lengthIn(legacyMaskFlag) : undefined);
    return length ? [[familyOf(cidr), length]] : [];
  });
  return { ...defaultShares, ...Object.fromEntries(own) };
}

/** Returns flags for a /24 and a /64 per node. */
export function nodeMasks(podSubnets: readonly string[]): Record<string, string> {
  const masks = podSubnets.map((cidr) => [maskFlagOf(cidr), String(defaultShares[familyOf(cidr)])]);
  return Object.fromEntries(masks.sort());
}

/**
 * If the user's patches set the legacy flag in a single-stack cluster, appends a patch that moves its value to the flag
 * of the IP family. A value that the user has set for that flag takes precedence.
 */
export function withFamilyMask(patches: readonly PlacedPatch[], podSubnets: readonly string[]): readonly PlacedPatch[] {
  const [only, second] = podSubnets;
  const deletesAll = ({ content }: PlacedPatch) =>
    [2, 3].some((length) => isDeletion(settingAt(content, managerFlags.slice(0, length))));
  const effective = patches.slice(patches.findLastIndex(deletesAll) + 1).filter(isWritten);
  const valuesOf = (name: string) =>
    effective.map(({ content }) => flagsIn(content)?.[name]).filter((value) => value !== undefined);
  const legacy = valuesOf(legacyMaskFlag);
  if (only === undefined || second !== undefined || legacy.length === 0) return patches;
  const flag = maskFlagOf(only);
  const value = valuesOf(flag).findLast((each) => !isDeletion(each)) ?? legacy.at(-1);
  const extraArgs = { [legacyMaskFlag]: { $patch: "delete" }, [flag]: value };
  return [
    // Orrery's patch also gets the legacy flag, because the user's patches can delete it, and Talos only deletes what
    // exists.
    ...patches.map((patch) => (!isWritten(patch) && flagsIn(patch.content)?.[flag] ? withLegacy(patch, flag) : patch)),
    ...(isDeletion(legacy.at(-1)) ? [] : [{ content: { cluster: { controllerManager: { extraArgs } } } }]),
  ];
}

function withLegacy(patch: PlacedPatch, flag: string): PlacedPatch {
  const copy = structuredClone(patch);
  const flags = flagsIn(copy.content) as Plain;
  flags[legacyMaskFlag] = flags[flag];
  return copy;
}

function flagsIn(content: Plain): Plain | undefined {
  return settingAt(content, managerFlags) as Plain | undefined;
}
