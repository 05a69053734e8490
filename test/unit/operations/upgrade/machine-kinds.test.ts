import assert from "node:assert/strict";
import { readKinds, withFirstAlone } from "../../../../src/operations/upgrade/machine-kinds.ts";

describe("the kinds of machines", () => {
  // The letter is the kind.
  for (const [waves, expected] of [
    ["a1 | a2 a3", "a1 | a2 a3"],
    ["a1 a2 a3", "a1 | a2 a3"],
    ["a1 | a2 b1 b2 c1 | b3 c2", "a1 | b1 | c1 | a2 b2 | b3 c2"],
    ["a1 b1", "a1 | b1"],
  ]) {
    it(`turn the waves ${waves} into ${expected}`, () => {
      const given = waves.split(" | ").map((wave) => wave.split(" "));
      const split = withFirstAlone(given, (name) => name[0]);
      assert.equal(split.map((wave) => wave.join(" ")).join(" | "), expected);
    });
  }

  it("differ in the model, the boot loader and the installer, and if a node does not answer", async () => {
    const usual = { manufacturer: "Dell", productName: "R650", bootedWithUKI: true, installer: "a:v1" };
    const machines = {
      first: usual,
      twin: { ...usual, uuid: "2" },
      maker: { ...usual, manufacturer: "HPE" },
      model: { ...usual, productName: "R750" },
      grub: { ...usual, bootedWithUKI: undefined },
      image: { ...usual, installer: "b:v1" },
      silent: { installer: "a:v1", isSilent: true },
      off: { installer: "a:v1", isSilent: true },
    };
    const call = async ({ name }) => {
      if (machines[name].isSilent) throw new Error("no route to host");
      return { stdout: JSON.stringify({ metadata: { id: "only" }, spec: machines[name] }) };
    };
    const nodes = Object.entries(machines).map(([name, { installer }]) => ({ node: { name }, installer }));
    const kinds = await readKinds(nodes, { call });
    assert.equal(kinds.get("twin"), kinds.get("first"));
    assert.equal(new Set(kinds.values()).size, nodes.length - 1);
  });
});
