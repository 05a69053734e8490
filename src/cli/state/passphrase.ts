/**
 * The passphrase of a site's stacks.
 * Source: github.com/pulumi/pulumi, v3.279.0: pkg/secrets/passphrase/manager.go, sdk/go/common/resource/config/crypt.go.
 */
import { pbkdf2 } from "node:crypto";
import { promisify } from "node:util";
import { decrypt, decryptWithKey } from "./decrypt-secrets.ts";
import type { ExportedState } from "./format.ts";

/** Returns undefined if a state has another secrets provider. */
export function saltOf({ deployment }: ExportedState): string | undefined {
  return (deployment?.secrets_providers as { state?: { salt?: string } } | undefined)?.state?.salt;
}

/** A command needs the same key several times, and deriving it is slow on purpose. */
const keys = new Map<string, Promise<Buffer>>();

/** The key is derived with PBKDF2. Only the CLI supports other formats, such as `v2` with Argon2. */
export function isKnownFormat(salt: string): boolean {
  return !/^v(?!1:)\d+:/.test(salt);
}

/**
 * Returns the key with which Pulumi encrypts the secrets of a stack.
 * @param salt value of `encryptionsalt`
 * @throws Error if only the CLI supports its format
 */
export function derivedKey(passphrase: string, salt: string): Promise<Buffer> {
  if (!isKnownFormat(salt)) throw new Error("only the Pulumi CLI supports the format of this encryptionsalt");
  const name = JSON.stringify([passphrase, salt]);
  const bytes = Buffer.from(salt.split(":")[1] ?? "", "base64");
  const key = keys.get(name) ?? promisify(pbkdf2)(passphrase, bytes, 1_000_000, 32, "sha256");
  keys.set(name, key);
  return key;
}

/** @param salt value of `encryptionsalt`, which contains a known text that the passphrase has encrypted */
export async function fitsKnownSalt(passphrase: string, salt: string): Promise<boolean> {
  const [, proof] = /^v1:[^:]+:(.+)$/.exec(salt) ?? [];
  if (proof === undefined) return false;
  const key = await derivedKey(passphrase, salt);
  try {
    return decrypt(key, proof) === "pulumi";
  } catch {
    return false;
  }
}

/**
 * Returns the same as `pulumi stack export --show-secrets`. Returns undefined for a wrong passphrase, another secrets
 * provider or an unknown format, and the caller then asks the CLI.
 */
export async function decryptWithPassphrase(
  state: ExportedState | undefined,
  passphrase: string | undefined,
): Promise<ExportedState | undefined> {
  if (!state || passphrase === undefined || ![3, 4].includes(Number(state.version))) return undefined;
  const { type } = (state.deployment?.secrets_providers ?? {}) as { type?: string };
  const salt = saltOf(state);
  if (type !== "passphrase" || !salt || !(await fitsKnownSalt(passphrase, salt))) return undefined;
  const key = await derivedKey(passphrase, salt);
  try {
    return decryptWithKey(state, key);
  } catch {
    return undefined;
  }
}
