import assert from "node:assert/strict";
import { drilledText, withoutBackup } from "../../../../../src/features/backups/cli/drill-data.ts";

describe("the drill of an item without a backup", () => {
  const lastSyncTime = "2025-01-01T00:00:00Z";
  const empty = { result: "Successful", logs: "== Directory is empty skipping backup ===" };
  const drill = async ({ kind = "volume", last = empty, ageHours = 49, hasSource = true }) => {
    const item = { kind, namespace: "shop", name: "files" };
    const kubectl = async () =>
      hasSource ? JSON.stringify({ status: { lastSyncTime, latestMoverStatus: last } }) : "";
    const nowMs = Date.parse(lastSyncTime) + ageHours * 3_600_000;
    return drilledText({ ...item, ...(await withoutBackup("luna", item, { kubectl, maxAgeHours: 49 }, nowMs)) });
  };

  it("skips a volume that a recent backup job has found empty", async () => {
    assert.equal(
      await drill({}),
      `volume shop/files: not tested: it was empty at ${lastSyncTime}, and empty volumes get no backup`,
    );
  });

  for (const [reason, given] of Object.entries({
    "that job is too old": { ageHours: 49.1 },
    "that job has failed": { last: { ...empty, result: "Failed" } },
    "the saved snapshot is gone": { last: { ...empty, logs: "snapshot 1a2b saved" } },
    "the volume has no schedule": { hasSource: false },
    "it is a database with the name of an empty volume": { kind: "database" },
  }))
    it(`fails if ${reason}`, () => assert.rejects(drill(given), /it has no backup; run `npx orrery backup luna`/));
});
