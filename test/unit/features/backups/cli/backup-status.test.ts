import assert from "node:assert/strict";
import { backupStatus } from "../../../../../src/features/backups/cli/backup-status.ts";
import { readJobAccount } from "../../../../../src/features/backups/operations/kept-snapshots.ts";
import { Store } from "../../../../../src/operations/snapshots/store.ts";

describe("the status of snapshots in a folder that two sites use", () => {
  const nowMs = Date.parse("2026-05-04T12:00:00Z");
  const ago = (hours: number): string => new Date(nowMs - hours * 3_600_000).toISOString();
  const account = (hours: number) => async () =>
    JSON.stringify({ metadata: { uid: "own", creationTimestamp: ago(hours) } });

  /** @param writers hours since the last job, by account */
  async function problemOf(writers: Record<string, number>, kubectl = account(100)): Promise<string | undefined> {
    const access = { endpoint: "https://s3.example.net", region: "a", bucket: "backups", prefix: "etcd/luna" };
    const store = new Store({ ...access, maxAgeHours: 4 });
    const objects = [
      { key: "etcd/luna/luna-2026-05-04T11:00:00Z.snap.age", time: ago(1) },
      ...Object.entries(writers).map(([uid, hours]) => ({ key: `etcd/luna/writers/${uid}`, time: ago(hours) })),
    ];
    store.bucket.list = async (prefix) => objects.filter(({ key }) => key.startsWith(prefix));
    return (await backupStatus(store, nowMs, () => readJobAccount(kubectl, "default"))).problem;
  }

  it("has a problem if only the other site's job still runs", async () => {
    for (const writers of [{ own: 5, other: 1 }, { other: 1 }])
      assert.match(await problemOf(writers), /are from another cluster with the same name/);
    assert.match(await problemOf({ other: 1 }, account(5)), /another cluster/);
    assert.match(await problemOf({ other: 1 }, async () => ""), /another cluster/);
  });

  it("has none while the cluster's own job runs", async () => {
    for (const writers of [{ own: 1 }, { own: 4, other: 1 }, { own: 1, other: 9 }])
      assert.equal(await problemOf(writers), undefined);
  });

  it("has none before the first job of a restored cluster, or for jobs that record no writer", async () => {
    assert.equal(await problemOf({ earlier: 1 }, account(0.5)), undefined);
    assert.equal(await problemOf({ earlier: 9 }, () => assert.fail("no request is needed")), undefined);
  });

  it("has a problem if the account cannot be read", async () => {
    assert.match(await problemOf({ other: 1 }, () => Promise.reject(new Error("no answer"))), /no answer/);
  });
});
