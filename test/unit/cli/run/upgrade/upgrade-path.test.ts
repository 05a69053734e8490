import assert from "node:assert/strict";
import { upgradePath } from "../../../../../src/cli/run/upgrade/upgrade-path.ts";

describe("upgradePath", () => {
  type Versions = [talos: string, kubernetes: string, cilium: string];
  const cases: [what: string, from: Versions, path: Versions[]][] = [
    [
      "goes through every minor version of Talos and Kubernetes",
      ["v1.11.5", "1.31.4", "1.18.4"],
      [
        ["v1.12.12", "1.32.13", "1.18.4"],
        ["v1.13.9", "1.33.13", "1.18.4"],
        ["v1.13.9", "1.34.13", "1.19.5"],
        ["v1.13.9", "1.35.2", "1.19.5"],
      ],
    ],
    ["takes one step to the next minor versions", ["v1.12.0", "1.34.1", "1.18.4"], [["v1.13.9", "1.35.2", "1.19.5"]]],
    [
      "goes through every minor version of Cilium",
      ["v1.13.9", "1.34.1", "1.16.4"],
      [
        ["v1.13.9", "1.35.2", "1.17.18"],
        ["v1.13.9", "1.35.2", "1.18.17"],
        ["v1.13.9", "1.35.2", "1.19.5"],
      ],
    ],
    ["takes one step to other patches", ["v1.13.0", "1.35.9", "1.19.5"], [["v1.13.9", "1.35.2", "1.19.5"]]],
  ];
  const versions = ([talos, kubernetes, cilium]: Versions) => ({ talos, kubernetes, cilium });
  const to = versions(["v1.13.9", "1.35.2", "1.19.5"]);
  for (const [what, from, path] of cases) {
    it(what, () => assert.deepEqual(upgradePath(versions(from), to), path.map(versions)));
  }

  it("does not go back", () => {
    assert.throws(() => upgradePath(versions(["v1.14.1", "1.36.8", "1.19.5"]), to), {
      message: "no upgrade leads from Talos v1.14.1 with Kubernetes 1.36.8 to Talos v1.13.9 with Kubernetes 1.35.2",
    });
  });
});
