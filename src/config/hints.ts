/** Returns hints for values of the wrong type. */
import { z } from "zod";
import { definitionOf, knownKeys, valueAt } from "./schema-tree.ts";
import { isPlainSecret } from "./secret-text.ts";
import { parseDuration, toBytes } from "./units.ts";

export function typeHint(
  key: string,
  expected: string,
  found: unknown,
  written: string,
  schemas: readonly z.core.$ZodType[],
): string | undefined {
  if (found === null) return "set a value or remove the key";
  if (expected === "boolean") return booleanHint(found);
  if (expected === "number" || expected === "int") return numberHint(key, found);
  if (expected === "string" && (typeof found === "number" || typeof found === "boolean")) {
    return quoteHint(written, schemas);
  }
  if (expected === "array") return entriesHint(found);
  if (Array.isArray(found)) return listHint(found, schemas);
  return countHint(schemas, found) ?? shortHint(schemas, found);
}

/** Returns how to get an untagged network, for which some tools use the VLAN ID 0. @param parent object with `vlanId` */
export function untaggedHint(path: readonly PropertyKey[], parent: unknown): string {
  if (path[0] === "downstream") return "for an untagged network, write false";
  const isTagged = path.join(".") === "network.vlanId" && valueAt(parent, ["mode"]) !== "external";
  return `for an untagged network, ${isTagged ? "set network.mode to external, and " : ""}remove the key`;
}

/** YAML 1.1 and other languages have these words for booleans; YAML 1.2 reads them as text. */
export function booleanHint(found: unknown): string | undefined {
  if (found === null) return "write true";
  if (found === "true" || found === "false") return "write it without quotes";
  if (/^:?(1|t|true|y|yes|on|enabled?)$/i.test(String(found))) return "write true";
  return /^:?(0|f|false|n|no|off|disabled?|none)$/i.test(String(found)) ? "write false" : undefined;
}

/** Suggests quotes around a number, unless the text would be invalid too, as with `1.30` for `1.30.4`. */
function quoteHint(written: string, schemas: readonly z.core.$ZodType[]): string {
  for (const schema of schemas) {
    const result = z.core.safeParse(schema, written);
    if (!result.success) return `write ${result.error.issues[0]?.message ?? "text"}`;
  }
  return `write it in quotes: "${written}"`;
}

/** Returns a hint for a string that should be a number, such as a quoted number, or a size or duration with a unit. */
function numberHint(key: string, found: unknown): string | undefined {
  if (typeof found !== "string" || found.trim() === "") return undefined;
  if (Number.isFinite(Number(found))) return "write it without quotes";
  const range = numbersIn(found);
  if (range) return `write each number: ${range}`;
  if (/^\d{1,3}([_,' ]\d{3})+$/.test(found)) return `write ${found.replace(/\D/g, "")}`;
  const [, amount, unit = ""] = found.match(/^([\d.]+)\s*([a-z]+)$/i) ?? [];
  const [, of] = key.match(/(MiB|GiB|Seconds)$/) ?? [];
  if (!amount || !of) return undefined;
  const name = unit.toLowerCase();
  if (!(of === "Seconds" ? /^[smh]$/ : /^[kmgt]i?b?$/).test(name)) return undefined;
  const value =
    of === "Seconds"
      ? parseDuration(amount + name, "s")
      : toBytes(Number(amount), name[0], 1024) / toBytes(1, of[0], 1024);
  return `write ${value}, without a unit`;
}

/** Returns `11, 12, 13` for `11-13`. */
function numbersIn(text: string): string | undefined {
  const [, first, last] = (text.match(/^(\d+) *(?:-|\.\.) *(\d+)$/) ?? []).map(Number);
  if (first === undefined || last === undefined || last <= first || last - first > 20) return undefined;
  return Array.from({ length: last - first + 1 }, (_, index) => first + index).join(", ");
}

/** Returns a hint for a value that should be a list. */
function entriesHint(found: unknown): string {
  const range = typeof found === "string" ? numbersIn(found) : undefined;
  if (range) return `write [${range}]`;
  const isDashed = typeof found === "object" || /^[-\u2010-\u2015\u2022*]/.test(String(found));
  return isDashed ? "begin each entry with a dash and a space" : "write it as a list, even with one entry";
}

/** Returns a hint for a list that should be an object: a list of names, of `key=value`, or of objects with a name. */
function listHint(found: readonly unknown[], schemas: readonly z.core.$ZodType[]): string | undefined {
  const accepts = (value: unknown) =>
    schemas.some((schema) => {
      const { valueType } = definitionOf(schema);
      return valueType !== undefined && z.core.safeParse(valueType, value).success;
    });
  const isRecord = schemas.some((schema) => definitionOf(schema).valueType !== undefined);
  if (!isRecord) return countHint(schemas, found.length);
  if (found.every((entry) => typeof entry === "object" && entry !== null)) {
    const isNamed = found.every((entry) => "name" in entry);
    return isNamed ? "remove the dashes, and write each name as a key" : "remove the dashes";
  }
  if (!found.every((entry) => typeof entry === "string")) return undefined;
  if (accepts(true)) return `write { ${found.map((name) => `${name}: true`).join(", ")} }`;
  if (accepts({})) return `write { ${found.map((name) => `${name}: {}`).join(", ")} }`;
  return accepts("text") ? "write each entry as a key, a colon and a value, without dashes" : undefined;
}

/**
 * Returns a hint for a number of nodes in place of an object. Downstream clusters accept a plain number, but other
 * clusters need `count` in an object.
 */
function countHint(schemas: readonly z.core.$ZodType[], found: unknown): string | undefined {
  if (typeof found !== "number") return undefined;
  const known = knownKeys(schemas);
  if (known.includes("count")) return `write { count: ${found} }`;
  if (known.includes("cores")) return "set the number of nodes as count in controlPlanes and workers.<name>";
  const pools = schemas.flatMap((schema) => definitionOf(schema).valueType ?? []);
  return knownKeys(pools).includes("count") ? `write { wk: { count: ${found} } }, which names a pool` : undefined;
}

/**
 * Returns a hint for a string or boolean that should be an object: `vlan` for `{ mode: vlan }`, or `true` for `{
 * enabled: true }`.
 */
function shortHint(schemas: readonly z.core.$ZodType[], found: unknown): string | undefined {
  if (typeof found === "string" && /^\s*\{|\n/.test(found)) return "remove the | or the quotes, which make it text";
  const [, name = ""] = String(found).match(/^(\w+):\S/) ?? [];
  if (knownKeys(schemas).includes(name)) return `write a space after ${name}:`;
  if (found === "" || (typeof found === "string" && isPlainSecret("", found))) return undefined;
  const accepts = (value: unknown) => schemas.some((schema) => z.core.safeParse(schema, value).success);
  if (found === true && knownKeys(schemas).includes("enabled")) return "write { enabled: true }";
  if (accepts({})) return found === true ? "write {}" : undefined;
  const key = knownKeys(schemas).find((each) => accepts({ [each]: found }));
  // If the key accepts any text, the value could be a secret, so the hint shows `...` instead.
  const isFree = key !== undefined && typeof found === "string" && accepts({ [key]: `${found}x` });
  return key && `write { ${key}: ${isFree ? "..." : found} }`;
}
