import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import {
  checkRemovedRouters,
  checkRouterLines,
  destroyedRoutersCheck,
} from "../../../../src/features/router/guards/router-lines.ts";
import { vyosPlan } from "../../../../src/features/router/resources/router.ts";
import { configureRouter } from "../../../../src/features/router/resources/router-command.ts";
import { routerScript } from "../../../../src/features/router/resources/router-script.ts";
import { textsOf } from "../../../../src/model/findings.ts";
import { StoredResources } from "../../../../src/model/stored-resources.ts";
import { planAddresses } from "../../../../src/program/plan/network/addresses.ts";
import { planCluster } from "../../../../src/program/plan/plan.ts";
import { deployedIn } from "../../../../src/program/read/deployed.ts";
import { testGuard, withHooks } from "../../../support/guards.ts";
import { logged } from "../../../support/logged.ts";
import { runMocked } from "../../../support/mocks.ts";
import { checkUp } from "../../../support/plan-guards.ts";
import { processOf, replaceTools } from "../../../support/processes.ts";
import { earlierScript, routerConfig, routerState, simulatedRouter } from "../../../support/routers.ts";
import { testCluster, testShared } from "../../../support/site.ts";

describe("the guards of a router", () => {
  const lab = simulatedRouter();
  const shared = testShared({ routers: { edge: routerConfig } });
  const address = "interfaces ethernet eth1 vif 50 address '192.168.50.1/24'";

  function planOf(network: object = { router: "edge" }, allowDataLoss: string[] = []) {
    const config = testCluster({ id: 50, network: { mode: "vlan", ...network }, allowDataLoss }, "x");
    return { config, shared, facts: { name: "x", addresses: planAddresses(config, shared, "x").plan, nodes: [] } };
  }
  const plan = vyosPlan({ ...planOf().facts, hostAddresses: [], router: routerConfig });
  const earlier = routerState(earlierScript(plan));

  async function checkLines(state = StoredResources.none) {
    const { result } = await runMocked(() => {
      pulumi.runtime.setConfig("orrery:routerKey", "key");
      return checkRouterLines(planOf(), state).finally(() => pulumi.runtime.setAllConfig({}));
    });
    return result;
  }
  const checkRemoved = (next, state = earlier) => checkRemovedRouters(next, state);
  function up(network: object, state = StoredResources.none): Promise<void> {
    const planned = planCluster("x", { shared, clusters: { x: planOf(network).config } });
    return withHooks(() => {
      pulumi.runtime.setConfig("orrery:routerKey", "key");
      const deployed = deployedIn(StoredResources.none);
      return checkUp(planned, deployed, { state }).finally(() => pulumi.runtime.setAllConfig({}));
    });
  }
  async function deployEarlier(hasForeignLine: boolean): Promise<void> {
    await lab.apply(earlierScript(plan));
    if (hasForeignLine) await lab.edit(`set ${address}`);
  }

  testGuard("router-lines", /cannot configure the router 10.0.0.1: the router already uses/, async (isHarmful) => {
    if (isHarmful) await lab.edit(`set ${address}`);
    const before = lab.lines();
    await up({ router: "edge" }).finally(() => assert.deepEqual(lab.lines(), before));
  });

  for (const network of [{}, { router: "edge", vlanId: 500 }]) {
    testGuard(
      "router-script",
      /would also delete these lines:.*\s.*192.168.50.1.*\s?.*updateScript/,
      async (isHarmful) => {
        await deployEarlier(isHarmful);
        const before = lab.lines();
        await up(network, earlier).finally(() => assert.deepEqual(lab.lines(), before));
      },
    );
  }

  testGuard("router-replacement", /would run the script of an earlier Orrery version/, (isHarmful) => {
    const step = { name: "x-router", config: routerConfig, plan };
    const create = () => configureRouter(step, "key", { parent: undefined, state: earlier });
    const update = { oldInputs: {}, newInputs: { stdin: routerScript(plan) } };
    return isHarmful ? withHooks(create) : withHooks(create, "beforeUpdate", update);
  });

  testGuard("router-replacement", /also deletes the lines of others/, (isHarmful) => {
    const create = () =>
      configureRouter({ name: "x-router", config: routerConfig, plan }, "key", { parent: undefined, state: earlier });
    // A preview does not know a script that depends on the router's answer.
    const stdin = isHarmful ? routerScript(plan).replace(/^format .*\n/m, "") : undefined;
    return withHooks(create, "beforeUpdate", { oldInputs: {}, newInputs: { stdin } });
  });

  it("refuse a destroy only if the script of 1.7 would delete another line", async () => {
    await deployEarlier(false);
    assert.equal(await destroyedRoutersCheck(earlier, [])(), undefined);
    await lab.edit(`set ${address}`);
    assert.match(
      await destroyedRoutersCheck(earlier, ["network.router"])(),
      /these lines:\n {2}.*192.168.50.1\/24'\nto keep/,
    );
  });

  it("do not need a router that stays as it is, or whose script decides for itself", async () => {
    lab.router().port = 2222;
    assert.deepEqual(await checkLines(earlier), []);
    assert.deepEqual(await checkRemoved(planOf()), []);
    assert.equal(await destroyedRoutersCheck(routerState(routerScript(plan)), [])(), undefined);
    assert.equal((await checkLines())[0].kind, "unknown");
  });

  /** Lets a function answer in the place of the router. */
  async function answering<T>(reply: object, work: () => Promise<T>): Promise<T> {
    const restore = replaceTools(() => processOf({ code: 0, stdout: "", stderr: "", ...reply }), /^sh$/);
    return work().finally(restore);
  }
  const current = routerState(routerScript(plan));

  for (const [situation, reply, isWarned] of [
    ["keeps lines that a user has changed", { stdout: "  a line\n" }, true],
    ["has nothing to report", { stdout: "\n" }, false],
    ["fails", { code: 1, stdout: "usage" }, false],
  ] as const) {
    it(`${isWarned ? "warn" : "do not warn"} about the lines of a router that ${situation}`, async () => {
      const findings = await answering(reply, async () => [
        ...(await checkLines()),
        ...(await checkRemoved(planOf({}), current)),
      ]);
      assert.deepEqual(textsOf(findings, "refusal"), []);
      const warnings = textsOf(findings, "warning");
      const warning = "the router 10.0.0.1 keeps lines that differ from the plan:\na line";
      assert.deepEqual(warnings, isWarned ? [warning, warning] : []);
    });
  }

  it("list the lines that a removal or a destroy deletes, but only in a preview", async () => {
    const listed = async (work: () => Promise<unknown>, { isPreview = true } = {}) => {
      const lines = await answering({}, () => logged(() => runMocked(work, {}, "x", {}, isPreview)));
      return lines.join().includes(`lines of its configuration\n- set ${plan.set[0]}`);
    };
    const [removal, destroy] = [() => checkRemoved(planOf({}), current), () => destroyedRoutersCheck(current, [])()];
    const replacement = () => checkRemoved(planOf({ router: "edge", vlanId: 500 }), current);
    assert.deepEqual([await listed(removal), await listed(destroy), await listed(replacement)], [true, true, false]);
    for (const work of [removal, destroy]) assert.equal(await listed(work, { isPreview: false }), false);
  });

  it("take the consent for one router as none for that of the downstream clusters", async () => {
    const [step] = earlier;
    const state = StoredResources.of([{ ...step, urn: step.urn.replace("x-router", "x-downstream-router") }]);
    lab.router().port = 2222;
    assert.equal((await checkRemoved(planOf(undefined, ["network.router"]), state))[0].kind, "unknown");
    assert.deepEqual(await checkRemoved(planOf(undefined, ["downstream.network.router"]), state), []);
  });

  it("run no script of 1.7 without an answer, unless the router is unreachable and given up", async () => {
    const givenUp = planOf({}, ["network.router"]);
    lab.router().user = "other";
    assert.match((await checkRemoved(givenUp))[0].text, /Permission denied.*updateScript/);
    lab.router().port = 2222;
    assert.match(await destroyedRoutersCheck(earlier, [])(), /No route to host.*no-longer-exists/);
    assert.deepEqual(await checkRemoved(givenUp), []);
  });
});
