import { needsRealCluster, orrery } from "../../../config/command-name.ts";
import { imageStorageOf } from "../../../config/shared.ts";
import type { Decision } from "../../../model/decisions.ts";
import { observe } from "../../../model/observation.ts";
import { shellWord } from "../../../model/shell-word.ts";
import { contentOf, exposed } from "../../../program/guards/proxmox/storage-reach.ts";
import type { ClusterPlan } from "../../../program/plan/cluster-plan.ts";
import type { Client } from "../../../proxmox/group-access.ts";
import { machineHosts } from "../infrastructure/cluster-api-hosts.ts";

const separate = "orrery-iso";

/** Returns a decision if the token of Cluster API reaches backups or disks on an image storage. */
export async function imageStorageDecisions(
  api: Client,
  plan: ClusterPlan,
  warn: (text: string) => void,
): Promise<Decision[]> {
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
