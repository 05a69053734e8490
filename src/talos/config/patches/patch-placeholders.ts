/** Reports variables of tools such as talhelper, envsubst and SOPS in patches, because Orrery does not replace them. */
import { leavesOf } from "../../../config/leaf-values.ts";
import { joinPath, type Problem, pathOf } from "../../../config/problems.ts";
import { referenceTo } from "../../../config/secret-text.ts";
import type { MachineConfigProblem } from "../checks/subject.ts";
import type { Plain } from "./stack-patches.ts";

const variable =
  /\$\{(?!\s*secrets?\s*[:.])[^{}\n]{1,100}\}|\{\{[^{}\n]{1,100}\}\}|(?<=^|=)\$[A-Z][A-Z0-9_]{2,}$|(?<=^|=)(op|ref\+[a-z]+):\/\/|^ENC\[AES256_GCM/;

/** Texts that another program on the node or in the cluster reads, and which can have its variables. */
const freeText = /^(content|contents|pods|udev|nodeAnnotations|baseRuntimeSpecOverrides|credentialProviderConfig)$/;

const hint = `write the value itself, or ${referenceTo("<name>")} for a secret key of the stack`;

export function patchPlaceholderProblems(place: string, patch: Plain): Problem[] {
  return variablesIn(place, patch).flatMap(({ path, found, isFree }) =>
    isFree ? [] : { path, message: `contains ${found}, which nothing replaces`, hint },
  );
}

export function patchWarnings({ path: place, content }: { path: string; content: Plain }): MachineConfigProblem[] {
  return variablesIn(place, content).flatMap(({ path, found, isFree }) =>
    isFree ? { path, message: `contains ${found}, which reaches the node as it is`, hint, isWarning: true } : [],
  );
}

function variablesIn(place: string, patch: Plain) {
  return leavesOf(patch).flatMap(({ leaf, path }) => {
    // YAML reads an unquoted `{{ name }}` as two nested objects, whose only key is in braces.
    const nested = /^\{.*\}$/.test(String(path.at(-1)));
    const text = nested ? `{${String(path.at(-1))}}` : String(leaf);
    const [found] = text.startsWith("#!") ? [] : (text.match(variable) ?? []);
    if (found === undefined) return [];
    const isFree = !nested && path.some((key) => freeText.test(String(key)));
    return [{ path: joinPath(place, pathOf(nested ? path.slice(0, -1) : path)), found, isFree }];
  });
}
