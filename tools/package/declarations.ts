import path from "node:path";
import ts from "typescript";
import { projectFolder } from "../../src/setup/places.js";
import { publicModules, readSource } from "./sources.ts";

/**
 * Writes the declarations that a site can import. It follows their imports from the public modules, because inferring the
 * types of all files is slow. It checks no types, because CI does that.
 * @throws Error if a declaration cannot be written
 */
export function writeDeclarations(outDir: string): void {
  const config = JSON.parse(readSource("tsconfig.build.json"));
  const { options } = ts.parseJsonConfigFileContent(config, ts.sys, projectFolder, { outDir });
  const host = { ...ts.createCompilerHost(options), jsDocParsingMode: ts.JSDocParsingMode.ParseForTypeInfo };
  const files = new Set(publicModules.map((entry) => path.join(projectFolder, entry)));
  const program = ts.createProgram([...files], options, host);
  for (const file of files) {
    const source = program.getSourceFile(file);
    if (!source) throw new Error(`a declaration imports ${file}, which is not part of the package`);
    const write: ts.WriteFileCallback = (target, text) => {
      ts.sys.writeFile(target, text);
      for (const { fileName } of ts.preProcessFile(text).importedFiles) {
        if (fileName.startsWith(".")) files.add(path.resolve(path.dirname(file), fileName));
      }
    };
    requireNone(program.emit(source, write, undefined, true).diagnostics);
  }
}

function requireNone(diagnostics: readonly ts.Diagnostic[]): void {
  if (diagnostics.length > 0) throw new Error(ts.formatDiagnostics(diagnostics, ts.createCompilerHost({})));
}
