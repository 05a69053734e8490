import assert from "node:assert/strict";
import {
  changedLines,
  nextScript,
  planIn,
  storedRouters,
} from "../../../../../src/features/router/resources/router-record.ts";
import { routerScript } from "../../../../../src/features/router/resources/router-script.ts";
import { StoredResources } from "../../../../../src/model/stored-resources.ts";
import { earlierScript, routerConfig, routerState, storedRouter } from "../../../../support/routers.ts";

describe("the record of a router's lines", () => {
  const nat = "nat source rule 900103";
  const plan = {
    own: ["interfaces ethernet eth1 vif 103", nat],
    need: ["protocols bgp system-as '1'"],
    prefer: [],
    notes: [],
    set: ["protocols bgp neighbor a remote-as '1'", `${nat} translation address 'masquerade'`],
  };
  const stepOf = (changes = {}, config = {}) => ({
    name: "x-router",
    config: { ...routerConfig, ...config },
    plan: { ...plan, ...changes },
  });
  const preview = (step, stored) => changedLines(step, stored, nextScript(step, "key", stored));
  const added = "protocols bgp neighbor c remote-as '$1'";

  for (const [version, script] of Object.entries({ "1.7": earlierScript(plan), current: routerScript(plan) })) {
    const stored = storedRouter(script);

    it(`keeps the script while nothing changes: ${version}`, () => {
      assert.equal(nextScript(stepOf(), "key", stored), script);
      assert.equal(nextScript(stepOf(), "key", storedRouter(`# older\n${script}`)), `# older\n${script}`);
    });

    it(`gets the current script whenever the step runs: ${version}`, () => {
      const scripts = [
        nextScript(stepOf(), "other key", stored),
        ...[{ port: 2222 }, { user: "x" }, { hostKey: "x" }].map((each) => nextScript(stepOf({}, each), "key", stored)),
      ];
      for (const each of scripts) assert.equal(each, routerScript({ ...plan, new: [] }));
    });

    it(`previews deleted lines, followed by new ones, and then nothing: ${version}`, () => {
      const step = stepOf({ set: [plan.set[1], added], need: [] });
      assert.deepEqual(preview(step, stored), [`- set ${plan.set[0]}`, `+ set ${added}`]);
      const next = storedRouter(nextScript(step, "key", stored));
      assert.equal(nextScript(step, "key", next), next.script);
      assert.deepEqual(preview(step, next), []);
    });

    it(`deletes a NAT rule for \`false\`, but not without the setting: ${version}`, () => {
      const set = plan.set.slice(0, 1);
      assert.deepEqual(preview(stepOf({ set }), stored), [`- set ${plan.set[1]}`]);
      assert.deepEqual(preview(stepOf({ set, own: plan.own.slice(0, 1) }), stored), []);
    });

    it(`deletes the lines of a path that it no longer owns, unless that is NAT or a service: ${version}`, () => {
      const policy = "policy route-map my-service rule 1";
      const before = storedRouter(
        routerScript({ ...plan, own: [...plan.own, policy], set: [...plan.set, `${policy} action 'permit'`] }),
      );
      assert.deepEqual(preview(stepOf(), before), [`- set ${policy} action 'permit'`]);
    });

    it(`follows the router to another address: ${version}`, () => {
      const script = nextScript(stepOf({ set: plan.set.slice(1) }, { host: "10.0.0.2" }), "key", stored);
      assert.deepEqual(planIn(script).drop, [plan.set[0]]);
    });

    it(`does not apply to another router, and previews the deletions on the old one: ${version}`, () => {
      const step = stepOf({}, { host: "10.0.0.2", hostKey: "other" });
      assert.equal(nextScript(step, "key", stored), routerScript(plan));
      assert.deepEqual(preview(step, stored).slice(0, 2), [`- set ${plan.set[0]}`, `- set ${plan.set[1]}`]);
    });
  }

  it("replaces the script of 1.7 once for `updateScript`", () => {
    const step = stepOf({}, { updateScript: true });
    const script = nextScript(step, "key", storedRouter(earlierScript(plan)));
    assert.equal(planIn(script).deletesPaths, false);
    assert.equal(nextScript(step, "key", storedRouter(script)), script);
  });

  it("is not found in the commands of the user's program", () => {
    const state = routerState(routerScript(plan));
    const [own] = state;
    const others = [
      { ...own, urn: "urn::backup", outputs: { delete: "rm a" } },
      { ...own, urn: "urn::local", type: "command:local:Command" },
    ];
    assert.deepEqual([...storedRouters(StoredResources.of([...others, ...state])).keys()], ["x-router"]);
  });

  it("previews all lines of a new step", () => {
    assert.equal(preview(stepOf(), undefined).length, 3);
  });

  it("has no lines for a script without a plan, which counts as one that deletes whole paths", () => {
    const { set, deletesPaths } = planIn("set a\n");
    assert.deepEqual([set, deletesPaths], [[], true]);
  });

  it("ends where the shell ends the plan", () => {
    assert.deepEqual(planIn("cat <<'PLAN'\nset a\nPLANNED\nset b\nPLAN\nset c\n").set, ["a", "b"]);
  });

  it("keeps a current script for `updateScript`, also if it lists the lines of its last change", () => {
    const script = routerScript({ ...plan, drop: [added], new: plan.set.slice(1) });
    assert.equal(nextScript(stepOf({}, { updateScript: true }), "key", storedRouter(script)), script);
  });
});
