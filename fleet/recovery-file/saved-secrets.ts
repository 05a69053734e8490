/**
 * Opens the secrets of a saved state without a backend, so that `recover` can read the backups for its plan.
 * Source: github.com/pulumi/pulumi, v3.279.0: sdk/go/common/resource/config/crypt.go.
 */
import { createDecipheriv, pbkdf2Sync } from "node:crypto";
import type { ExportedState } from "../state/format.ts";
import { isMarkedSecret, revealed } from "../state/secrets.ts";
import type { RecoveryFile } from "./archive.ts";
import { saltOf } from "./passphrase.ts";

/** The file has the secrets of other providers in plain text. @throws Error if its passphrase does not fit */
export async function revealedState(
  state: ExportedState,
  file: Pick<RecoveryFile, "isLab" | "passphrase">,
): Promise<ExportedState> {
  return revealed(await decryptedState(state, file));
}

/** Returns the state as an export with `--show-secrets` has it. */
export async function decryptedState(
  state: ExportedState,
  file: Pick<RecoveryFile, "isLab" | "passphrase">,
): Promise<ExportedState> {
  const key = await keyOf(state, file);
  const opened = JSON.stringify(state, (_, value) =>
    key && isMarkedSecret(value) && typeof value.ciphertext === "string"
      ? { ...value, ciphertext: undefined, plaintext: decrypt(key, value.ciphertext) }
      : value,
  );
  return JSON.parse(opened);
}

async function keyOf(
  state: ExportedState,
  { isLab, passphrase }: Pick<RecoveryFile, "isLab" | "passphrase">,
): Promise<Buffer | undefined> {
  if (passphrase === undefined) return undefined;
  const salt = saltOf(state)?.split(":")[1];
  if (salt) return pbkdf2Sync(passphrase, Buffer.from(salt, "base64"), 1_000_000, 32, "sha256");
  const { encryptedkey } = (state.deployment?.secrets_providers as { state?: { encryptedkey?: string } })?.state ?? {};
  if (!isLab || !encryptedkey) return undefined;
  return (await import("../../lab/vault/transit.ts")).dataKeyOf(Buffer.from(passphrase, "base64url"), encryptedkey);
}

function decrypt(key: Buffer, text: string): string {
  const [, nonce = "", content = ""] = text.split(":");
  const sealed = Buffer.from(content, "base64");
  const decipher = createDecipheriv("aes-256-gcm", key, Buffer.from(nonce, "base64")).setAuthTag(sealed.subarray(-16));
  return Buffer.concat([decipher.update(sealed.subarray(0, -16)), decipher.final()]).toString();
}
