/**
 * Converts values between the two forms of a machine configuration: the older v1alpha1 keys, and the separate documents
 * of Talos 1.14. A value of an unexpected shape stays unchanged, so that Talos reports it.
 */
import { isObject } from "../../../config/is-object.ts";
import { listAt, settingAt } from "../patches/stack-patches.ts";

export interface Codec {
  /** @default the same value */
  toOlder?: (value: unknown) => unknown;
  /** @default the same value */
  toDocument?: (value: unknown) => unknown;
  /** Returns whether the document accepts a value of the older key. @default always */
  fitsDocument?: (value: unknown) => boolean;
  /** Returns whether the older key accepts a result of `toOlder`. @default always */
  fitsOlder?: (value: unknown) => boolean;
}

const not = (value: unknown) => (typeof value === "boolean" ? !value : value);
const each = (convert: (entry: unknown) => unknown) => (value: unknown) =>
  Array.isArray(value) ? value.map(convert) : value;
const all = (fits: (entry: unknown) => boolean) => (value: unknown) => !Array.isArray(value) || value.every(fits);
const encode = (pem: unknown) => (typeof pem === "string" ? Buffer.from(pem).toString("base64") : pem);

/** Negates a boolean, for a setting that is called `enabled` in one form and `disabled` in the other. */
export const opposite: Codec = { toOlder: not, toDocument: not };

/** For a field that is converted from the document to the older key, but never back. */
export const onlyRead: Codec = { fitsDocument: () => false };

export const flag: Codec = { ...onlyRead, toOlder: (value) => (typeof value === "number" ? String(value) : value) };

export const privateKey: Codec = { ...onlyRead, toOlder: encode };

export const authority: Codec = {
  ...onlyRead,
  toOlder: (value) => (isObject(value) ? { crt: encode(value.cert), key: encode(value.key) } : value),
};

export const certificates: Codec = {
  toOlder: each((pem) => ({ crt: encode(pem) })),
  toDocument: each((entry) => Buffer.from(String(settingAt(entry, "crt")), "base64").toString()),
};

export const secretboxKey: Codec = {
  ...onlyRead,
  toOlder: (value) =>
    listAt(value, "resources")
      .flatMap((resource) => listAt(resource, "providers"))
      .flatMap((provider) => listAt(provider, "secretbox.keys"))[0]?.secret ?? value,
};

/**
 * Converts between `{ address }` and a plain address. An entry with a protocol stays an object, and needs the document.
 */
export const nameServers: Codec = {
  toOlder: each((entry) => (isObject(entry) && Object.keys(entry).join() === "address" ? entry.address : entry)),
  toDocument: each((entry) => (isObject(entry) ? entry : { address: entry })),
  fitsOlder: all((entry) => !isObject(entry)),
};

/** The older key also lists PTP devices (`/dev/...`), which the document's `ntp.servers` does not accept. */
export const timeServers: Codec = { fitsDocument: all((entry) => !String(entry).startsWith("/")) };

/** Source: github.com/siderolabs/talos, v1.14.1: `deniedArgPrefixes` in pkg/machinery/config/types/k8s/apiserver.go. */
export const apiServerFlags: Codec = {
  fitsDocument: (value) =>
    !Object.keys(value ?? {}).some((name) =>
      /^(anonymous-auth|oidc-|authentication-config|authorization-(config|mode|webhook-))/.test(name),
    ),
};

const hostBits = (range: unknown) => (String(range).includes(":") ? 128 : 32) - Number(String(range).split("/")[1]);

/** The document limits the sizes of ranges. Source: the same folder, network.go. */
export const podRanges: Codec = {
  fitsDocument: all((range) => {
    const nodeBits = hostBits(range) - (String(range).includes(":") ? 64 : 8);
    return nodeBits >= 0 && nodeBits <= 16;
  }),
};

export const serviceRanges: Codec = { fitsDocument: all((range) => hostBits(range) <= 20) };
