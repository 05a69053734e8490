import assert from "node:assert/strict";
import { once } from "node:events";
import { mkdtempSync, readdirSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileStream } from "../../../../machines/tools/file-stream.js";

describe("a stream to a file", () => {
  it("creates a private file immediately, so that none appears after the clean-up of a failure", async () => {
    const folder = mkdtempSync(join(tmpdir(), "orrery-test-"));
    const file = join(folder, "snapshot");
    const stream = fileStream(file).destroy();
    assert.equal(statSync(file).mode & 0o777, 0o600);
    rmSync(file);
    await once(stream, "close");
    assert.deepEqual(readdirSync(folder), []);
    rmSync(folder, { recursive: true });
  });
});
