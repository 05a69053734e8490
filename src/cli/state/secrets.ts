/** Secrets in an exported state. */
import { isObject } from "../../config/is-object.ts";
import { secretSignature, signatureKey } from "../../model/secret-marks.ts";
import { type Bag, type ExportedState, outputsIn } from "./format.ts";

/** Returns a value as a secret. An import of the state encrypts it. */
export function asSecret(value: unknown): Bag {
  return { [signatureKey]: secretSignature, plaintext: JSON.stringify(value) };
}

/** Returns whether a value is a secret, encrypted or not. */
export function isMarkedSecret(value: unknown): boolean {
  return isObject(value) && signatureKey in value;
}

/** Returns whether a value is a secret of an export with `--show-secrets`. */
export function isDecryptedSecret(value: unknown): value is { plaintext: string } {
  return isObject(value) && typeof value.plaintext === "string" && signatureKey in value;
}

/** Returns whether a value is a secret or contains one. */
export function hasSecret(value: unknown): boolean {
  return JSON.stringify(value).includes(signatureKey);
}

/** Returns the outputs of the stack without secrets; undefined if it has none. */
export function plainOutputs(state: ExportedState): Bag | undefined {
  const outputs = Object.entries(outputsIn(state));
  if (outputs.length === 0) return undefined;
  return Object.fromEntries(outputs.filter(([, value]) => !hasSecret(value)));
}
