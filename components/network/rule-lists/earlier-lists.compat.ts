/**
 * Handles the firewall rule lists that earlier Orrery versions have stored. Pulumi's Proxmox VE provider deletes rules
 * by position unless the state has `retainOnDelete`. So a list with an administrator's rules, or a group that other
 * guests use, is registered once more with that option before it can be deleted.
 */
import * as pulumi from "@pulumi/pulumi";
import { type Observation, observe } from "../../../src/model/observation.ts";
import { findGroupUsers } from "../../../src/proxmox/firewall/group-users.ts";
import type { OwnReference, RuleList } from "./changes.ts";
import { type FoundList, foreignRules, isForeignGroup } from "./ownership.ts";

/** Returns the names of the lists that the provider must not delete. */
export async function listsToKeep(
  unplanned: readonly [string, RuleList][],
  found: ReadonlyMap<string, Observation<FoundList | undefined>>,
  isOwn: OwnReference,
): Promise<string[]> {
  const isShared = async (list: RuleList, now: FoundList | undefined): Promise<boolean> => {
    // A group that no longer exists counts too, because the provider would fail to delete it.
    if (!now || isForeignGroup(list, now) || foreignRules(list, now).length > 0) return true;
    if (!("group" in list.owner)) return false;
    const { group } = list.owner;
    const users = await observe(() => findGroupUsers(list.api, group, isOwn));
    return !users.isKnown || users.value.length > 0;
  };
  const kept: string[] = [];
  for (const [name, list] of unplanned) {
    const now = found.get(name);
    if (!list.stored || list.record || !now) continue;
    // If Proxmox VE cannot be read, `up` keeps the list to be safe. A preview assumes that it can be deleted, because
    // previews often run without access to Proxmox VE.
    if (!(now.isKnown ? await isShared(list, now.value) : !pulumi.runtime.isDryRun())) continue;
    kept.push(name);
  }
  return kept;
}
