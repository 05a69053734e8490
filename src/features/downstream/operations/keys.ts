/**
 * The secrets of a downstream cluster, which only its management cluster has.
 * Source: github.com/siderolabs/cluster-api-bootstrap-provider-talos, v0.6.12: controllers/secrets.go (the Secret
 * `<name>-talos` has the text of Talos' `secrets.yaml`).
 */
import { parse } from "yaml";
import { bundleKeys } from "../../../operations/certificates/certificates.ts";
import type { Api, Authority } from "../../../operations/certificates/rotation-record.ts";
import { type Kubectl, readObject } from "../../../operations/clients/kubectl.ts";
import type { DataObject } from "../../../operations/clients/objects.ts";
import { type ClusterIdentity, identityIn } from "../../../operations/snapshots/identity.ts";

interface Bundle {
  cluster?: { secret?: string };
  secrets?: { bootstraptoken?: string };
  certs?: Record<string, Authority | undefined>;
}

/** Returns the secrets as text. @throws Error if the management cluster does not have them */
export async function readBundle(management: Kubectl, cluster: string): Promise<string> {
  const secret = await readObject<DataObject>(management, "secret", `${cluster}-talos`, "--namespace", cluster);
  if (!secret?.data?.bundle) throw new Error(`the downstream cluster ${cluster} has no Secret ${cluster}-talos`);
  return Buffer.from(secret.data.bundle, "base64").toString();
}

/** @throws Error without the text, which errors of the parser would quote */
export function parseBundle(text: string, cluster: string): Bundle {
  try {
    return parse(text, { logLevel: "error" }) ?? {};
  } catch {
    throw new Error(`the Secret ${cluster}-talos is damaged`);
  }
}

export function identityInBundle(text: string, name: string): ClusterIdentity {
  const { cluster, secrets } = parseBundle(text, name);
  return identityIn({ cluster, secrets: { bootstrapToken: secrets?.bootstraptoken } }, `the Secret ${name}-talos`);
}

export function authorityInBundle(text: string, cluster: string, api: Api): Authority {
  const { crt, key } = parseBundle(text, cluster).certs?.[bundleKeys[api]] ?? {};
  if (!crt || !key) throw new Error(`the Secret ${cluster}-talos has no certificate authority for ${api}`);
  return { crt, key };
}
