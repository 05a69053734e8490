import assert from "node:assert/strict";
import { stripVTControlCharacters } from "node:util";
import { forScreen, type Output } from "../../../../src/cli/command-line/screen-text.ts";

const terminal = (columns: number, hasColors = false): Output => ({ isTTY: true, columns, hasColors: () => hasColors });

describe("text in a terminal", () => {
  const refusal = "  refused: node wk01 has the only copy of a volume";

  it("breaks between words, but not in a log", () => {
    assert.equal(forScreen(refusal, terminal(30)), "  refused: node wk01 has the\n    only copy of a volume");
    assert.equal(forScreen(refusal, {}), refusal);
    assert.equal(
      forScreen("  backup      none of the volumes", terminal(26)),
      "  backup      none of the\n              volumes",
    );
  });

  it("counts two columns for a wide character", () => {
    assert.equal(forScreen("in 写真 写真 写真 and more", terminal(13)), "in 写真 写真\n  写真 and\n  more");
  });

  it("keeps commands and rows of tables in one line, at any width", () => {
    const lines = [
      ["  next:  fix the cause, then: ", "npx orrery up x --lab --folder '/my sites, old/a'", " (continues from here)"],
      ["download the images again (", "npx orrery up shared --refresh", "), then retry"],
      ["  warning: first run ", "`any-tool --with some words`", "; then retry"],
      ["  ", "src/lab/bin/kubectl --kubeconfig .orrery/x/kubeconfig get pods -A", ""],
      ["run ", `kubectl patch node a -p '{"a": 1, "b": 2}' && pulumi up -s x`, ", and wait"],
      ["  ", "│ solcp01 │ control plane │ pve01 │", ""],
    ] as const;
    for (const parts of lines) {
      for (let columns = 1; columns < 100; columns += 1) {
        const shown = forScreen(parts.join(""), terminal(columns));
        assert.ok(shown.includes(parts[1]), shown);
        assert.deepEqual(shown.split(/\s+/), parts.join("").split(/\s+/));
      }
    }
  });

  it("colors refusals and deletions, and no harmless change", () => {
    for (const line of [refusal, "  - delete  VM wk01", "  data loss: wk01", "x: 1 to update, 2 to delete"]) {
      const shown = forScreen(line, terminal(80, true));
      assert.ok(shown.includes("\u001b[31m"), line);
      assert.equal(stripVTControlCharacters(shown), line);
    }
    assert.equal(forScreen("  + create  VM wk01", terminal(80, true)), "  + create  VM wk01");
  });
});
