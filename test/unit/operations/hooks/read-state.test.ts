import assert from "node:assert/strict";
import { secretValue } from "../../../../src/lab/protocol/properties.ts";
import type { StoredResources } from "../../../../src/model/stored-resources.ts";
import { readState } from "../../../../src/operations/hooks/read-state.ts";
import { runMocked } from "../../../support/mocks.ts";
import { stateOf } from "../../../support/stored-state.ts";

const outputs = { "urn:pulumi:x": { type: "talos:machine/secrets:Secrets", outputs: {} } };
const torn = "failed to load checkpoint: EOF";

/** Returns the state or the error, after the engine has answered with the given errors. */
async function readAfter(errors: string[]): Promise<StoredResources | string> {
  const { result } = await runMocked(() => readState("luna").catch(String), {}, "luna", {
    "pulumi:pulumi:readStackResourceOutputs": () => {
      const details = errors.shift();
      if (details) throw Object.assign(new Error(), { details });
      return { outputs };
    },
  });
  return result;
}

describe("readState", () => {
  it("reads again while the engine writes the checkpoint", async () => {
    assert.deepEqual([...(await readAfter([torn, torn]))], [...stateOf(outputs)]);
  });

  it("unwraps secrets inside other secrets", async () => {
    const stateWith = (mark: (value: unknown) => unknown) => ({
      "urn:pulumi:x": { type: "x", outputs: { __inputs: mark({ values: mark({ users: [mark("password")] }) }) } },
    });
    const { result } = await runMocked(() => readState("luna"), {}, "luna", {
      "pulumi:pulumi:readStackResourceOutputs": () => ({ outputs: stateWith(secretValue) }),
    });
    assert.deepEqual([...result], [...stateOf(stateWith((value) => value))]);
  });

  it("names the version to install if the engine no longer has the function", async () => {
    assert.match(String(await readAfter(["unrecognized function name: 'x'"])), /CLI is not supported.*version 3\./);
  });

  it("reports a checkpoint that stays unreadable, and other errors immediately", async () => {
    assert.match(String(await readAfter(Array(5).fill(torn))), /failed to load checkpoint: EOF/);
    assert.match(String(await readAfter(["access denied"])), /access denied/);
  });
});
