/** Describes differences for people, with both values but without secrets. Pure functions. */

import { isObject } from "../../../config/is-object.ts";
import { joinPath, pathOf } from "../../../config/problems.ts";
import { keysIn, referenceTo, replaceIn, secretReference } from "../../../config/secret-text.ts";
import { talosHas } from "../../../config/talos-versions.ts";
import { isReadAtBoot } from "../../../operations/configuration/boot-settings.ts";
import { isSecretSetting } from "../../../operations/configuration/secret-settings.ts";
import { changesStartSettings } from "../../../operations/configuration/start-settings.ts";
import { documentId, type Plain } from "../../../talos/config/patches/stack-patches.ts";
import { type Difference, differencesBelow, differencesOf } from "./differences.ts";

const longestValue = 300;

/**
 * Returns texts such as `machine.sysctls["vm.nr_hugepages"] from "1024" to nothing`.
 * @param talos version that the node runs
 */
export function listedChanges(differences: readonly Difference[], talos: string): string[] {
  return differences.flatMap((difference) => {
    const { path, running, planned } = difference;
    const effect = needsReboot(difference, talos) ? ", with a reboot" : "";
    if (path.length > 0) return `${pathOf(path)} ${values(difference, path)}${effect}`;
    const document = (running ?? planned) as Plain;
    return (running && planned ? differencesBelow(difference) : [difference]).map(
      (each) =>
        `${joinPath(documentId(document), pathOf(each.path))} ${values(each, [String(document.kind), ...each.path])}${effect}`,
    );
  });
}

/**
 * Returns a text for each setting that a secret would change. It has no value, because either can be the real secret.
 * @param planned with references
 * @param secrets values by key
 */
export function secretChanges(
  running: readonly Plain[],
  planned: readonly Plain[],
  secrets: Readonly<Record<string, string | undefined>>,
  talos: string,
): string[] {
  const placeOf = ({ path, running, planned }: Difference): string =>
    path.length > 0 ? pathOf(path) : documentId((running ?? planned) as Plain);
  const listed = new Map(differencesOf(running, planned).map((each) => [placeOf(each), each]));
  const contains = (value: unknown, text: string): boolean =>
    JSON.stringify(value ?? null).includes(JSON.stringify(text).slice(1, -1));
  const keys = keysIn(JSON.stringify(planned));
  return keys.flatMap((key) => {
    const value = secrets[key];
    if (value === undefined) return `can change the settings with the secret ${key}, whose value is unknown`;
    const values = keys.map((each) => (each === key ? value : referenceTo(each)));
    return differencesOf(running, replaceIn(planned, keys, values)).flatMap((difference) => {
      // Lists and documents are compared as a whole, so another difference can hide that of the secret.
      const other = listed.get(placeOf(difference));
      if (other && (!contains(other.planned, referenceTo(key)) || contains(other.running, value))) return [];
      const effect = needsReboot(difference, talos) ? ", with a reboot" : "";
      return `changes ${placeOf(difference)}, which lacks the value of the secret ${key}${effect}`;
    });
  });
}

function needsReboot({ path, running, planned }: Difference, talos: string): boolean {
  const alone = (value: unknown): Plain[] =>
    [path.reduceRight((inner, key) => ({ [key]: inner }), value)].filter(isObject);
  return (
    (!talosHas(talos, "appliesWithoutReboot") && isReadAtBoot(path)) ||
    changesStartSettings(alone(running), alone(planned), talos)
  );
}

function values({ running, planned }: Difference, path: string[]): string {
  const [before, after] = [running, planned].map((value) => {
    const text = value === undefined ? "nothing" : JSON.stringify(masked(value, path));
    return text.length > longestValue ? `${text.slice(0, longestValue)}...` : text;
  });
  return `from ${before} to ${after}`;
}

/** A secret can have any form in free text, so only the size of such text is shown. */
function masked(value: unknown, path: string[], sibling = ""): unknown {
  if (Array.isArray(value)) return value.map((entry) => masked(entry, path));
  if (isObject(value)) {
    const entries = Object.entries(value).filter(([key]) => path.length > 1 || !["apiVersion", "kind"].includes(key));
    return Object.fromEntries(entries.map(([key, inner]) => [key, masked(inner, [...path, key], String(value.name))]));
  }
  if (typeof value !== "string" && typeof value !== "number") return value;
  const text = String(value);
  if (text.includes("\n") || /^contents?$/.test(path.at(-1) ?? "")) return `[${Buffer.byteLength(text)} bytes]`;
  if (isSecretSetting(path, text, sibling) || /(^|\.)(key|secret)$/.test(path.join("."))) return "[secret]";
  return typeof value === "string" ? text.replace(secretReference, "[secret]") : value;
}
