import assert from "node:assert/strict";
import { parseDocument } from "yaml";
import { catalogue } from "../../../src/catalogue/index.ts";
import { factsOf } from "./facts.ts";

/** Texts that YAML reads as something else unless they are quoted. */
const traps = [
  "352719048837267459",
  "1e3",
  "no",
  "null",
  "a: b",
  "a #b",
  'a"b',
  "https://a.example.net/application/o/b/",
];
const fillers = ["a", "a.example.net", "https://a.example.net", "a@example.net", "10.0.0.1", "/dev/a"];

/** Returns the smallest value that a schema accepts, or undefined. */
function smallest(schema): unknown {
  const { shape, element, options, entries, values } = schema.def;
  const candidates = [
    undefined,
    shape && Object.fromEntries(Object.entries(shape).map(([key, field]) => [key, smallest(field)])),
    element && [smallest(element)],
    ...(options ?? []).map(smallest),
    ...Object.values(entries ?? values ?? []),
    ...fillers,
    1,
  ];
  return candidates.find((candidate) => schema.safeParse(candidate).success);
}

/** Returns values that have the text in one place each, with the name of that place. */
function withText(schema, text: string, base?): [string, unknown][] {
  const { shape, element, valueType, innerType, options, in: input } = schema.def;
  if (innerType ?? input) return withText(innerType ?? input, text, base);
  if (options) return options.flatMap((option) => withText(option, text, base));
  if (element) return withText(element, text).map(([path, value]) => [`[0]${path}`, [value]]);
  if (valueType) return withText(valueType, text).map(([path, value]) => [`.a${path}`, { a: value }]);
  if (!shape) return schema.def.type === "string" ? [["", text]] : [];
  const others = schema.safeParse(base).success ? base : Object(smallest(schema));
  return Object.entries(shape).flatMap(([key, field]) =>
    withText(field, text, others[key]).map(([path, value]): [string, unknown] => [
      `.${key}${path}`,
      { ...others, [key]: value },
    ]),
  );
}

/** Returns all texts of a value. For a text with YAML or JSON, these are the texts that its reader finds. */
function textsOf(value: unknown, original: string): string[] {
  if (typeof value !== "string")
    return Object.entries(value ?? {}).flatMap((entry) => entry.flatMap((part) => textsOf(part, original)));
  if (value === original || !/^([[{]|[\w.-]+:\s.*\n)/.test(value)) return [value];
  const document = parseDocument(value, { version: "1.1" });
  return document.errors.length > 0 ? [] : textsOf(document.toJS(), original);
}

describe("texts in the settings of add-ons", () => {
  const facts = { ...factsOf("sol"), oidcIssuer: "https://auth.example.net" };
  const parts = ["values", "objects", "objectsBefore", "secrets", "machine", "valuesOfOthers"];

  it("reach their programs unchanged, also inside YAML or JSON", () => {
    const [checked, changed] = [new Set<string>(), [] as string[]];
    for (const addon of catalogue()) {
      const { name } = addon;
      const count = (settings: unknown, text: string): number => {
        const chosen = addon.settings.parse(settings);
        const outputs = parts.map((part) => addon[part]?.(facts, chosen));
        return textsOf(outputs, text).filter((found) => found === text).length;
      };
      const accepts = (settings: unknown): boolean => addon.settings.safeParse(settings).success;
      for (const trap of traps) {
        // The same setting with a harmless text shows in how many places a reader must find it.
        const harmless = trap.startsWith("https:") ? "https://harmless.example.net/b" : "harmless";
        const plain = withText(addon.settings, harmless, addon.example);
        for (const [index, [path, settings]] of withText(addon.settings, trap, addon.example).entries()) {
          const usual = plain[index]?.[1];
          if (!accepts(settings) || !accepts(usual)) continue;
          checked.add(`${name}${path}`);
          if (count(settings, trap) < count(usual, harmless)) changed.push(`${name}${path}: ${trap}`);
        }
      }
    }
    assert.deepEqual(changed, []);
    assert.ok(checked.has("argocd.login.clientId") && checked.size > 100, [...checked].join());
  });
});
