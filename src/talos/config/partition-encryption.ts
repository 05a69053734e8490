/**
 * Extends `machine.diskEncryption` to the partitions that patches split off from EPHEMERAL. Talos only encrypts empty
 * partitions, so a node keeps what it was installed with, and the Pulumi state lists its encrypted partitions.
 */
import type { NodePlan } from "../../model/facts.ts";
import { ownPartitions } from "../nodes/system-partitions.ts";
import { type Plain, stackPatches } from "./patches/stack-patches.ts";
import type { PatchContext } from "./types.ts";

/** Name in `acceptRisks` for such partitions without encryption. */
export const unencryptedRisk = "unencrypted-partitions";

/** Returns the labels of the partitions that Orrery encrypts on a node. A patch's own `encryption` takes precedence. */
export function partitionsToEncrypt(
  { config, deployed }: Pick<PatchContext, "config" | "deployed">,
  node: NodePlan,
): string[] {
  if (config.machine.diskEncryption === "none" || node.isKept) return [];
  const patches = stackPatches(config, node).map(({ content }) => content);
  const labels = ownPartitions(patches).filter((label) => !isEncrypted(patches, label));
  const before = deployed?.nodes.get(node.name);
  const isNew = before?.address === undefined && !config.acceptRisks?.[unencryptedRisk];
  return isNew ? labels : labels.filter((label) => before?.encryptedPartitions?.includes(label));
}

export function isEncrypted(documents: readonly Plain[], label: string): boolean {
  return documents.some(({ kind, name, encryption }) => kind === "VolumeConfig" && name === label && encryption);
}
