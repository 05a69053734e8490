import assert from "node:assert/strict";
import { describe, it } from "mocha";
import { printedConfiguration } from "../../../../machines/config/printed-configuration.ts";
import { planCase } from "../../stacks/plan/cases.ts";

describe("a PTP device", () => {
  it("is the only time source of the nodes", () => {
    const plan = planCase("ptp-clock");
    const [node] = plan.facts.nodes;
    assert.ok(node);
    const text = printedConfiguration({ ...plan, requirements: [] }, node, "installer:v1");
    assert.match(text, /- \/dev\/ptp0\n/);
    assert.doesNotMatch(text, /time\.cloudflare\.com/);
  });
});
