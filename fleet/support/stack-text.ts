/** A stack file for other people to read: without comments, and only with the values that Orrery has validated. */
import { stringify } from "yaml";
import { isObject } from "../../config/is-object.ts";
import { clusterKey, sharedKey } from "../../config/load.ts";
import { canContainSecret } from "../../config/secret-text.ts";

/** Keys below which users can write any text. */
const freeKeys =
  /(patches|values|settings|manifests|objects|annotations|args|arguments|env|environment|tags|description|command|healthChecks|registryCredentials)$/i;

const hidden = "[hidden]";

/** @param isValid false hides all values, because a secret can be in any wrong place */
export function shareableText(content: unknown, isValid: boolean): string {
  const shown = (value: unknown, path: string[]): unknown => {
    if (Array.isArray(value)) return value.map((item) => shown(item, path));
    if (isObject(value)) {
      // Without the space after its colon, a value is part of its key.
      const nameOf = (key: string): string => (path.length === 1 ? key : key.replace(/[:=\s].*/s, ` ${hidden}`));
      return Object.fromEntries(
        Object.entries(value).map(([key, inner]) => [nameOf(key), shown(inner, [...path, key])]),
      );
    }
    if (value === null || typeof value === "boolean") return value;
    const [top, key, ...inner] = path;
    const isChecked = isValid && top === "config" && (key === clusterKey || key === sharedKey);
    return isChecked && !inner.some((each) => freeKeys.test(each) || canContainSecret(each)) ? value : hidden;
  };
  return stringify(shown(content, []), { lineWidth: 0 });
}
