import assert from "node:assert/strict";
import { chooseUpgrade } from "../../../real/spare-host/versions.ts";

describe("the versions from which the test on a spare host upgrades", () => {
  const choose = (talos: string, listed: string) =>
    chooseUpgrade({ talos, kubernetes: "1.36.8" } as never, {
      talos: async () => listed.split(" "),
      kubernetes: async () => ["1.35.12", "1.36.8"],
    });

  for (const [what, talos, listed, expected] of [
    ["the previous patch", "v1.14.2", "v1.14.0 v1.14.1 v1.14.2 v1.14.3", "v1.14.1"],
    ["no patch that the factory hides", "v1.14.2", "v1.14.0 v1.14.2", "v1.14.0"],
    ["the highest number, in any order", "v1.14.11", "v1.14.10 v1.14.11 v1.14.9", "v1.14.10"],
  ]) {
    it(`takes ${what}`, async () => {
      assert.deepEqual(await choose(talos, listed), {
        from: { talos: expected, kubernetes: "1.36.8" },
        to: { talos, kubernetes: "1.36.8" },
      });
    });
  }

  it("takes neither another minor version nor a pre-release", async () => {
    await assert.rejects(choose("v1.14.1", "v1.13.12 v1.14.0-rc.1 v1.14.1"), /have no earlier patches/);
  });

  it("refuses a target that the factory hides", async () => {
    await assert.rejects(choose("v1.14.1", "v1.14.0 v1.14.2"), /the Image Factory does not list Talos v1.14.1$/);
  });
});
