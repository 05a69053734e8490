/** A stack file for other people to read: without comments, and only with the values that Orrery has validated. */
import { stringify } from "yaml";
import { isObject } from "../../config/is-object.ts";
import { clusterKey, sharedKey } from "../../config/load.ts";
import type { Problem } from "../../config/problems.ts";
import { canContainSecret } from "../../config/secret-names.ts";

/** Keys below which users can write any text. */
const freeKeys =
  /(patches|values|settings|manifests|objects|annotations|args|arguments|env|environment|tags|description|command|healthChecks|registryCredentials)$/i;

const hidden = "[hidden]";

/** @param isValid false hides all values, because a secret can be in any wrong place */
export function shareableText(content: unknown, isValid: boolean): string {
  const shown = (value: unknown, path: string[]): unknown => {
    if (Array.isArray(value)) return value.map((item) => shown(item, path));
    if (isObject(value)) {
      // Between braces, the rest of a value after a comma is a key without a value.
      return Object.fromEntries(
        Object.entries(value).map(([key, inner]) => [
          inner === null ? hidden : nameOf(key, path),
          shown(inner, [...path, key]),
        ]),
      );
    }
    if (value === null || typeof value === "boolean") return value;
    const [top, key, ...inner] = path;
    const isChecked = isValid && top === "config" && (key === clusterKey || key === sharedKey);
    return isChecked && !inner.some((each) => freeKeys.test(each) || canContainSecret(each)) ? value : hidden;
  };
  return stringify(shown(content, []), { lineWidth: 0 });
}

/** Without the space after its colon, a value is part of its key. The keys of `config` begin with a namespace. */
function nameOf(key: string, path: string[]): string {
  const [name = ""] = (path.join() === "config" ? /^([\w-]+:)?[^:=\s]*/ : /^[^:=\s]*/).exec(key) ?? [];
  return name === key ? key : `${name} ${hidden}`;
}

/** Returns only the places of problems. Their messages quote values, and a stray key can be a part of a value. */
export function placesOf(problems: readonly Problem[]): string {
  const places = problems.map(({ file = "", path, line, keyFault, value }) => {
    if (line !== undefined) return `  ${file} ${path}`;
    const [plain = ""] = /^[\w-]*(:[\w-]+)?(\.[\w-]+|\[\d+\]|\["[\w./-]+"\])*/.exec(path) ?? [];
    const isStray = plain === path && (value === null || keyFault !== undefined);
    const place = isStray ? path.replace(/(\.?[\w-]+|\[[^[]*\])$/, "") : plain;
    return `  ${file} ${place === path ? path : `${place} ${hidden}`}`;
  });
  return ["the configuration has problems at", ...places].join("\n");
}
