import assert from "node:assert/strict";
import { dependsOnState, operationOf, runProgramVariables } from "../../../src/cli/access/pulumi-operation.ts";
import { hasUnclearVerb, pulumiArguments } from "../../../src/model/pulumi-arguments.ts";

describe("the stack in a command line of Pulumi", () => {
  for (const line of ["refresh -s=luna", "refresh -ys=luna", "up -sluna -turn:pulumi:sol", "-v 3 up --stack luna"])
    it(`is read from \`${line}\``, () => assert.deepEqual(pulumiArguments(line.split(" ")).flags.stack, ["luna"]));

  it("stays a word after a letter that only an operation takes a value for", () => {
    assert.deepEqual(pulumiArguments(["stack", "select", "-c", "luna"]).words, ["stack", "select", "luna"]);
  });
});

describe("a command line that `ps` has joined with spaces", () => {
  it("has a clear verb unless flags precede it, and another word is a verb too", () => {
    const lines = ["-C /srv/tear down up", "up -m scale down", "-s luna up -m update cilium", "destroy"];
    assert.deepEqual(
      lines.filter((line) => hasUnclearVerb(line.split(" "))),
      lines.slice(0, 1),
    );
  });
});

describe("the operation in a command line of Pulumi", () => {
  const read = (line, env = {}, option = undefined) => operationOf(line.split(" "), env, option);

  // The line, its verb, whether it refreshes, what it selects, and whether the state is read.
  const rows = [
    ["up -s luna", "up", false, undefined, false],
    ["-m destroy --exclude a up", "up", false, "exclude", false],
    ["-Q --logtostderr -sluna up", "up", false, undefined, false],
    ["update -r", "up", true, undefined, true],
    ["up --refresh=false", "up", false, undefined, false],
    ["up --refresh --refresh=false", "up", false, undefined, false],
    ["up -t a", "up", false, "target", false],
    ["up --exclude=a", "up", false, "exclude", false],
    ["pre --refresh", "preview", true, undefined, true],
    ["preview --target a", "preview", false, "target", false],
    ["refresh", "refresh", true, undefined, true],
    ["refresh -x a", "refresh", true, "exclude", true],
    ["refresh --target a", "refresh", true, "target", false],
    ["destroy --refresh", "destroy", true, undefined, false],
    ["down --remote=false", "destroy", false, undefined, false],
    ["-v 3 --tracing file:t destroy", "destroy", false, undefined, false],
    ["up -yr", "up", true, undefined, true],
    ["up -r=false", "up", false, undefined, false],
    ["up -m --refresh", "up", false, undefined, false],
    ["dn", "destroy", false, undefined, false],
  ];
  for (const [line, ...expected] of rows) {
    it(`is read from \`${line}\``, () => {
      const operation = read(line);
      assert.deepEqual([operation.verb, operation.refreshes, operation.selects, dependsOnState(operation)], expected);
    });
  }

  it("is absent if no engine runs here", () => {
    for (const line of ["stack ls", "constructor", "refresh --help", "refresh -h", "destroy --remote"])
      assert.equal(read(line), undefined, line);
    assert.equal(read("destroy", { PULUMI_OPTION_REMOTE: "true" }), undefined);
  });

  it("follows Pulumi's variables and the project file, unless a flag overrides them", () => {
    assert.equal(read("up", { PULUMI_OPTION_REFRESH: "true" }).refreshes, true);
    assert.equal(read("up --refresh=false", { PULUMI_OPTION_REFRESH: "true" }).refreshes, false);
    assert.equal(read("up", {}, "always").refreshes, true);
    assert.equal(read("up --refresh=false", {}, "always").refreshes, false);
    assert.equal(read("refresh", { PULUMI_OPTION_TARGET: "a" }).selects, "target");
  });

  it("runs the program unless the user's variable says otherwise", () => {
    assert.deepEqual(runProgramVariables({}), { PULUMI_RUN_PROGRAM: "true" });
    assert.deepEqual(runProgramVariables({ PULUMI_RUN_PROGRAM: "false" }), { PULUMI_RUN_PROGRAM: "false" });
  });
});
