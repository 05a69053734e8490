import assert from "node:assert/strict";
import * as fc from "fast-check";
import { decodeReport, encodeReport, type Report } from "../../../src/model/reports.ts";

const reboot = (what: string): Report => ({ kind: "change", change: { what, impact: "reboot" } });

describe("reports of the program", () => {
  it("carry any text, without the engine's color tags", async () => {
    await fc.assert(
      fc.property(fc.string({ unit: "binary-ascii" }), (text) => {
        assert.deepEqual(decodeReport("debug", encodeReport(reboot(text))), reboot(text));
      }),
    );
    assert.doesNotMatch(encodeReport(reboot("<{%reset%}>")), /<\{%/);
  });

  it("are not read from other messages", () => {
    const text = encodeReport(reboot("a"));
    for (const severity of ["info", "info#err", "warning", "error"])
      assert.equal(decodeReport(severity, text), undefined);
    assert.equal(decodeReport("debug", `input:\n${text}`), undefined);
  });

  it("keep their effect when the engine masks secrets", () => {
    const masked = encodeReport(reboot("the password orrery")).replace(/orrery|reboot|kind/g, "[secret]");
    assert.deepEqual(decodeReport("debug", masked), reboot("the password [secret]"));
  });

  it("are unknown if they are damaged", () => {
    assert.deepEqual(decodeReport("debug", encodeReport(reboot("a")).slice(0, -1))?.warning.effects, ["unknown"]);
  });
});
