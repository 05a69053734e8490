import assert from "node:assert/strict";
import { decryptedState } from "../../../../src/cli/state/export-cache.ts";

describe("decrypted states", () => {
  let exports = 0;
  const read = (key, encrypted, stack = "a") =>
    decryptedState({ stack, key }, encrypted, async () => JSON.stringify({ version: ++exports }));

  it("are decrypted once, and each reader gets its own copy", async () => {
    const first = await read("key", { version: 3 });
    await read("key", { version: 4 }, "b");
    const second = await read("key", { version: 3 });
    assert.deepEqual(second, first);
    assert.notEqual(second, first);
  });

  it("are decrypted again after a change of the state or the key, and always in other backends", async () => {
    assert.notDeepEqual(await read("key", { version: 3 }), await read("key", { version: 4 }));
    assert.notDeepEqual(await read("key", { version: 3 }), await read("wrong", { version: 3 }));
    assert.notDeepEqual(await read("key", undefined), await read("key", undefined));
  });
});
