/**
 * With `ORRERY_TEST_BUNDLE=1`, the tests get each TypeScript module of Orrery from the package's bundle instead of its source
 * file. Mocha must load this file before any that imports such a module.
 */
import { createRequire, registerHooks } from "node:module";
import { join, relative } from "node:path";
import { fileURLToPath } from "node:url";
import { bundleName } from "../../src/setup/bundle.ts";
import { projectFolder } from "../../src/setup/places.js";
import { builtPackage, testsBundle } from "./built-package.ts";
import { mochaGlobalSetup as createRunFolder } from "./run-folder.ts";

if (testsBundle) {
  if (!process.env.MOCHA_WORKER_ID) createRunFolder();
  const { reexports } = await import("../../tools/package/scripts.ts");
  const bundle = join(builtPackage(), "dist", bundleName);
  const { modules } = createRequire(import.meta.url)(bundle);
  registerHooks({
    load(url, context, next) {
      const name = url.startsWith("file:") ? relative(projectFolder, fileURLToPath(url)) : "";
      if (!modules[name]) return next(url, context);
      return { format: "module", source: reexports(bundle, name, Object.keys(modules[name]())), shortCircuit: true };
    },
  });
}
