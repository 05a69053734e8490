import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import { secretValue } from "../../../../src/lab/protocol/properties.ts";
import { types } from "../../../../src/model/resource-types.ts";
import { withPlainInputs } from "../../../../src/operations/hooks/plain-inputs.ts";

/** Returns what a hook receives for a secret input. */
async function received(type: string, value: unknown): Promise<unknown> {
  let found: unknown;
  const hook = withPlainInputs(({ newInputs }) => {
    found = newInputs?.input;
  });
  await hook({ urn: "", id: "", name: "", type, newInputs: { input: pulumi.secret(value) } });
  return found;
}

describe("secret inputs of a hook", () => {
  it("are plain for a Kubernetes resource, even inside another secret", async () => {
    assert.deepEqual(await received(types.helmRelease, secretValue({ password: "a" })), { password: "a" });
  });

  it("do not block a preview that lacks a part of them", async () => {
    assert.ok(pulumi.Output.isInstance(await received(types.helmRelease, { password: pulumi.unknown })));
  });

  it("stay hidden for other resources, whose hooks print them", async () => {
    assert.ok(pulumi.Output.isInstance(await received(types.vm, "a")));
  });
});
