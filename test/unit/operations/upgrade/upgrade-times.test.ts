import assert from "node:assert/strict";
import { describeDuration } from "../../../../src/operations/upgrade/upgrade-times.ts";

describe("the estimated duration of an upgrade", () => {
  const last = { talos: 180, kubernetes: 20 };
  const cases: [what: string, times: object, work: [waves: number, nodes: number], expected: string | undefined][] = [
    ["follows from the number of waves and nodes", last, [6, 6], "about 20 minutes, measured on the last upgrade"],
    ["contains only the parts that change", last, [2, 0], "about 6 minutes, measured on the last upgrade"],
    ["is at least a minute", last, [0, 1], "about 1 minute, measured on the last upgrade"],
    [
      "is a lower limit if a part was never measured",
      { talos: 180 },
      [6, 6],
      "more than 18 minutes: an upgrade of Kubernetes was not measured yet",
    ],
    [
      "does not require a measurement of other parts",
      { talos: 180 },
      [1, 0],
      "about 3 minutes, measured on the last upgrade",
    ],
    ["is unknown before the first upgrade", {}, [1, 1], undefined],
    ["is unknown if no node changes", last, [0, 0], undefined],
  ];
  for (const [what, times, [talos, kubernetes], expected] of cases) {
    it(what, () => {
      assert.equal(describeDuration(times, { talos, kubernetes }), expected);
    });
  }
});
