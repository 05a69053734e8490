import assert from "node:assert/strict";
import { whileAnswering } from "../../../src/util/idle-timeout.ts";
import { run } from "../../../src/util/run-tool.ts";

describe("the time limit of a preview", () => {
  it("gives up and terminates the programs if none succeeds", async () => {
    let hanging: Promise<unknown> = Promise.resolve();
    const work = async () => {
      hanging = run("sleep", ["30"]);
      await run("false", []);
      return hanging;
    };
    assert.equal(await whileAnswering(work, { first: 0.2, later: 60 }), undefined);
    await assert.rejects(hanging, /aborted/);
  });

  it("waits for slow programs once one has succeeded", async () => {
    const work = async () => {
      await run("true", []);
      return (await run("sleep", ["2.2"])).code;
    };
    assert.equal(await whileAnswering(work, { first: 2, later: 60 }), 0);
  });
});
