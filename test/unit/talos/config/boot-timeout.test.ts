import assert from "node:assert/strict";
import { stringify } from "yaml";
import { bootTimeoutWarning } from "../../../../src/talos/config/boot-timeout.ts";
import { earlierForms } from "../../../../src/talos/config/earlier-forms.compat.ts";
import { clusterPatches } from "../../../../src/talos/config/patches/patches.ts";
import { generated, planned } from "./planned.ts";

const timeoutsIn = (value: unknown): string[] => JSON.stringify(value).match(/(?<=bootTimeout: )\w+/g) ?? [];
const patches = [{ machine: { time: { bootTimeout: "0s" } } }];

describe("`machine.bootTimeoutSeconds`", () => {
  function outcome(machine: object, { isKept = false, ...form }: { isKept?: boolean; waitsForTime?: boolean }) {
    const plan = planned({ machine }).plan ?? assert.fail();
    const patchesOf = clusterPatches({ ...plan, requirements: [], ...form });
    const texts = plan.facts.nodes.map((node) => patchesOf(isKept ? { ...node, isKept } : node, "i:v1").join(""));
    return [timeoutsIn(texts), bootTimeoutWarning(plan, texts)];
  }

  it("gives the limit to installed and imported nodes, which have a warning until then", () => {
    for (const node of [...earlierForms, { isKept: true }]) {
      assert.deepEqual(outcome({}, node), [
        [],
        "the nodes cannot start after a power failure until an NTP server answers; set machine.bootTimeoutSeconds to 120, which needs no reboot, or to 0 to keep waiting",
      ]);
      assert.deepEqual(outcome({ bootTimeoutSeconds: 120 }, node), [["2m0s"], undefined]);
    }
  });

  it("is not needed for new nodes, removes the limit with 0, and yields to a patch", () => {
    assert.deepEqual(outcome({}, {}), [["2m0s"], undefined]);
    assert.deepEqual(outcome({ bootTimeoutSeconds: 0 }, {}), [[], undefined]);
    assert.deepEqual(outcome({ bootTimeoutSeconds: 120, patches }, {}), [["0s"], undefined]);
  });

  it("still has a warning if a patch deletes the limit, until a later one sets it", () => {
    const withTime = (...times: object[]) => {
      const machine = { bootTimeoutSeconds: 120, patches: times.map((time) => ({ machine: { time } })) };
      const text = stringify(generated({ release: "next", machine }));
      return [
        timeoutsIn(text),
        bootTimeoutWarning(planned({ release: "next", machine }).plan ?? assert.fail(), [text]),
      ];
    };
    assert.deepEqual(withTime({ $patch: "delete" }), [
      [],
      "the nodes cannot start after a power failure until an NTP server answers, because a patch deletes the limit; in a later patch, set machine.time.bootTimeout to 120s, or to 0s to keep waiting",
    ]);
    assert.deepEqual(withTime({ $patch: "delete" }, { bootTimeout: "120s" }), [["2m0s"], undefined]);
  });

  it("is a duration for Talos", () => {
    assert.equal(generated({ release: "next", machine: { bootTimeoutSeconds: 45 } }).machine.time.bootTimeout, "45s");
  });
});
