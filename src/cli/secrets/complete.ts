/** Sets the secrets that a stack lacks. */
import { cliWithoutStack, needsRealCluster } from "../../config/command-name.ts";
import { type ExpectedSecret, secretPlaceholder } from "../../model/facts.ts";
import { messageOf } from "../../model/message.ts";
import { shellWord } from "../../model/shell-word.ts";
import type { Expected } from "../../program/plan/expected-secret.ts";
import type { ClusterPlan } from "../../program/plan/plan.ts";
import { expectedSecrets, inheritedKeys } from "../../program/plan/secrets.ts";
import { tokensOf } from "../doctor/pod-tokens.ts";
import { UnstoredCluster } from "./existing-cluster.ts";
import { formats } from "./formats.ts";
import type { SecretStore } from "./store.ts";

export interface SecretResult {
  key: string;
  result: "kept" | "created" | "entered" | "missing";
  note?: string;
  fix?: string;
}

/**
 * Yields the result for each secret key, after it is stored.
 * @param ask returns the user's answer; an empty one skips the key
 * @param inherit receives the keys that the cluster takes from the stack `shared`
 */
export async function* completeSecrets(
  plan: ClusterPlan,
  store: SecretStore,
  ask: (question: string) => Promise<string>,
  inherit: (key: string, note?: string) => void = () => {},
): AsyncGenerator<SecretResult> {
  const expected = Map.groupBy(expectedSecrets(plan), ({ configKey }) => `orrery:${configKey}`);
  if (expected.size === 0) return;
  const present = await store.keys();
  const open: SecretResult[] = [];
  for (const [key, uses] of expected) {
    if (present.includes(key)) {
      yield { key, result: "kept" };
      continue;
    }
    if (inheritedKeys(plan).some((each) => `orrery:${each}` === key)) {
      inherit(key, uses[0]?.description);
      continue;
    }
    const fix = setCommandOf(key, store);
    const random = uses.find(({ secret }) => secret?.random)?.secret?.random;
    const format = random && formats[random];
    const obstacle = format && (await obstacleOf(uses, store, fix));
    if (!format || obstacle) open.push({ key, result: "missing", note: uses[0]?.description, fix, ...obstacle });
    else if (await store.add(key, format.create())) yield { key, result: "created", note: format.note };
    else yield { key, result: "kept" };
  }
  const accounts = new Map(tokensOf(plan).map(({ key, account }) => [`orrery:${key}`, account]));
  const answers = new Map<string, string>();
  for (const missing of open) {
    const { key, note } = missing;
    // Several keys can hold the secret of one token of Proxmox VE.
    const subject = accounts.get(key) ?? key;
    const value = answers.get(subject) ?? (await ask(`${store.stack} ${key}: ${note}`));
    answers.set(subject, value);
    yield value === "" ? missing : { key, result: (await store.add(key, value)) ? "entered" : "kept" };
  }
}

/** Sets a key of the stack `shared` that clusters inherit. */
export async function completeShared(
  { key, note }: Pick<SecretResult, "key" | "note">,
  store: SecretStore,
  ask: (question: string) => Promise<string>,
): Promise<SecretResult> {
  if ((await store.keys()).includes(key)) return { key, result: "kept" };
  const value = await ask(`${store.stack} ${key}: ${note}`);
  if (value === "") return { key, result: "missing", note, fix: setCommandOf(key, store) };
  return { key, result: (await store.add(key, value)) ? "entered" : "kept" };
}

function setCommandOf(key: string, { stack }: SecretStore): string {
  return `${cliWithoutStack("pulumi")} config set --secret ${key} --stack ${stack}`;
}

/** Returns why a key must not get a new value; undefined if no value is in use. */
async function obstacleOf(
  uses: Expected[],
  store: SecretStore,
  setCommand: string,
): Promise<Pick<SecretResult, "note" | "fix"> | undefined> {
  const secrets = uses.flatMap((use) => use.secret ?? []);
  // `exec --stack` needs the state, which can be lost.
  const copy = (read?: string) =>
    read
      ? `with the kubeconfig of ${store.stack}, run ${needsRealCluster(`${cliWithoutStack("kubectl")} --kubeconfig <file> ${read} | ${setCommand}`)}`
      : setCommand;
  try {
    for (const secret of secrets) {
      if (!(await store.hasSecret(secret))) continue;
      const note = `the cluster already has its value, in the Secret ${secret.namespace}/${secret.name}`;
      return { note, fix: copy(readArguments(secret)) };
    }
    // The state does not show which settings were filled from a key.
    const reference = uses.find(({ secret }) => !secret);
    if (!reference || !(await store.isDeployed())) return undefined;
    return { note: `the cluster can already have its value, in ${reference.neededBy}` };
  } catch (error) {
    if (error instanceof UnstoredCluster) {
      const note = `the cluster can already have its value: the state does not have the cluster, but ${error.message}; see docs/recovery.md#the-state-is-lost`;
      return { note, fix: copy(secrets.map(readArguments).find(Boolean)) };
    }
    const note = `the cluster can already have its value; ${messageOf(error)}`;
    return { note, fix: `repeat this command when the cluster and its hosts answer, or run ${setCommand}` };
  }
}

function readArguments({ name, namespace, keys }: ExpectedSecret): string | undefined {
  const key = Object.keys(keys).find((each) => keys[each] === secretPlaceholder);
  const output = key && shellWord(`jsonpath={.data.${key.replaceAll(".", "\\.")}}`);
  return output && `get secret ${name} --namespace ${namespace} --output ${output} | base64 --decode`;
}
