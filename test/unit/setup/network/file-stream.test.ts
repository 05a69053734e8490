import assert from "node:assert/strict";
import { once } from "node:events";
import { mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { decrypt } from "../../../../src/operations/snapshots/snapshot-file.ts";
import { fileStream } from "../../../../src/setup/network/file-stream.ts";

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

  it("leaves no reader of a snapshot behind if the file cannot be created", async () => {
    const folder = mkdtempSync(join(tmpdir(), "orrery-test-"));
    const file = join(folder, "snapshot");
    writeFileSync(file, "not encrypted");
    const keys = { password: async () => "", identities: () => [] };
    const work = decrypt("snapshot", file, join(folder, "missing/target"), keys);
    await assert.rejects(
      work.finally(() => rmSync(folder, { recursive: true })),
      { code: "ENOENT" },
    );
    // A reader would now fail to open its file, and Mocha would report the uncaught error.
    await sleep(100);
  });
});
