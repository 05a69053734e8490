/** Loads the catalogue: the built-in add-ons, those of features, and those in the project's folder `addons`. */
import { createRequire } from "node:module";
import { basename, dirname, extname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { type Addon, deployments, isAddon } from "../addons/addon.ts";
import { valueKeysOf } from "../addons/charts/value-keys.ts";
import { addonFiles } from "../addons/plan/addon-folder.ts";
import { limitsProblem } from "../addons/versions/limits.ts";
import { featureNames } from "../features.ts";
import { modulesIn } from "../setup/bundle.ts";

const require = createRequire(import.meta.url);

let filesByName: ReadonlyMap<string, string> | undefined;
let builtIn: readonly Addon[] | undefined;
let all: { files: readonly string[]; entries: readonly Addon[] } | undefined;

/**
 * Returns all add-ons, sorted by name. A file in the project's folder `addons` replaces an entry of the same name.
 * Loads the files on the first call, with `require` so that callers stay synchronous.
 * @throws Error that names a file which is not an add-on
 */
export function catalogue(): readonly Addon[] {
  builtIn ??= [...builtInFiles().values()].map((file) => withDefaults(loadEntry(file)));
  const files = addonFiles();
  if (all?.files !== files) {
    // The lists of value keys only describe the built-in charts, so they do not apply to the project's files.
    const own = files.map((file) => withDefaults({ valueKeys: undefined, ...withLimits(file) }));
    const byName = new Map([...builtIn, ...own].map((addon) => [addon.name, addon]));
    all = { files, entries: [...byName.values()].sort((a, b) => (a.name < b.name ? -1 : 1)) };
  }
  return all.entries;
}

/**
 * Returns the file of each add-on of the catalogue, by its name. Each file in this folder, except this one, is an
 * add-on. In a subfolder, only the files whose names begin with the subfolder's name are add-ons. The same holds for
 * the folder `addons` of each feature.
 */
export function builtInFiles(): ReadonlyMap<string, string> {
  if (filesByName) return filesByName;
  const ofFeatures = featureNames.map((name) => join(import.meta.dirname, "../features", name, "addons"));
  const files = [import.meta.dirname, ...ofFeatures].flatMap((folder) =>
    modulesIn(folder)
      .filter((file) => file !== "index.ts")
      .filter((file) => dirname(file) === "." || basename(file).startsWith(dirname(file)))
      .map((file) => join(folder, file)),
  );
  filesByName = new Map(files.map((file) => [basename(file, ".ts"), file]));
  return filesByName;
}

/**
 * Loads an add-on file of the project. If it replaces a built-in add-on, it inherits the version limits and checks that
 * it does not set itself.
 */
function withLimits(file: string): Addon {
  const addon = loadEntry(file);
  const problem = limitsProblem(addon);
  if (problem) throw new Error(`${file}: ${problem}`);
  const replaced = builtIn?.find(({ name }) => name === addon.name);
  if (!replaced) return addon;
  const { chart, upgradePath, sameVersionAs, kubernetes, breakingVersions, stepWarning } = replaced;
  const { layout, mainObject, start, namespaceReason, remaining, reclaimPolicies, classes } = replaced;
  const ofChart =
    chart?.name === addon.chart?.name
      ? { kubernetes, breakingVersions, stepWarning, layout, remaining, reclaimPolicies, classes }
      : {};
  return { upgradePath, sameVersionAs, mainObject, start, namespaceReason, ...ofChart, ...addon };
}

function withDefaults(addon: Addon): Addon {
  const { name, beforeNetwork, needs = () => [] } = addon;
  return {
    valueKeys: valueKeysOf(name),
    after: ["dns"],
    workloads: () => deployments(name),
    selectedBy: [{ [name]: "true" }],
    ...addon,
    needs: beforeNetwork ? needs : (...args) => [{ capability: "cni" }, ...needs(...args)],
  };
}

/** @throws Error that names the file, if it cannot be loaded or does not export an add-on */
export function loadEntry(path: string): Addon {
  const addon = defaultExport(path);
  if (!isAddon(addon)) throw new Error(`${path} must have a default export created with defineAddon`);
  // Check these two mistakes at run time: Node.js does not check types, and the checks before an add-on's deletion
  // would silently ignore a wrong `definitions` or `leftTo`.
  if (Array.isArray(addon.definitions))
    throw new Error(`${path}: definitions must be an object with API versions as its keys, such as example.net/v1`);
  if ("leftTo" in addon) throw new Error(`${path}: leftTo is not a field of an add-on; use keptBy`);
  const name = basename(path, extname(path));
  if (!/^[a-z]([a-z0-9-]{0,51}[a-z0-9])?$/.test(name)) {
    throw new Error(`${path}: the name of an add-on must have up to 53 lower-case letters, digits and hyphens`);
  }
  return { ...addon, name };
}

/** Adds the file name to errors: Node.js only shows it in the stack trace. */
function defaultExport(path: string): unknown {
  try {
    return (require(path) as { default?: unknown }).default;
  } catch (cause) {
    const place = cause instanceof SyntaxError ? /^\S.*\.ts:\d+$/m.exec(cause.stack ?? "")?.[0] : undefined;
    const found = place?.startsWith("file:") ? fileURLToPath(place) : (place ?? path);
    throw new Error(`${found} cannot be loaded: ${cause instanceof Error ? cause.message : cause}`, { cause });
  }
}
