import assert from "node:assert/strict";
import { generateIdentity, identityToRecipient } from "age-encryption";
import { siteBackup } from "../../../../../../src/config/backup.ts";
import type { ClusterConfig } from "../../../../../../src/config/cluster.ts";
import { type RecoveryFile, seal, unseal } from "../../../../../../src/features/backups/cli/recovery-file/archive.ts";
import { withGivenKey } from "../../../../../../src/features/backups/cli/recovery-file/destination.ts";
import { latestFile, RecoveryStore } from "../../../../../../src/features/backups/cli/recovery-file/store.ts";
import {
  conflictOf,
  type Version,
  type Versions,
} from "../../../../../../src/features/backups/cli/recovery-file/versions.ts";
import { type Bucket, BucketError } from "../../../../../../src/operations/snapshots/bucket.ts";
import { Store } from "../../../../../../src/operations/snapshots/store.ts";
import { ownBackupSettings } from "../../../../../support/backup-settings.ts";

const at = (timeMs: number, origin = "first"): Version => ({
  origin,
  timeMs,
  serial: 2,
  digest: `${origin} ${timeMs}`,
});
/** A copy from before the last deployment, which Pulumi has written at this time. */
const copyAt = (timeMs: number): Version => ({ ...at(timeMs), serial: 1 });

describe("the archive of a recovery file", () => {
  async function reopen(stack: string): Promise<RecoveryFile> {
    const key = await generateIdentity();
    const stacks = { [stack]: { state: { deployment: { resources: [] } }, stackFile: "config: {} # ü" } };
    const file = {
      project: "a",
      site: "a",
      isLab: false,
      backend: "",
      time: new Date().toISOString(),
      passphrase: "",
      stacks,
    };
    return unseal("x", await seal(file, await identityToRecipient(key)), [key]);
  }

  it("keeps the longest name of a stack, and an empty passphrase", async () => {
    const { stacks, passphrase } = await reopen("a".repeat(100));
    assert.deepEqual([stacks["a".repeat(100)]?.stackFile, passphrase], ["config: {} # ü", ""]);
  });

  it("is refused if the name of a stack is a path or an option", async () => {
    for (const name of ["../a", "..", "/a", "a/b", "--force"]) {
      await assert.rejects(reopen(name), {
        message: "cannot open the recovery file x: its content is not that of a recovery file",
      });
    }
  });
});

describe("the recovery files in a bucket", () => {
  const objects = new Map<string, Buffer>();
  let unreadable = "";
  const bucket: Pick<Bucket, "list" | "read" | "write" | "delete" | "locationOf"> = {
    list: async () => [...objects.keys()].map((key) => ({ key, time: "", bytes: 1 })),
    read: async (key) =>
      key === `recovery/site/${unreadable}.json`
        ? Promise.reject(new BucketError("InternalError", 500))
        : objects.get(key),
    write: async (key, content) => void objects.set(key, Buffer.from(content)),
    delete: async (key) => void objects.delete(key),
    locationOf: (key) => key,
  };
  const store = new RecoveryStore(bucket as Bucket, "site");
  beforeEach(() => {
    objects.clear();
    unreadable = "";
  });

  /** Saves the result of a command. All earlier files count as old. */
  async function save(before: Versions, stacks: Versions, keepDays = -1): Promise<string | undefined> {
    const files = await store.list();
    const summary = { stacks, publicKey: "key", conflict: await store.conflictOrDoubt(files, before) };
    await store.add(files, Buffer.from("x"), summary);
    await store.expire(files, summary, { keepDays, keepAtLeast: 2 });
    return summary.conflict?.reason;
  }
  const times = async () =>
    Promise.all((await store.list()).map(async (file) => (await store.summaryOf(file))?.stacks.luna?.timeMs));

  it("keep young files, a minimum number, and those of a destroyed cluster", async () => {
    for (const time of [1, 2, 3, 4]) await save({ luna: at(time - 1) }, { luna: at(time) }, 14);
    assert.deepEqual(await times(), [1, 2, 3, 4]);
    await save({ luna: at(4) }, { luna: at(5) });
    await save({ luna: at(5) }, { luna: { timeMs: 6, digest: "" } });
    for (const time of [7, 8, 9, 10]) await save({ luna: at(time - 1, "second") }, { luna: at(time, "second") });
    assert.deepEqual(await times(), [3, 4, 5, 6, 8, 9, 10]);
  });

  const secondAt = (timeMs: number) => at(timeMs, "second");
  for (const [before, otherAt, conflict] of [
    [{}, secondAt, "the backend has no state of stack luna"],
    [{ luna: copyAt(4) }, copyAt, "the state of stack luna comes from an older one than the saved state"],
    [{ luna: secondAt(6) }, secondAt, "the state of stack luna is from another deployment"],
  ] as const) {
    it(`are neither hidden nor expired if ${conflict}`, async () => {
      await save({}, { luna: at(5) });
      const [good] = await store.list();
      assert.equal(await save(before, { luna: otherAt(7) }), conflict);
      for (const time of [8, 9, 10]) await save({ luna: otherAt(time - 1) }, { luna: otherAt(time) });
      assert.deepEqual(latestFile(await store.list()), good);
      assert.equal(await save({ luna: at(5) }, { luna: at(11) }), undefined, "the right state continues");
    });
  }

  it("are not hidden by a stale state after the right machine has saved another file", async () => {
    await save({}, { luna: at(5) });
    assert.ok(await save({ luna: copyAt(4) }, { luna: copyAt(7) }));
    assert.equal(await save({ luna: at(5) }, { luna: at(5) }), undefined);
    assert.ok(await save({ luna: copyAt(7) }, { luna: copyAt(8) }));
  });

  it("are saved while a summary is unreadable, which does not let a stale state through", async () => {
    await save({}, { luna: at(5) });
    const stale = await save({ luna: copyAt(4) }, { luna: copyAt(7) });
    unreadable = latestFile(await store.list())?.name ?? "";
    assert.equal(
      await save({ luna: copyAt(7) }, { luna: copyAt(8) }),
      "their states cannot be compared: InternalError",
    );
    unreadable = "";
    assert.deepEqual(await times(), [5, 7, 8]);
    assert.equal(await save({ luna: copyAt(8) }, { luna: copyAt(9) }), stale);
    assert.equal(await save({ luna: at(5) }, { luna: at(10) }), undefined);
    unreadable = (await store.list()).at(-2)?.name ?? "";
    assert.equal(await save({ luna: at(10) }, { luna: at(11) }), undefined);
  });

  it("do not expire the files of another site with the same name, or those of the user", async () => {
    objects.set("recovery/site/2020-audit.tar.age", Buffer.from("x"));
    for (const time of [1, 2, 3]) await save({ luna: at(time - 1, "other") }, { luna: at(time, "other") });
    // As with `--accept-states`.
    await store.add(await store.list(), Buffer.from("x"), { stacks: { luna: at(4) }, publicKey: "key" });
    for (const time of [5, 6, 7, 8]) await save({ luna: at(time - 1) }, { luna: at(time) });
    assert.deepEqual(await times(), [1, 2, 3, 6, 7, 8]);
    assert.ok(objects.has("recovery/site/2020-audit.tar.age"));
  });

  for (const [name, own, isStale] of [
    ["a state with a lower serial, although it was written later", copyAt(6), true],
    ["a state from before the first serial", { ...at(6), serial: 0 }, true],
    ["the rest of a destroy, which has deleted the serial", { ...at(6), serial: undefined }, false],
    ["an earlier state with the same serial", at(4), true],
    ["the saved state", at(5), false],
    ["an edit with the same time", { ...at(5), digest: "edited" }, false],
    ["a later state", at(6), false],
    ["a state with a higher serial, from a machine whose clock is behind", { ...at(4), serial: 3 }, false],
    ["another deployment", at(4, "second"), false],
    ["an empty state", { timeMs: 0, digest: "" }, false],
  ] as const) {
    it(`${isStale ? "stop" : "allow"} \`up\` with ${name}`, () => {
      assert.equal(conflictOf({ luna: at(5) }, { luna: own })?.staleStack, isStale ? "luna" : undefined);
    });
  }

  it("continue once a missing state is back", async () => {
    await save({}, { shared: at(1), luna: at(2) });
    assert.ok(await save({ luna: at(2) }, { luna: at(3) }));
    assert.equal(await save({ shared: at(1), luna: at(3) }, { shared: at(4), luna: at(3) }), undefined);
  });

  it("accept a plain destroy, and a file that another command has saved during this one", () => {
    assert.equal(conflictOf({ luna: at(5) }, { luna: { timeMs: 6, digest: "" } }), undefined);
    assert.equal(conflictOf({ luna: at(5) }, { luna: at(3) }, { luna: 4 }), undefined);
  });
});

describe("a given secret of the site's access key", () => {
  const site = siteBackup.parse({ ...ownBackupSettings, accessKeyId: "site" });
  const keyFor = (deployed: string, addons?: object): string | undefined => {
    const store = new Store({ ...site, accessKeyId: deployed, secretAccessKey: "stored", prefix: "a", maxAgeHours: 3 });
    return withGivenKey(store, site, addons && ({ addons } as ClusterConfig))?.access.secretAccessKey;
  };
  before(() => Object.assign(process.env, { ORRERY_BACKUP_SECRET_KEY: "given" }));
  after(() => delete process.env.ORRERY_BACKUP_SECRET_KEY);

  it("replaces a revoked key of the site, but never reaches a cluster with its own key", () => {
    assert.equal(keyFor("revoked", {}), "given");
    assert.equal(keyFor("luna", { "talos-backup": { settings: { accessKeyId: "luna" } } }), "stored");
    assert.equal(keyFor("luna"), "stored");
  });
});
