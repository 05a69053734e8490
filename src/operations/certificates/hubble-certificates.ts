/**
 * Renews the certificates that Cilium's chart has generated for Hubble. The chart reuses them in every upgrade. Renewed
 * certificates keep their keys and names, so pods with old and new certificates trust each other, and an interrupted
 * renewal is harmless.
 * Source: github.com/cilium/charts, cilium-1.20.0.tgz: templates/_helpers.tpl (`cilium.ca.setup`), hubble/tls-helm/.
 */
import { valueAt } from "../../config/schema-tree.ts";
import { explained } from "../../model/message.ts";
import type { ReleasePlace } from "../addons/helm-records.ts";
import { type Kubectl, readObject } from "../clients/kubectl.ts";
import { LiveCluster } from "../clients/live-cluster.ts";
import type { DataObject } from "../clients/objects.ts";
import { patchObject } from "../clients/write-objects.ts";
import { parseCertificate } from "./certificates.ts";
import { extendCertificate } from "./client-certificate.ts";

interface Renewal {
  secret: string;
  apply: () => Promise<unknown>;
}

const caSecret = "cilium-ca";
export const hubbleServerSecret = "hubble-server-certs";
const issuedSecrets = [
  hubbleServerSecret,
  "hubble-relay-client-certs",
  "hubble-relay-server-certs",
  "hubble-ui-client-certs",
  "hubble-metrics-server-certs",
];

/** Returns what issues Hubble's certificates with these chart values, such as `helm`; undefined if the user does. */
export function hubbleIssuer(values: unknown): unknown {
  const isDisabled = [["hubble"], ["hubble", "tls"], ["hubble", "tls", "auto"]].some(
    (path) => valueAt(values, [...path, "enabled"]) === false,
  );
  return isDisabled ? undefined : valueAt(values, ["hubble", "tls", "auto", "method"]);
}

/**
 * Returns a renewal for each certificate with less than a third of its `certValidityDuration` left. The caller must
 * then upgrade the Helm release, which copies the CA into the other Secrets.
 * @throws Error if the cluster does not answer
 */
export async function dueRenewals({ kubeconfig, namespace }: ReleasePlace, values: unknown): Promise<Renewal[]> {
  if (hubbleIssuer(values) !== "helm" || valueAt(values, ["tls", "ca", "cert"])) return [];
  return explained("cannot read their Secrets", readRenewals(LiveCluster.at(kubeconfig).kubectl, namespace, values));
}

async function readRenewals(kubectl: Kubectl, namespace: string, values: unknown): Promise<Renewal[]> {
  const read = (name: string) => readObject<DataObject>(kubectl, "secret", name, "--namespace", namespace);
  const authority = await read(caSecret);
  const ca = parseCertificate(authority?.data?.["ca.crt"]);
  const caKey = authority?.data?.["ca.key"];
  // The chart also uses a CA that the user has put into this Secret. Only the chart's own self-signed CA is renewed.
  if (!caKey || ca?.subject !== "CN=Cilium CA" || !ca.verify(ca.publicKey)) return [];

  const renewalOf = (secret: DataObject | undefined, key: string, settings: string[]): Renewal[] => {
    const certificate = parseCertificate(secret?.data?.[key]);
    if (!secret || !certificate?.verify(ca.publicKey)) return [];
    const days = Number(valueAt(values, [...settings, "certValidityDuration"]));
    const isDue = certificate.validToDate.getTime() - Date.now() < (days / 3) * 86_400_000;
    if (!isDue) return [];
    // With `resourceVersion`, the patch fails if the Secret has got another key meanwhile.
    const { name, resourceVersion } = secret.metadata;
    const patch = { metadata: { resourceVersion }, data: { [key]: extendCertificate(certificate, caKey, days) } };
    return [{ secret: name, apply: () => patchObject(kubectl, { type: "secret", name, namespace }, patch) }];
  };
  const issued = await Promise.all(issuedSecrets.map(read));
  return [
    ...renewalOf(authority, "ca.crt", ["tls", "ca"]),
    ...issued.flatMap((secret) => renewalOf(secret, "tls.crt", ["hubble", "tls", "auto"])),
  ];
}
