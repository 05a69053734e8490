/** Reports secrets in plain text, and references to secrets in unsupported places. */

import { cli } from "./command-name.ts";
import { leavesOf } from "./leaf-values.ts";
import { type Problem, pathOf } from "./problems.ts";
import { valueAt } from "./schema-tree.ts";
import { isPlainSecret, referenceTo, secretReference } from "./secret-text.ts";

/** Paths that can contain references to secret keys: machine configurations and chart values. */
const referencePaths =
  /^(machine\.(\w*[pP]atches|registryCredentials)|(nodes|controlPlanes|workers\.[\w-]+|metal\[\d+\]|overrides\.[\w-]+|kept\.nodes(\.[\w-]+|\["[\w.-]+"\]))\.patches|addons(\.[\w-]+)\.values)\b/;

export const downstreamReference: Omit<Problem, "path"> = {
  message: "cannot refer to a secret, because the add-ons of downstream clusters are stored in plain text",
  hint: "create the Secret with an ExternalSecret, and give its name to the chart",
};

/** Returns the problems of all texts in a value. Messages do not contain the secret. */
export function plainSecretProblems(value: unknown): Problem[] {
  return leavesOf(value).flatMap(({ leaf, path }) => (typeof leaf === "string" ? textProblems(leaf, path, value) : []));
}

/** Returns the names of the secret keys that a value refers to, with the path of the first reference to each. */
export function secretReferences(value: unknown, path: PropertyKey[] = []): Map<string, string> {
  const found = leavesOf(value, path).flatMap(({ leaf, path }) =>
    [...String(leaf).matchAll(secretReference)].map(([, key = ""]) => [key, pathOf(path)] as const),
  );
  return new Map(found.reverse());
}

/** Returns whether a path leads to a value of a Secret in the manifests of an add-on. */
function isInSecret(root: unknown, path: PropertyKey[]): boolean {
  const field = (name: string): unknown => valueAt(root, [...path.slice(0, 4), name]);
  const isValue = /^addons\.[\w-]+\.manifests\[\d+\]\.(data|stringData)\b/.test(pathOf(path));
  return isValue && field("apiVersion") === "v1" && field("kind") === "Secret";
}

function textProblems(text: string, path: PropertyKey[], root: unknown): Problem[] {
  const place = pathOf(path);
  const inSecret = path[2] === "manifests" && isInSecret(root, path);
  const canRefer = inSecret || referencePaths.test(place);
  const key = String(path.findLast((segment) => typeof segment === "string") ?? "");
  // The cluster's own tokens are skipped here, because a later check refuses any patch that sets them.
  if (/[pP]atches\[\d+\]\.(machine\.token|cluster\.(token|secret))$/.test(place)) return [];
  const isSecret = isPlainSecret(key, text) || (inSecret && text.includes("AGE-SECRET-KEY-"));
  if (isSecret) return [{ path: place, message: "is a secret in plain text", hint: hint(place, canRefer) }];
  const mistaken = text.replace(secretReference, "").match(/\$\{?\s*secrets?\s*[:.][^}]*\}?/i);
  if (mistaken) {
    const allowed = `${referenceTo("<name>")}, with the name of a secret key of the stack`;
    return [{ path: place, message: `${mistaken[0]} does not refer to a secret`, allowed }];
  }
  if (text.search(secretReference) < 0 || canRefer) return [];
  if (/^downstream\.(clusters\.[^.]+\.)?addons\b/.test(place)) {
    return [{ path: place, ...downstreamReference }];
  }
  const allowed =
    path[2] === "manifests"
      ? "in data and stringData of a Secret"
      : "in patches, in machine.registryCredentials, and in values of add-ons";
  return [{ path: place, message: "cannot refer to a secret", allowed }];
}

function hint(place: string, canRefer: boolean): string {
  if (place.startsWith("addons.") && !canRefer) {
    return "remove it and replace the secret; docs/reference/add-ons.md lists the secret keys of each add-on";
  }
  if (!canRefer) return "remove it and replace the secret, because this file has exposed it";
  return `write ${referenceTo("<name>")} instead, and set it: ${cli("pulumi")} config set --secret orrery:<name>`;
}
