/**
 * Opens the secrets of a saved state without a backend, so that `recover` can read the backups for its plan.
 * Source: github.com/pulumi/pulumi, v3.279.0: sdk/go/common/resource/config/crypt.go and
 * pkg/resource/stack/deployment.go (`SerializePropertyValue`).
 */
import { createDecipheriv } from "node:crypto";
import { revealed } from "../../facts/secret-marks.ts";
import type { ExportedState } from "../state/format.ts";
import { hasSecret, isMarkedSecret } from "../state/secrets.ts";
import type { RecoveryFile } from "./archive.ts";
import { derivedKey, saltOf } from "./passphrase.ts";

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
  return JSON.parse(key ? withPlaintext(state, (text) => decrypt(key, text)) : JSON.stringify(state));
}

/**
 * Returns a value as JSON, with the text of each secret. A secret inside another one, such as the key of a CA, also has
 * a `ciphertext`, but Pulumi does not encrypt it a second time.
 */
function withPlaintext(value: unknown, open: (ciphertext: string) => string): string {
  return JSON.stringify(value, (_, item) => {
    if (!isMarkedSecret(item) || typeof item.ciphertext !== "string") return item;
    const text = open(item.ciphertext);
    const plaintext = hasSecret(text) ? withPlaintext(JSON.parse(text), (inner) => inner) : text;
    return { ...item, ciphertext: undefined, plaintext };
  });
}

async function keyOf(
  state: ExportedState,
  { isLab, passphrase }: Pick<RecoveryFile, "isLab" | "passphrase">,
): Promise<Buffer | undefined> {
  if (passphrase === undefined) return undefined;
  const salt = saltOf(state);
  if (salt) return derivedKey(passphrase, salt);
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
