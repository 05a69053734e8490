/**
 * Hints for moving an encrypted disk or replacing hardware, because the disk's key depends on its machine. Pure
 * functions.
 * Source: github.com/siderolabs/talos, v1.14.1: internal/pkg/encryption/keys/nodeid.go (the passphrase is the SMBIOS
 * UUID and the ID of the volume, which is the label of its partition) and tpm2.go.
 */
import type { ClusterConfig } from "../../config/cluster.ts";

export type DiskEncryption = ClusterConfig["machine"]["diskEncryption"];

/**
 * Returns the end of a hint that gives a disk to another VM; empty without encryption.
 * @param uuid of the VM that has the disk. @default the user must look it up
 */
export function reassignedDiskNote(encryption: DiskEncryption = "none", uuid?: string): string {
  if (encryption === "none") return "";
  const start = "; a volume that Talos has encrypted";
  if (encryption === "tpm")
    return `${start} only opens with the TPM of its VM, and is lost with it, so first copy its data while that VM runs with the disk attached, or check that it has a backup`;
  const known = uuid ? `the UUID ${uuid}` : "the UUID in its `smbios1` option";
  return `${start} has a key from the UUID of its VM, so first note ${known}: on another VM, the passphrase for \`cryptsetup open\` is that UUID in lower case, followed by the partition label (u-<volume>)`;
}

/** Returns the hint for a bare-metal machine whose MAC address has changed. */
export function newHardwareHint(encryption: DiskEncryption = "none"): string {
  if (encryption === "none") return "if it only has a new NIC or mainboard, set these keys and keep its disks";
  const source = encryption === "tpm" ? "TPM" : "UUID";
  return (
    "if it only has a new NIC, set these keys and keep its disks; " +
    `a new mainboard cannot open its encrypted disks, because their key depends on the ${source} of the old one, ` +
    "so put the old mainboard back, or replace the node and restore its data from a backup (docs/lost-nodes.md#a-bare-metal-machine-or-its-disk-is-lost)"
  );
}
