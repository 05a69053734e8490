import assert from "node:assert/strict";
import { backupWarning } from "../../../../../src/features/backups/cli/backup-status.ts";
import {
  dataStatus,
  itemText,
  type ListedItems,
  objectStatus,
} from "../../../../../src/features/backups/cli/data-status.ts";
import {
  gapsIn,
  missingText,
  nextEdit,
  optOutGaps,
  undeployedGaps,
} from "../../../../../src/features/backups/cli/uncovered.ts";
import { readCoverage } from "../../../../../src/features/backups/operations/data/coverage.ts";
import type { DataStatus } from "../../../../../src/model/reported-status.ts";
import type { Kubectl } from "../../../../../src/operations/clients/kubectl.ts";

const nowMs = Date.UTC(2026, 0, 31);
const hoursAgo = (hours: number): string => new Date(nowMs - hours * 3_600_000).toISOString();
const named = (name: string, more = {}) => ({
  metadata: { name, namespace: "a", creationTimestamp: hoursAgo(100), ...more },
});
const owned = (name: string, apiVersion: string) => named(name, { ownerReferences: [{ apiVersion, name: "db" }] });
const source = (sourcePVC: string, hours: number, latestMoverStatus = {}) => ({
  ...named("own"),
  spec: { sourcePVC, kopia: {} },
  status: { lastSyncTime: hoursAgo(hours), latestMoverStatus },
});
const texts = ({ items }: DataStatus) => Object.fromEntries(items.map((item) => [item.name, itemText(item)]));
const troubled = ({ items }: DataStatus) => items.flatMap(({ name, problem }) => (problem ? name : []));

function clusterWith(objects: Record<string, object[] | Error>): Kubectl {
  return async (_, type = "") => {
    const items = objects[type.replace(/\..*/, "")] ?? new Error(`the server doesn't have a resource type "${type}"`);
    if (items instanceof Error) throw items;
    return JSON.stringify({ items });
  };
}

describe("the status of a cluster's data", () => {
  it("has a gap while the bucket is only in the stack files", () => {
    const [before, after] = [[{ name: "cilium" }], [{ name: "cilium" }, { name: "talos-backup" }]];
    assert.match(undeployedGaps(after, before).failing.join(), /not set up yet/);
    assert.deepEqual([undeployedGaps(after, after), undeployedGaps(before, before)], [undefined, undefined]);
  });

  it("has a gap until the user confirms that a cluster does not use the bucket", () => {
    const gapsFor = (config: object, hasBucket = true) => optOutGaps(config, hasBucket, "Pulumi.x.yaml");
    const [text] = gapsFor({ backup: false, acceptRisks: { other: true } }).failing;
    assert.match(text, /^`backup: false` in Pulumi.x.yaml turns off its backups/);
    const risk = /acceptRisks\.(\S+)/.exec(text)[1];
    assert.equal(gapsFor({ backup: false, acceptRisks: { [risk]: true } }), undefined);
    assert.ok(gapsFor({ backup: false, acceptRisks: { [risk]: false } }));
    assert.equal(gapsFor({ backup: false }, false), undefined);
    for (const config of [{}, { backup: {} }]) assert.equal(gapsFor(config), undefined);
  });

  it("has the backups that users have set up themselves", async () => {
    const claims = ["plain", "saved", "failing", "empty", "recreated"].map((name) => named(name));
    const backup = (phase: string, hours: number) => ({
      ...named(phase),
      spec: { cluster: { name: "db" } },
      status: { phase, stoppedAt: hoursAgo(hours) },
    });
    const kubectl = clusterWith({
      persistentvolumeclaims: [
        ...claims,
        owned("cache", "volsync.backube/v1alpha1"),
        owned("db-1", "postgresql.cnpg.io/v1"),
      ],
      replicationsources: [
        source("saved", 3),
        source("failing", 72, { result: "Failed" }),
        source("empty", 1, { logs: "== Directory is empty skipping backup ===" }),
        source("recreated", 101),
      ],
      clusters: [named("db"), { ...named("full"), status: { conditions: [{ reason: "ContinuousArchivingFailing" }] } }],
      backups: [backup("completed", 5), backup("failed", 1)],
    });
    const status = await dataStatus(readCoverage(kubectl), undefined, nowMs);
    assert.deepEqual(texts(status), {
      db: "5 hours old",
      "db-1": "5 hours old (part of db)",
      empty: "none (no data)",
      failing: "3 days old",
      full: "none",
      plain: "none",
      recreated: "none",
      saved: "3 hours old",
    });
    assert.deepEqual(troubled(status), ["failing", "full"]);
  });

  it("does not take a failed request for a missing backup", async () => {
    const kubectl = clusterWith({ persistentvolumeclaims: [named("files")], replicationsources: new Error("timeout") });
    assert.deepEqual(texts(await dataStatus(readCoverage(kubectl), undefined, nowMs)), { files: "unknown" });
  });

  it("does not count the snapshots that failed jobs have saved", async () => {
    const names = ["files", "never"];
    const listed: ListedItems = {
      stack: "luna",
      maxAgeHours: 49,
      items: names.map((name) => ({ kind: "volume", namespace: "a", name })),
      pointsOf: async () => [72, 2].map((hours) => ({ folder: "", id: "", time: hoursAgo(hours) })),
    };
    const failed = { result: "Failed" };
    const kubectl = clusterWith({
      persistentvolumeclaims: names.map((name) => named(name)),
      replicationsources: [
        source("files", 72, failed),
        { ...source("never", 0), status: { latestMoverStatus: failed } },
      ],
    });
    const status = await dataStatus(readCoverage(kubectl), listed, nowMs);
    assert.deepEqual([texts(status), troubled(status)], [{ files: "3 days old", never: "unknown" }, names]);
  });

  it("names a lock that fails the jobs, and what deletes it", async () => {
    const kubectl = clusterWith({
      persistentvolumeclaims: [named("files")],
      replicationsources: [source("files", 3, { result: "Failed", logs: "repository is already locked by PID 9" })],
    });
    const { items } = await dataStatus(readCoverage(kubectl), undefined, nowMs);
    assert.match(items[0]?.problem ?? "", /a\/files: .* is locked; .*`backup`/);
  });

  it("reads the items of the setting from the bucket, also without the cluster", async () => {
    const point = (hours: number) => ({ folder: "", id: "", time: hoursAgo(hours) });
    const points = new Map([
      ["openbao", [point(2)]],
      ["old", [point(72)]],
      ["lost", []],
      ["emptied", [point(9), { ...point(1), isUnrelated: true as const }]],
    ]);
    const listed: ListedItems = {
      stack: "luna",
      maxAgeHours: 49,
      items: [...points.keys(), "silent"].map((name) => ({
        kind: name === "openbao" ? name : "volume",
        namespace: "a",
        name,
      })),
      pointsOf: async ({ name }) => points.get(name) ?? Promise.reject(new Error("timeout")),
    };
    const stored = {
      openbao: "2 hours old",
      old: "3 days old",
      lost: "none",
      emptied: "9 hours old",
      silent: "unknown",
    };
    const kubectl = clusterWith({
      persistentvolumeclaims: [named("data-openbao-2"), named("audit-openbao-2"), named("lost")],
      replicationsources: [source("lost", 1)],
    });
    const status = await dataStatus(readCoverage(kubectl), listed, nowMs);
    assert.deepEqual(texts(status), {
      ...stored,
      "data-openbao-2": "2 hours old (part of openbao)",
      "audit-openbao-2": "none",
    });
    assert.deepEqual(troubled(status), ["emptied", "lost", "old", "silent"]);
    const down = await dataStatus(undefined, listed, nowMs);
    assert.deepEqual(
      [texts(down), down.problem],
      [stored, "cannot list the PVCs and databases: Kubernetes does not answer"],
    );
  });
});

describe("the data that no backup covers", () => {
  const volume = (name: string) => ({ kind: "volume" as const, namespace: "a", name });
  const ages = { current: [2], recreated: [2], old: [72], first: [], empty: [] };
  const listed: ListedItems = {
    stack: "luna",
    maxAgeHours: 49,
    items: Object.keys(ages).map(volume),
    pointsOf: async ({ name }) => ages[name].map((hours) => ({ folder: "", id: "", time: hoursAgo(hours) })),
  };
  const scratch = named("scratch");
  const kubectl = clusterWith({
    persistentvolumeclaims: [
      ...[...Object.keys(ages), "plain", "own", "cache-0"].map((name) => named(name)),
      { ...named("unbound"), status: { phase: "Pending" } },
      { metadata: { ...scratch.metadata, ownerReferences: [{ apiVersion: "v1", kind: "Pod", name: "job" }] } },
      owned("db-1", "postgresql.cnpg.io/v1"),
    ],
    replicationsources: [
      source("own", 3),
      source("current", 2),
      source("empty", 1, { logs: "== Directory is empty skipping backup ===" }),
    ],
    clusters: [named("db")],
    backups: [],
  });
  const gapsWith = async (setting, coverage = readCoverage(kubectl)) =>
    gapsIn(await dataStatus(coverage, listed, nowMs), { setting, deployed: listed.items });

  it("has each PVC with data and each database that is neither backed up nor excluded", async () => {
    assert.deepEqual((await gapsWith(undefined))?.missing, ["volume a/cache-0", "database a/db", "volume a/plain"]);
    assert.deepEqual((await gapsWith({ exclude: ["a/cache-*", "a/db", "a/pla", "b/*"] }))?.missing, ["volume a/plain"]);
    assert.equal(await gapsWith(false), undefined);
  });

  it("has listed items without a current backup, even if a pattern matches them", async () => {
    const { failing = [] } = (await gapsWith({ exclude: ["a/*"] })) ?? {};
    assert.deepEqual(
      failing.map((text) => text.split(";")[0]),
      [
        "volume a/first has no backup yet",
        "the last backup of volume a/old is 3 days old",
        "volume a/recreated has no backup since it was recreated",
      ],
    );
  });

  it("does not take a failed request for a cluster without data", async () => {
    const gaps = await gapsWith(undefined, Promise.reject(new Error("timeout")));
    assert.equal(gaps?.failing[0], "cannot list the PVCs and databases: timeout");
  });

  it("does not advise a backup of an empty volume, unless its last job is too old to tell", async () => {
    const statusOf = async (name: string, hours: number) => {
      const replicationsources = [source(name, hours, { logs: "== Directory is empty skipping backup ===" })];
      const coverage = readCoverage(clusterWith({ persistentvolumeclaims: [named(name)], replicationsources }));
      const item = (await dataStatus(coverage, listed, nowMs)).items.find((each) => each.name === name);
      return [item && itemText(item), item?.problem?.replace(/`.*?`/g, "COMMAND")];
    };
    assert.deepEqual(await statusOf("empty", 1), ["none (no data)", undefined]);
    assert.deepEqual(await statusOf("empty", 72), [
      "none (no data)",
      "volume a/empty has no backup yet; COMMAND takes one, or reports why it cannot",
    ]);
    assert.deepEqual(await statusOf("old", 1), [
      "3 days old",
      "volume a/old was empty when its backup job last ran, and its last backup is 3 days old; if it has new files, run COMMAND; if it is still empty, get its files back with COMMAND",
    ]);
  });

  it("has lines to paste that keep the existing entries", () => {
    const setting = { volumes: ["a/current"], exclude: ["b/*"] };
    assert.deepEqual(
      missingText(["database a/db", "volume a/plain"], setting, ["backup"], nextEdit("luna", false)).split("\n"),
      [
        "no backup covers database a/db, volume a/plain",
        "to back up the data, set this under orrery:cluster in the stack file, and run npx orrery up luna:",
        "  backup:",
        "    volumes: [a/current, a/plain]",
        "    databases: [a/db]",
        "for data that you can afford to lose, set instead:",
        "  backup:",
        "    exclude: [b/*, a/plain, a/db]",
      ],
    );
  });
});

describe("the next step of a warning about backups", () => {
  it("pushes if a part of the cluster comes from Git", () => {
    assert.match(missingText(["volume a/b"], {}, ["backup"], nextEdit("luna", true)), /run npx orrery up luna --push:/);
  });

  it("takes the first etcd snapshot, but not if the bucket cannot be read", () => {
    const location = "s3://backups/etcd/sol/downstream/media/";
    assert.match(
      backupWarning({ location, problem: `${location} has no etcd snapshot` }, "sol/media") ?? "",
      /has no etcd snapshot; `npx orrery backup sol\/media` takes one/,
    );
    assert.equal(backupWarning({ location, problem: "access denied" }, "sol/media"), "access denied");
  });
});

describe("the saved objects of a cluster", () => {
  const statusWith = (...answers: (string[] | Error)[]) =>
    objectStatus({
      stack: "luna",
      items: answers,
      changedObjectsOf: async (answer) => (answer instanceof Error ? Promise.reject(answer) : answer),
    });

  it("are a gap if they differ from their backups, or cannot be compared", async () => {
    const status = await statusWith(
      ["values of the Secret shop/app"],
      ["values of the Secret shop/app"],
      new Error("timeout"),
    );
    const { failing } = gapsIn({ items: [], ...status }, { deployed: [] });
    assert.equal(failing.length, 2);
    assert.match(failing[0], /^no backup has the current values of the Secret shop\/app; `.*backup luna` takes one/);
    assert.equal(failing[1], "cannot compare the saved objects with the cluster: timeout");
    assert.deepEqual(await statusWith([], []), {});
  });
});
