/** Finds reasons why Proxmox VE would reject new VMs or their HA settings, so that `up` doesn't fail halfway. */

import { settingsPlace } from "../../../config/command-name.ts";
import type { SharedConfig } from "../../../config/index.ts";
import type { Deployed, NodePlan } from "../../../model/facts.ts";
import { type Finding, finding, refusals } from "../../../model/findings.ts";
import { observe } from "../../../model/observation.ts";
import { joinTruncated } from "../../../model/truncate-list.ts";
import type { ProxmoxApi } from "../../../proxmox/api.ts";
import { haHost, isManaged } from "../../../proxmox/ha/anti-affinity.ts";
import { freeingHint, isDriveOf, volumesOn } from "../../../proxmox/leftover-volumes.ts";
import { enforcedIdsHint, vmIdStatus } from "../../../proxmox/vms/vm-id-status.ts";
import type { Guest } from "../../plan/guards/proxmox/vm-id-conflicts.ts";

interface NewVm {
  name: string;
  vmId: number;
  host: string;
  storage: string;
}

/**
 * Refuses planned VMs that the hosts cannot run. It only asks Proxmox VE about new VMs, and about VMs that newly get
 * high availability (HA).
 */
export async function checkHostRequirements(
  api: ProxmoxApi,
  { proxmox }: SharedConfig,
  planned: readonly NodePlan[],
  { nodes }: Pick<Deployed, "nodes">,
  guests: readonly Guest[],
): Promise<Finding[]> {
  const joining = planned.filter((node) => isManaged(node) && !nodes.get(node.name)?.haSettings);
  const created = planned.flatMap(({ name, vm }) => {
    if (!vm || nodes.get(name)?.vmId !== undefined || guests.some(({ vmId }) => vmId === vm.vmId)) return [];
    return { name, vmId: vm.vmId, host: vm.host, storage: vm.disks[0]?.storage ?? "" };
  });
  const places = Map.groupBy(created, ({ host, storage }) =>
    [proxmox.storages[storage]?.shared ? api.of(host).hosts[0] : host, storage].join("/"),
  );
  const found = [
    checkHaVersion(api, joining),
    checkNewIds(api, created),
    ...[...places.values()].map((vms) => checkLeftovers(api, vms)),
  ];
  return (await Promise.all(found)).flat();
}

/**
 * Refuses `ha` before Proxmox VE 9, because HA rules and the option `failback` came with pve-ha-manager 5.
 * Source: github.com/proxmox/pve-ha-manager, debian/changelog.
 */
async function checkHaVersion(api: ProxmoxApi, joining: NodePlan[]): Promise<Finding[]> {
  if (joining.length === 0) return [];
  const found = await observe(() => api.of(haHost(joining)).call<{ release: string }>("GET", "/version"));
  if (!found.isKnown) return [finding.unknown(`cannot check whether Proxmox VE supports \`ha\`: ${found.reason}`)];
  if (Number.parseFloat(found.value.release) >= 9) return [];
  const names = joining.map(({ name }) => name).join(", ");
  return refusals(
    `cannot enable \`ha\` for ${names}, because it needs Proxmox VE 9, and the endpoint runs ${found.value.release}; remove \`ha\` from ${settingsPlace()}, or upgrade all hosts`,
  );
}

async function checkNewIds(api: ProxmoxApi, vms: NewVm[]): Promise<Finding[]> {
  const reasonOf = async ({ name, vmId, host }: NewVm): Promise<string[]> => {
    const status = await vmIdStatus(api.of(host), vmId);
    return status.kind === "forbidden" ? [`${name} (${status.reason})`] : [];
  };
  const found = await observe(async () => (await Promise.all(vms.map(reasonOf))).flat());
  if (!found.isKnown)
    return [finding.unknown(`cannot check whether Proxmox VE accepts the new VM IDs: ${found.reason}`)];
  if (found.value.length === 0) return [];
  return refusals(`Proxmox VE would reject the VM ID of ${joinTruncated(found.value, 3)}; ${enforcedIdsHint}`);
}

/** Refuses new VMs whose ID still has a leftover volume. @param vms on the same storage */
async function checkLeftovers(api: ProxmoxApi, vms: NewVm[]): Promise<Finding[]> {
  const { host = "", storage = "" } = vms[0] ?? {};
  const volumes = await observe(() => volumesOn(api, host, storage));
  if (!volumes.isKnown)
    return [finding.unknown(`cannot check the storage ${storage} on ${host} for leftover volumes: ${volumes.reason}`)];
  return vms.flatMap(({ name, vmId }) => {
    const left = volumes.value.filter((volume) => isDriveOf(vmId, volume));
    return left.length > 0 ? refusals(`a leftover volume blocks the VM of ${name}; ${freeingHint(left, host)}`) : [];
  });
}
