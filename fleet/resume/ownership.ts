import { isObject } from "../../config/is-object.ts";
import { type DeploymentResource, marksOf } from "./identities.ts";

export function differenceOf(expected: DeploymentResource, found: DeploymentResource): string | undefined {
  const inputs = expected.inputs ?? {};
  const outputs = found.outputs ?? {};
  const mark = marksOf(expected.type)?.find((name) => !hasOnly(inputs[name], outputs[name]));
  if (mark === undefined) return undefined;
  const wanted = JSON.stringify(inputs[mark] ?? "", (key, value) => (key === "__defaults" ? undefined : value));
  return `its ${mark} is ${JSON.stringify(outputs[mark] ?? "")}, not ${wanted}`;
}

/**
 * Returns whether a value matches all expected properties; other properties are ignored. A list of objects can be
 * incomplete, but must not contain unexpected items.
 */
function hasOnly(given: unknown, found: unknown): boolean {
  if (Array.isArray(given) || Array.isArray(found)) return hasOnlyItems(asList(given), asList(found));
  if (isObject(given)) {
    return (
      isObject(found) &&
      Object.entries(given).every(([key, value]) => key === "__defaults" || hasOnly(value, found[key]))
    );
  }
  return String(given ?? "") === String(found ?? "");
}

/** Lists of strings, such as tags, are sets that Proxmox sorts. Rules and addresses are created one at a time. */
function hasOnlyItems(given: unknown[], found: unknown[]): boolean {
  if (!given.some(isObject)) return [...given].sort().join() === [...found].sort().join();
  return found.every((item) => given.some((expected) => hasOnly(expected, item)));
}

function asList(value: unknown): unknown[] {
  return Array.isArray(value) ? value : [];
}
