/**
 * The settings by which Proxmox VE tells VMs apart. A backup keeps both. A clone, and a restore with the option "unique",
 * get a new UUID and keep the time of creation.
 * Source: github.com/proxmox/qemu-server, 9.2.6: src/PVE/API2/Qemu.pm (`create_vm`, `clone_vm`) and src/PVE/QemuServer.pm
 * (`restore_update_config_line`).
 */
import { createHash, randomUUID } from "node:crypto";
import type { Properties } from "../protocol/properties.ts";
import type { VmState } from "./state.ts";

type Identity = NonNullable<VmState["identity"]>;

export function newIdentity(nowMs: number): Identity {
  return { uuid: randomUUID(), ctime: Math.floor(nowMs / 1000) };
}

export function copiedIdentity(source: VmState): Identity {
  return { ...identityOf(source), uuid: randomUUID() };
}

/** A VM of an earlier lab gets the same UUID each time, because a run without changes does not save the lab. */
export function identityOf({ identity, vmId, config }: VmState): Identity {
  if (identity) return identity;
  const digest = createHash("sha256").update(`${vmId} ${config.networkDevices?.[0]?.macAddress}`).digest("hex");
  return { uuid: digest.replace(/^(.{8})(.{4})(.{4})(.{4})(.{12}).*/, "$1-$2-$3-$4-$5") };
}

export const smbiosFields = ["family", "manufacturer", "product", "serial", "sku", "version"];

/** Returns the value of `smbios1`, including a pending change; empty if the VM has none. */
export function smbiosSetting(vm: VmState): string {
  const { uuid } = identityOf(vm);
  const { smbios = {} } = vm.config;
  const fields = smbiosFields.flatMap((name) =>
    smbios[name] ? `${name}=${Buffer.from(smbios[name]).toString("base64")}` : [],
  );
  return [...(uuid ? [`uuid=${uuid}`] : []), ...fields, ...(fields.length > 0 ? ["base64=1"] : [])].join();
}

/** Replaces or deletes all of `smbios1`. A running VM keeps the old value until it stops. */
export function setSmbios(vm: VmState, smbios: Properties | undefined): void {
  if (vm.status === "running") vm.appliedSmbios ??= smbiosSetting(vm);
  vm.identity = { ...identityOf(vm), uuid: smbios?.uuid ?? "" };
  if (smbios) vm.config.smbios = smbios;
  else delete vm.config.smbios;
}

/** Returns the UUID that the guest reads. Without one in `smbios1`, QEMU reports zeros. */
export function guestUuid(vm: VmState): string {
  return /uuid=([^,]+)/.exec(vm.appliedSmbios ?? smbiosSetting(vm))?.[1] ?? "00000000-0000-0000-0000-000000000000";
}

/** Returns the lines of the configuration file that identify a VM. */
export function identitySettings(vm: VmState): Record<string, string | number | undefined> {
  const { ctime } = identityOf(vm);
  const { name, template, initialization } = vm.config;
  const { ipv4, ipv6 }: Properties = initialization?.ipConfigs?.[0] ?? {};
  const options = Object.entries({ gw: ipv4?.gateway, gw6: ipv6?.gateway, ip: ipv4?.address, ip6: ipv6?.address });
  return {
    name,
    template: template ? 1 : undefined,
    smbios1: smbiosSetting(vm) || undefined,
    meta: ctime === undefined ? undefined : `creation-qemu=10.1.2,ctime=${ctime}`,
    ipconfig0: options.flatMap(([key, value]) => (value ? `${key}=${value}` : [])).join() || undefined,
  };
}
