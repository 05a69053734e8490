import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import { runMocked } from "../support/mocks.ts";

describe("a preview with mocks", () => {
  const preview = (program: () => unknown) => runMocked(program, {}, "shared", {}, true);

  it("ends with its program, even if that fails", async () => {
    assert.equal((await preview(pulumi.runtime.isDryRun)).result, true);
    assert.equal(pulumi.runtime.isDryRun(), false);
    await assert.rejects(preview(assert.fail));
    assert.equal(pulumi.runtime.isDryRun(), false);
  });
});
