/** Writes the JavaScript files next to the bundle, at the paths of their sources. */
import { mkdirSync, writeFileSync } from "node:fs";
import path from "node:path";
import { build, type Metafile, transform } from "esbuild";
import { bundleName } from "../../src/setup/bundle.ts";
import { projectFolder } from "../../src/setup/places.js";
import { publicModules, readSource } from "./sources.ts";

/** An import of a TypeScript module, but not that of a type in a comment. */
const moduleImport = /((?:^(?:import .*|\}) from |await import\()")(\.[^"]*)\.ts"/gm;

/** Writes the scripts. Each module that they or a site import becomes a file that re-exports it from the bundle. */
export async function writeScripts(dist: string, scripts: string[]): Promise<void> {
  const imported = new Set(publicModules);
  for (const script of scripts) {
    const source = readSource(script);
    const code = script.endsWith(".ts") ? (await transform(source, { loader: "ts" })).code : source;
    for (const [, , name] of code.matchAll(moduleImport)) {
      const file = path.posix.join(script, "..", `${name}.ts`);
      if (!scripts.includes(file)) imported.add(file);
    }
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
 * @param bundle its path
 */
export function reexports(bundle: string, module: string, names: string[]): string {
  return `import { createRequire } from "node:module";
const $module = createRequire(import.meta.url)(${JSON.stringify(bundle)}).modules[${JSON.stringify(module)}]();
export const { ${names.filter((name) => name !== "default").join(", ")} } = $module;
${names.includes("default") ? "export default $module.default;\n" : ""}`;
}

/** Finds the names that modules export, including those behind `export *`. */
async function analyze(entryPoints: string[]): Promise<Metafile["outputs"][string][]> {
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

function write(dist: string, source: string, text: string): void {
  const file = path.join(dist, source.replace(/\.ts$/, ".js"));
  mkdirSync(path.dirname(file), { recursive: true });
  writeFileSync(file, text, { mode: text.startsWith("#!") ? 0o755 : 0o644 });
}
