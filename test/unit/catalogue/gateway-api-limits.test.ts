import assert from "node:assert/strict";
import { chartStepProblems } from "../../../src/program/guards/charts/chart-steps.ts";
import { defaultsSite } from "../../support/defaults-site.ts";

describe("the Gateway API and Cilium", () => {
  const site = defaultsSite();
  const withoutGateways = { addons: { cilium: { settings: { gatewayApi: false } } } };

  function planOf(cilium: string, gatewayApi: string, cluster: object = {}) {
    site.release({ cilium, gatewayApi });
    site.cluster("a", cluster);
    const plan = site.plan("a");
    const problems = chartStepProblems(
      "a",
      plan,
      () => [undefined],
      () => [],
    );
    const { warnings = [] } = plan.addons.find(({ name }) => name === "gateway-api") ?? assert.fail();
    return { refusal: problems.map(({ message }) => message).join(), warnings: warnings.join() };
  }

  for (const [cilium, gatewayApi] of [
    ["1.19.12", "1.5.0"],
    ["1.19.10", "1.5.1"],
    ["1.18.17", "1.5.1"],
  ]) {
    it(`refuses ${gatewayApi} for Cilium ${cilium}`, () => {
      assert.match(planOf(cilium, gatewayApi).refusal, /the operator of Cilium before 1.20 crashes/);
    });
  }

  it("accepts the versions on the other side of that limit, and each way out", () => {
    assert.equal(planOf("1.19.12", "1.4.1").refusal, "");
    assert.equal(planOf("1.20.0", "1.5.0").refusal, "");
    assert.equal(planOf("1.19.12", "1.5.1", withoutGateways).refusal, "");
  });

  it("only gives advice about Cilium's gateways if the cluster has them", () => {
    assert.match(planOf("1.20.5", "1.5.1").warnings, /the gateways of Cilium 1.20.5 need/);
    assert.equal(planOf("1.20.5", "1.5.1", withoutGateways).warnings, "");
    assert.equal(
      planOf("1.20.5", "1.5.1", { provided: ["cni"], addons: { cilium: false, "gateway-api": true } }).warnings,
      "",
    );
  });
});
