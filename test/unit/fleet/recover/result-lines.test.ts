import assert from "node:assert/strict";
import { resultLines } from "../../../../fleet/recover/outcome.ts";

describe("the result of recover", () => {
  it("names a restored item once, and keeps the other warnings", () => {
    const time = "2026-05-04T13:30:00.000Z";
    const warnings = [`volume shop/files was restored from its backup of ${time}`, "etcd is almost full"];
    const luna = { cluster: "luna", action: "rebuild", restored: [{ item: "volume shop/files", time }], warnings };
    assert.deepEqual(resultLines({ ok: true, states: [], clusters: [luna] }).slice(1), [
      "luna: recovered",
      `  restored volume shop/files from its backup of ${time}`,
      "  warning: etcd is almost full",
    ]);
  });
});
