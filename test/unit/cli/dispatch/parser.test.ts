import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { UsageError } from "../../../../src/cli/command-line/arguments.ts";
import { firstCluster } from "../../../../src/cli/commands/start.ts";
import { commandTable, loadCommands } from "../../../../src/cli/dispatch/command-table.ts";
import {
  commandHelp,
  generalHelp,
  parseCall,
  splitCommand,
  unknownCommand,
} from "../../../../src/cli/dispatch/parser.ts";
import { projectFolder } from "../../../../src/cli/project/folders.ts";
import { exampleFolder, projectFolder as repository } from "../../../../src/setup/places.js";
import { requestOf } from "../../../support/run-request.ts";

async function parse(line: string) {
  const { name = "", rest } = splitCommand(line.split(" ").filter(Boolean));
  const entry = commandTable.get(name);
  if (!entry) throw unknownCommand(name);
  return parseCall(name, await entry.load(), rest);
}

/** Every command and option that was released. Lines can only be added. */
const released = [
  "start a b --lab --only --refresh --json --parallel 3 --yes --folder f",
  "up a b --lab --only --refresh --json --exclusive --parallel 3 -y --folder f",
  "preview a b --lab --only --refresh --format markdown --parallel 3 --yes --folder f",
  "preview --json",
  "destroy a b --lab --json --parallel 3 --yes --folder f",
  "status a b --lab --json --parallel 3 --yes --folder f",
  "render a --to t --taken-back --lab --json --folder f",
  "upgrade a --lab --json --parallel 3 --folder f",
  "replace a n --lab --json --parallel 3 -y --folder f",
  "images --prune --lab --json --parallel 3 --folder f",
  "init --name n --hosts a --image-storage s --disk-storage s --shared-storages s --pool p --cluster c --id 1",
  "init --bridge b --network vlan --gateway g --vip v --ci github -y --folder f",
  "import a --talosconfig t --node n --release r --id 1 --metal --patch p --dry-run --lab --json --folder f",
  "kubeconfig a b --prefix p --replace --lab --json --folder f",
  "reboot a n m --power-cycle --lab --json --folder f",
  "reboot --host h",
  "maintain h --dry-run --no-migration -y --lab --json --folder f",
  "resume h --lab --json --folder f",
  "shutdown a b -y --force --timeout 5 --lab --json --folder f",
  "forget-host a b -y --lab --json --folder f",
  "power-on a b -y --lab --json --folder f",
  "credentials a alice --role admin --hours 2 --lab --json --folder f",
  "support a --to new-bundle.txt --lab --json --folder f",
  "backup a --lab --json --folder f",
  "restore a --from s --key k --wipe n --lab --json --folder f",
  "drill a --from s --key k --lab --json --folder f",
  "rotate a --talos --kubernetes --no-reboot --without n --lab --json --folder f",
  "drift a b --format markdown --lab --json --folder f",
  "report --to t --lab --folder f",
  "stages --json --folder f",
  "setup --lab --folder f",
  "doctor a b --lab --json --folder f",
  "machine-config a n --lab --json --folder f",
  "network a routes --lab --json --folder f",
];

describe("src/cli/dispatch/parser", function () {
  this.timeout(60_000);

  it("accepts every command and option that was released", async () => {
    for (const line of released) assert.ok(await parse(line), line);
  });

  const defaults = { lab: false, only: false, refresh: false, json: false, parallel: 2, yes: false, folder: undefined };
  for (const [line, expected] of [
    ["up", { verb: "up", stacks: [] }],
    ["up sol terra sol", { verb: "up", stacks: ["sol", "terra"] }],
    ["preview luna --lab --json", { verb: "preview", stacks: ["luna"], lab: true, json: true }],
    ["up --only Pulumi.luna.yaml --exclusive", { verb: "up", stacks: ["luna"], only: true, exclusive: true }],
    ["destroy -y --parallel=5", { verb: "destroy", stacks: [], yes: true, parallel: 5 }],
  ] as const) {
    it(`reads "${line}"`, () => assert.deepEqual(requestOf(line.split(" ")), { ...defaults, ...expected }));
  }

  it("reads lists, options that begin with no-, and options before the command", async () => {
    assert.deepEqual(await parse("--folder up --lab rotate luna --talos --no-reboot --without a --without=-b"), {
      names: ["luna"],
      options: {
        talos: true,
        verbose: false,
        kubernetes: false,
        "no-reboot": true,
        without: ["a", "-b"],
        yes: false,
        lab: true,
        json: false,
        folder: "up",
      },
    });
    const { options } = (await parse("rotate luna --talos")) ?? assert.fail();
    assert.deepEqual([options["no-reboot"], options.without], [false, []]);
  });

  const everyday = "the everyday commands are init, preview, up, status, kubeconfig";
  for (const [line, message] of [
    ["", `command is missing; ${everyday}`],
    ["upp luna", 'unknown command "upp"; did you mean "up"?'],
    ["constructor", `unknown command "constructor"; ${everyday}`],
    ["up --parallel 0", '--parallel must be 1 or more, got "0"'],
    ["images --parallel two", '--parallel must be 1 or more, got "two"'],
    ["up --only", "--only requires the names of stacks"],
    ["up --labs", '--labs cannot be used with up; did you mean "--lab"?'],
    ["up --lab=true", "--lab accepts no value"],
    ["up --lab=false", "--lab=false is the default, so omit it"],
    ["up --folder", "--folder requires a value"],
    ["destroy luna --only", "--only cannot be used with destroy; use --parallel, --lab, --json, --folder or --help"],
    [
      "render luna --to x --yes",
      "--yes cannot be used with render; use --to, --taken-back, --lab, --json, --folder or --help",
    ],
    ["render --to x", "render expects <cluster>, got none"],
    ["render luna", "render requires --to <folder>: folder of the Git repository"],
    ["render luna --to=", "--to requires a value"],
    ["replace luna", 'replace expects <cluster> <node>, got "luna"'],
    ["upgrade luna sol", 'upgrade expects <cluster>, got "luna sol"'],
    ["images luna", 'images accepts no names, got "luna"'],
    ["preview --format xml", '--format must be one of text, markdown, got "xml"'],
    ["preview --format text --json", "--format cannot be used with --json"],
    ["kubeconfig --prefix --lab", '--prefix requires a value, got "--lab"; if that is the value, write --prefix=--lab'],
    ["rotate luna", "rotate requires --talos, --kubernetes or both"],
    ["completion csh", 'unknown shell "csh"; use bash, zsh or fish'],
  ]) {
    it(`refuses "${line}"`, () => assert.rejects(parse(line), new UsageError(message)));
  }

  it("refuses a folder that does not exist", () => {
    assert.throws(() => projectFolder({ folder: "/no/folder" }), new UsageError("--folder /no/folder does not exist"));
  });

  it("starts luna, or else the first cluster", () => {
    assert.equal(firstCluster(exampleFolder), "luna");
    assert.equal(firstCluster(join(repository, "examples/home")), "home");
  });

  it("has a help text for each command, regardless of other arguments", async () => {
    for (const { name, command } of await loadCommands()) {
      assert.equal(await parse(command.passesOn ? `${name} -h` : `${name} a b c --unknown -h`), undefined);
      assert.match(generalHelp(), new RegExp(`^  ${name} `, "m"));
      const help = commandHelp(name, "summary", command);
      assert.ok(help.startsWith(`Usage: npx orrery ${name} `), help);
      for (const [key, { hidden = false }] of Object.entries(command.options)) {
        assert.equal(new RegExp(`^  (-., )?--${key} `, "m").test(help), !hidden, `${name} --${key}`);
      }
    }
  });

  it("shows the options of exec before the program, which gets all later words", async () => {
    const command = (await commandTable.get("exec")?.load()) ?? assert.fail();
    assert.match(commandHelp("exec", "summary", command), /^Usage: .* exec \[options\] <program> /);
  });

  it("prints help and the version", () => {
    const output = (...args: string[]) =>
      spawnSync(process.execPath, [join(repository, "src/cli/main.ts"), ...args], { encoding: "utf8" }).stdout;
    assert.match(output("help", "up"), /^Usage: .* up \[stacks\.\.\.\] \[options\]\n\nDeploy the stacks\.\n/);
    assert.equal(
      output("--version"),
      `${JSON.parse(readFileSync(join(repository, "package.json"), "utf8")).version}\n`,
    );
  });
});

describe("the general help", () => {
  it("begins with the everyday commands", () => {
    const [, first = ""] = /^Get started:\n(.*?)\n\n/ms.exec(generalHelp()) ?? [];
    assert.deepEqual(first.match(/(?<=^ {2})\w+/gm), ["init", "preview", "up", "status", "kubeconfig"]);
    assert.equal(
      generalHelp()
        .match(/^\w.*:$/gm)
        ?.filter((line) => line !== "Options:")[0],
      "Get started:",
    );
  });

  it("lists all exit codes", () => {
    assert.deepEqual(generalHelp().match(/(?<=^ {2})\d+(?= )/gm), ["0", "1", "2", "3", "130"]);
  });
});
