import assert from "node:assert/strict";
import { driftText } from "../../../src/cli/drift/drift-text.ts";

describe("the text of drift", () => {
  it("does not call the end of support a security fault", () => {
    const found = { drift: [], failures: [], knownFaults: ["a: Talos 1.11 is no longer supported"] };
    assert.equal(
      driftText(found as never, false),
      "Vulnerabilities and end of support:\n  a: Talos 1.11 is no longer supported\n\nno drift\n",
    );
  });
});
