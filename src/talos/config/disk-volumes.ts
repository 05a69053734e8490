/** Orrery's own patches for disk encryption and user volumes. */
import type { NodeSettings } from "../../config/index.ts";
import type { NodePlan } from "../../model/facts.ts";
import { partitionsToEncrypt } from "./partition-encryption.ts";
import { type Plain, settingAt, stackPatches } from "./patches/stack-patches.ts";
import type { ConfigDocument, PatchContext } from "./types.ts";
import { hasLimitedVolume, mustGrowVolumes } from "./volume-growth.compat.ts";

/** Encrypts the partitions STATE and EPHEMERAL with a key from the machine itself. */
export function encryptionPatches({ config }: PatchContext): ConfigDocument[] {
  const encryption = encryptionOf(config.machine.diskEncryption);
  if (!encryption) return [];
  return ["STATE", "EPHEMERAL"].map((name) => ({ apiVersion: "v1alpha1", kind: "VolumeConfig", name, encryption }));
}

/** Encrypts the partitions that patches add for etcd, containerd, the kubelet or the logs in the same way. */
export function partitionPatches(context: PatchContext, node: NodePlan): ConfigDocument[] {
  const encryption = encryptionOf(context.config.machine.diskEncryption);
  return partitionsToEncrypt(context, node).map((name) => ({
    apiVersion: "v1alpha1",
    kind: "VolumeConfig",
    name,
    encryption,
  }));
}

export function userVolumePatches(context: PatchContext, node: NodePlan): ConfigDocument[] {
  const encryption = encryptionOf(context.config.machine.diskEncryption);
  return (node.settings.userVolumes ?? []).map((volume) => ({
    ...userVolumeDocument(volume, growsToLimit(context, node, volume.name)),
    ...(encryption ? { encryption } : {}),
  }));
}

/**
 * Returns whether a user volume with `maxSizeGiB` gets `grow: true`, with which Talos enlarges it up to that limit.
 * Source: github.com/siderolabs/talos, v1.14.1: controllers/block/internal/volumes (`Grow`, `CompareVolumeConfigs`).
 */
function growsToLimit(context: PatchContext, node: NodePlan, volume: string): boolean {
  const { config, deployed, hasFixedVolumes } = context;
  // Nodes that were deployed with fixed volumes keep them until a disk is enlarged. Without the stack's state
  // (`deployed`), that could be any node.
  if (!deployed || (hasFixedVolumes && !mustGrowVolumes(node, deployed.nodes.get(node.name)))) return false;
  // A volume whose `maxSize` comes from a patch must not grow, because it would ignore a limit such as `50%`.
  const isLimited = (each: Plain) => each.name === volume && settingAt(each, "provisioning.maxSize");
  return !patchedVolumes(config, node).some(isLimited) && !startsWithFixedVolumes(context, node);
}

/**
 * Returns whether a new node's limited volumes must not grow at first. Talos creates growing volumes last, so a fixed
 * volume from a patch could take their space.
 */
export function startsWithFixedVolumes(
  { config, deployed }: Pick<PatchContext, "config" | "deployed">,
  node: NodePlan,
): boolean {
  if (!hasLimitedVolume(node) || deployed?.nodes.get(node.name)?.address !== undefined) return false;
  return patchedVolumes(config, node).some((each) => !settingAt(each, "provisioning.grow"));
}

function patchedVolumes(config: PatchContext["config"], node: NodePlan): Plain[] {
  return stackPatches(config, node)
    .map(({ content }) => content)
    .filter(({ kind, provisioning }) => /^(User|Raw|Swap)VolumeConfig$/.test(String(kind)) && provisioning);
}

export function userVolumeDocument(
  volume: NonNullable<NodeSettings["userVolumes"]>[number],
  grows: boolean,
): ConfigDocument {
  return {
    apiVersion: "v1alpha1",
    kind: "UserVolumeConfig",
    name: volume.name,
    provisioning: {
      diskSelector: { match: volume.diskMatch },
      minSize: `${volume.minSizeGiB}GiB`,
      ...(volume.maxSizeGiB ? { maxSize: `${volume.maxSizeGiB}GiB` } : {}),
      ...(grows || !volume.maxSizeGiB ? { grow: true } : {}),
    },
    filesystem: { type: volume.filesystem },
  };
}

function encryptionOf(method: "none" | "nodeID" | "tpm") {
  if (method === "none") return undefined;
  return { provider: "luks2", keys: [{ slot: 0, [method]: {} }] };
}
