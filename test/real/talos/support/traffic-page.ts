import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { parseAllDocuments } from "yaml";

/** Returns the YAML documents of the first example in docs/traffic.md that contains a text, for `luna` and the application `store`. */
export function exampleWith<T = object>(text: string): T[] {
  const page = readFileSync(new URL("../../../../docs/traffic.md", import.meta.url), "utf8");
  const example = page.match(/(?<=```yaml\n)[^`]+/g)?.find((block) => block.includes(text));
  assert.ok(example, `no example contains ${text}`);
  const forLuna = example.replaceAll("sol.", "luna.").replaceAll("10.101.", "10.102.").replaceAll("shop", "store");
  return parseAllDocuments(forLuna).map((document) => document.toJS());
}
