/** Credentials in talosconfigs and kubeconfigs. */

import { X509Certificate } from "node:crypto";
import { issueCertificate, validFor } from "./client-certificate.ts";
import type { Authority } from "./rotation-record.ts";

/** Credentials for an API; PEM, base64 encoded. `ca` can contain several certificates. */
export interface Credentials extends Authority {
  ca: string;
}

/** Name of each authority in a secrets bundle. */
export const bundleKeys = { talos: "os", kubernetes: "k8s" } as const;

/** Issues an administrator's certificate for the Talos API, which is valid for a year. */
export function issueTalosClient(authority: Authority): Credentials {
  return { ca: authority.crt, ...issueCertificate(authority, { user: "admin", group: "os:admin", ...validFor(365) }) };
}

/** Lines with each value in a talosconfig or a kubeconfig. Talos and its provider write one context. */
const lines = {
  ca: /^( +(?:ca|certificate-authority-data): )(\S+)$/m,
  crt: /^( +(?:crt|client-certificate-data): )(\S+)$/m,
  key: /^( +(?:key|client-key-data): )(\S+)$/m,
};

/** Reads a talosconfig or a kubeconfig. Values that it does not contain are empty. */
export function credentialsIn(config: string): Credentials {
  const read = (line: RegExp) => line.exec(config)?.[2] ?? "";
  return { ca: read(lines.ca), crt: read(lines.crt), key: read(lines.key) };
}

/** Returns a talosconfig or a kubeconfig with other credentials. All other text stays the same. */
export function withCredentials(config: string, { ca, crt, key }: Credentials): string {
  return config.replace(lines.ca, `$1${ca}`).replace(lines.crt, `$1${crt}`).replace(lines.key, `$1${key}`);
}

/** Returns the PEM text of base64 encoded certificates. */
export function pemOf(...certificates: string[]): string {
  return certificates.map((each) => Buffer.from(each, "base64").toString()).join("");
}

/** Parses a base64 encoded certificate; undefined if the text is not one. */
export function parseCertificate(base64 = ""): X509Certificate | undefined {
  try {
    return new X509Certificate(pemOf(base64));
  } catch {
    return undefined;
  }
}

/** Joins base64 encoded certificates. */
export function joined(...certificates: string[]): string {
  return Buffer.from(pemOf(...certificates)).toString("base64");
}
