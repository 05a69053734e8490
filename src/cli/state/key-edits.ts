/**
 * Edits the CAs and client certificates in a decrypted state. No provider can do this: `Secrets` has no input for a CA,
 * and `Kubeconfig` only fetches a new certificate shortly before the old one expires.
 */
import { isObject } from "../../config/is-object.ts";
import { isOfFamily, types } from "../../model/resource-types.ts";
import { revealed } from "../../model/secret-marks.ts";
import type { StoredResources } from "../../model/stored-resources.ts";
import { chainOf } from "../../model/urn.ts";
import {
  bundleKeys,
  type Credentials,
  credentialsIn,
  pemOf,
  withCredentials,
} from "../../operations/certificates/certificates.ts";
import type { Api, Authority } from "../../operations/certificates/rotation-record.ts";
import type { Bag, DeploymentResource } from "./format.ts";
import { asSecret, isDecryptedSecret } from "./secrets.ts";

/** Applies `edit` to every value, innermost first. Secrets stay secret. */
export function edited(value: unknown, edit: (value: unknown) => unknown): unknown {
  if (isDecryptedSecret(value)) return asSecret(edited(JSON.parse(value.plaintext), edit));
  if (Array.isArray(value)) return value.map((item) => edited(item, edit));
  if (!isObject(value)) return edit(value);
  return edit(Object.fromEntries(Object.entries(value).map(([key, item]) => [key, edited(item, edit)])));
}

/** Returns the outputs of the cluster's `Secrets`. Other components can also have secrets. */
export function talosSecretsIn(resources: StoredResources): Bag | undefined {
  return resources.where(({ urn }) => chainOf(urn).at(-2) === types.talosCluster).outputsOf(types.secrets);
}

export function machineSecretsIn<T>(resources: StoredResources): T {
  return revealed<T>(talosSecretsIn(resources)?.machineSecrets ?? {});
}

/** Returns an authority from the cluster's secrets. */
export function authorityIn(resources: StoredResources, api: Api): Authority {
  const { certs } = machineSecretsIn<{ certs: Record<string, { cert: string; key: string }> }>(resources);
  const { cert = "", key = "" } = certs[bundleKeys[api]] ?? {};
  return { crt: cert, key };
}

/** Replaces the client credentials for an API in a resource: in talosconfigs, in kubeconfigs, and in their parts. */
export function withClient(resource: DeploymentResource, ca: string, credentials: Credentials): DeploymentResource {
  // Objects in Kubernetes can contain a user's own copy, which the state must show as it is.
  if (isOfFamily(resource.type, "kubernetes")) return resource;
  const authority = pemOf(ca);
  const isOwn = (found: unknown) => typeof found === "string" && pemOf(found).includes(authority);
  return edited(resource, (value) => {
    if (typeof value === "string") return isOwn(credentialsIn(value).ca) ? withCredentials(value, credentials) : value;
    if (!isObject(value) || !value.clientKey || !isOwn(revealed(value.caCertificate ?? ""))) return value;
    return {
      ...value,
      caCertificate: edited(value.caCertificate, () => credentials.ca),
      clientCertificate: edited(value.clientCertificate, () => credentials.crt),
      clientKey: edited(value.clientKey, () => credentials.key),
    };
  }) as DeploymentResource;
}
