import assert from "node:assert/strict";
import { breaksOf } from "../../../../src/addons/versions/limits.ts";
import sveltos from "../../../../src/catalogue/sveltos.ts";

describe("Sveltos from 1.19 on", () => {
  const chart = { repository: "https://charts.example.net", name: "zitadel", version: "9.34.1" };
  const breaks = (version: string, delivery: "sveltos" | "direct"): boolean =>
    breaksOf(sveltos, version, [{ name: "zitadel", chart, delivery, values: {}, objects: [], warnings: [] }]).length >
    0;

  it("only breaks a cluster in which it delivers such a chart", () => {
    assert.deepEqual(
      [breaks("1.19.1", "sveltos"), breaks("1.18.4", "sveltos"), breaks("1.19.1", "direct")],
      [true, false, false],
    );
  });
});
