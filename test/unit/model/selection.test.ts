import assert from "node:assert/strict";
import { engineCommandOf } from "../../../src/model/engine-command.ts";
import { matchesAny } from "../../../src/model/selection.ts";

describe("the resources that a user selects for Pulumi", () => {
  const all = { targets: [], excludes: [], replaces: [], withDependents: false, excludesProtected: false };
  const cases = [
    ["up --yes -s luna", {}, {}],
    ["up -stest -m x", {}, {}],
    ["up --target a -t b -tc -t=d --target=e -yt f", {}, { targets: ["a", "b", "c", "d", "e", "f"] }],
    ["up --target-replace a --replace b", {}, { targets: ["a"], replaces: ["b", "a"] }],
    ["up --target a,b", {}, { targets: ["a,b"] }],
    ["up --target a --target-dependents", {}, { targets: ["a"], withDependents: true }],
    ["up --target a --target-dependents=false", {}, { targets: ["a"] }],
    ["up --target a --exclude-dependents", {}, { targets: ["a"] }],
    ["preview --exclude a -x b --exclude-dependents", {}, { excludes: ["a", "b"], withDependents: true }],
    ["up", { PULUMI_OPTION_EXCLUDE: 'a,"b,""c"""' }, { excludes: ["a", 'b,"c"'] }],
    [
      "up",
      { PULUMI_OPTION_TARGET_REPLACE: "a", PULUMI_OPTION_TARGET_DEPENDENTS: "1" },
      { targets: ["a"], replaces: ["a"], withDependents: true },
    ],
    ["up", { PULUMI_OPTION_TARGET: "" }, {}],
    ["up --exclude a", { PULUMI_OPTION_EXCLUDE: "b" }, { excludes: ["b", "a"] }],
    ["--exclude a -s luna --non-interactive up -y", {}, { excludes: ["a"] }],
    ["-e -m destroy --replace=a up", {}, { replaces: ["a"] }],
    ["up --exclude-dependents -m --target=a", {}, {}],
    ["up --target a --exec-agent orrery/laptop/1", {}, {}],
    ["up", { PULUMI_OPTION_EXCLUDE_PROTECTED: "true" }, {}],
    ["destroy --exclude-protected", { PULUMI_OPTION_TARGET_REPLACE: "a" }, { excludesProtected: true }],
    ["destroy -x a", { PULUMI_OPTION_EXCLUDE_DEPENDENTS: "true" }, { excludes: ["a"] }],
    // The command line is unknown.
    ["", { PULUMI_OPTION_EXCLUDE: "a" }, { excludes: ["a"] }],
  ];
  for (const [line, env, expected] of cases) {
    it(`are read from ${line} with ${JSON.stringify(env)}`, () => {
      assert.deepEqual(engineCommandOf(line.split(" "), env).selection, { ...all, ...expected });
    });
  }

  it("match as in Pulumi", () => {
    const urn = "urn:pulumi:x::orrery::orrery:index:TalosCluster$talos:machine/a:B::xwk01";
    const matching = [urn, "**", "**::xwk01", "**::xwk*", "**$talos:**", "urn:pulumi:*::**"];
    const others = ["xwk01", "*", "*::xwk01", "**::xwk0", "**::xwk0.", "**::xwk0[1]", "**(", ""];
    assert.deepEqual(
      [...matching, ...others].filter((pattern) => matchesAny([pattern], urn)),
      matching,
    );
  });
});
