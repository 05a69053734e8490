/**
 * A downstream cluster keeps a derived password when the stack's secret changes, because its add-on can have stored it.
 * This file finds such Secrets, and describes how to replace them.
 */
import { createHash } from "node:crypto";
import { downstreamCli } from "../../../config/command-name.ts";
import { type ExpectedSecret, secretPlaceholder } from "../../../model/facts.ts";
import type { KubeconfigText } from "../../../model/kubeconfig.ts";
import { explained } from "../../../model/message.ts";
import { type SecretContent, textsIn } from "../../../operations/addons/key-records.ts";
import { readObject } from "../../../operations/clients/kubectl.ts";
import { LiveCluster } from "../../../operations/clients/live-cluster.ts";

export function replacementSteps(cluster: string, { name, namespace }: ExpectedSecret): string {
  // OpenBAO, Grafana and Zitadel only read it at their first start. The Secret can be the last copy of the valid one.
  return (
    `save the password in its Secret, run \`${downstreamCli("kubectl", cluster)} delete secret ${name} -n ${namespace}\`, wait up to five minutes for the new one, and restart the pods that use it. ` +
    "If the add-on has stored the password, log in with the saved one, and change it there too"
  );
}

/**
 * Returns whether a cluster's Secret lacks the value that is derived from the source. A missing one is pushed again.
 * @throws Error if a cluster does not answer
 */
export async function isOutdated(
  kubeconfigs: { management: KubeconfigText; downstream: KubeconfigText },
  cluster: string,
  secret: ExpectedSecret,
  source: { name: string; namespace: string },
): Promise<boolean> {
  const { value } = await read(kubeconfigs.management, source);
  if (value === undefined) return false;
  const live = await read(kubeconfigs.downstream, secret);
  // Each format contains at least this part of the digest.
  const digest = createHash("sha256").update(`${cluster}:${value}`).digest("hex").slice(0, 32);
  return Object.entries(secret.keys).some(
    ([key, text]) => text.includes(secretPlaceholder) && live[key]?.includes(digest) === false,
  );
}

async function read(
  kubeconfig: KubeconfigText,
  { name, namespace }: { name: string; namespace: string },
): Promise<Record<string, string>> {
  const request = readObject(LiveCluster.at(kubeconfig).kubectl, "secret", name, "--namespace", namespace);
  const found = await explained(`cannot read the Secret ${namespace}/${name}`, request);
  return textsIn((found ?? {}) as SecretContent);
}
