/** Writes the JavaScript files next to the bundle, at the paths of their sources. */
import { mkdirSync, writeFileSync } from "node:fs";
import path from "node:path";
import { build, transform } from "esbuild";
import { bundleName } from "../../src/setup/bundle.js";
import { projectFolder } from "../../src/setup/places.js";
import { publicModules, readSource } from "./sources.js";

/** An import of a TypeScript module, but not that of a type in a comment. */
const moduleImport = /((?:^(?:import .*|\}) from |await import\()")(\.[^"]*)\.ts"/gm;

/**
 * Writes the scripts. Each module that they or a site import becomes a file that re-exports it from the bundle.
 * @param {string} dist
 * @param {string[]} scripts
 */
export async function writeScripts(dist, scripts) {
  const imported = new Set(publicModules);
  for (const script of scripts) {
    const source = readSource(script);
    const code = script.endsWith(".ts") ? (await transform(source, { loader: "ts" })).code : source;
    for (const [, , name] of code.matchAll(moduleImport)) imported.add(path.posix.join(script, "..", `${name}.ts`));
    write(dist, script, code.replace(moduleImport, '$1$2.js"'));
  }
  for (const { entryPoint, exports } of await analyze([...imported])) {
    if (!entryPoint || !imported.has(entryPoint)) continue;
    const root = path.posix.relative(path.posix.dirname(entryPoint), ".");
    // The cache only applies to files that are loaded later.
    const cache = `import "${root}/src/setup/compile-cache.js";\n`;
    write(dist, entryPoint, cache + reexports(`${root}/${bundleName}`, entryPoint, exports));
  }
}

/**
 * Returns an ES module with the exports of a module in the bundle. With `import`, Node.js would first scan the whole bundle.
 * @param {string} bundle its path
 * @param {string} module
 * @param {string[]} names
 */
export function reexports(bundle, module, names) {
  return `import { createRequire } from "node:module";
const $module = createRequire(import.meta.url)(${JSON.stringify(bundle)}).modules[${JSON.stringify(module)}]();
export const { ${names.filter((name) => name !== "default").join(", ")} } = $module;
${names.includes("default") ? "export default $module.default;\n" : ""}`;
}

/**
 * Finds the names that modules export, including those behind `export *`.
 * @param {string[]} entryPoints
 */
async function analyze(entryPoints) {
  const { metafile } = await build({
    entryPoints,
    absWorkingDir: projectFolder,
    outdir: "dist",
    write: false,
    bundle: true,
    splitting: true,
    format: "esm",
    packages: "external",
    metafile: true,
  });
  return Object.values(metafile.outputs);
}

/**
 * @param {string} dist
 * @param {string} source
 * @param {string} text
 */
function write(dist, source, text) {
  const file = path.join(dist, source.replace(/\.ts$/, ".js"));
  mkdirSync(path.dirname(file), { recursive: true });
  writeFileSync(file, text, { mode: text.startsWith("#!") ? 0o755 : 0o644 });
}
