import assert from "node:assert/strict";
import { planAddons } from "../../../../../src/addons/plan/addon-plan.ts";
import { leavingPolicyWarnings } from "../../../../../src/program/guards/network/removed-policies.ts";
import { stateWithObjects } from "../../../../support/stored-state.ts";
import { configOf, factsOf } from "../../../addons/facts.ts";

describe("the removal of network-policies", () => {
  const planned = (names: string[]) =>
    planAddons(configOf({ addons: Object.fromEntries(names.map((name) => [name, true])) }), factsOf("sol")).addons;
  function warnings(before: string[], after: string[]) {
    const objects = planned(before).flatMap((addon) => addon.objects);
    return leavingPolicyWarnings(planned(after), { resources: stateWithObjects(objects) });
  }

  it("warns of an add-on that starts under the old policy", () => {
    assert.match(warnings(["network-policies"], ["reloader"]).join(), /can keep reloader from starting/);
  });

  it("has no warning in two steps, or without a deployed policy", () => {
    assert.deepEqual(warnings(["network-policies"], ["network-policies", "reloader"]), []);
    assert.deepEqual(warnings(["network-policies", "reloader"], ["reloader"]), []);
    assert.deepEqual(warnings([], ["reloader"]), []);
  });
});
