import assert from "node:assert/strict";
import { mock } from "node:test";
import { Lexer } from "yaml";
import { parseStackFile, parseStackYaml, withIndentedQuotes } from "../../../src/config/stack-yaml.ts";
import { parseDocuments } from "../../../src/config/yaml-documents.ts";
import { readDocuments, readYaml } from "../../../src/config/yaml-text.ts";

describe("the parser for the user's YAML", () => {
  const keys = (count) => Array.from({ length: count }, (_, index) => `k${index}: 1\n`).join("");

  it("only counts the entries of an object that are past the limit", () => {
    const { documents, omitted } = parseDocuments(keys(1000), { depth: 64, entries: 10 });
    const kept = documents[0].contents.items.length;
    assert.ok(kept > 10 && kept < 20, String(kept));
    assert.deepEqual([...omitted], [[0, 1000 - kept]]);
  });

  it("keeps all entries at the limit, with comments around them", () => {
    const text = `# a\n${keys(2000).replaceAll("\n", " # b\n\n  # c\n# d\n")}# e\n`;
    assert.equal(Object.keys(readYaml(text).content).length, 2000);
  });

  it("accepts 64 levels, and stops soon after them", () => {
    const nested = (levels) => `${"[".repeat(levels)}a${"]".repeat(levels)}`;
    assert.deepEqual(readYaml(nested(64)).problems, []);
    assert.equal(readYaml(nested(65)).problems[0].message, "is nested too deeply");
    assert.ok(parseDocuments(nested(10_000), { depth: 64 }).stopped.offset < 70);
  });

  for (const [name, text, count] of [
    ["tokens", "[a, b]", 7],
    ["aliases", "- &a |\n  *text\n- '*'\n- *a\n- *a\n", 2],
  ]) {
    it(`stops after the last allowed of the ${name}`, () => {
      assert.equal(parseDocuments(text, { depth: 64, [name]: count }).stopped, undefined);
      const { documents, stopped } = parseDocuments(text, { depth: 64, [name]: count - 1 });
      assert.deepEqual([documents, stopped.offset], [[], text.search(/\]|\*a\n$/)]);
    });
  }

  it("limits the depth of patches and manifests, but not their entries", () => {
    assert.equal(readDocuments("[".repeat(1e6)).invalid.message, "is nested too deeply");
    assert.equal(readDocuments(keys(3000)).documents[0].contents.items.length, 3000);
  });

  it("limits the aliases of patches and manifests", () => {
    const { invalid } = readDocuments(`- &a b\n${"- *a\n".repeat(10_001)}`);
    assert.deepEqual([invalid.message, invalid.allowed], ["the file has too many aliases", "at most 10000"]);
  });

  it("parses a stack file once for all readers, which cannot change it for each other", () => {
    const text = "config: { a: 1 }\n";
    const [document] = parseStackFile(text).documents;
    readYaml(text, (copy) => copy.setIn(["config", "a"], 2));
    parseStackYaml(text).config.a = 3;
    assert.deepEqual(readYaml(text).content, { config: { a: 1 } });
    document.setIn(["config", "a"], 4);
    assert.deepEqual([readYaml(text).content.config.a, parseStackYaml(text).config.a], [4, 4]);
    document.setIn(["config", "a"], 1);
  });

  for (const [what, text, line] of [
    ["too many entries", `a:\n  ${keys(2001).replaceAll("\n", "\n  ")}`, 2],
    ["a duplicate key", "a: 1\nb: 1\na: 2", 3],
    ["a second document", "a: 1\n---\nb: 1", 2],
    ["a syntax error", "a: 1\nb: @c", 2],
  ]) {
    it(`gives other readers no content of a file with ${what}`, () => {
      assert.throws(() => parseStackYaml(text), { message: `invalid YAML in line ${line}` });
    });
  }
});

describe("quotes in the first column", () => {
  afterEach(() => mock.restoreAll());

  for (const [name, text, expected = text] of [
    ["are indented if they end a text", "a: 'x\n\n'\nb:\n  c: 'y\n\n'\n", "a: 'x\n\n     '\nb:\n  c: 'y\n\n       '\n"],
    ["are indented after CRLF", "a: 'x\r\n\r\n'\r\n", "a: 'x\r\n\r\n     '\r\n"],
    ["stay if they start a key", "a: 'x'\n\n'b': it's # it's\n\n'c': y\n\n'd': 1\n"],
    ["stay after a block of text", "a: |\n  'x\n\n'b': 'y\n\n'\n", "a: |\n  'x\n\n'b': 'y\n\n       '\n"],
  ])
    it(name, () => assert.equal(withIndentedQuotes(text), expected));

  it("are found in one scan of the file, however many there are", () => {
    const { mock: lex } = mock.method(Lexer.prototype, "lex");
    for (const line of ["'k': 1\n\n", "k: 'v\n\n'\n", "''\n\n"]) {
      const text = `a: 1\n\n${line.repeat(200)}`;
      lex.resetCalls();
      withIndentedQuotes(text);
      assert.ok(lex.calls.reduce((sum, call) => sum + call.arguments[0].length, 0) < 2 * text.length, line);
    }
  });
});
