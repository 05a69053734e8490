/** Secrets in an exported state. Source: `specialSigKey` and `specialSecretSig` in @pulumi/pulumi, runtime/rpc. */
import { isObject } from "../../config/is-object.ts";
import { type Bag, type ExportedState, outputsIn } from "./format.ts";

/** Key that marks a secret, whether its value is encrypted or not. */
const secretKey = "4dabf18193072939515e22adb298388d";

/** Returns a value as a secret. An import of the state encrypts it. */
export function asSecret(value: unknown): Bag {
  return { [secretKey]: "1b47061264138c4ac30d75fd1eb44270", plaintext: JSON.stringify(value) };
}

/** Returns whether a value is a secret, encrypted or not. */
export function isMarkedSecret(value: unknown): boolean {
  return isObject(value) && secretKey in value;
}

/** Returns whether a value is a secret of an export with `--show-secrets`. */
export function isDecryptedSecret(value: unknown): value is { plaintext: string } {
  return isObject(value) && typeof value.plaintext === "string" && secretKey in value;
}

/** Returns a value of an export with `--show-secrets` without the marks of its secrets. */
export function revealed<T>(value: unknown): T {
  if (Array.isArray(value)) return value.map(revealed) as T;
  if (!isObject(value)) return value as T;
  if (isDecryptedSecret(value)) return revealed(JSON.parse(value.plaintext));
  const entries = Object.entries(value).filter(([, item]) => item !== undefined);
  return Object.fromEntries(entries.map(([key, item]) => [key, revealed(item)])) as T;
}

/** Returns whether a value is a secret or contains one. */
export function hasSecret(value: unknown): boolean {
  return JSON.stringify(value).includes(secretKey);
}

/** Returns the outputs of the stack without secrets; undefined if it has none. */
export function plainOutputs(state: ExportedState): Bag | undefined {
  const outputs = Object.entries(outputsIn(state));
  if (outputs.length === 0) return undefined;
  return Object.fromEntries(outputs.filter(([, value]) => !hasSecret(value)));
}
