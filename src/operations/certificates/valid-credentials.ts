/** Issues client certificates for one run if those in the state have expired. Only `up` renews the stored ones. */
import { X509Certificate } from "node:crypto";
import { valueAt } from "../../config/schema-tree.ts";
import { bundleKeys, credentialsIn, pemOf, withCredentials } from "./certificates.ts";
import { issueCertificate, validFor } from "./client-certificate.ts";
import type { Api } from "./rotation-record.ts";

const adminGroups: Record<Api, string> = { talos: "os:admin", kubernetes: "system:masters" };

/** Returns when the client certificate in a talosconfig or a kubeconfig expires; undefined if there is none. */
export function expiryOf(config: unknown): Date | undefined {
  try {
    return new X509Certificate(pemOf(credentialsIn(String(config)).crt)).validToDate;
  } catch {
    // The stack `shared` has no credentials.
    return undefined;
  }
}

export function isExpired(config: unknown): boolean {
  const end = expiryOf(config);
  return end !== undefined && end.getTime() < Date.now();
}

/**
 * Returns a talosconfig or a kubeconfig, with a new certificate if its own has expired. A valid one is kept, because
 * Pulumi treats a different kubeconfig as a change of the Kubernetes provider.
 * @param secrets outputs of the resource with the cluster's authorities
 */
export function validCredentials(config: string, api: Api, secrets: unknown): string {
  if (!isExpired(config)) return config;
  const [crt, key] = ["cert", "key"].map((part) =>
    valueAt(secrets, ["machineSecrets", "certs", bundleKeys[api], part]),
  );
  if (typeof crt !== "string" || typeof key !== "string") return config;
  const client = issueCertificate({ crt, key }, { user: "admin", group: adminGroups[api], ...validFor(365) });
  return withCredentials(config, { ...credentialsIn(config), ...client });
}
