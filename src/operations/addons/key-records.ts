/**
 * Protects the keys with which add-ons encrypt their data. A key's record is a salted digest in the Pulumi state, which
 * shows the key that was deployed. Decides which keys a run records, and whether it can write a key into its Secret.
 * Pure functions.
 */
import { cli, needsRealCluster, upWithRefresh } from "../../config/command-name.ts";
import { isRecordedKey, type KeyRecord, keyRecordOf } from "../../model/addon-records.ts";
import type { ExpectedSecret, KubernetesObject } from "../../model/facts.ts";
import { isSetByOtherTool } from "../../model/field-managers.ts";

export type SecretContent = Partial<Record<"data" | "stringData", Record<string, string>>>;

/** Returns the values of a Secret as text. The provider stores them in `data`. */
export function textsIn({ data = {}, stringData = {} }: SecretContent): Record<string, string> {
  const decoded = Object.entries(data).map(([key, value]) => [key, Buffer.from(value, "base64").toString()]);
  return { ...Object.fromEntries(decoded), ...stringData };
}

export function placeOf({ namespace, name }: Pick<ExpectedSecret, "namespace" | "name">): string {
  return `${namespace}/${name}`;
}

/** Returns the key in the Secret under which the encryption key is stored. */
export function fieldOf({ keys }: ExpectedSecret): string {
  return Object.keys(keys)[0] ?? "";
}

/** Entry in `allowDataLoss` that accepts another key. */
function keyData(addon: string, { name }: ExpectedSecret): string {
  return `${addon}/secret/${name}`;
}

/** Returns whether a key has a length that the add-on accepts. No data can be encrypted with any other key. */
function isValid({ encrypts }: ExpectedSecret, key: string | undefined): key is string {
  return key !== undefined && (encrypts?.lengths.includes(key.length) ?? false);
}

interface RecordContext {
  cluster: string;
  records: Readonly<Record<string, KeyRecord>>;
  /** Outputs of the Kubernetes resources in the state. */
  objects: readonly Partial<KubernetesObject>[];
  /** Add-ons of the last successful `up`. */
  finished: readonly string[];
  allowDataLoss: readonly string[];
}

/**
 * Returns the key records to store in this run. A key gets its first record if its add-on is new, or if its stored
 * Secret has the stack file's key and no other tool wrote it. Only an entry in `allowDataLoss` replaces a record.
 */
export function keysToRecord(
  planned: readonly { addon: string; secret: ExpectedSecret; key: string | undefined }[],
  { cluster, records, objects, finished, allowDataLoss }: RecordContext,
): Record<string, KeyRecord> {
  const storedAt = (place: string) =>
    objects.find(({ kind, metadata }) => kind === "Secret" && `${metadata?.namespace}/${metadata?.name}` === place);
  // Keep each record while its Secret is in the state, because the removal of an add-on can fail.
  const next = Object.fromEntries(Object.entries(records).filter(([place]) => storedAt(place)));
  for (const { addon, secret, key } of planned) {
    const [place, field] = [placeOf(secret), fieldOf(secret)];
    const [record, stored] = [records[place], storedAt(place)];
    const isStored = stored !== undefined && textsIn(stored as SecretContent)[field] === key;
    const isProven = stored ? isStored && !isSetByOtherTool(stored, ["data", field]) : !finished.includes(addon);
    const isAccepted = allowDataLoss.includes(keyData(addon, secret)) && (isStored || !stored);
    // The salt is fixed, because a random salt would differ between a saved plan and its update.
    if (isValid(secret, key) && (isAccepted || (isProven && !record)))
      next[place] = keyRecordOf(addon, `${cluster}/${place}`, key);
    else if (record) next[place] = record;
  }
  return next;
}

/** The versions of one encryption key that are compared before its Secret is written. */
export interface KeyChange {
  secret: ExpectedSecret;
  /** Key in the stack file. */
  planned: string | undefined;
  /** Key in the state. After a refresh, this can be a key that another tool wrote. */
  stored: string | undefined;
  /** Whether another tool has written `stored`. */
  isEdited: boolean;
  /** Key in the cluster; null if it has none, and undefined if that is unknown. */
  live: string | null | undefined;
  record: KeyRecord | undefined;
  allowDataLoss: readonly string[];
}

/**
 * Returns why a key must not be written. A valid key in the cluster is never overwritten, because the data might need
 * it, and there might be no other copy.
 */
export function keyProblem(change: KeyChange): string | undefined {
  const { secret, planned, stored, isEdited, live, record, allowDataLoss } = change;
  const { configKey, encrypts, name, namespace } = secret;
  const found = live === null && record ? undefined : (live ?? stored);
  const hasOtherKey = isValid(secret, found) && found !== planned;
  // Without a record, assume that the state has the deployed key, or else the live Secret, which another tool created.
  const unrecorded = isEdited ? undefined : isValid(secret, stored) ? stored : found;
  const isDeployed = (key: string | undefined): boolean =>
    record ? isRecordedKey(record, key) : isValid(secret, key) && key === unrecorded;
  const consent = record && keyData(record.addon, secret);
  const isAccepted = !consent || allowDataLoss.includes(consent) || isDeployed(planned);
  if (!hasOtherKey && isAccepted) return undefined;

  const [setting, subject] = [`orrery:${configKey}`, `the Secret ${placeOf(secret)}`];
  const refusal = `cannot change ${setting}, because it encrypts ${encrypts?.data}`;
  const target = `secret ${name} --namespace ${namespace}`;
  const copy = `\`${needsRealCluster(`${cli("kubectl")} get ${target} --output jsonpath={.data.${fieldOf(secret)}} | base64 --decode | ${cli("pulumi")} config set --secret ${setting}`)}\``;
  if (isDeployed(found)) return `${refusal}; to restore the old value, run ${copy}`;

  const up = upWithRefresh({ isRunning: true });
  const reset = `save a copy of the Secret, run \`${cli("kubectl")} delete ${target}\`, then run ${up}`;
  const accept = consent ? ` with \`allowDataLoss: [${consent}]\`` : "";
  const adopt = `set ${setting} to the Secret's key, and run ${up}${accept}`;
  if (isDeployed(planned))
    return `${subject} was changed outside of Orrery, and ${setting} still has the deployed key; to restore it, ${reset}; only if you have encrypted ${encrypts?.data} again with the other key, ${adopt}`;
  if (!record && isEdited)
    return `${subject} was changed outside of Orrery, and differs from ${setting}; if the stack file has the key that encrypts ${encrypts?.data}, ${reset}; otherwise, ${adopt}`;
  const other = hasOtherKey
    ? `if the data needs the Secret's key, ${adopt}`
    : `if the data needs the new key or is gone, run ${up}${accept}`;
  return `${refusal}, and ${subject} no longer has the deployed key; restore the old value from the history of the stack file; ${other}`;
}
