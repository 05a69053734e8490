import assert from "node:assert/strict";
import { reviewVariables } from "../../../../cli/access/pulumi-review.ts";
import { guards } from "../../../../model/guards.ts";
import { failingRefusals, failsPreview } from "../../../../model/preview-variables.ts";
import { refused, unknown } from "../../../../model/verdict.ts";

const [strict, edited] = [{ ORRERY_FAIL_ON_REFUSAL: "certain" }, { ORRERY_AFTER_SHARED: "1" }];
const deployed = { ORRERY_AFTER_SHARED: "0" };

describe("the variables of `exec pulumi`", () => {
  for (const [line, env, expected] of [
    ["preview -s luna", {}, { ...strict, ...edited }],
    ["pre --diff", {}, { ...strict, ...edited }],
    ["-v 3 preview", {}, { ...strict, ...edited }],
    ["stack ls", {}, {}],
    ["up -s luna", {}, deployed],
    ["up -s luna", edited, deployed],
    ["destroy --preview-only", {}, deployed],
    ["preview --target urn", {}, edited],
    ["preview -t urn", {}, edited],
    ["preview --exclude=urn", {}, edited],
    ["preview --save-plan plan.json", {}, { ...strict, ...deployed }],
    ["preview --expect-no-changes", {}, { ...strict, ...deployed }],
    ["preview", { PULUMI_OPTION_EXPECT_NO_CHANGES: "true" }, { ...strict, ...deployed }],
    ["preview --expect-no-changes=false", {}, { ...strict, ...edited }],
    ["preview", { ORRERY_FAIL_ON_REFUSAL: "0" }, edited],
    ["preview", { ORRERY_AFTER_SHARED: "0" }, strict],
  ]) {
    it(`for ${line} with ${JSON.stringify(env)}`, () => {
      const args = line.split(" ");
      assert.deepEqual(reviewVariables(args, env), expected);
    });
  }
});

describe("the refusals that fail a preview", () => {
  const [ofGit] = Object.entries(guards).find(([, { refusal }]) => refusal === "waitsForGit");
  const verdicts = [
    refused("no"),
    refused("down", { isProvisional: true }),
    { ...refused("still in Git"), guard: ofGit },
    unknown("silent"),
  ];
  for (const [value, expected] of [
    ["certain", [true, false, false, false]],
    ["1", [true, true, true, false]],
    ["true", [true, true, true, false]],
    ["0", [false, false, false, false]],
    ["false", [false, false, false, false]],
  ]) {
    it(`with ORRERY_FAIL_ON_REFUSAL=${value}`, () => {
      const failing = failingRefusals({ ORRERY_FAIL_ON_REFUSAL: value });
      assert.deepEqual(
        verdicts.map((verdict) => failsPreview(verdict, failing)),
        expected,
      );
    });
  }

  it("are left to the command without the variable", () => {
    assert.deepEqual([failingRefusals({}), failingRefusals({ ORRERY_FAIL_ON_REFUSAL: "" })], [undefined, undefined]);
  });
});
