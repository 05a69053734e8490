/** Finds keys that Orrery never reads, because their prefix is not `orrery`. Another program can own them, so these are warnings. */
import { distance } from "fastest-levenshtein";
import { namespace } from "../../../config/check-value.ts";
import { clusterSchema, type Problem, sharedSchema } from "../../../config/index.ts";
import { isObject } from "../../../config/is-object.ts";
import { stackFileName, stacksIn } from "../../../config/load.ts";
import { withoutNamedSecret } from "../../../config/secret-text.ts";
import { writtenConfig } from "../../read/stack-config.ts";

/**
 * Returns the warnings of all stack files in a folder, because a cluster that is not read is also missing in the checks of
 * the others. They never contain values.
 * @param project name of the Pulumi project, which is the prefix of the user's own keys
 */
export function misspelledKeys(folder: string, project: unknown): Problem[] {
  return stacksIn(folder).flatMap((stack) =>
    Object.entries(writtenConfig(folder, stack)).flatMap(([written, value]) => {
      const key = withoutNamedSecret(written);
      const [, prefix = namespace, name = ""] = /^([^:]+):(.+)$/.exec(key) ?? [];
      if (prefix === namespace) return [];
      const isTypo = prefix !== project && distance(prefix.toLowerCase(), namespace) <= 2;
      if (!isTypo && !hasOurSettings(name, value)) return [];
      const message = `is ignored, because Orrery only reads keys with the prefix ${namespace}`;
      return { file: stackFileName(stack), path: key, message, hint: `did you mean ${namespace}:${name}?` };
    }),
  );
}

/**
 * Returns whether a value looks like Orrery's settings. The user's own object can also have a key such as `name`, so
 * most of its keys must be Orrery's.
 */
function hasOurSettings(name: string, value: unknown): boolean {
  const schema = name === "shared" ? sharedSchema : name === "cluster" && clusterSchema;
  if (!schema || !isObject(value)) return false;
  const keys = Object.keys(value);
  const ours = keys.filter((key) => Object.hasOwn(schema.shape, key));
  return ours.length > 1 && ours.length > keys.length / 2;
}
