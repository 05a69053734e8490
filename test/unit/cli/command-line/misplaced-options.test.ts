import assert from "node:assert/strict";
import exec from "../../../../src/cli/commands/exec.ts";
import { parseCall } from "../../../../src/cli/dispatch/parser.ts";

describe("the options of exec", () => {
  const parse = (line: string) => parseCall("exec", exec, line.split(" "));

  for (const [line, tool, options] of [
    ["kubectl get nodes --lab", "kubectl", "--lab"],
    ["--lab /bin/talosctl --stack=luna health", "talosctl", "--stack <name>"],
    ["pulumi up --stack luna --folder site --lab", "pulumi", "--lab --folder <path>"],
  ] as const) {
    it(`are misplaced in ${line}`, () => {
      assert.throws(() => parse(line), {
        message: `${tool} gets all words after its name, so put the options of exec before it: npx orrery exec ${options} ${tool} ...`,
      });
    });
  }

  it("work before the name", () => assert.equal(parse("--lab kubectl get nodes")?.options.lab, true));

  for (const line of [
    "pulumi up --stack luna",
    "kubectl exec web -- test --lab",
    "./script --lab",
    "kubectl run a --labels=a=b",
  ]) {
    it(`are not in ${line}`, () => assert.deepEqual(parse(line)?.names, line.split(" ")));
  }
});
