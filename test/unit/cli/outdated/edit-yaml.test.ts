import assert from "node:assert/strict";
import { editedYaml } from "../../../../src/cli/outdated/edit-yaml.ts";

describe("editedYaml", () => {
  const cases: [title: string, before: string, paths: string, after: string | undefined][] = [
    ["keeps comments and quotes", "# 1.0.0\na:   '1.0.0'  # 1.0.0\n", "a", "# 1.0.0\na:   '2.0.0'  # 1.0.0\n"],
    [
      "adds keys after a comment",
      "a:\n    b: x # b\n\n# c\nc: y",
      "a.d.e",
      "a:\n    b: x # b\n    d:\n      e: 2.0.0\n\n# c\nc: y",
    ],
    ["adds a key after a list", "a:\n  b:\n  - x: y\nc: y", "a.d", "a:\n  b:\n  - x: y\n  d: 2.0.0\nc: y"],
    ["keeps CRLF and the byte order mark", "\ufeffa:\r\n  b: x\r\n", "a.c", "\ufeffa:\r\n  b: x\r\n  c: 2.0.0\r\n"],
    ["needs no last line break", "a:\n  b: x", "a.c", "a:\n  b: x\n  c: 2.0.0"],
    ["keeps the flow style", "a: { b: x, }\nc: {}", "a.d.e c.f", "a: { b: x, d: { e: 2.0.0 }, }\nc: { f: 2.0.0 }"],
    ["keeps an alias that changes too", "a: &v 1.0.0\nb: *v", "b a", "a: &v 2.0.0\nb: *v"],
    ["keeps the value of another alias", "a: &v 1.0.0\nb: *v # b", "a", "a: &v 2.0.0\nb: 1.0.0 # b"],
    [
      "keeps the anchor of an edited alias",
      "a: &v { x: 1.0.0 }\nb: *v",
      "b.x",
      "a: &v { x: 1.0.0 }\nb: { <<: *v, x: 2.0.0 }",
    ],
    [
      "keeps the values of an object that merges the edited one",
      "a: &v\n  x: 1.0.0\nb:\n  <<: *v\n",
      "a.x a.c.d",
      "a: &v\n  x: 2.0.0\n  c:\n    d: 2.0.0\nb:\n  <<: *v\n  x: 1.0.0\n  c: {}\n",
    ],
    [
      "copies a merged object",
      "a: &v { c: { d: x } }\nb: { <<: *v }",
      "b.c.e",
      "a: &v { c: { d: x } }\nb: { <<: *v, c: { d: x, e: 2.0.0 } }",
    ],
    ["refuses to give a new key to another object", "a: &v { x: y }\nb: { <<: *v }", "a.z", undefined],
  ];
  for (const [title, before, paths, after] of cases) {
    const edits = paths.split(" ").map((path) => ({ path: path.split("."), value: "2.0.0" }));
    it(title, () => assert.equal(editedYaml(before, edits), after));
  }
});
