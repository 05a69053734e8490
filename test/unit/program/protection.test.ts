import assert from "node:assert/strict";
// biome-ignore lint/correctness/noUnresolvedImports: missing from the type declarations
import { withLocalStorage } from "@pulumi/pulumi/runtime/state.js";
import { types } from "../../../src/model/resource-types.ts";
import { startRecord } from "../../../src/operations/hooks/preview-record.ts";
import { Protection } from "../../../src/program/cluster/protection.ts";
import { logged } from "../../support/logged.ts";
import { stateOf } from "../../support/stored-state.ts";

describe("the protection of a cluster", () => {
  const protection = (options: object, { inSettings = false } = {}) =>
    new Protection("sol", inSettings, { mode: { kind: "up" }, caller: {}, ...options });
  const refusal = (places: string) =>
    `sol is protected and was not destroyed; to destroy it, set \`protect: false\` in ${places} first`;

  for (const [situation, options, inSettings, places] of [
    ["nothing sets it", {}, false, undefined],
    ["Cluster has other options", { own: {} }, false, undefined],
    ["the stack file sets it", {}, true, "Pulumi.sol.yaml"],
    ["the arguments of Cluster set it", { own: { cluster: {} } }, true, "the arguments of Cluster"],
    ["Cluster has the option", { own: { protect: true } }, false, "the options of Cluster"],
    ["both set it", { own: { protect: true } }, true, "the options of Cluster and in Pulumi.sol.yaml"],
    ["it runs in the lab", { caller: { unprotected: true } }, true, undefined],
  ] as const) {
    it(`${places ? "refuses" : "allows"} a destroy if ${situation}`, () => {
      const { isProtected, problem } = protection(options, { inSettings });
      assert.deepEqual([isProtected, problem], places ? [true, refusal(places)] : [false, undefined]);
    });
  }

  it("ends a destroy at a component with the option, and leaves other runs to the deletion guard", () => {
    const message = refusal("the options of Network");
    assert.throws(() => protection({ mode: { kind: "destroy" } }).addComponent("Network"), { message });
    const ofUp = protection({});
    ofUp.addComponent("Network");
    assert.equal(ofUp.problem, message);
  });

  it("warns once if the lab destroys a protected cluster", async () => {
    const lab = { mode: { kind: "destroy" }, caller: { unprotected: true } };
    const warning = (place: string) => [
      `warning: the lab ignores \`protect\` in ${place}; on real hosts, it refuses this destroy`,
    ];
    const inFile = (options: object) => protection(options, { inSettings: true });
    assert.deepEqual(await logged(() => inFile(lab).addComponent("Network")), warning("Pulumi.sol.yaml"));
    assert.deepEqual(await logged(() => protection(lab).addComponent("Network")), warning("the options of Network"));
    assert.deepEqual(await logged(() => inFile(lab)), warning("Pulumi.sol.yaml"));
    const quiet = () => [
      protection(lab),
      inFile({ mode: { kind: "destroy" } }),
      inFile({ caller: { unprotected: true } }),
    ];
    assert.deepEqual(await logged(quiet), []);
  });

  for (const [situation, protect, guard, isOutdated] of [
    ["the option is new", true, {}, true],
    ["the option was removed", false, { protectedByComponent: true }, true],
    ["the option is recorded", true, { protectedByComponent: true }, false],
    ["the stack is new, and has no option", false, undefined, false],
  ] as const) {
    it(`${isOutdated ? "needs" : "needs no"} \`up\` for its record if ${situation}`, () =>
      withLocalStorage(async () => {
        const { reports } = startRecord();
        const state = stateOf({
          vm: { type: types.vm, outputs: {} },
          ...(guard && { guard: { type: types.deletionGuard, outputs: guard } }),
        });
        protection({ own: { protect } }).recordAfter(state);
        assert.deepEqual(reports, isOutdated ? [{ report: { kind: "outdated-records" } }] : []);
      }));
  }

  it("records the option of a component for the commands that do not run the program", () => {
    const state = stateOf({ guard: { type: types.deletionGuard, outputs: {} } });
    const [ofNetwork, recorded] = [protection({}), { protectedByComponent: true }];
    ofNetwork.addComponent("Network");
    const all = [ofNetwork, protection({ own: { protect: true } }), protection({}, { inSettings: true })];
    assert.deepEqual(
      all.map((each) => each.recordAfter(state)),
      [recorded, recorded, {}],
    );
  });
});
