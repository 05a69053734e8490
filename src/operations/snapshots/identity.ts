/** Values that relate a snapshot to its cluster. They stay the same when certificate authorities are rotated. */

import { mainDocumentOf } from "../../talos/config/configuration-diff.ts";
import { sha256 } from "../../util/checksums.ts";

export interface ClusterIdentity {
  /** Key in etcd of the Secret with the cluster's bootstrap token, which Talos creates. */
  tokenKey: string;
  /** Password of the files in `.orrery/snapshots`; secret. */
  password: string;
}

/** The parts of the Talos provider's `machineSecrets` that identify a cluster. */
export interface IdentitySecrets {
  cluster?: { secret?: string };
  secrets?: { bootstrapToken?: string };
}

/** Password of old snapshots that were encrypted without a secret. It is only used to decrypt them. */
export const publicPassword: string = sha256("snapshot undefined");

/** Returns the password for a cluster's secrets; empty if they are not known, and then nothing can be encrypted. */
export function passwordOf({ cluster }: IdentitySecrets = {}): string {
  return typeof cluster?.secret === "string" && cluster.secret !== "" ? sha256(`snapshot ${cluster.secret}`) : "";
}

/** @throws Error if one of the secrets is missing */
export function identityIn(secrets: IdentitySecrets, source: string): ClusterIdentity {
  const password = passwordOf(secrets);
  const [tokenId] = secrets.secrets?.bootstrapToken?.split(".") ?? [];
  if (!password || !tokenId) throw new Error(`${source} has no ${password ? "bootstrap token" : "cluster secret"}`);
  return { tokenKey: `/registry/secrets/kube-system/bootstrap-token-${tokenId}`, password };
}

/** Returns the identity in the configuration of a control plane. */
export function identityOf(machineConfiguration: string): ClusterIdentity {
  const { token, secret } = (mainDocumentOf(machineConfiguration).cluster ?? {}) as Record<string, string>;
  return identityIn({ cluster: { secret }, secrets: { bootstrapToken: token } }, "the machine configuration");
}
