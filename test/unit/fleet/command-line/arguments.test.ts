import assert from "node:assert/strict";
import { helpText, parseArguments, UsageError } from "../../../../fleet/command-line/arguments.ts";
import { commandTable } from "../../../../fleet/command-line/command-table.ts";
import { projectFolder } from "../../../../fleet/project/folders.ts";

const names = `start, up, preview, destroy, status, render, upgrade, replace, images, ${Object.keys(commandTable).join(", ")}`;

const defaults = {
  stacks: [],
  lab: false,
  only: false,
  refresh: false,
  json: false,
  parallel: 2,
  yes: false,
  folder: undefined,
};

describe("fleet/arguments", () => {
  const valid: [string, object][] = [
    ["up", { ...defaults, verb: "up" }],
    ["up sol terra sol", { ...defaults, verb: "up", stacks: ["sol", "terra"] }],
    ["preview luna --lab --json", { ...defaults, verb: "preview", stacks: ["luna"], lab: true, json: true }],
    ["up Pulumi.luna.yaml", { ...defaults, verb: "up", stacks: ["luna"] }],
    ["up luna --only", { ...defaults, verb: "up", stacks: ["luna"], only: true }],
    ["destroy --yes --parallel 5", { ...defaults, verb: "destroy", yes: true, parallel: 5 }],
    ["destroy -y", { ...defaults, verb: "destroy", yes: true }],
    ["--folder /tmp/fleet status", { ...defaults, verb: "status", folder: "/tmp/fleet" }],
    ["start", { ...defaults, verb: "up", lab: true, stacks: ["luna"] }],
    [
      "render luna --to ../clusters",
      { verb: "render", stack: "luna", to: "../clusters", json: false, folder: undefined },
    ],
    ["start sol terra", { ...defaults, verb: "up", lab: true, stacks: ["sol", "terra"] }],
  ];
  for (const [line, expected] of valid) {
    it(`reads "${line}"`, () => assert.deepEqual(parseArguments(line.split(" ")), expected));
  }

  const invalid: [string, string | RegExp][] = [
    ["", `command is missing; use one of: ${names}`],
    ["upp luna", `unknown command "upp"; use one of: ${names}`],
    ["up --parallel 0", '--parallel must be 1 or more, got "0"'],
    ["up --parallel two", '--parallel must be 1 or more, got "two"'],
    ["up --only", "--only requires the names of stacks"],
    ["destroy luna --only", "--only cannot be used with destroy"],
    ["render luna --to /tmp/clusters --only", "--only cannot be used with render"],
    ["up --to /tmp/clusters", "--to cannot be used with up"],
    ["up sol --taken-back", "--taken-back cannot be used with up"],
    ["render --to /tmp/clusters", "render requires one cluster: render luna --to <folder>"],
    ["render luna sol --to /tmp/clusters", "render requires one cluster: render luna --to <folder>"],
    ["upgrade", "upgrade requires one cluster: upgrade luna"],
    ["replace luna", "replace requires one cluster and one node: replace luna lunawk01"],
    ["images luna", "images has no stacks: images --prune"],
    ["status --prune", "--prune cannot be used with status"],
    ["upgrade luna --only", "--only cannot be used with upgrade"],
    ["render luna", "render requires --to <folder>, the folder of the Git repository"],
    ["render luna --to /tmp/clusters --lab", "--lab cannot be used with render"],
    ["up --labs", /Unknown option '--labs'/],
  ];
  for (const [line, message] of invalid) {
    it(`refuses "${line}"`, () => {
      assert.throws(
        () => parseArguments(line.split(" ").filter(Boolean), commandTable),
        (error) =>
          error instanceof UsageError &&
          (typeof message === "string" ? error.message === message : message.test(error.message)),
      );
    });
  }

  it("refuses a folder that does not exist", () => {
    assert.throws(() => projectFolder({ folder: "/no/folder" }), new UsageError("--folder /no/folder does not exist"));
  });

  it("returns undefined if help is requested, regardless of other arguments", () => {
    assert.equal(parseArguments(["--help"]), undefined);
    assert.equal(parseArguments(["up", "-h"]), undefined);
    for (const word of [
      "start",
      "up",
      "preview",
      "destroy",
      "status",
      "render",
      "--lab",
      "--json",
      "--only",
      "--parallel",
      "--yes",
      "--to",
    ]) {
      assert.match(helpText(commandTable), new RegExp(`^  ${word} `, "m"));
    }
  });
});
