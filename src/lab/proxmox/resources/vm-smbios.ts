/**
 * The block `smbios` of a VM.
 * Source: github.com/bpg/terraform-provider-proxmox, v0.111.1: proxmoxtf/resource/vm/vm.go (`vmReadCustom`, `vmUpdate`,
 * `vmGetSMBIOS`).
 */
import { randomUUID } from "node:crypto";
import { type Properties, withoutNotes } from "../../protocol/properties.ts";
import type { VmState } from "../state.ts";
import { identityOf, smbiosFields, smbiosSetting } from "../vm-identity.ts";
import { changedInputs } from "./define.ts";

/** The provider only stores the block if its state has one, or if the VM has more than a UUID. */
export function readSmbios(vm: VmState, stored: Properties): { smbios?: Properties } {
  const fields = smbiosFields.map((name) => [name, vm.config.smbios?.[name] ?? ""]);
  if (!smbiosSetting(vm) || (!stored.smbios && fields.every(([, value]) => !value))) return {};
  return { smbios: { ...Object.fromEntries(fields), uuid: identityOf(vm).uuid } };
}

/** If they differ, the provider replaces all of `smbios1`, or deletes it if the plan has no block. */
export function smbiosDiffers(stored: Properties, plan: Properties): boolean {
  if (!stored.smbios || !plan.smbios) return !stored.smbios !== !plan.smbios;
  return changedInputs(stored.smbios, plan.smbios).length > 0;
}

/** The provider generates a UUID if the plan has none, and never sends `sku`. */
export function sentSmbios(planned: Properties): Properties {
  const { sku: _, uuid, ...fields } = withoutNotes(planned);
  return { ...fields, uuid: uuid || randomUUID() };
}
