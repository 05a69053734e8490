import assert from "node:assert/strict";
import { isCiliumFirst, revertedUpgrade, upgradeOrder } from "../../../../src/operations/upgrade/upgrade-order.ts";

describe("order of an upgrade", () => {
  const cases: [from: [string, string], to: [string, string], order: string[] | undefined][] = [
    [
      ["v1.12.0", "1.34.1"],
      ["v1.13.9", "1.35.2"],
      ["talos", "kubernetes"],
    ],
    // Talos 1.14 supports Kubernetes 1.32 and newer.
    [
      ["v1.13.9", "1.31.4"],
      ["v1.14.1", "1.32.10"],
      ["kubernetes", "talos"],
    ],
    [["v1.11.5", "1.29.1"], ["v1.12.0", "1.35.0"], undefined],
  ];
  for (const [from, to, order] of cases) {
    it(`from ${from.join(" with ")} to ${to.join(" with ")} is ${order?.join(", ") ?? "unknown"}`, () => {
      const versions = ([talos, kubernetes]: [string, string]) => ({ talos, kubernetes });
      assert.deepEqual(upgradeOrder(versions(from), versions(to)), order);
    });
  }

  it("detects an interrupted upgrade that was reverted, also one of extensions only", () => {
    const versions = { talos: "v1.12.0", kubernetes: "1.34.1" };
    const release = { ...versions, name: "stable", published: { schematic: "old", installer: "", fileIds: {} } };
    const upgradingTo = { ...versions, schematic: "new" };
    assert.equal(revertedUpgrade({ release, upgradingTo }, versions, "old"), upgradingTo);
    assert.equal(revertedUpgrade({ release, upgradingTo }, versions, "new"), undefined, "it continues");
  });

  const networks: [from: [string, string | undefined], to: [string, string], isFirst: boolean][] = [
    [["1.33.4", "1.18.4"], ["1.34.1", "1.19.2"], true],
    [["1.32.4", "1.18.4"], ["1.33.1", "1.19.2"], false],
    [["1.33.4", "1.18.4"], ["1.34.1", "1.18.4"], false],
    // Cilium 1.20 is not tested with Kubernetes 1.32.
    [["1.32.4", "1.17.1"], ["1.33.1", "1.20.1"], false],
    [["1.33.4", undefined], ["1.34.1", "1.19.2"], false],
  ];
  for (const [from, to, isFirst] of networks) {
    it(`${isFirst ? "starts" : "does not start"} with Cilium from ${from.join(" with ")} to ${to.join(" with ")}`, () => {
      const versions = ([kubernetes, cilium]: [string, string | undefined]) => ({
        talos: "v1.12.0",
        kubernetes,
        cilium,
      });
      assert.equal(isCiliumFirst(versions(from), versions(to)), isFirst);
    });
  }
});
