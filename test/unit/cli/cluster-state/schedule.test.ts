import assert from "node:assert/strict";
import { setImmediate as turn } from "node:timers/promises";
import { orderOf, runSteps } from "../../../../src/cli/cluster-state/schedule.ts";

describe("cli/schedule", () => {
  it("deploys shared first, and destroys it last", () => {
    assert.deepEqual(orderOf("up", ["terra", "shared", "luna"]), [["shared"], ["luna", "terra"]]);
    assert.deepEqual(orderOf("up", ["terra", "luna"]), [["luna", "terra"]]);
    assert.deepEqual(orderOf("up", ["shared"]), [["shared"]]);
    assert.deepEqual(orderOf("destroy", ["shared", "sol", "luna"]), [["luna", "sol"], ["shared"]]);
    assert.deepEqual(orderOf("destroy", ["luna"]), [["luna"]]);
  });

  it("limits the number of parallel stacks", async () => {
    let running = 0;
    let most = 0;
    const seen: string[] = [];
    const work = async (stack: string) => {
      running += 1;
      most = Math.max(most, running);
      await turn();
      running -= 1;
      seen.push(stack);
      return true;
    };
    await runSteps([["shared"], ["a", "b", "c", "d", "e"]], 2, work, assert.fail);
    assert.equal(most, 2);
    assert.equal(seen[0], "shared");
    assert.deepEqual([...seen].sort(), ["a", "b", "c", "d", "e", "shared"]);
  });

  it("starts a stack after the one that boots its machines, even if that one has failed", async () => {
    for (const parallel of [1, 3]) {
      const events: string[] = [];
      const work = async (stack: string) => {
        events.push(`${stack} starts`);
        await turn();
        events.push(`${stack} ends`);
        return stack !== "sol";
      };
      const waitsFor = (stack: string) => (stack === "edge" ? ["sol", "unselected"] : []);
      await runSteps([["edge", "luna", "sol"]], parallel, work, assert.fail, waitsFor);
      assert.deepEqual(events.slice(3), ["sol ends", "edge starts", "edge ends"]);
    }
  });

  it("continues the other stacks of a step after a failure, but skips later steps", async () => {
    const done: string[] = [];
    const skipped: [string, string[]][] = [];
    const work = async (stack: string) => {
      done.push(stack);
      return stack !== "b";
    };
    await runSteps([["a", "b", "c"], ["shared"]], 1, work, (stack, because) => skipped.push([stack, because]));
    assert.deepEqual(done, ["a", "b", "c"]);
    assert.deepEqual(skipped, [["shared", ["b"]]]);
  });
});
