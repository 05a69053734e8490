import assert from "node:assert/strict";
import { mock } from "node:test";
import { Parser, parseAllDocuments } from "yaml";
import { uniqueByPath } from "../../../src/config/problems.ts";
import { parseAll } from "../../../src/config/unique-keys.ts";
import { parseYaml } from "../../../src/config/yaml-errors.ts";
import { removeDoubleEntries } from "../../../src/talos/config/patches/patch-lists.ts";
import { patchProblems } from "../../../src/talos/config/patches/patch-problems.ts";
import { parseConfiguration } from "../../../src/talos/config/talos-yaml.ts";
import { refusalsIn } from "../../../src/talos/config/talosctl-errors.ts";

describe("large input", () => {
  afterEach(() => mock.restoreAll());
  const count = 300;
  const indexes = Array.from({ length: count }, (_, index) => index);

  /** Creates objects that count how often one of their properties is read. */
  function counting(key: string) {
    const counter = {
      reads: 0,
      create: (value: string) => {
        const get = () => {
          counter.reads += 1;
          return value;
        };
        return Object.defineProperty({}, key, { enumerable: true, get });
      },
    };
    return counter;
  }

  it("has the same duplicate keys as for the library, which does not compare the keys itself", () => {
    const texts = [
      "a: 1\nb: 2\na: 3\n",
      "a: { b: 1, 'b': 2 }\n---\n- c: 1\n  c: 2\n",
      "1.3: a\n1.30: b\n'1.3': c\n",
      "a: { b: 1 }\nc: { b: 1 }\n",
      "a: &a { b: 1 }\nc: { <<: *a, <<: *a, b: 2 }\n",
      "a: 1\na: 2\nb: @c\n",
    ];
    const errorsIn = (documents) => documents.map(({ errors }) => errors.map((e) => [e.code, e.linePos[0]]));
    for (const text of texts) {
      assert.deepEqual(errorsIn(parseAll(text, { merge: true })), errorsIn(parseAllDocuments(text, { merge: true })));
    }
    const [document] = parseConfiguration("a: 1\na: 2\n");
    assert.deepEqual([document.options.uniqueKeys, document.errors[0].code], [false, "DUPLICATE_KEY"]);
    assert.throws(() => parseYaml("a: 1\na: 2\n"), { message: "invalid YAML in line 2" });
  });

  it("loses the duplicates of a list without a comparison of all pairs", () => {
    const names = counting("name");
    const modules = [...indexes, ...indexes].map((index) => names.create(`m${index}`));
    const content = { machine: { kernel: { modules } } };
    removeDoubleEntries([{ path: "machine.patches[0]", content }]);
    assert.equal(content.machine.kernel.modules.length, count);
    assert.ok(names.reads < 20 * count, String(names.reads));
  });

  it("keeps the first problem of each path without a comparison of all pairs", () => {
    const paths = counting("path");
    const problems = [...indexes, ...indexes].map((index) => paths.create(`k${index}`));
    const unique = uniqueByPath(problems);
    assert.ok(paths.reads <= 4 * count, String(paths.reads));
    assert.ok(unique.length === count && unique.every((problem, index) => problem === problems[index]));
  });

  it("is parsed once to locate all errors of talosctl", () => {
    const { mock: parse } = mock.method(Parser.prototype, "parse");
    const text = `env:\n${indexes.map((index) => `  k${index}: [a]\n`).join("")}`;
    const stderr = indexes.map((index) => `  line ${index + 2}: cannot unmarshal !!seq into string\n`).join("");
    assert.deepEqual(
      refusalsIn(stderr, text).map(({ path }) => path),
      indexes.map((index) => `env.k${index}`),
    );
    assert.equal(parse.callCount(), 1);
  });

  it("only gets the first problems of a patch, and their number", () => {
    const env = Object.fromEntries(indexes.map((index) => [`k${index}`, "{{ name }}"]));
    const problems = patchProblems("machine.patches", [{ machine: { env } }]);
    assert.deepEqual(problems.slice(100), [
      { path: "machine.patches[0]", message: "has 300 problems; only the first 100 are shown" },
    ]);
  });
});
