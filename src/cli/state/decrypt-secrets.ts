/**
 * Decrypts the secrets in a state with the key of its stack.
 * Source: github.com/pulumi/pulumi, v3.279.0: sdk/go/common/resource/config/crypt.go and
 * pkg/resource/stack/deployment.go (`SerializePropertyValue`).
 */
import { createDecipheriv } from "node:crypto";
import type { ExportedState } from "./format.ts";
import { hasSecret, isMarkedSecret } from "./secrets.ts";

/** Returns the state as an export with `--show-secrets` has it. @throws Error if a secret cannot be decrypted */
export function decryptWithKey(state: ExportedState, key: Buffer): ExportedState {
  return JSON.parse(withPlaintext(state, (text) => decrypt(key, text)));
}

/** @throws Error for a wrong key, a damaged text or an unknown format */
export function decrypt(key: Buffer, text: string): string {
  const [, nonce, content] = /^v1:([^:]+):([^:]+)$/.exec(text) ?? [];
  if (!nonce || !content) throw new Error("an encrypted secret has an unknown format");
  const sealed = Buffer.from(content, "base64");
  const decipher = createDecipheriv("aes-256-gcm", key, Buffer.from(nonce, "base64"), { authTagLength: 16 });
  decipher.setAuthTag(sealed.subarray(-16));
  return Buffer.concat([decipher.update(sealed.subarray(0, -16)), decipher.final()]).toString();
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
