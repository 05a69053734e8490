/**
 * The passphrase of a site's stacks.
 * Source: github.com/pulumi/pulumi, v3.279.0: pkg/secrets/passphrase/manager.go, sdk/go/common/resource/config/crypt.go.
 */
import { createDecipheriv, pbkdf2Sync } from "node:crypto";
import type { ExportedState } from "../state/format.ts";

/** Returns undefined if a state has another secrets provider. */
export function saltOf({ deployment }: ExportedState): string | undefined {
  return (deployment?.secrets_providers as { state?: { salt?: string } } | undefined)?.state?.salt;
}

/** A recovery needs the same key several times, and deriving it is slow on purpose. */
const keys = new Map<string, Buffer>();

/** Returns the key with which Pulumi encrypts the secrets of a stack. @param salt value of `encryptionsalt` */
export function derivedKey(passphrase: string, salt: string): Buffer {
  const name = JSON.stringify([passphrase, salt]);
  const bytes = Buffer.from(salt.split(":")[1] ?? "", "base64");
  const key = keys.get(name) ?? pbkdf2Sync(passphrase, bytes, 1_000_000, 32, "sha256");
  keys.set(name, key);
  return key;
}

/** @param salt value of `encryptionsalt`, which contains a known text that the passphrase has encrypted */
export function fitsSalt(passphrase: string, salt: string): boolean {
  const part = (index: number): Buffer => Buffer.from(salt.split(":")[index] ?? "", "base64");
  try {
    const decipher = createDecipheriv("aes-256-gcm", derivedKey(passphrase, salt), part(3));
    decipher.setAuthTag(part(4).subarray(-16));
    return Buffer.concat([decipher.update(part(4).subarray(0, -16)), decipher.final()]).toString() === "pulumi";
  } catch {
    return false;
  }
}
