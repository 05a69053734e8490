import assert from "node:assert/strict";
import { removedApis } from "../../../../src/operations/upgrade/removed-apis.ts";

describe("removedApis", () => {
  const metric = (group: string, removed: string, value = 1) =>
    `apiserver_requested_deprecated_apis{group="${group}",removed_release="${removed}",resource="things",subresource="",version="v1beta1"} ${value}`;

  it("lists APIs that clients use and the new version has removed", () => {
    const lines = [
      "# TYPE apiserver_requested_deprecated_apis gauge",
      metric("b.io", "1.32"),
      metric("", "1.25"),
      // Deprecated, but not removed yet or without a known release.
      metric("c.io", "1.33"),
      metric("d.io", ""),
      "apiserver_request_total 1",
    ];
    assert.deepEqual(removedApis(lines.join("\n"), "1.32.10"), ["things in b.io/v1beta1", "things in v1beta1"]);
    assert.deepEqual(removedApis("", "1.32.10"), []);
  });
});
