/**
 * The part of the REST API with which commands stop, mark and migrate VMs.
 * Source: github.com/proxmox/qemu-server, 9.2.6: src/PVE/API2/Qemu.pm.
 */
import { createHash } from "node:crypto";
import type { Properties } from "../protocol/properties.ts";
import { assertUnlocked, ProxmoxError } from "./errors.ts";
import { blockingResources } from "./ha.ts";
import type { VmState } from "./state.ts";
import type { VirtualMachines } from "./vm.ts";
import { hardwareSettings, localDevices } from "./vm-config.ts";
import { snapshotsWith } from "./vm-disks.ts";
import { smbiosSetting } from "./vm-identity.ts";
import { driveName, volumeIdOf } from "./volumes.ts";

/** Result of a request that has run a task. */
export const task = Symbol("task");

/** Returns undefined for other requests. @param route method and path below the VM: `GET /pending` */
export async function respondVm(
  vms: VirtualMachines,
  vm: VmState,
  route: string,
  body: () => Promise<URLSearchParams>,
): Promise<unknown> {
  const { dataCenter } = vms;
  const { vmId } = vm;
  // The host that gets a request passes it on to the host of the VM.
  if (!route.includes("/firewall/")) dataCenter.host(vm.host);
  switch (route) {
    case "GET /pending":
      return settingsOf(vm);
    case "GET /snapshot":
      return [...(vm.snapshots ?? []), "current"].map((name) => ({ name }));
    case "GET /migrate":
      assertUnlocked(vm);
      return preconditionsOf(vms, vm);
    case "PUT /config": {
      const parameters = await body();
      return dataCenter.call("PUT /nodes/{node}/qemu/{vmid}/config", `vm/${vmId}`, () =>
        setOptions(vms, vm, parameters),
      );
    }
    case "POST /migrate": {
      const { target = "", online } = Object.fromEntries(await body());
      assertUnlocked(vm);
      if (vm.status === "running" && !online) throw new ProxmoxError(500, "can't migrate running VM without --online");
      await vms.migrate(vmId, target);
      return task;
    }
    case "POST /status/reset":
      assertUnlocked(vm);
      await vms.reset(vmId);
      return task;
    case "POST /status/shutdown": {
      const { timeout = 60, forceStop } = Object.fromEntries(await body());
      assertUnlocked(vm);
      await vms.shutdown(vmId, Number(timeout), forceStop === "1");
      return task;
    }
    case "POST /status/reboot":
      assertUnlocked(vm);
      if (vm.status !== "running") throw new ProxmoxError(500, `VM ${vmId} not running`);
      await vms.shutdown(vmId, Number((await body()).get("timeout") ?? 60));
      await vms.start(vmId);
      return task;
    default:
      return undefined;
  }
}

/** Returns the settings of the configuration file that commands read. */
export function optionsOf({ config, lock }: VmState) {
  const { type, flags = [] } = config.cpu ?? {};
  const cpu = flags.length > 0 ? `${type},flags=${flags.join(";")}` : type;
  const options = { cpu, onboot: Number(config.onBoot === true), tags: config.tags?.join(";") };
  return {
    ...options,
    lock,
    protection: config.protection === true ? 1 : undefined,
    description: config.description,
    digest: createHash("sha1").update(JSON.stringify(config)).digest("hex"),
  };
}

function setOptions(vms: VirtualMachines, vm: VmState, parameters: URLSearchParams): null {
  const { tags, onboot, digest, delete: deleted } = Object.fromEntries(parameters);
  assertUnlocked(vm);
  if (digest && digest !== optionsOf(vm).digest)
    throw new ProxmoxError(500, "checksum mismatch (file change by other user?)");
  const [medium] = parameters.get(vm.config.cdrom?.interface)?.split(",") ?? [];
  if (medium !== undefined) vms.changeMedium(vm, medium);
  if (tags !== undefined || deleted === "tags") vm.config.tags = tags?.split(";") ?? [];
  if (onboot !== undefined) vm.config.onBoot = onboot === "1";
  return null;
}

function settingsOf(vm: VmState) {
  const { config, applied, appliedSmbios } = vm;
  const wanted: Record<string, string | undefined> = hardwareSettings(config);
  const running = { ...(applied ?? wanted) };
  wanted.smbios1 = smbiosSetting(vm) || undefined;
  running.smbios1 = (appliedSmbios ?? wanted.smbios1) || undefined;
  if (!running.smbios1 && !wanted.smbios1) for (const each of [running, wanted]) delete each.smbios1;
  return Object.keys({ ...running, ...wanted }).map((key) => {
    const change = wanted[key] === undefined ? { delete: 1 } : { pending: wanted[key] };
    return { key, value: running[key], ...(wanted[key] === running[key] ? {} : change) };
  });
}

function preconditionsOf({ dataCenter: { state } }: VirtualMachines, vm: VmState) {
  const { vmId, host, config, volumes, plugged = {} } = vm;
  const referenced = (names: string[]) =>
    names.length > 0 ? Object.fromEntries(names.map((name) => [name, 1])) : undefined;
  const own = Object.keys(volumes).map((name) => ({
    volid: volumeIdOf(vm, name),
    referenced_in_snapshot: referenced(snapshotsWith(vm, name)),
    ...(name === driveName(config) ? { cdrom: 1, is_cloudinit: 1 } : {}),
  }));
  const image = config.cdrom ? [{ volid: String(config.cdrom.fileId), cdrom: 1 }] : [];
  const all = [...own, ...image, ...Object.values(plugged).map((volid) => ({ volid }))];
  const others = Object.keys(state.hosts).filter((name) => name !== host);
  const problemsOn = (target: string): Properties => {
    const blocking = blockingResources(state, vmId, target).map((sid) => ({ sid, cause: "resource-affinity" }));
    return blocking.length > 0 ? { "blocking-ha-resources": blocking } : {};
  };
  return {
    not_allowed_nodes: Object.fromEntries(others.map((name) => [name, problemsOn(name)])),
    local_disks: all.filter(({ volid }) => state.storages[volid.split(":")[0] ?? ""]?.shared === false),
    local_resources: localDevices(config),
    "mapped-resources": Object.keys(hardwareSettings(config)).filter(
      (key) => /^(hostpci|usb)\d/.test(key) && !localDevices(config).includes(key),
    ),
  };
}
