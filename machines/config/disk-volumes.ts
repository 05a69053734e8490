import type { NodeSettings } from "../../config/index.ts";
import type { NodePlan } from "../../facts/facts.ts";
import { settingAt, stackPatches } from "./stack-patches.ts";
import type { ConfigDocument, PatchContext } from "./types.ts";
import { mustGrowVolumes } from "./volume-growth.compat.ts";

/** Encrypts the partitions STATE and EPHEMERAL with a key from the machine itself. */
export function encryptionPatches({ config }: PatchContext): ConfigDocument[] {
  const encryption = encryptionOf(config.machine.diskEncryption);
  if (!encryption) return [];
  return ["STATE", "EPHEMERAL"].map((name) => ({ apiVersion: "v1alpha1", kind: "VolumeConfig", name, encryption }));
}

export function userVolumePatches(context: PatchContext, node: NodePlan): ConfigDocument[] {
  const encryption = encryptionOf(context.config.machine.diskEncryption);
  return (node.settings.userVolumes ?? []).map((volume) => ({
    ...userVolumeDocument(volume, growsToLimit(context, node, volume.name)),
    ...(encryption ? { encryption } : {}),
  }));
}

/** Source: github.com/siderolabs/talos, v1.14.1: controllers/block/internal/volumes (`Grow`, `CompareVolumeConfigs`). */
function growsToLimit({ config, deployed, hasFixedVolumes }: PatchContext, node: NodePlan, volume: string): boolean {
  const before = deployed?.nodes.get(node.name);
  // Without `deployed`, any node can be one that must keep its configuration.
  if (!deployed || (hasFixedVolumes && !mustGrowVolumes(node, before))) return false;
  const patched = stackPatches(config, node)
    .map(({ content }) => content)
    .filter(({ kind, provisioning }) => /^(User|Raw|Swap)VolumeConfig$/.test(String(kind)) && provisioning);
  // A growing volume ignores a limit such as `50%`.
  if (patched.some((each) => each.name === volume && settingAt(each, "provisioning.maxSize"))) return false;
  // Talos creates growing volumes last, so the volume of a patch could take their space.
  return before?.address !== undefined || patched.every((each) => settingAt(each, "provisioning.grow"));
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
