import assert from "node:assert/strict";
import { runtime } from "@pulumi/pulumi";
import { describe, it } from "mocha";
import { SiteMocks } from "orrery";
import main from "../index.ts";

describe("luna", () => {
  it("has its control planes on three hosts, and Cilium", async () => {
    const mocks = new SiteMocks();
    await runtime.setMocks(mocks, "orrery", "luna");
    await main();

    const controlPlanes = mocks.ofType("VmLegacy").filter(({ name }) => name.startsWith("lunacp"));
    assert.equal(new Set(controlPlanes.map(({ inputs }) => inputs.nodeName)).size, 3);
    assert.ok(mocks.ofType("Release").some(({ inputs }) => inputs.name === "cilium"));
  }).timeout(60_000);
});
