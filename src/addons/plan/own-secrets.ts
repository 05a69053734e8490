/**
 * Handles the Secrets in `manifests` whose values refer to secrets of the stack (secret keys). Pulumi creates them like
 * the Secrets of catalogue add-ons.
 */
import { type Problem, pathOf, problemIf } from "../../config/index.ts";
import { isObject } from "../../config/is-object.ts";
import { plainSecretProblems, secretReferences } from "../../config/plain-secrets.ts";
import { referenceTo, secretReference } from "../../config/secret-text.ts";
import type { AddonPlan, ExpectedSecret, KubernetesObject } from "../addon.ts";
import type { PlacedObject } from "./own-sources.ts";

/** Returns the secret keys that the values of a Secret refer to; none for other objects. */
export function secretKeysOf({ apiVersion, kind, data, stringData }: KubernetesObject): string[] {
  return apiVersion === "v1" && kind === "Secret" ? [...secretReferences([data, stringData]).keys()] : [];
}

/** @param usual namespace of the add-on */
export function ownSecrets(objects: readonly PlacedObject[], usual: string): ExpectedSecret[] {
  return objects.flatMap(({ object: manifest }) => {
    const [configKey] = secretKeysOf(manifest);
    const { name, namespace = usual } = manifest.metadata;
    const description = `a value of the Secret ${namespace}/${name}`;
    return configKey === undefined ? [] : { configKey, description, name, namespace, keys: {}, manifest };
  });
}

/** Returns the problems of an object if it is a Secret. No message contains one of its values. */
export function ownSecretProblems({ path, subject, object }: PlacedObject): Problem[] {
  if (object.kind !== "Secret" || !(object.data ?? object.stringData)) return [];
  if (secretKeysOf(object).length === 0) {
    const hint = `write ${referenceTo("<name>")} for each secret value; in a downstream cluster, use an ExternalSecret`;
    return [{ path, message: `${subject}is a Secret in plain text`, hint }];
  }
  const problems = [...fieldProblems(object), ...valueProblems(object, "data"), ...valueProblems(object, "stringData")];
  if (subject === "") return problems.map((problem) => ({ ...problem, path: `${path}.${problem.path}` }));
  // The Secret comes from a separate file. Check it for plain-text secrets here, because loading the stack file only
  // checks that file's own text.
  const inFile = plainSecretProblems({ addons: { own: { manifests: [object] } } });
  return [...problems, ...inFile].map((problem) => ({
    ...problem,
    path,
    message: `${subject.trimEnd()}: ${problem.path.replace("addons.own.manifests[0].", "")} ${problem.message}`,
  }));
}

const fields: readonly string[] = ["apiVersion", "kind", "metadata", "type", "immutable", "data", "stringData"];

function fieldProblems(secret: KubernetesObject): Problem[] {
  return [
    ...Object.keys(secret)
      .filter((key) => !fields.includes(key))
      .map((key) => ({ path: pathOf([key]), message: "is not a field of a Secret", allowed: fields.join(", ") })),
    ...problemIf(!/^[a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?$/.test(secret.metadata.name), {
      path: "metadata.name",
      value: secret.metadata.name,
      message: "is not a valid name",
      allowed: "lower-case letters, digits, dots and dashes",
    }),
  ];
}

function valueProblems(secret: KubernetesObject, field: "data" | "stringData"): Problem[] {
  const values = secret[field] ?? {};
  if (!isObject(values)) return [{ path: field, message: "must be keys and values" }];
  return Object.entries(values).flatMap(([key, value]) => {
    const path = pathOf([field, key]);
    if (typeof value !== "string") return { path, message: "must be text", hint: "put it in quotes" };
    // `data` may only hold a reference, because Base64 text would hide a plain secret from all checks.
    return problemIf(field === "data" && value.match(secretReference)?.[0] !== value, {
      path,
      message: "must be a single reference to a secret key",
      hint: "put other text into stringData",
    });
  });
}

/**
 * Reports Secrets from `manifests` whose namespace may not exist when they are created.
 * @param namespaces the namespaces that exist before the first add-on, even in an empty cluster
 */
export function secretNamespaceProblems(addons: readonly AddonPlan[], namespaces: readonly string[]): Problem[] {
  return addons.flatMap((addon) =>
    addon.secrets.flatMap(({ manifest, namespace, name }) =>
      problemIf(manifest && !namespaces.includes(namespace), {
        path: `addons.${addon.name}.manifests`,
        message: `the Secret ${name} is created before the add-ons, but none of them has its namespace ${namespace}`,
        hint: `put it into an add-on with \`namespace: ${namespace}\`, and add \`keepNamespace: true\` if another tool manages that namespace`,
      }),
    ),
  );
}
