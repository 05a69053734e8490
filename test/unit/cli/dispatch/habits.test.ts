import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { UsageError } from "../../../../src/cli/command-line/arguments.ts";
import { commandAliases, commandPointers } from "../../../../src/cli/dispatch/aliases/commands.ts";
import { flagPointers } from "../../../../src/cli/dispatch/aliases/flags.ts";
import { commandTable, loadCommands } from "../../../../src/cli/dispatch/command-table.ts";
import { parseCall, splitCommand, unknownCommand } from "../../../../src/cli/dispatch/parser.ts";
import { commandName } from "../../../../src/config/command-name.ts";
import { projectFolder } from "../../../../src/setup/places.js";

async function parse(line: string | string[]) {
  const { name = "", rest } = splitCommand(typeof line === "string" ? line.split(" ") : line);
  const entry = commandTable.get(name);
  if (!entry) throw unknownCommand(name, rest);
  return { name, call: parseCall(name, await entry.load(), rest) };
}

const errorOf = (line: string | string[]): Promise<string> =>
  parse(line).then(
    () => assert.fail(`${line} is accepted`),
    (error) => (error instanceof UsageError ? error.message : Promise.reject(error)),
  );

describe("the habits of Pulumi, Terraform, kubectl and Helm", () => {
  for (const [habit, own] of [
    ["preview -s luna", "preview luna"],
    ["--stack=luna up sol", "up luna sol"],
    ["lint -s luna", "validate luna"],
    ["plan -json -chdir=site", "preview --json --folder site"],
    ["-chdir=site apply -auto-approve", "up --yes --folder site"],
    ["-C site pre -r -j --diff", "preview --refresh --json --verbose --folder site"],
    ["status -o json", "status --json"],
    ["drift --output=markdown", "drift --format markdown"],
    ["replace lunawk01 -s luna", "replace luna lunawk01"],
    ["destroy -s Pulumi.luna.yaml", "destroy luna"],
    ["exec -s luna --lab kubectl get pods -o json -s x", "exec --stack luna --lab kubectl get pods -o json -s x"],
    ["up -help", "up --help"],
  ]) {
    it(`reads "${habit}" as "${own}"`, async () => assert.deepEqual(await parse(habit), await parse(own)));
  }

  it("leaves the words of another program and the values of options alone", async () => {
    const words = ["pulumi", "up", "-s", "luna", "-C", "x", "-o", "yaml"];
    assert.deepEqual((await parse(["exec", "--folder", "plan", ...words])).call.names, words);
    assert.equal((await parse("kubeconfig --prefix=-s")).call.options.prefix, "-s");
  });

  const orrery = commandName();
  for (const [line, message] of [
    ["diff luna", `unknown command "diff"; use ${orrery} preview`],
    ["output --lab", `unknown command "output"; use ${orrery} exec --stack <stack> --lab pulumi stack output`],
    ["up --dry-run -C site", `--dry-run cannot be used with up; ${orrery} preview --folder site changes nothing`],
    ["apply -no-color", "-no-color cannot be used with up; to disable colors, set NO_COLOR=1"],
    ["status -o yaml", "-o yaml cannot be used with status; use --json"],
    ["plan -refresh=false", "-refresh=false is the default, so omit it"],
    ["apply -auto-approve=false", "-auto-approve=false is the default, so omit it"],
    ["destroy --yes=false", "--yes=false is the default, so omit it"],
    ["-s luna destroy --stack=sol", "--stack can only be given once; list several stacks without it"],
    [
      "destroy --exclude sol",
      "--exclude cannot be used with destroy; only name the stacks that destroy should act on; for single resources, see docs/pulumi.md#what-differs-from-orrery",
    ],
    ["destroy -s", "-s requires a value"],
    ["destroy -s --yes", "-s requires a value"],
    ["destroy --stack=", "--stack requires a value"],
    ["destroy -yaml", "-yaml cannot be used with destroy; use --parallel, --lab, --json, --folder or --help"],
  ]) {
    it(`answers "${line}"`, async () => assert.equal(await errorOf(line), message));
  }

  it("has no alias or answer for a command that Orrery has itself, and no alias for destroy", () => {
    const names = [...commandAliases.keys(), ...commandPointers.flatMap(([each]) => each)];
    assert.equal(new Set([...names, ...commandTable.keys()]).size, names.length + commandTable.size);
    for (const own of commandAliases.values()) assert.ok(commandTable.has(own) && own !== "destroy", own);
  });

  it("answers in one line, with pages that exist", async () => {
    const lines = [
      ...commandPointers.flatMap(([names]) => names),
      ...flagPointers.flatMap(([names]) => names.map((name) => `up -${name}`)),
    ];
    for (const line of lines) {
      const message = await errorOf(line);
      assert.doesNotMatch(message, /\n|did you mean|everyday commands|--help|--yes/);
      for (const page of message.match(/docs\/[\w-]+\.md/g) ?? []) assert.ok(existsSync(join(projectFolder, page)));
    }
  });

  it("never leads from a mistyped flag to --yes or --force", async () => {
    const typos = "--ys --yse --yess --ye --es --res --y -yes -Y -x --forc --froce --yaml --skip --approve".split(" ");
    for (const { name, command } of await loadCommands()) {
      const required = Object.entries(command.options).flatMap(([key, each]) => (each.required ? `--${key}=a` : []));
      for (const typo of typos) assert.doesNotMatch(await errorOf([name, typo, ...required]), /--(yes|force)\b/, name);
    }
  });
});
