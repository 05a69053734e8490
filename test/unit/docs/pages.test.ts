import assert from "node:assert/strict";
import { globSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { catalogue } from "../../../src/catalogue/index.ts";
import { commandsPage } from "../../../src/cli/commands-page.ts";
import { commandTable } from "../../../src/cli/dispatch/command-table.ts";
import { probePrefix } from "../../../src/model/guards.ts";
import { strictVariable } from "../../../src/model/preview-variables.ts";
import { addonsPage } from "../../../tools/docs/addons-page.ts";
import { alertsPage } from "../../../tools/docs/alerts-page.ts";
import { apiPage } from "../../../tools/docs/api-page.ts";
import { configurationPage, configurationSections } from "../../../tools/docs/configuration-page.ts";
import { withGuardTables } from "../../../tools/docs/guards-page.ts";
import { stackSchema, stackSchemaFile } from "../../../tools/docs/stack-schema.ts";
import { withTestLevels } from "../../../tools/docs/test-levels.ts";

const root = resolve(import.meta.dirname, "../../..");

describe("docs/reference/configuration.md", () => {
  it("matches the schemas and their comments", () => {
    const written = readFileSync(join(root, "docs/reference/configuration.md"), "utf8");
    assert.equal(written, configurationPage(root), "run `npm run docs` and commit docs/reference/configuration.md");
  });

  it("describes every key", () => {
    const sections = Object.values(configurationSections(root)).flat();
    const silent = sections.flatMap(({ path, rows }) =>
      rows.flatMap(({ key, comment }) => (comment.text || comment.defaultText ? [] : `${path} ${key}`)),
    );
    assert.deepEqual(silent, [], "keys without a comment in config/*.ts");
  });
});

// In this file, it shares the type checker with the pages, which takes seconds to load.
describe("config/stack.schema.json", () => {
  it("is up to date; `npm run docs` writes it", () => {
    assert.ok(readFileSync(join(root, stackSchemaFile), "utf8") === stackSchema(root));
  }).timeout(60_000);
});

describe("docs/reference/api.md", () => {
  const written = readFileSync(join(root, "docs/reference/api.md"), "utf8");

  it("matches the public types and their comments", () => {
    assert.equal(written, apiPage(root), "run `npm run docs` and commit docs/reference/api.md");
  }).timeout(120_000);

  it("has the public members, without internal, private and inherited ones", () => {
    const names = written.match(/(?<=^\| `)\w+/gm);
    for (const name of ["settings", "securityGroup", "kubeconfig", "provider", "resourcesOf", "vmId", "protect"])
      assert.ok(names.includes(name), name);
    for (const name of ["lifecycle", "requireRules", "ruleChecks", "urn"]) assert.ok(!names.includes(name), name);
  });
});

describe("docs/reference/guards.md", () => {
  const written = readFileSync(join(root, "docs/reference/guards.md"), "utf8");

  it("matches the guards and the table of conditions", () => {
    assert.equal(written, withGuardTables(written), "run `npm run docs` and commit docs/reference/guards.md");
    assert.ok(written.includes(`\n${strictVariable}=1 `));
    assert.ok(written.includes(`\`${probePrefix}<stack>-<guard>\``));
  });

  it("gets outdated tables replaced, unless a marker is missing", () => {
    assert.equal(withGuardTables(written.replace("| `quorum` |", "| `outdated` |")), written);
    for (const marker of [/<!-- Generated .*/, /<!-- End .*/])
      assert.throws(() => withGuardTables(written.replace(marker, "")), /must contain .*: risks -->/);
  });

  it("gives the rules for every command", () => {
    const section = written.split(/^#+ /m).find((each) => each.startsWith("Commands allowed in each")) ?? "";
    // A command that only a footnote or a remark mentions has no rules.
    const rules =
      section.match(/^\| .*|The rules for `up` also apply to .*|allowed in every condition: .*/gm)?.join() ?? "";
    assert.deepEqual(
      [...commandTable.keys()].filter((name) => !rules.includes(`\`${name}\``)),
      [],
    );
  });
});

describe("docs/reference/alerts.md", () => {
  it("matches the rules", () => {
    const written = readFileSync(join(root, "docs/reference/alerts.md"), "utf8");
    assert.equal(written, alertsPage(), "run `npm run docs` and commit docs/reference/alerts.md");
  });

  it("has every alert that the sources define", () => {
    const sources = globSync("{components,src/{addons,catalogue,features,program}}/**/*.ts", { cwd: root });
    const defined = sources.flatMap(
      (file) => readFileSync(join(root, file), "utf8").match(/(?<=(\balert: |\brule\(\s*)")[A-Z]\w+/g) ?? [],
    );
    assert.deepEqual(new Set(alertsPage().match(/(?<=^\| `)[A-Z]\w+/gm)), new Set(defined));
  });
});

describe("docs/reference/commands.md", function () {
  this.timeout(60_000);

  it("matches the help texts", async () => {
    const written = readFileSync(join(root, "docs/reference/commands.md"), "utf8");
    assert.equal(written, await commandsPage(), "run `npm run docs` and commit docs/reference/commands.md");
  });

  it("has every command with its visible options and its examples", async () => {
    const sections = (await commandsPage()).split(/^## /m);
    for (const [name, { load }] of commandTable) {
      const section = sections.find((each) => each.startsWith(`${name}\n`)) ?? assert.fail(`${name} is missing`);
      const { options, examples } = await load();
      const listed =
        section
          .match(/^\| `[^`]*`|^\[Common options\].*/gm)
          ?.join()
          .match(/(?<=--)[\w-]+/g) ?? [];
      assert.deepEqual(new Set(listed), new Set(Object.keys(options).filter((key) => !options[key]?.hidden)), name);
      for (const [, line] of examples) assert.ok(section.includes(`\nnpx orrery ${line}\n`), line);
    }
  });
});

describe("docs/reference/add-ons.md", () => {
  it("matches the catalogue", () => {
    const written = readFileSync(join(root, "docs/reference/add-ons.md"), "utf8");
    assert.equal(written, addonsPage(root), "run `npm run docs` and commit docs/reference/add-ons.md");
  });

  it("describes every setting, even when its schema is in another file", () => {
    const page = readFileSync(join(root, "docs/reference/add-ons.md"), "utf8");
    const settings = page.split("\n").filter((row) => row.startsWith("| `"));
    assert.ok(settings.some((row) => row.startsWith("| `keepDays`")));
    assert.deepEqual(
      settings.filter((row) => row.endsWith("|  |")),
      [],
      "settings without a comment in their schema",
    );
  });
});

describe("docs/reference/tested.md", () => {
  it("has the level of each add-on", () => {
    const written = readFileSync(join(root, "docs/reference/tested.md"), "utf8");
    assert.equal(
      written,
      withTestLevels(written, catalogue()),
      "run `npm run docs` and commit docs/reference/tested.md",
    );
  });
});
