/**
 * Builds one file with all modules, because loading them as separate files takes half the time of a short command. It is
 * CommonJS, so a module and the SDKs that it imports only run when something needs them. The bundled libraries stay in
 * `dependencies`, so that `npm audit` covers them and a site can import them, but npm's `overrides` don't affect the bundled copy.
 */

import { writeFileSync } from "node:fs";
import path from "node:path";
import type { Plugin } from "esbuild";
import { build } from "esbuild";
import ts from "typescript";
import { bundleName } from "../../src/setup/bundle.ts";
import { projectFolder } from "../../src/setup/places.js";
import { readSource } from "./sources.ts";

/** A site's program must share Pulumi's SDKs with Orrery, and Pulumi finds the plugins through these packages. */
const isExternal = /^@(pulumi|pulumiverse|muhlba91|grpc)\//;

const runtime = path.join(projectFolder, "tools/package/runtime.cjs");

/**
 * Writes the bundle and its source map.
 * @returns the files that it contains, including those of other packages
 */
export async function writeBundle(dist: string, modules: string[]): Promise<string[]> {
  const { dependencies, peerDependencies } = JSON.parse(readSource("package.json"));
  const packages = Object.keys({ ...dependencies, ...peerDependencies });
  const libraries = packages.filter((name) => !isExternal.test(name));
  const { outputFiles, metafile } = await build({
    stdin: { contents: entryText(modules, libraries), resolveDir: projectFolder },
    absWorkingDir: projectFolder,
    // Makes the paths in the source map relative to the repository.
    outfile: bundleName,
    write: false,
    bundle: true,
    format: "cjs",
    platform: "node",
    target: "node26",
    external: packages.filter((name) => isExternal.test(name)),
    preserveSymlinks: true,
    sourcemap: "external",
    sourcesContent: false,
    metafile: true,
    logLevel: "warning",
    logOverride: { "empty-import-meta": "error" },
    plugins: [keepLocations, importLibraries],
  });
  for (const file of outputFiles) writeFileSync(path.join(dist, path.basename(file.path)), file.contents);
  return Object.keys(metafile.inputs);
}

function entryText(modules: string[], libraries: string[]): string {
  const row = (name: string, prefix: string) =>
    `modules[${JSON.stringify(name)}] = () => require(${JSON.stringify(prefix + name)});`;
  return [
    '"use strict";',
    `const { modules } = require(${JSON.stringify(runtime)});`,
    ...modules.map((name) => row(name, "./")),
    ...libraries.map((name) => row(name, "library:")),
    "exports.modules = modules;",
    'process.on("uncaughtExceptionMonitor", require("./src/util/source-positions.ts").withSourcePositions);',
  ].join("\n");
}

/** Allows each module to find its data files, and to load other modules on demand. The lines keep their numbers. */
const keepLocations: Plugin = {
  name: "keep-locations",
  setup(bundler) {
    bundler.onLoad({ filter: /\.[jt]s$/ }, (file) => {
      const source = path.relative(projectFolder, file.path).replaceAll(path.sep, "/");
      const text = source.startsWith("node_modules/") ? "" : readSource(source);
      if (!text.includes("import.meta")) return undefined;
      const name = JSON.stringify(source);
      const contents = replaceImportMeta(source, text, `$runtime.importMeta(${name})`, `$runtime.requireFrom(${name})`);
      return { contents: `${contents}\nimport $runtime from ${JSON.stringify(runtime)};`, loader: "default" };
    });
  },
};

/**
 * Parses the file, because templates for users also contain the text `import.meta`.
 * @param meta replaces `import.meta`
 * @param require replaces `createRequire(import.meta.url)`
 */
function replaceImportMeta(source: string, text: string, meta: string, require: string): string {
  const file = ts.createSourceFile(source, text, ts.ScriptTarget.Latest);
  let [result, end] = ["", 0];
  function visit(node: ts.Node): void {
    const isRequire = ts.isCallExpression(node) && node.getText(file) === "createRequire(import.meta.url)";
    if (isRequire || (ts.isMetaProperty(node) && node.keywordToken === ts.SyntaxKind.ImportKeyword)) {
      result += text.slice(end, node.getStart(file)) + (isRequire ? require : meta);
      end = node.end;
    } else ts.forEachChild(node, visit);
  }
  visit(file);
  return result + text.slice(end);
}

/** Resolves a library as `import` does. Many have a second build for `require`, which would be a second copy. */
const importLibraries: Plugin = {
  name: "import-libraries",
  setup(bundler) {
    bundler.onResolve({ filter: /^library:/ }, ({ path: name }) =>
      bundler.resolve(name.replace("library:", ""), { kind: "import-statement", resolveDir: projectFolder }),
    );
  },
};
