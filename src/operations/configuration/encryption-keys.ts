/**
 * Guards changes of the keys of encrypted volumes. Talos only reads the keys of an encrypted volume when it opens the
 * volume. One of the configured keys must unlock it, and Talos then enrolls the other keys.
 * Source: github.com/siderolabs/talos, v1.14.1: internal/pkg/encryption/encryption.go (`Open`, `syncKeys`).
 */
import { cli, needsRealCluster } from "../../config/command-name.ts";
import { documentsOf } from "../../talos/config/configuration-diff.ts";
import { listAt, type Plain, settingAt } from "../../talos/config/patches/stack-patches.ts";

/**
 * Returns the encryption settings of all encrypted volumes, by name. A volume's own document overrides the older
 * setting `machine.systemDiskEncryption`.
 */
export function encryptionsIn(documents: readonly Plain[]): Map<string, unknown> {
  const older = documents.flatMap((each) => Object.entries(settingAt(each, "machine.systemDiskEncryption") ?? {}));
  const encryptions = new Map<string, unknown>(older.map(([name, settings]) => [name.toUpperCase(), settings]));
  for (const { name, encryption } of documents) if (encryption) encryptions.set(String(name), encryption);
  return encryptions;
}

/** Rejects a configuration that has none of the keys with which a volume was encrypted. */
export function lostKeyProblem(running: string, next: string): string | undefined {
  const after = encryptionsIn(documentsOf(next));
  const locked = [...encryptionsIn(documentsOf(running))].flatMap(([name, before]) =>
    after.has(name) && !keysOf(before).some((key) => keysOf(after.get(name)).includes(key)) ? name : [],
  );
  if (locked.length === 0) return undefined;
  return (
    `no key of ${locked.join(" and ")} stays the same, so the node could not read its disk after the next boot; ` +
    "keep the old key, add the new one in another slot with a patch, and run `up` before you remove the old one; " +
    `to take back a change of the keys that no reboot has followed, use \`${needsRealCluster(`${cli("talosctl")} edit machineconfig --mode no-reboot`)}\` instead`
  );
}

/** Returns a comparable identity for each key. It omits the address of a key server (KMS), which may change. */
function keysOf(encryption: unknown): string[] {
  return listAt(encryption, "keys").map((key) => {
    const type = ["nodeID", "tpm", "kms"].find((each) => key[each]);
    return JSON.stringify([key.slot ?? 0, type, key.static, key.lockToState === true]);
  });
}
