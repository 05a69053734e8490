/**
 * Pulumi marks a secret by wrapping its value in an object with these signatures. Source: `specialSigKey` and
 * `specialSecretSig` in @pulumi/pulumi, runtime/rpc.
 */
import { isObject } from "../config/is-object.ts";

/** Key that marks special values, such as secrets and assets. */
export const signatureKey = "4dabf18193072939515e22adb298388d";
export const secretSignature = "1b47061264138c4ac30d75fd1eb44270";

/**
 * Returns a value from the SDK, or from an export with `--show-secrets`, without the marks of its secrets. Encrypted
 * secrets keep their marks. A caller that stores the result must mark it again.
 *
 * A secret can contain other secrets, as the stored inputs of a Helm release and the keys of Talos do. The SDK then only
 * removes one mark.
 */
export function revealed<T>(value: unknown): T {
  if (Array.isArray(value)) return value.map(revealed) as T;
  // Resources, assets and outputs are instances of classes.
  if (!isObject(value) || Object.getPrototypeOf(value) !== Object.prototype) return value as T;
  if (value[signatureKey] === secretSignature) {
    if (typeof value.plaintext === "string") return revealed(JSON.parse(value.plaintext));
    if ("value" in value) return revealed(value.value);
  }
  const entries = Object.entries(value).filter(([, item]) => item !== undefined);
  return Object.fromEntries(entries.map(([key, item]) => [key, revealed(item)])) as T;
}
