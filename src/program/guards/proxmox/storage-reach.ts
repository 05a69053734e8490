/**
 * Cluster API deletes a machine's configuration from the image storage, and proxmox-csi deletes volumes. That needs
 * `Datastore.Allocate`, which also reads and deletes every disk and backup on the storage. Only Proxmox VE knows whether
 * it holds any.
 * Source: github.com/proxmox/pve-storage, 9.1.7: src/PVE/Storage.pm (`check_volume_access`).
 */
import { needsRealCluster, orrery } from "../../../config/command-name.ts";
import { imageStorageOf } from "../../../config/shared.ts";
import { machineHosts } from "../../../features/downstream/infrastructure/cluster-api-hosts.ts";
import type { Decision } from "../../../model/decisions.ts";
import { shellWord } from "../../../model/shell-word.ts";
import { observe } from "../../../operations/observed/observation.ts";
import { isSilence } from "../../../proxmox/connection.ts";
import { type Client, clientOf } from "../../../proxmox/group-access.ts";
import type { ClusterPlan } from "../../plan/cluster-plan.ts";
import { unlessAccepted } from "../../plan/guards/accepted-risks.ts";
import { expectedSecrets } from "../../plan/secrets.ts";
import { downstreamVolumeStorages, volumeStorages } from "../../plan/volume-storages.ts";

const exposed: Record<string, string> = {
  backup: "backups",
  images: "VM disks",
  "vm-vol": "VM disks",
  "vm-state": "saved VM states",
  rootdir: "container disks",
  "ct-vol": "container disks",
};

const separate = "orrery-iso";

type Plan = Pick<ClusterPlan, "config" | "shared" | "downstream" | "facts">;
type Warn = (text: string) => void;

/** Returns a decision for each token of pods that reaches more than it needs. A host that is down is skipped. */
export async function storageDecisions(api: Client, plan: Plan, warn: Warn): Promise<Decision[]> {
  return [...(await imageStorageDecisions(api, plan, warn)), ...(await volumeStorageDecisions(api, plan, warn))];
}

async function volumeStorageDecisions(api: Client, plan: Plan, warn: Warn): Promise<Decision[]> {
  const { config, shared, facts } = plan;
  const uses = [
    ...volumeStorages(plan).map((storage) => ({ storage, hosts: facts.nodes.flatMap(({ vm }) => vm?.host ?? []) })),
    ...downstreamVolumeStorages(plan).map((storage) => ({
      storage,
      hosts: config.downstream?.proxmox ? machineHosts(config.downstream, shared).hosts : [],
    })),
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

async function imageStorageDecisions(api: Client, plan: Plan, warn: Warn): Promise<Decision[]> {
  const { downstream } = plan.config;
  const { proxmox } = plan.shared;
  if (!downstream?.proxmox || downstream.proxmox.allowMixedImageStorage || !plan.downstream?.templates.length)
    return [];
  const hosts = machineHosts(downstream, plan.shared).hosts.filter((host) => !proxmox.hosts[host]?.offline);
  const mixed = new Map<string, string[]>();
  // A storage has the same content types on all hosts.
  for (const [storage, users] of Map.groupBy(hosts, (host) => imageStorageOf(proxmox, host))) {
    const content = await observe(() => contentOf(api, storage, users));
    if (!content.isKnown)
      warn(`cannot check whether the image storage ${storage} also holds backups or disks: ${content.reason}`);
    const kinds = content.isKnown ? content.value.flatMap((type) => exposed[type] ?? []) : [];
    if (kinds.length > 0) mixed.set(storage, kinds);
  }
  if (mixed.size === 0) return [];

  const paths = [
    ...(mixed.has(proxmox.imageStorage) ? ["proxmox.imageStorage"] : []),
    ...hosts
      .filter((host) => mixed.has(proxmox.hosts[host]?.imageStorage ?? ""))
      .map((host) => `proxmox.hosts.${host}.imageStorage`),
  ];
  // Another kind of storage would change how the machines are spread over the hosts.
  const shared = [...mixed.keys()].every((storage) => proxmox.storages[storage]?.shared);
  const create = shared
    ? "create this shared storage with only the content type iso"
    : `run \`${needsRealCluster(`pvesm add dir ${separate} --path /var/lib/${separate} --content iso`)}\` on a host`;
  const narrow = orrery(`tokens --narrow ${shellWord(downstream.proxmox.tokenId)}`);
  const reached = [...mixed].map(([storage, kinds]) => `the ${kinds.join(" and ")} on ${storage}`).join(", and ");
  return [
    {
      risk: `Cluster API's token can read and delete ${reached}, because it needs Datastore.Allocate on the image storage`,
      fix: {
        set: {
          [`proxmox.storages.${separate}`]: { shared, content: ["iso"] },
          ...Object.fromEntries(paths.map((path) => [path, separate])),
        },
        note: `then ${create}, and run the scripts of \`${orrery("tokens")}\` and \`${narrow}\``,
        isShared: true,
      },
      accept: { set: { "downstream.proxmox.allowMixedImageStorage": true } },
    },
  ];
}

/**
 * Returns what the caller's token can read and delete on an image storage without being an administrator, who has these
 * privileges from another role: `["backups"]`.
 */
export async function reachOfOwnToken(api: Client, storage: string, hosts: string[]): Promise<string[]> {
  const path = `/storage/${storage}`;
  const query = new URLSearchParams({ path });
  const { [path]: granted = {} } = await api.call<Record<string, object>>("GET", `/access/permissions?${query}`);
  if (!("Datastore.Allocate" in granted) || "Permissions.Modify" in granted) return [];
  return (await contentOf(api, storage, hosts)).flatMap((type) => exposed[type] ?? []);
}

/** Finds the role that older token scripts granted. The script does not revoke it, because another site can share the user. */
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
      // The run reports a host that is down.
      const reach = await observe(() =>
        reachOfOwnToken(group, storage, users).catch((error) => (isSilence(error) ? [] : Promise.reject(error))),
      );
      if (!reach.isKnown) warn(`cannot check whether the token can delete backups on ${storage}: ${reach.reason}`);
      if (!reach.isKnown || reach.value.length === 0) continue;
      const account = (await group.account?.()) ?? "<user>";
      const user = account.replace(/!.*/, "");
      // Pods need the privilege, and their tokens have their own decisions.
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

/** A dot would separate the keys of the printed line. */
function riskName(kind: string, storage: string): string {
  return `${kind}-${storage.replace(/[^\w-]/g, "-")}`;
}

/** @throws Error if none of the hosts lists the storage */
async function contentOf(api: Client, storage: string, [host, ...others]: string[]): Promise<string[]> {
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
