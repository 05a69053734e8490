/** Checks before an import that the provider will be allowed to read the VMs. */

import { type Get, resultOf } from "../../../cli/doctor/findings.ts";
import { type Need, Permissions } from "../../../cli/doctor/missing-privileges.ts";
import { type HostGroup, hostGroups } from "../../../config/host-groups.ts";
import type { SharedConfig } from "../../../config/index.ts";
import { observe } from "../../../model/observation.ts";
import { ProxmoxApi } from "../../../proxmox/api.ts";
import { accountOf, groupVariables, type Variables } from "../../../proxmox/credentials.ts";
import { checkEndpoints, describeEndpointProblem } from "../../../proxmox/group-access.ts";
import type { VmAddress } from "../../../proxmox/vms/vm-control.ts";
import { listedGuests } from "./existing-vms.ts";

const purpose = "read the disks of VMs";

/** @throws Error if one of several endpoints cannot be read, because its VMs and images would count as missing */
export async function requireAllEndpoints(api: ProxmoxApi): Promise<void> {
  if (api.groups.length < 2) return;
  const { silent, problems } = await checkEndpoints(api);
  const down = [...silent].map(
    ([host, reason]) =>
      `cannot import until the endpoint of ${host} answers: ${reason}; if the host is lost for good, remove it from the stack files`,
  );
  if (problems.length + down.length > 0)
    throw new Error([...problems.map(describeEndpointProblem), ...down].join("\n"));
}

/** @param vms of the nodes; they do not have to exist @throws Error with the commands that grant what is missing */
export async function requireVmAccess(
  { proxmox }: SharedConfig,
  vms: VmAddress[],
  env: Variables = process.env,
): Promise<void> {
  const api = new ProxmoxApi(proxmox, env);
  for (const group of hostGroups(proxmox)) {
    const vmIds = vms.filter(({ host }) => api.of(host) === api.of(group.hosts[0])).map(({ vmId }) => vmId);
    if (vmIds.length > 0) await requireInGroup(proxmox, group, vmIds, env);
  }
}

async function requireInGroup(
  proxmox: SharedConfig["proxmox"],
  group: HostGroup,
  vmIds: number[],
  env: Variables,
): Promise<void> {
  const api = new ProxmoxApi(proxmox, env, [group]);
  const get: Get = (path) => api.call("GET", path);
  const permissions = new Permissions(get, accountOf(groupVariables(proxmox, group, env)));
  const vms = (await listedGuests(api)).filter(({ type, vmid }) => type === "qemu" && vmIds.includes(vmid));
  const { pool } = proxmox;
  const inPool = pool === undefined ? [] : [`/pool/${pool}`];
  const needs: Need[] = [];
  for (const { vmid, node } of vms) {
    const paths = [...inPool, `/vms/${vmid}`];
    needs.push({ privileges: ["VM.Config.Disk"], paths, purpose, grant: [inPool[0] ?? "/vms", "OrreryVMs"] });
    // The provider reports a host that does not answer.
    const config = await observe(() => get<object>(`/nodes/${node}/qemu/${vmid}/config`));
    if (config.isKnown) needs.push(...(await volumeNeeds(permissions, vmid, config.value)));
  }
  const ids = vms.map(({ vmid }) => vmid).sort((a, b) => a - b);
  const outside = await permissions.checkMembers(pool, ids, ["VM.Config.Disk"]);
  const { findings } = resultOf("", [...outside, ...(await permissions.check(needs))]);
  if (findings.length === 0) return;
  const lines = findings.flatMap(({ message, fix }) => [`  ${message}`, `    fix: ${fix}`]);
  throw new Error(
    [
      `the VMs cannot be imported yet; run the fixes on ${group.endpoint ? group.hosts[0] : "a host"}, then import again`,
      ...lines,
    ].join("\n"),
  );
}

/**
 * The provider asks the storage for the format of a volume unless the VM's configuration shows it. The volume of a pod
 * belongs to another VM ID.
 * Sources: github.com/bpg/terraform-provider-proxmox, v0.111.1: proxmoxtf/resource/vm/disk/disk.go (`Read`);
 * github.com/proxmox/pve-storage: src/PVE/Storage.pm (`check_volume_access`).
 */
async function volumeNeeds(permissions: Permissions, vmId: number, config: object): Promise<Need[]> {
  const needs: Need[] = [];
  for (const [key, value] of Object.entries(config)) {
    const [, storage, name = ""] = /^([\w.-]+):([^,]+)/.exec(value) ?? [];
    const isAsked = key === "efidisk0" || (/^(scsi|virtio|sata|ide)\d+$/.test(key) && !/\.\w+$/.test(name));
    if (!storage || !isAsked || /,(format=|media=cdrom)/.test(value)) continue;
    const path = `/storage/${storage}`;
    if ((await permissions.missing(["Datastore.Allocate"], path)).length === 0) continue;
    needs.push({ privileges: ["Datastore.Audit"], paths: [path], purpose, grant: [path, "OrreryDisks"] });
    const owner = Number(/\bvm-(\d+)-/.exec(name)?.[1] ?? vmId);
    if (owner === vmId) continue;
    const other = `/vms/${owner}`;
    needs.push({ privileges: ["VM.Config.Disk"], paths: [other], purpose, grant: [other, "OrreryVMs"] });
  }
  return needs;
}
