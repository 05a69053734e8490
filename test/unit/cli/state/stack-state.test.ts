import assert from "node:assert/strict";
import { globSync, readFileSync } from "node:fs";
import { resolve } from "node:path";
import { type DeploymentResource, type ExportedState, resourcesOf } from "../../../../src/cli/state/format.ts";
import { MemoryStack } from "../../../support/memory-state.ts";

const conflict = { message: "another run has changed stack luna; wait for it" };
const resource = (urn: string, modified = "1"): DeploymentResource => ({ urn, type: "a:b:C", id: urn, modified });
const stateOf = (...resources: DeploymentResource[]): ExportedState => ({ deployment: { resources } });
const [known, candidate, foreign] = [resource("known"), resource("candidate"), resource("foreign")];

describe("src/cli/state: changes", () => {
  it("replace only the state that was read", async () => {
    const stack = new MemoryStack(stateOf(known));
    const seen = await stack.state.read();
    await stack.state.replace(seen, stateOf(known, foreign));
    await assert.rejects(stack.state.replace(seen, stateOf()), conflict);
    assert.deepEqual(resourcesOf(stack.stored), [known, foreign]);
  });

  it("wait for a run that has the lock", async () => {
    const stack = Object.assign(new MemoryStack(stateOf(known)), { hasLock: true });
    await assert.rejects(stack.state.replace(stateOf(known), stateOf()), conflict);
    await assert.rejects(
      stack.state.edit(() => stateOf()),
      conflict,
    );
    assert.deepEqual(stack.stored, stateOf(known));
  });

  it("discard only pending operations that the caller has read", async () => {
    const stack = new MemoryStack({ deployment: { pending_operations: [{ resource: known, type: "creating" }] } });
    await assert.rejects(
      stack.state.edit((state) => state),
      conflict,
    );
    await stack.state.replace(await stack.state.read(), stateOf(known));
    assert.deepEqual(stack.stored, stateOf(known));
  });
});

describe("src/cli/state: a search", () => {
  /** @param left resources after the refresh */
  function search(left: DeploymentResource[], failure?: Error) {
    const stack = new MemoryStack(stateOf(known));
    const refresh = async () => {
      assert.deepEqual(stack.stored, stateOf(known, candidate));
      stack.stored = stateOf(...left);
      if (failure) throw failure;
    };
    const options = { state: stateOf(known, candidate), urns: [candidate.urn], refresh, fallback: stateOf(known) };
    return { stack, result: stack.state.search(stateOf(known), options) };
  }

  it("returns what the providers have read", async () => {
    assert.deepEqual(await search([known]).result, stateOf(known));
    const read = [resource("candidate", "2"), { ...known, outputs: { key: "encrypted again" } }];
    assert.deepEqual(await search(read).result, stateOf(...read));
  });

  it("is undone if the refresh fails", async () => {
    const { stack, result } = search([known, candidate], new Error("no route to host"));
    await assert.rejects(result, /no route to host/);
    assert.deepEqual(stack.stored, stateOf(known));
  });

  it("reports the failure of a killed engine, and not its lock", async () => {
    const stack = new MemoryStack(stateOf(known));
    const refresh = async () => {
      stack.hasLock = true;
      throw new Error("killed");
    };
    const options = { state: stateOf(known, candidate), urns: [candidate.urn], refresh, fallback: stateOf(known) };
    await assert.rejects(stack.state.search(stateOf(known), options), /killed/);
  });

  for (const failure of [undefined, new Error("the stack is locked")]) {
    it(`keeps what another run has stored${failure ? ", even if the refresh fails" : ""}`, async () => {
      for (const left of [[known, candidate, foreign], [resource("known", "2"), candidate], [candidate]]) {
        const { stack, result } = search(left, failure);
        await assert.rejects(result, conflict);
        assert.deepEqual(stack.stored, stateOf(...left));
      }
    });
  }
});

describe("knowledge about the state", () => {
  const root = resolve(import.meta.dirname, "../../../..");
  const filesWith = (pattern: RegExp) =>
    globSync("{components,src/!(config|lab|setup)}/**/*.ts", { cwd: root }).filter((file) =>
      // Examples in doc comments show what users write.
      pattern.test(readFileSync(resolve(root, file), "utf8").replace(/^ *\* .*/gm, "")),
    );

  it("has one place for each subject", () => {
    // The first only uses a temporary backend, and never one of the user.
    assert.deepEqual(filesWith(/"stack", "(import|export)"/).sort(), [
      "src/cli/backend/any-salt.ts",
      "src/cli/engine/engine.ts",
    ]);
    assert.deepEqual(filesWith(/\b__inputs\b/), ["src/addons/delivery/stored-inputs.ts"]);
    assert.deepEqual(filesWith(/\b__(meta|internal|pulumi_\w+)\b/), ["src/cli/state/private-fields.ts"]);
    assert.deepEqual(filesWith(/"(pulumi|orrery|proxmoxve|talos|command|kubernetes):[\w./-]+:[A-Z]\w+"/), [
      "src/model/resource-types.ts",
    ]);
    assert.deepEqual(filesWith(/unwrapRpcSecret|specialSecretSig|4dabf181/), ["src/model/secret-marks.ts"]);
    assert.deepEqual(filesWith(/urn:pulumi:|split\("::"\)/), ["src/model/urn.ts"]);
  });
});
