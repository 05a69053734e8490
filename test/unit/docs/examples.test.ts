import assert from "node:assert/strict";
import { globSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { parseAllDocuments } from "yaml";
import { backupAddon, exampleKey } from "../../../src/addons/backup-store.ts";
import { catalogue } from "../../../src/catalogue/index.ts";
import { clusterSchema } from "../../../src/config/cluster.ts";
import { withPatchesRead } from "../../../src/config/patch-sources.ts";
import { sharedSchema } from "../../../src/config/shared.ts";

const root = resolve(import.meta.dirname, "../../..");
const pages = ["README.md", ...globSync("docs/**/*.md", { cwd: root })];

type Fields = Record<string, unknown>;

/** Returns the YAML examples of a page without indentation, with their first lines. */
function examplesOf(page: string): { line: number; text: string }[] {
  const text = readFileSync(join(root, page), "utf8").replaceAll("<your public key>", exampleKey);
  return [...text.matchAll(/^( *)```yaml\n([\s\S]*?)^\1```/gm)].map((match) => {
    const [, indent = "", block = ""] = match;
    const line = text.slice(0, match.index).split("\n").length;
    return { line, text: block.replaceAll(new RegExp(`^${indent}`, "gm"), "") };
  });
}

/** Validates a part of a stack file, and ignores missing keys. */
function problemsOf(configured: Fields, schema: typeof clusterSchema | typeof sharedSchema): string[] {
  const result = schema.safeParse(withPatchesRead(configured, () => ({ text: "" })).value);
  const given = (path: PropertyKey[]) => path.length > 1 || (path[0] !== undefined && path[0] in configured);
  return (result.error?.issues ?? [])
    .filter(({ path, code }) => code === "unrecognized_keys" || given(path))
    .map(({ path, message }) => `${path.join(".")}: ${message}`);
}

function addonProblems(addons: Fields): string[] {
  return Object.entries(addons).flatMap(([name, configured]) => {
    const addon = catalogue().find((one) => one.name === name);
    if (!addon && ["chart", "manifests"].some((key) => key in Object(configured))) return [];
    if (!addon) return [`addons.${name}: is not in the catalogue`];
    const { settings } = (typeof configured === "object" && configured !== null ? configured : {}) as {
      settings?: Fields;
    };
    // The bucket of the site provides the other settings.
    const inherited = name === backupAddon ? Object(addon.example) : {};
    const issues = settings ? (addon.settings.safeParse({ ...inherited, ...settings }).error?.issues ?? []) : [];
    return issues.map(({ path, message }) => `addons.${name}.settings.${path.join(".")}: ${message}`);
  });
}

describe("examples in README.md and docs", () => {
  for (const page of pages) {
    for (const { line, text } of examplesOf(page)) {
      it(`${page}:${line} is valid YAML, with valid settings`, () => {
        for (const document of parseAllDocuments(text, { merge: true })) {
          assert.deepEqual(document.errors, []);
          const value = (document.toJS() ?? {}) as Fields;
          const config = value.config as Record<string, Fields> | undefined;
          const shared = config?.["orrery:shared"];
          if (shared) assert.deepEqual(problemsOf(shared, sharedSchema), []);
          const known = Object.keys(clusterSchema.shape);
          const cluster =
            config?.["orrery:cluster"] ?? (Object.keys(value).some((key) => known.includes(key)) ? value : {});
          assert.deepEqual(problemsOf(cluster, clusterSchema), []);
          assert.deepEqual(addonProblems((cluster.addons ?? {}) as Fields), []);
        }
      });
    }
  }
});
