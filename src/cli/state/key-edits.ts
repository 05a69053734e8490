/**
 * Changes to a state with secrets in plain text. No provider can do them: `Secrets` has no input for an authority, and
 * `Kubeconfig` only fetches again before its certificate expires.
 */
import { isObject } from "../../config/is-object.ts";
import { isOfFamily, types } from "../../model/resource-types.ts";
import { revealed } from "../../model/secret-marks.ts";
import { chainOf, fullTypeOf, nameOf, stackOf, urnOf } from "../../model/urn.ts";
import { type Change, configurationAfter } from "../../operations/certificates/authority-changes.ts";
import {
  bundleKeys,
  type Credentials,
  credentialsIn,
  pemOf,
  withCredentials,
} from "../../operations/certificates/certificates.ts";
import type { Api, Authority, RotationRecord } from "../../operations/certificates/rotation-record.ts";
import { sha256 } from "../../util/checksums.ts";
import type { Bag, DeploymentResource } from "./format.ts";
import { asSecret, isDecryptedSecret } from "./secrets.ts";

/** Applies `edit` to every value, innermost first. Secrets stay secret. */
function edited(value: unknown, edit: (value: unknown) => unknown): unknown {
  if (isDecryptedSecret(value)) return asSecret(edited(JSON.parse(value.plaintext), edit));
  if (Array.isArray(value)) return value.map((item) => edited(item, edit));
  if (!isObject(value)) return edit(value);
  return edit(Object.fromEntries(Object.entries(value).map(([key, item]) => [key, edited(item, edit)])));
}

/** Returns the cluster's secrets. Other components can also have secrets. */
export function machineSecretsIn<T>(resources: DeploymentResource[]): T {
  const secrets = resources.findLast(
    ({ urn }) => fullTypeOf(urn) === types.secrets && chainOf(urn).at(-2) === types.talosCluster,
  );
  return revealed<T>(secrets?.outputs?.machineSecrets ?? {});
}

/** Returns an authority from the cluster's secrets. */
export function authorityIn(resources: DeploymentResource[], api: Api): Authority {
  const { certs } = machineSecretsIn<{ certs: Record<string, { cert: string; key: string }> }>(resources);
  const { cert = "", key = "" } = certs[bundleKeys[api]] ?? {};
  return { crt: cert, key };
}

export function recordIn(resources: DeploymentResource[]): RotationRecord | undefined {
  const found = resources.find(({ type }) => type === types.rotation);
  return found && revealed(found.outputs);
}

/** Sets or removes the record. It has no parent, so that a destroy deletes it last. */
export function withRecord(resources: DeploymentResource[], record?: RotationRecord): DeploymentResource[] {
  const others = resources.filter(({ type }) => type !== types.rotation);
  if (!record) return others;
  const urn = urnOf(stackOf(resources[0]?.urn ?? ""), [types.rotation], "rotation");
  const outputs = { ...record, authority: asSecret(record.authority) };
  return [...others, { urn, custom: false, type: types.rotation, outputs }];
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

/**
 * Returns a resource as if it had been created with the new authority.
 * @param leftOut nodes that still have the old one
 */
export function withAuthority(resource: DeploymentResource, change: Change, leftOut: string[]) {
  const { type, urn } = resource;
  const { api, old, next } = change;
  const isLeftOut = type === types.configurationApply && leftOut.includes(nameOf(urn));
  if (!isOfFamily(type, "talosMachine") || isLeftOut) return resource;
  const replace = (text: string) => text.replaceAll(old.crt, next.crt).replaceAll(old.key, next.key);
  const applied = revealed<Bag>(resource.inputs ?? {}).machineConfigurationInputWo;
  const replaced = new Map<string, string>();
  if (typeof applied === "string") {
    // This document of Talos 1.14 has the authority as indented PEM instead of base64.
    const hasPem = api === "kubernetes" && /^kind: KubeAPIServerCAConfig$/m.test(applied);
    const rotated = replace(hasPem ? configurationAfter("drop", applied, change) : applied);
    replaced.set(applied, rotated).set(sha256(applied), sha256(rotated));
  }
  return edited(resource, (value) =>
    typeof value === "string" ? (replaced.get(value) ?? replace(value)) : value,
  ) as DeploymentResource;
}
