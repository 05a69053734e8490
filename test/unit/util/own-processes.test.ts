import assert from "node:assert/strict";
import { processesIn } from "../../../src/util/own-processes.ts";

describe("the processes that ps lists", () => {
  it("have a start time for each form of their age", () => {
    const list = "      00:07 /a/pulumi-resource-kubernetes 127.0.0.1:50\n   01:02:03 -zsh\n 2-00:00:01 sleep 10:00\n";
    assert.deepEqual(processesIn(list, 200_000_000), [
      { startMs: 199_993_000, text: "/a/pulumi-resource-kubernetes 127.0.0.1:50" },
      { startMs: 196_277_000, text: "-zsh" },
      { startMs: 27_199_000, text: "sleep 10:00" },
    ]);
  });
});
