import assert from "node:assert/strict";
import ts from "typescript";
import { rolloutSetting } from "../../../src/config/rollout.ts";
import { describeSetting } from "../../../src/model/answers.ts";
import { sourcesWithHints } from "../../support/hinted-commands.ts";

/** A dotted key with a value, such as `rollout.soak: 1h`. A path before a message is followed by prose instead. */
const dottedSetting =
  /(?<![\w./-])[a-z…][\w…-]*(?:\.[\w…-]+)+: (?:true\b|false\b|\d|[[{]|[\w…-]+`)|\b(?:set|with) [a-z…][\w…-]*(?:\.[\w…-]+)+: /;

/** Returns the text of a literal, with `…` for each computed part. */
function textOf(node: ts.Node): string {
  if (ts.isStringLiteralLike(node)) return node.text;
  if (!ts.isTemplateExpression(node)) return "";
  return [node.head, ...node.templateSpans.map(({ literal }) => literal)].map(({ text }) => text).join("…");
}

describe("settings in hints", () => {
  it("are a line that can be pasted, and its place", () => {
    assert.equal(describeSetting("rollout.requireReady", false), "`requireReady: false` under `rollout`");
    assert.equal(rolloutSetting("storageChecks: false"), "`storageChecks: false` under `rollout`");
    assert.equal(describeSetting("overrides.wk01.host", "no"), '`host: "no"` under `overrides.wk01`');
  });

  it("never have a dotted key, which a stack file refuses", () => {
    const found: string[] = [];
    for (const source of sourcesWithHints()) {
      const visit = (node: ts.Node): void => {
        const [setting] = dottedSetting.exec(textOf(node)) ?? [];
        if (setting) found.push(`${source.fileName}: ${setting}`);
        ts.forEachChild(node, visit);
      };
      visit(source);
    }
    // This one reports what Orrery sets in a chart's values.
    assert.deepEqual(found, ["src/model/defaults/changes.ts: bpf.masquerade: false"]);
  });
});
