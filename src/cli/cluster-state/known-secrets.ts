/** Lists the secrets of a site, so that a support bundle can be searched for each of them. */
import { readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { parseAllDocuments } from "yaml";
import { readPatchFile } from "../../config/check-file.ts";
import { isObject } from "../../config/is-object.ts";
import { leavesOf } from "../../config/leaf-values.ts";
import { canContainSecret } from "../../config/secret-names.ts";
import { revealed } from "../../model/secret-marks.ts";
import { StoredResources } from "../../model/stored-resources.ts";
import { isSecretSetting } from "../../operations/configuration/secret-settings.ts";
import type { EngineStack } from "../engine/engine.ts";
import type { Folders } from "../project/folders.ts";
import type { DeploymentResource } from "../state/format.ts";
import { machineSecretsIn } from "../state/key-edits.ts";
import { isDecryptedSecret } from "../state/secrets.ts";

/**
 * Minimum length of a value that only its key marks as secret. Shorter ones are often words such as `true`, which all
 * logs contain.
 */
const shortestGuess = 8;

export function secretsInEnvironment(env: NodeJS.ProcessEnv): string[] {
  const values = Object.entries(env).flatMap(([name, value = ""]) =>
    canContainSecret(name) && !/^(OLD)?PWD$|_FILE$|ASKPASS$/.test(name) && !/^(true|false)$/.test(value) ? value : [],
  );
  const file = env.PULUMI_CONFIG_PASSPHRASE_FILE;
  if (file && statSync(file, { throwIfNoEntry: false })?.isFile()) values.push(readFileSync(file, "utf8"));
  return values.filter(({ length }) => length >= 4);
}

/**
 * Checks that the earlier copy of an invalid stack file has all its secrets. Pulumi reads that copy instead of the
 * file, and finds no secrets if there is no copy.
 * @throws Error if that copy can lack a secret
 */
export function requireCopiedSecrets({ project, work }: Pick<Folders, "project" | "work">, file: string): void {
  const [own = "", copy] = [project, work].map((folder) => readPatchFile(join(folder, file)).text);
  const encrypted = [...own.matchAll(/\bsecure["']?:\s*["']?([^\s"'}]+)/g)];
  if (copy?.includes("config") && encrypted.every(([, text = ""]) => copy.includes(text))) return;
  throw new Error(`the secrets in ${file} are unknown until the file is valid, so the logs are left out`);
}

/** Returns the secret keys of a stack file and its environments. @throws Error if they cannot be decrypted */
export async function secretsInConfig(stack: EngineStack): Promise<string[]> {
  const config: Record<string, { value?: string; secret?: boolean }> = JSON.parse(
    await stack.run(["config", "--show-secrets", "--json"]),
  );
  return Object.values(config).flatMap(({ secret, value = "" }) => (secret ? [value, ...secretsIn(value)] : []));
}

/**
 * Returns the keys of a cluster, and the credentials in its deployed configurations, which can differ from those in
 * the stack file.
 * @param resources with secrets in plain text, including those that are about to be deleted
 */
export function secretsInState(resources: DeploymentResource[]): string[] {
  const machineSecrets = machineSecretsIn(StoredResources.of(resources));
  const keys = leavesOf(machineSecrets).flatMap(({ leaf }) => (typeof leaf === "string" ? leaf : []));
  const encrypted = (value: unknown, key = ""): string[] => {
    if (isDecryptedSecret(value)) return secretsIn({ [key]: revealed(value) });
    if (typeof value !== "object" || value === null) return [];
    return Object.entries(value).flatMap(([name, inner]) => encrypted(inner, name));
  };
  return [...keys, ...encrypted(resources)];
}

/** Returns the strings in a value whose key or format marks them as secret, including those in embedded YAML. */
export function secretsIn(value: unknown): string[] {
  const kind = isObject(value) && typeof value.kind === "string" ? [value.kind] : [];
  return leavesOf(value, kind).flatMap(({ leaf, path }) => {
    if (typeof leaf !== "string" || leaf.length < shortestGuess) return [];
    const documents = documentsIn(leaf);
    if (documents.length > 0) return documents.flatMap(secretsIn);
    const keys = path.filter((key) => typeof key === "string");
    return /^(data|stringData)$/.test(keys.at(-2) ?? "") || isSecretSetting(keys, leaf) ? leaf : [];
  });
}

function documentsIn(text: string): unknown[] {
  if (!/\n|^\{/.test(text)) return [];
  const documents = parseAllDocuments(text, { logLevel: "silent" });
  try {
    return documents.some(({ errors }) => errors.length > 0)
      ? []
      : documents.map((each) => each.toJS()).filter(isObject);
  } catch {
    // A value that begins with `*` is an alias without an anchor.
    return [];
  }
}
