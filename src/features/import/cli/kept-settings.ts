/** Reads the settings that an imported node keeps from its running configuration. */
import type { DeployedNode } from "../../../model/facts.ts";
import { documentsOf } from "../../../talos/config/configuration-diff.ts";
import { isEncrypted } from "../../../talos/config/partition-encryption.ts";
import { listAt, type Plain, settingAt } from "../../../talos/config/patches/stack-patches.ts";
import { ownPartitions } from "../../../talos/nodes/system-partitions.ts";

/** Returns the record for the state with which an imported node keeps the encryption of these partitions. */
export function encryptionRecordOf(configuration: string): Pick<DeployedNode, "encryptedPartitions"> {
  const documents = documentsOf(configuration);
  const labels = ownPartitions(documents).filter((label) => isEncrypted(documents, label));
  return labels.length > 0 ? { encryptedPartitions: labels } : {};
}

/** Reads the issuer that `tokenIssuerPatches` has set from the documents of a running node. */
export function keptIssuerIn(documents: readonly Plain[], endpoint: string): string | undefined {
  for (const document of documents) {
    const flag = (name: string) => settingAt(document, `cluster.apiServer.extraArgs.${name}`);
    const issuer = flag("service-account-issuer") ?? settingAt(document, "issuer.issuerURL");
    const audiences = flag("api-audiences") ?? listAt(document, "accepted.audiences").slice(0, 2).join();
    if (audiences === `${issuer},${endpoint}`) return String(issuer);
  }
  return undefined;
}
