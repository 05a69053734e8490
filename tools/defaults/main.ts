/**
 * `npm run defaults` adds new add-ons and images to the released defaults.
 * `npm run defaults -- v1.6` also releases the defaults `next` under that name.
 */
import { globSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { compareVersions } from "../../src/config/compatibility.ts";
import { newestDefaults, nextDefaults } from "../../src/config/defaults.ts";
import { type DefaultChange, defaultChanges } from "../../src/model/defaults/changes.ts";
import { releasedVersions } from "../../src/model/defaults/defaults.ts";
import { messageOf } from "../../src/model/message.ts";
import { type ReleasedFile, sourceVersions, withNewNames } from "./released-file.ts";

const root = join(import.meta.dirname, "../..");

function edit(pattern: string, change: (text: string) => string): void {
  for (const file of globSync(pattern, { cwd: root }).sort()) {
    const before = readFileSync(join(root, file), "utf8");
    if (change(before) === before) continue;
    writeFileSync(join(root, file), change(before));
    console.log(`wrote ${file}`);
  }
}

function replace(pattern: string, from: string, to: string): void {
  edit(pattern, (text) => text.replaceAll(from, to));
}

function main([name, ...others]: string[]): void {
  if (others.length > 0 || (name && !(/^v\d+\.\d+$/.test(name) && compareVersions(name, newestDefaults) > 0)))
    throw new Error(`usage: npm run defaults [-- v<major>.<minor>], with a version after ${newestDefaults}`);
  const source = sourceVersions();
  const file = withNewNames(releasedVersions as ReleasedFile, source);
  const hasChanges = Object.values<DefaultChange>(defaultChanges).some(({ since }) => since === nextDefaults);
  if (name && !hasChanges && isDeepStrictEqual(file[newestDefaults], source))
    throw new Error(`nothing has changed since the defaults ${newestDefaults}, so this release needs no new ones`);
  edit(
    "src/model/defaults/released.json",
    () => `${JSON.stringify(name ? { ...file, [name]: source } : file, null, 2)}\n`,
  );
  if (!name) return;
  replace("src/config/defaults.ts", `"${newestDefaults}"]`, `"${newestDefaults}", "${name}"]`);
  replace("src/model/defaults/changes.ts", `since: "${nextDefaults}"`, `since: "${name}"`);
  replace(
    "src/{catalogue,features/*/addons}/**/*.ts",
    `preventedSince: "${nextDefaults}"`,
    `preventedSince: "${name}"`,
  );
  replace("test/unit/catalogue/golden/*.yaml", ` with ${nextDefaults}:`, ` with ${name}:`);
  replace("{examples/*/Pulumi.shared.yaml,docs/**/*.md}", `  defaults: ${newestDefaults}\n`, `  defaults: ${name}\n`);
}

try {
  main(process.argv.slice(2));
} catch (error) {
  console.error(`error: ${messageOf(error)}`);
  process.exitCode = 2;
}
