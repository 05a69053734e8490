/**
 * Keeps the SMBIOS UUID of a VM. Talos derives the key for `diskEncryption: nodeID` from it, and Proxmox CSI finds the
 * VM by it. The provider can lose it in two ways: once it has read any SMBIOS setting, it deletes them all if the
 * inputs have no `smbios`; and it invents a UUID if `smbios` has none. Proxmox VE applies either change at the next
 * power cycle. Pure functions.
 * Source: github.com/bpg/terraform-provider-proxmox, v0.111.1: proxmoxtf/resource/vm/vm.go (`vmReadCustom`, `vmUpdate`,
 * `vmGetSMBIOS`); github.com/siderolabs/talos, v1.14.1: internal/pkg/encryption/keys/nodeid.go.
 */
import { needsRealCluster } from "../../config/command-name.ts";
import { optionsIn } from "./manual-settings.ts";
import type { Setting, VmAddress, VmConfig } from "./vm-control.ts";
import type { VmValues } from "./vm-volumes.ts";

/** Returns the UUID in a value of `smbios1`, in lower case. One that only has zeros identifies nothing. */
export function uuidIn(smbios1: string | number = ""): string | undefined {
  const uuid = optionsIn(String(smbios1), "").uuid?.toLowerCase();
  return uuid && /[1-9a-f]/.test(uuid) ? uuid : undefined;
}

/** Returns why an update would give a VM another UUID. */
export function sentUuidProblem(old: VmValues, next: VmValues, config: VmConfig): string | undefined {
  const [stored, sent] = [old, next].map(({ smbios }) => (smbios as { uuid?: string } | undefined)?.uuid || undefined);
  const uuid = uuidIn(config.smbios1);
  if (!uuid || !next.smbios) return undefined;
  // Without a difference to its state, the provider sends nothing.
  const isKept = sent?.toLowerCase() === uuid || (stored !== undefined && (sent ?? stored) === stored);
  if (isKept) return undefined;
  return `the provider would replace its UUID, which identifies the VM and unlocks its disks; set \`smbios.uuid\` to ${uuid} in your transform, or remove \`smbios\` from it`;
}

/** Returns why a VM must not be powered off: it would start with another UUID, or with none. */
export function pendingUuidProblem({ vmId, host }: VmAddress, settings: readonly Setting[]): string | undefined {
  const { value, pending = value, delete: isDeleted } = settings.find(({ key }) => key === "smbios1") ?? {};
  const uuid = uuidIn(value);
  if (!uuid || (!isDeleted && uuidIn(pending) === uuid)) return undefined;
  return `at its next power cycle, VM ${vmId} would lose its UUID ${uuid}, which identifies it and unlocks its disks; run \`${needsRealCluster(`qm set ${vmId} --revert smbios1`)}\` on ${host} first`;
}
