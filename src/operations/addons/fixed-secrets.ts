import * as pulumi from "@pulumi/pulumi";
import { isRecordedKey, type KeyRecord } from "../../model/addon-records.ts";
import type { ExpectedSecret, KubernetesObject } from "../../model/facts.ts";
import { isSetByOtherTool } from "../../model/field-managers.ts";
import { explained } from "../../model/message.ts";
import { readObject } from "../clients/kubectl.ts";
import { LiveCluster } from "../clients/live-cluster.ts";
import { kubeconfigFor, refusalHook, type Step } from "../hooks/guard-hooks.ts";
import { whenKnown } from "../hooks/hooks.ts";
import { fieldOf, type KeyChange, keyProblem, placeOf, type SecretContent, textsIn } from "./key-records.ts";

interface KnownKeys {
  /**
   * Digests of the encryption keys that Orrery has deployed, by `<namespace>/<name>` of their Secrets. @default only
   * the Secrets in the state show the deployed keys
   */
  deployedKeys?: Readonly<Record<string, KeyRecord>>;
  allowDataLoss?: readonly string[];
}

/**
 * Creates a hook for new and changed Secrets. It rejects a changed encryption key, because existing data could no
 * longer be decrypted.
 */
export function fixedSecretsHook(
  name: string,
  secrets: readonly ExpectedSecret[],
  kubeconfig: pulumi.Output<string>,
  { deployedKeys = {}, allowDataLoss = [] }: KnownKeys = {},
): pulumi.ResourceHook {
  const configuration = kubeconfigFor(kubeconfig);

  async function liveKey(secret: ExpectedSecret, step: Step): Promise<KeyChange["live"]> {
    const config = await configuration(step);
    if (config === undefined) return undefined;
    const read = readObject(LiveCluster.at(config).kubectl, "secret", secret.name, "--namespace", secret.namespace);
    const live = await explained(`cannot read the Secret ${placeOf(secret)}`, read);
    return textsIn((live ?? {}) as SecretContent)[fieldOf(secret)] ?? null;
  }

  const problemOf = async (step: Step): Promise<string | undefined> => {
    const { metadata } = step.newInputs as Pick<KubernetesObject, "metadata">;
    const secret = secrets.find((each) => each.name === metadata.name && each.namespace === metadata.namespace);
    if (!secret?.encrypts) return undefined;
    const [field, record] = [fieldOf(secret), deployedKeys[placeOf(secret)]];
    const [planned, stored] = [
      (await contentOf(step.newInputs))[field],
      (await contentOf(step.oldInputs ?? {}))[field],
    ];
    // The preflight (the checks before the first change) also calls this hook for unchanged Secrets, which need no
    // check.
    if (step.early && planned === stored && (!record || isRecordedKey(record, planned))) return undefined;
    const isEdited = isSetByOtherTool(step.oldOutputs, ["data", field]);
    const change = { secret, planned, stored, isEdited, record, allowDataLoss };
    const withoutCluster = keyProblem({ ...change, live: undefined });
    if (step.oldInputs && !record && withoutCluster === undefined) return undefined;
    return liveKey(secret, step).then(
      (live) => keyProblem({ ...change, live }),
      (error: unknown) => withoutCluster ?? Promise.reject(error),
    );
  };
  return refusalHook("encryption-keys", name, problemOf, "preflight");
}

/** Returns the values in the inputs of a Secret as text. */
export async function contentOf(inputs: unknown): Promise<Record<string, string>> {
  return textsIn(await whenKnown(pulumi.output(inputs as SecretContent)));
}
