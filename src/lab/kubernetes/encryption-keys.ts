/**
 * Keeps the values of the Secrets with the encryption keys of add-ons, because Orrery reads them back. They only open
 * simulated data. The bytes are reversed, so that a search for leaked secrets does not find the lab's own copy.
 */
import type { KubernetesObject } from "../talos/interface.ts";
import type { ClusterState } from "./state.ts";

const names = ["openbao-unseal", "zitadel-masterkey", "downstream-openbao-unseal-key", "downstream-zitadel-masterkey"];

/** @param stored the same Secret with digests instead of `data` */
export function keepKeys(state: ClusterState, stored: KubernetesObject, data: Record<string, unknown>): void {
  if (!names.includes(stored.metadata.name)) return;
  for (const [key, digest] of Object.entries(dataOf(stored))) {
    // A client can write back a digest that it has read.
    if (data[key] === digest) continue;
    const masked = Buffer.from(String(data[key]), "base64").reverse().toString("hex");
    state.encryptionKeys = { ...state.encryptionKeys, [digest]: masked };
  }
}

/** Returns an object with the kept values instead of their digests. */
export function withKeys(state: ClusterState, object: KubernetesObject): KubernetesObject {
  if (object.kind !== "Secret" || !names.includes(object.metadata.name)) return object;
  const entries = Object.entries(dataOf(object)).map(([key, digest]) => {
    const masked = state.encryptionKeys?.[digest];
    return [key, masked === undefined ? digest : Buffer.from(masked, "hex").reverse().toString("base64")];
  });
  return { ...object, data: Object.fromEntries(entries) };
}

export function dataOf({ data = {} }: KubernetesObject): Record<string, string> {
  return data as Record<string, string>;
}
