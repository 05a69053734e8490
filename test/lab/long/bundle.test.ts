import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import * as addonExports from "../../../src/addons/public.ts";
import { builtInFiles } from "../../../src/catalogue/index.ts";
import { entryText, projectText } from "../../../src/cli/init/templates.ts";
import * as mainExports from "../../../src/program/public.ts";
import { exampleFolder, oldestPulumi, pinnedPulumi, projectFolder } from "../../../src/setup/places.js";
import { builtPackage } from "../../support/built-package.ts";
import { userShell } from "../../support/package.ts";
import { runFolder } from "../../support/run-folder.ts";

describe("the package's bundle", () => {
  let site: string;
  let env: NodeJS.ProcessEnv;
  const dist = (file: string) => join(builtPackage(), "dist", file);
  const node = (...args: string[]) =>
    spawnSync(process.execPath, args, { cwd: site, env, encoding: "utf8", maxBuffer: 2 ** 26 });
  const orrery = (line: string) => node(dist("tools/orrery.js"), ...line.split(" "));

  function evaluate(expression: string) {
    const start = `const { modules } = require(${JSON.stringify(dist("bundle.cjs"))});`;
    const { status, stdout, stderr } = node("--print", `${start} JSON.stringify(${expression})`);
    assert.equal(status, 0, stderr);
    return JSON.parse(stdout);
  }

  function enableAddon(imports: string, members: string, entry: string): void {
    const addon = `{ description: "own", chart: { repository: "https://example.net", name: "own", version: "1.0.0" },
      namespace: { name: "own", podSecurity: "restricted" }, ${members} }`;
    writeFileSync(join(site, "addons/own.ts"), `${imports}\nexport default defineAddon(${addon});`);
    const cluster = `{ id: 102, release: stable, network: { mode: vlan }, addons: { own: ${entry} } }`;
    writeFileSync(join(site, "Pulumi.luna.yaml"), `config:\n  orrery:cluster: ${cluster}\n`);
  }

  /** Returns the source code at the first position in a stack trace. */
  function firstSource(trace: string): string {
    const [, file, line, column] = /^ +at .*[( ]orrery\/(\S+\.ts):(\d+):(\d+)/m.exec(trace) ?? assert.fail(trace);
    return readFileSync(join(projectFolder, file), "utf8")
      .split("\n")
      [line - 1].slice(column - 1);
  }

  beforeEach(() => {
    env = { ...userShell };
    site = mkdtempSync(join(runFolder(), "site-"));
    for (const folder of ["node_modules", "addons"]) mkdirSync(join(site, folder));
    symlinkSync(join(projectFolder, "node_modules/@pulumi"), join(site, "node_modules/@pulumi"));
    symlinkSync(builtPackage(), join(site, "node_modules/orrery"));
    writeFileSync(join(site, "package.json"), '{ "type": "module" }');
    writeFileSync(join(site, "Pulumi.yaml"), projectText("site"));
    cpSync(join(exampleFolder, "Pulumi.shared.yaml"), join(site, "Pulumi.shared.yaml"));
  });

  it("has the exports of the sources, and keeps the names of the classes", () => {
    const namesIn = (module) =>
      Object.entries(module).map(([key, { name }]) => (/^[A-Z]/.test(key) ? `${key} ${name}` : key));
    assert.deepEqual(evaluate(`(${namesIn})(require("orrery"))`), namesIn(mainExports));
    assert.deepEqual(evaluate(`(${namesIn})(require("orrery/addon"))`), namesIn(addonExports));
    assert.deepEqual(evaluate(`(${namesIn})(require("orrery/automation"))`), ["preview", "status"]);
  });

  it("shares its modules between orrery and orrery/addon", () => {
    const same =
      'Object.keys(require("orrery/addon")).filter((key) => require("orrery")[key] === require("orrery/addon")[key])';
    assert.deepEqual(evaluate(same), Object.keys(addonExports));
  });

  it("can run each module, and finds all add-ons", () => {
    const addons = 'modules["src/catalogue/index.ts"]().catalogue().map(({ name }) => name)';
    assert.deepEqual(
      evaluate(`Object.values(modules).map((load) => load()) && ${addons}`),
      [...builtInFiles().keys()].sort(),
    );
  });

  it("loads no other package for a command that needs no engine", () => {
    const load = 'modules["src/cli/run/run.ts"]() && modules["src/catalogue/index.ts"]().catalogue()';
    assert.deepEqual(evaluate(`${load} && Object.keys(require.cache)`), [dist("bundle.cjs")]);
  });

  it("has the Pulumi versions that init and set-up read", () => {
    const versions = `(({ pinnedPulumi, oldestPulumi }) => [pinnedPulumi(), oldestPulumi()])(require(${JSON.stringify(dist("src/setup/places.js"))}))`;
    assert.deepEqual(evaluate(versions), [pinnedPulumi(), oldestPulumi()]);
  });

  it("keeps import.meta in the text for a site", () => {
    assert.equal(evaluate('modules["src/cli/init/templates.ts"]().entryText'), entryText);
  });

  it("checks the settings of an add-on that imports Zod itself", () => {
    symlinkSync(join(projectFolder, "node_modules/zod"), join(site, "node_modules/zod"));
    const settings = "settings: z.strictObject({ size: z.int().min(1), mode: z.enum(['a']) }), values: () => ({})";
    const [shared, own] = ["orrery/addon", "zod"].map((from) => {
      const imports = `import { defineAddon } from "orrery/addon"; import { z } from "${from}";`;
      enableAddon(imports, settings, "{ settings: { size: 0, mode: b, sise: 1 } }");
      const { stdout, stderr } = orrery("validate");
      return stdout + stderr;
    });
    assert.match(shared, /settings\.size: is too small/);
    assert.equal(own, shared);
  });

  it("reports an uncaught error with the source position", () => {
    const plan = `require(${JSON.stringify(dist("bundle.cjs"))}).modules["src/program/plan/plan.ts"]()`;
    const { stderr } = node("--eval", `require("orrery"); ${plan}.readSite("a", "addons")`);
    assert.match(firstSource(stderr), /^new ConfigError/);
  });

  it("reports a crash in the plan of a cluster with the source position", () => {
    const [{ hint }] = evaluate('modules["src/program/plan/plan.ts"]().checkCluster("a", {}).problems');
    assert.match(hint, /the program failed at orrery\/src\/program\/plan\/plan\.ts:\d+/);
  });

  it("reports a crash of a command with the source position", () => {
    writeFileSync(join(site, "break.js"), "process.stdout.write = undefined;");
    const { stderr } = node("--import=./break.js", dist("src/cli/main.js"), "--version");
    assert.match(firstSource(stderr), /^write\(/);
  });

  it("reports a crash under plain Pulumi with the source position", () => {
    const text = 'import { program } from "orrery"; export default () => program({ transforms: [() => null.a] });';
    writeFileSync(join(site, "index.ts"), text);
    const { stdout, stderr } = orrery("exec --lab pulumi preview -s shared");
    assert.match(firstSource(stdout + stderr), /^new Provider\(/);
  });

  it("keeps its compile cache when orrery and plain Pulumi take turns", () => {
    writeFileSync(join(site, "index.ts"), entryText);
    env.NODE_DEBUG_NATIVE = "COMPILE_CACHE";
    const lines = ["exec --lab pulumi preview -s shared", "preview shared --lab"];
    for (const line of lines) orrery(line);
    for (const line of lines) {
      const { status, stdout, stderr } = orrery(line);
      assert.equal(status, 0);
      assert.match(stdout + stderr, /bundle\.cjs was accepted/);
      assert.deepEqual((stdout + stderr).match(/\S+ was rejected/g), null);
    }
  });

  it("includes the licenses of direct and indirect dependencies, but not of the SDKs", () => {
    const text = readFileSync(dist("THIRD-PARTY-LICENSES.txt"), "utf8");
    assert.match(text, /= @nodable\/entities \S+ \(MIT\) =+\n\n.*Amit Gupta/);
    for (const file of ["zod/LICENSE", "@noble/hashes/LICENSE", "tar/LICENSE.md"]) {
      assert.ok(text.includes(readFileSync(join(projectFolder, "node_modules", file), "utf8").trim()), file);
    }
    assert.doesNotMatch(text, /@pulumi/);
  });
});
