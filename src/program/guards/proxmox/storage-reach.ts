/**
 * Finds API tokens that can read and delete backups or disks that they don't need. Cluster API deletes a machine's
 * configuration from the image storage, and proxmox-csi deletes volumes. Both need `Datastore.Allocate`, which also
 * allows reading and deleting every disk and backup on the storage. Only Proxmox VE knows whether the storage holds
 * any.
 * Source: github.com/proxmox/pve-storage, 9.1.7: src/PVE/Storage.pm (`check_volume_access`).
 */
import { needsRealCluster, orrery } from "../../../config/command-name.ts";
import { imageStorageOf } from "../../../config/shared.ts";
import type { Decision } from "../../../model/decisions.ts";
import { observe } from "../../../model/observation.ts";
import { shellWord } from "../../../model/shell-word.ts";
import { isSilence } from "../../../proxmox/connection.ts";
import { type Client, clientOf } from "../../../proxmox/group-access.ts";
import type { ClusterPlan } from "../../plan/cluster-plan.ts";
import { unlessAccepted } from "../../plan/guards/accepted-risks.ts";
import { expectedSecrets } from "../../plan/secrets.ts";
import { volumeStorages } from "../../plan/volume-storages.ts";
import { featureChecks } from "../feature-checks.ts";

/** The content types of a storage that a token must not be able to read or delete, with their names for messages. */
export const exposed: Record<string, string> = {
  backup: "backups",
  images: "VM disks",
  "vm-vol": "VM disks",
  "vm-state": "saved VM states",
  rootdir: "container disks",
  "ct-vol": "container disks",
};

type Warn = (text: string) => void;

/**
 * Returns an open decision (a risk that the user must fix, or accept in `acceptRisks`) for each API token in the
 * cluster that can read or delete backups or disks that it doesn't need. A host that is down is skipped.
 */
export async function storageDecisions(api: Client, plan: ClusterPlan, warn: Warn): Promise<Decision[]> {
  const decisions: Decision[] = [];
  for (const feature of featureChecks()) decisions.push(...((await feature.storageDecisions?.(api, plan, warn)) ?? []));
  return [...decisions, ...(await volumeStorageDecisions(api, plan, warn))];
}

async function volumeStorageDecisions(api: Client, plan: ClusterPlan, warn: Warn): Promise<Decision[]> {
  const { config, shared, facts } = plan;
  const uses = [
    ...volumeStorages(plan).map((storage) => ({ storage, hosts: facts.nodes.flatMap(({ vm }) => vm?.host ?? []) })),
    ...featureChecks().flatMap((feature) => feature.volumeStorages?.(plan) ?? []),
  ];
  const decisions: Decision[] = [];
  for (const [storage, group] of Map.groupBy(uses, (use) => use.storage)) {
    const name = riskName("csi-backups", storage);
    const hosts = [...new Set(group.flatMap((use) => use.hosts))].filter(
      (host) => !shared.proxmox.hosts[host]?.offline,
    );
    if (config.acceptRisks?.[name] || hosts.length === 0) continue;
    const content = await observe(() => contentOf(api, storage, hosts));
    if (!content.isKnown)
      warn(`cannot check whether the storage ${storage} of proxmox-csi also holds backups: ${content.reason}`);
    if (!content.isKnown || !content.value.includes("backup")) continue;
    const others = content.value.filter((type) => type !== "backup").join() || "images";
    const risk = `the token of proxmox-csi can read and delete the backups on ${storage}, because it needs Datastore.Allocate there`;
    const fix = `move these backups and their jobs to another storage, then run \`${needsRealCluster(`pvesm set ${shellWord(storage)} --content ${others}`)}\` on a host`;
    decisions.push(...unlessAccepted(config, name, risk, fix));
  }
  return decisions;
}

/**
 * Returns the content types that the caller's token can read and delete on an image storage, such as `["backups"]`. The
 * result is empty for an administrator, who has these privileges from another role.
 */
export async function reachOfOwnToken(api: Client, storage: string, hosts: string[]): Promise<string[]> {
  const path = `/storage/${storage}`;
  const query = new URLSearchParams({ path });
  const { [path]: granted = {} } = await api.call<Record<string, object>>("GET", `/access/permissions?${query}`);
  if (!("Datastore.Allocate" in granted) || "Permissions.Modify" in granted) return [];
  return (await contentOf(api, storage, hosts)).flatMap((type) => exposed[type] ?? []);
}

/**
 * Returns a decision if Orrery's own token can delete backups or disks, through the role OrreryImages. `orrery tokens`
 * prints a script that sets up the token. Older versions of that script granted the role, and the current one doesn't
 * revoke it, because another site can share the user.
 */
export async function ownTokenDecisions(api: Client, plan: ClusterPlan, warn: Warn): Promise<Decision[]> {
  const { config, shared, facts } = plan;
  if (shared.retiredImages === "remove") return [];
  const hosts = [...new Set(facts.nodes.flatMap(({ vm }) => vm?.host ?? []))].filter(
    (host) => !shared.proxmox.hosts[host]?.offline,
  );
  const decisions: Decision[] = [];
  for (const [group, members] of Map.groupBy(hosts, (host) => clientOf(api, host))) {
    for (const [storage, users] of Map.groupBy(members, (host) => imageStorageOf(shared.proxmox, host))) {
      const name = riskName("token-reaches", storage);
      if (config.acceptRisks?.[name]) continue;
      // Skip a host that does not answer, which another check reports.
      const reach = await observe(() =>
        reachOfOwnToken(group, storage, users).catch((error) => (isSilence(error) ? [] : Promise.reject(error))),
      );
      if (!reach.isKnown) warn(`cannot check whether the token can delete backups on ${storage}: ${reach.reason}`);
      if (!reach.isKnown || reach.value.length === 0) continue;
      const account = (await group.account?.()) ?? "<user>";
      const user = account.replace(/!.*/, "");
      // Skip a Proxmox VE user whose tokens are also used by pods. Those tokens need the privilege, and
      // `storageDecisions` covers them.
      if (expectedSecrets(plan).some(({ secret }) => secret?.tokenId?.startsWith(`${user}!`))) continue;
      const risk = `${account} can read and delete the ${reach.value.join(" and ")} on ${storage}, and only \`images --prune\` needs that`;
      const script = orrery(account === user ? "tokens" : `tokens --token-id ${shellWord(account)}`);
      const revoke = needsRealCluster(
        `pveum acl delete ${shellWord(`/storage/${storage}`)} --users ${shellWord(user)} --roles OrreryImages`,
      );
      const fix = `run the script of \`${script}\` and then \`${revoke}\` on ${users[0]}, unless Cluster API or another site needs that role of ${user}; if another role grants Datastore.Allocate there, remove that one`;
      decisions.push(...unlessAccepted(config, name, risk, fix));
    }
  }
  return decisions;
}

/** Returns the key for `acceptRisks`. It replaces dots, which would split the key in the printed YAML. */
function riskName(kind: string, storage: string): string {
  return `${kind}-${storage.replace(/[^\w-]/g, "-")}`;
}

/**
 * Returns the content types of a storage, from the first host that lists it.
 * @throws Error if none of the hosts lists the storage
 */
export async function contentOf(api: Client, storage: string, [host, ...others]: string[]): Promise<string[]> {
  try {
    const all = await clientOf(api, host).call<{ storage: string; content: string }[]>("GET", `/nodes/${host}/storage`);
    const found = all.find((each) => each.storage === storage);
    if (!found) throw new Error(`${host} does not list it`);
    return found.content.split(",").sort();
  } catch (error) {
    if (others.length === 0) throw error;
    return contentOf(api, storage, others);
  }
}
