import assert from "node:assert/strict";
import openbao from "../../../../../src/catalogue/openbao/openbao.ts";
import { openbaoSetUpWarnings } from "../../../../../src/program/guards/addons/openbao-set-up.ts";
import { stateWithObjects } from "../../../../support/stored-state.ts";

describe("an edit of OpenBAO's selfSetUp", () => {
  const objectsOf = (clusters: string[], domain = "a.example") =>
    openbao.objectsBefore({ name: "sol", domain }, { selfSetUp: { clusters } });
  const warning = (objectsBefore: object[], stored = objectsOf(["sol", "luna"])) =>
    openbaoSetUpWarnings([{ objectsBefore }], { resources: stateWithObjects(stored) }).join();

  it("lists the roles to create, delete and change", () => {
    assert.match(
      warning(objectsOf(["sol", "terra"])),
      /admin: create [^;]* cluster-terra; delete [^;]* cluster-luna\./,
    );
    assert.match(warning(objectsOf(["sol", "luna"], "b.example")), /=b.example,sol on pki\/roles\/cluster-sol;/);
  });

  it("has no warning for another order, a first deployment or a removal", () => {
    assert.deepEqual([warning(objectsOf(["luna", "sol"])), warning(objectsOf(["sol"]), []), warning([])], ["", "", ""]);
  });
});
