/** A site that has the package's declarations, as the language service of an editor sees it. */
import assert from "node:assert/strict";
import { cpSync, mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, relative } from "node:path";
import ts from "typescript";
import { typeScriptText } from "../../src/cli/init/templates.ts";
import { projectFolder } from "../../src/setup/places.js";
import { writeDeclarations } from "../../tools/package/declarations.ts";

export class TypedSite {
  readonly folder = realpathSync(mkdtempSync(join(tmpdir(), "orrery-types-")));
  private files = new Map<string, string>();
  private readonly service: ts.LanguageService;

  constructor() {
    const installed = join(this.folder, "node_modules/orrery");
    writeDeclarations(join(installed, "dist/types"));
    cpSync(join(projectFolder, "package.json"), join(installed, "package.json"));
    symlinkSync(join(projectFolder, "node_modules"), join(installed, "node_modules"));
    for (const name of ["@pulumi", "@types", "mocha"])
      symlinkSync(join(projectFolder, "node_modules", name), join(this.folder, "node_modules", name));
    writeFileSync(join(this.folder, "package.json"), '{ "type": "module" }');
    const { options } = ts.parseJsonConfigFileContent(JSON.parse(typeScriptText), ts.sys, this.folder);
    this.service = ts.createLanguageService({
      ...ts.sys,
      useCaseSensitiveFileNames: () => true,
      getCurrentDirectory: () => this.folder,
      getCompilationSettings: () => options,
      getDefaultLibFileName: ts.getDefaultLibFilePath,
      getScriptFileNames: () => [...this.files.keys()],
      getScriptVersion: (file) => this.files.get(file) ?? "",
      getScriptSnapshot: (file) => ts.ScriptSnapshot.fromString(ts.sys.readFile(file) ?? ""),
    });
  }

  /** Replaces the files of the site's program. */
  open(files: Record<string, string>): void {
    for (const file of this.files.keys()) rmSync(file);
    this.files = new Map(Object.entries(files).map(([name, text]) => [join(this.folder, name), text]));
    for (const [file, text] of this.files) {
      mkdirSync(dirname(file), { recursive: true });
      writeFileSync(file, text);
    }
  }

  /** Returns the compiler's errors, each with its file and line. */
  errors(): string[] {
    return [...this.files.keys()]
      .flatMap((file) => [...this.service.getSyntacticDiagnostics(file), ...this.service.getSemanticDiagnostics(file)])
      .map(({ file, start = 0, messageText }) => {
        const { fileName, text } = file ?? assert.fail();
        const line = text.slice(0, start).split("\n").length;
        return `${relative(this.folder, fileName)}:${line}: ${ts.flattenDiagnosticMessageText(messageText, "\n")}`;
      });
  }

  /** Returns the description that an editor shows for the key that follows `marker` in `index.ts`. */
  description(marker: string): string {
    const info = this.service.getQuickInfoAtPosition(...this.after(marker));
    return ts.displayPartsToString(info?.documentation);
  }

  /** Returns the keys that an editor suggests after `marker` in `index.ts`. */
  suggestions(marker: string): string[] {
    const found = this.service.getCompletionsAtPosition(...this.after(marker), {});
    return found?.entries.map(({ name }) => name.replaceAll('"', "")) ?? [];
  }

  remove(): void {
    rmSync(this.folder, { recursive: true, force: true });
  }

  private after(marker: string): [file: string, position: number] {
    const file = join(this.folder, "index.ts");
    const index = this.files.get(file)?.indexOf(marker) ?? -1;
    assert.ok(index >= 0, marker);
    return [file, index + marker.length];
  }
}
