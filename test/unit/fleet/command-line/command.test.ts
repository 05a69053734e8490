import assert from "node:assert/strict";
import { orrery } from "../../../../config/command-name.ts";
import { commandIn, helpText, UsageError } from "../../../../fleet/command-line/arguments.ts";
import { commandHelp, commonOptions, defineCommand, parseCall } from "../../../../fleet/command-line/command.ts";
import { commandTable } from "../../../../fleet/command-line/command-table.ts";

const command = defineCommand({
  names: "<cluster> [node]",
  options: {
    lab: commonOptions.lab,
    to: { type: "string", value: "file", required: true, description: "file to write" },
    format: { type: "string", choices: ["yaml", "json"], description: "format of the file" },
    tag: { type: "string", multiple: true, description: "tag to add" },
  },
  run: async () => 0,
});
const parse = (line: string) => parseCall("save", command, line.split(" "));

describe("fleet/command", () => {
  it("parses names and options", () => {
    assert.deepEqual(parse("--to x save Pulumi.luna.yaml"), {
      names: ["luna"],
      options: { lab: false, to: "x", format: undefined, tag: [] },
    });
    assert.equal(parse("save --help"), undefined);
    assert.equal(commandIn(["--folder", "up", "--lab", "save"]), "save");
  });

  for (const [line, message] of [
    ["save --to x", "save expects <cluster> [node], got none"],
    ["save a b c --to x", 'save expects <cluster> [node], got "a b c"'],
    ["save a", "save requires --to <file>: file to write"],
    ["save a --to=", "--to requires a value"],
    ["save a --to x --format xml", '--format must be one of yaml, json, got "xml"'],
    ["save a --to x --json", "Unknown option '--json'"],
  ] as const) {
    it(`refuses "${line}"`, () => assert.throws(() => parse(line), new UsageError(message)));
  }

  it("has help for every command of the table", async () => {
    for (const [name, { summary, load }] of Object.entries(commandTable)) {
      assert.match(helpText(commandTable), new RegExp(`^  ${name} `, "m"));
      assert.match(
        commandHelp(name, summary, (await load()).default),
        new RegExp(`Usage\n  npm run fleet -- ${name} `),
      );
    }
  });

  it("names the program as the user has called it", () => {
    assert.equal(orrery("up luna", {}), "npm run fleet -- up luna");
    assert.equal(orrery("up luna", { ORRERY_COMMAND: "npx orrery" }), "npx orrery up luna");
  });
});
