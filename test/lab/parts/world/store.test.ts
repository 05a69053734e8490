import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as wait } from "node:timers/promises";
import { openStore } from "../../../../src/lab/world/store.ts";

describe("world on disk", () => {
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "orrery-store-"));
  });
  afterEach(() => rmSync(folder, { recursive: true, force: true }));

  it("keeps the state between runs", () => {
    const first = openStore(folder);
    first.state.nowMs = 42;
    first.changed();
    first.close();
    const second = openStore(folder);
    assert.equal(second.state.nowMs, 42);
    second.close();
  });

  it("is saved automatically after the last change, readable only by the owner", async () => {
    const store = openStore(folder);
    store.state.nowMs = 7;
    store.changed();
    await wait(350);
    const file = join(folder, "world.json");
    assert.equal(JSON.parse(readFileSync(file, "utf8")).nowMs, 7);
    assert.equal(statSync(file).mode & 0o777, 0o600);
    store.close();
  });

  it("is saved even if it changes constantly", async () => {
    const store = openStore(folder);
    for (let step = 0; step < 14; step += 1) {
      store.state.nowMs = step + 1;
      store.changed();
      await wait(100);
    }
    assert.ok(JSON.parse(readFileSync(join(folder, "world.json"), "utf8")).nowMs > 0);
    store.close();
  });

  it("can only be opened once", () => {
    const store = openStore(folder);
    assert.throws(() => openStore(folder), /is open in this process; close it, or use another folder/);
    store.close();
    assert.equal(existsSync(join(folder, "world.lock")), false);
  });

  it("reports the process that uses it", () => {
    writeFileSync(join(folder, "world.lock"), String(process.ppid));
    assert.throws(() => openStore(folder), new RegExp(`is open in process ${process.ppid};`));
  });

  it("takes over the lock of an ended process", () => {
    const gone = spawnSync(process.execPath, ["-e", ""]).pid;
    writeFileSync(join(folder, "world.lock"), String(gone));
    openStore(folder).close();
  });

  it("rejects an invalid state, and releases the folder", () => {
    writeFileSync(join(folder, "world.json"), "{");
    assert.throws(() => openStore(folder), /is not a state file of the lab; delete it to start with an empty lab/);
    writeFileSync(join(folder, "world.json"), '{"version": 9}');
    assert.throws(() => openStore(folder), /has version 9, but this lab requires version 1/);
    assert.equal(existsSync(join(folder, "world.lock")), false);
  });

  it("keeps the time if a user deletes the world", () => {
    const first = openStore(folder);
    first.state.nowMs = 5000;
    first.close();
    rmSync(join(folder, "world.json"));
    const second = openStore(folder);
    second.close();
    assert.equal(second.state.nowMs, 5000);
  });
});
