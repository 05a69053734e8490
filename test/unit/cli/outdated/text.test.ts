import assert from "node:assert/strict";
import { outdatedText } from "../../../../src/cli/outdated/text.ts";

function row(name, status, running = "1.0.0", cluster = "luna") {
  return { cluster, release: "stable", name, status, running, wanted: "1.0.0", fits: "1.0.0", known: true };
}

describe("the text of `outdated`", () => {
  it("lists every version but those that are current and deployed, and counts all", () => {
    const versions = [
      row("talos", "current"),
      row("kubernetes", "outdated"),
      row("cilium", "held"),
      row("coredns", "unknown"),
      row("reloader", "current", "0.9.0"),
      row("spegel", "current", null),
      row("talos", "current", "1.0", "sol"),
    ];
    const text = outdatedText({ ok: false, versions, skipped: [] });
    assert.deepEqual(text.match(/(?<=^│ )\w+/gm), ["name", "kubernetes", "cilium", "coredns", "reloader"]);
    assert.match(text, /^sol \(release stable\): all versions are current$/m);
    assert.match(text, /^4 current, 1 outdated, 1 held, 1 unknown$/m);
  });
});
