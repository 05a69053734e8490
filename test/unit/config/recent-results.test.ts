import assert from "node:assert/strict";
import { withRecentResults } from "../../../src/config/recent-results.ts";

describe("a parser with recent results", () => {
  it("keeps the result of a text in use, and forgets the others", () => {
    const parse = withRecentResults((text) => ({ text }));
    const [used, unused] = [parse("used"), parse("unused")];
    for (let index = 0; index < 50; index += 1) {
      assert.deepEqual(parse(`${index}`), { text: `${index}` });
      assert.equal(parse("used"), used);
    }
    assert.notEqual(parse("unused"), unused);
  });
});
