import assert from "node:assert/strict";
import { screenVariables } from "../../../../src/cli/access/pulumi-screen.ts";

describe("the outputs of Pulumi under exec", () => {
  const hidden = (line, isTerminal = true, env = {}) =>
    screenVariables(line.split(" ")[0], line.split(" "), isTerminal, env).PULUMI_OPTION_SUPPRESS_OUTPUTS;

  it("are hidden below a summary in a terminal, unless the user has chosen", () => {
    assert.deepEqual(
      [hidden("up -s luna"), hidden("preview"), hidden("up", true, { PULUMI_OPTION_SUPPRESS_OUTPUTS: "0" })],
      ["true", "true", "0"],
    );
  });

  it("stay for scripts and other commands", () => {
    for (const line of ["preview --json", "up -j", "up --non-interactive", "up --remote", "stack output"])
      assert.equal(hidden(line), undefined, line);
    assert.equal(hidden("up", false), undefined);
  });
});
