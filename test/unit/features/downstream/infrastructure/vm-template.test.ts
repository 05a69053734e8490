import assert from "node:assert/strict";
import { waitUntilListed } from "../../../../../src/features/downstream/infrastructure/vm-template.ts";

describe("a new VM template", () => {
  it("is awaited until its host has reported it as a template", async () => {
    const other = { vmid: 100, template: 1 };
    const replies = [{ status: "unknown" }, { template: 0 }, { template: 1 }];
    await waitUntilListed({ call: async <T>() => [other, { vmid: 101, ...replies.shift() }] as T }, 101);
    assert.deepEqual(replies, []);
  });
});
