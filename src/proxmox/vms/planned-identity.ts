/**
 * Recognizes a VM by the MAC address or the tags that follow from the stack file. Orrery uses this as the proof that a
 * VM is ours until it has stored the VM's UUID in the state. Pure functions.
 */
import { tagPrefixes } from "../../model/machine-groups.ts";
import { clusterInDescription } from "./vm-arguments.ts";
import type { VmConfig } from "./vm-control.ts";
import { tagsIn } from "./vm-marks.ts";

/** The identity that the stack file gives a VM. A refresh cannot change it. */
export interface PlannedIdentity {
  /**
   * MAC addresses that a node's VM can have, in lower case: the planned address, and the address that follows from the
   * suffix (the node's number in its cluster) with which it was deployed.
   * @default none
   */
  macAddresses?: readonly string[];
  /**
   * Names of the stack's clusters. The VM's description must not name another cluster, because a cluster of another
   * site with the same ID has the same MAC addresses. @default any
   */
  clusterNames?: readonly string[];
  /** Name of a VM template, from which its tags follow: `v1.11.5-a1b2c3d4e5f6`. @default it is a node */
  template?: string;
  /**
   * The `orrery-template` tags that mark a template as this management cluster's, and not another's. @default every
   * such tag counts as another cluster's
   */
  ownerTags?: readonly string[];
}

const ownerTag = /^orrery-template(-\d+)?$/;

export function hasPlannedIdentity(planned: PlannedIdentity, config: VmConfig): boolean {
  const { macAddresses = [], template } = planned;
  if (template !== undefined)
    return isTemplate(config) && !hasOtherOwner(planned, config) && hasTemplateTags(template, tagsIn(config.tags));
  return !isTemplate(config) && !hasOtherOwner(planned, config) && macAddresses.includes(macAddressIn(config) ?? "");
}

/** Returns whether another cluster of Orrery has marked a VM as its node or its template. */
export function hasOtherOwner({ template, ownerTags = [], clusterNames }: PlannedIdentity, config: VmConfig): boolean {
  const cluster = clusterInDescription(String(config.description));
  if (template === undefined) return cluster !== undefined && clusterNames?.includes(cluster) === false;
  return tagsIn(config.tags).some((tag) => ownerTag.test(tag) && !ownerTags.includes(tag));
}

/** Returns the MAC address of the first NIC, in lower case. */
export function macAddressIn({ net0 }: VmConfig): string | undefined {
  return /=((?:[\da-f]{2}:){5}[\da-f]{2})\b/.exec(String(net0).toLowerCase())?.[1];
}

function isTemplate({ template }: VmConfig): boolean {
  return Number(template) === 1;
}

/**
 * Returns whether a template's tags spell its name. The name is its tags joined with dashes, without the owner's tag:
 * the image, then any firewall tag and host tag. This needs no plan, so it also recognizes an old template that an
 * upgrade deletes.
 */
function hasTemplateTags(name: string, tags: readonly string[]): boolean {
  const others = tags.filter((tag) => !ownerTag.test(tag));
  const rank = (tag: string): number =>
    ["firewall-", tagPrefixes.templateHost].findIndex((each) => tag.startsWith(each));
  const parts = others.sort((a, b) => rank(a) - rank(b)).map((tag) => tag.replace(tagPrefixes.templateHost, ""));
  return others.length === tags.length - 1 && parts.join("-").toLowerCase() === name.toLowerCase();
}
