import assert from "node:assert/strict";
import { takeBackups } from "../../../../src/features/backups/cli/recover/new-keys/verify.ts";
import { changedObjects } from "../../../../src/features/backups/operations/data/changed-objects.ts";
import { latestOf } from "../../../../src/features/backups/operations/data/folders.ts";
import { holdIfDue, holdIfLost } from "../../../../src/features/backups/operations/data/hold-step.ts";
import { isRestored } from "../../../../src/features/backups/operations/data/presence.ts";
import { secretMethod as method } from "../../../../src/features/backups/operations/data/secret.ts";
import type { BackupItem } from "../../../../src/features/backups/operations/data/types.ts";
import { serveHttp } from "../../../../src/lab/loopback.ts";
import { openVolumeRig } from "./volume-rig.ts";

describe("backups of Secrets", () => {
  const metadata = { name: "token", namespace: "default" };
  const item: BackupItem = { kind: "secret", ...metadata };
  let rig: Awaited<ReturnType<typeof openVolumeRig>>;

  const live = () => rig.api.get("v1", "Secret", metadata.name, metadata.namespace);
  const lose = () => rig.api.delete("v1", "Secret", metadata.name, metadata.namespace);
  const generate = async (token: string) => {
    lose();
    const { data } = rig.api.create({ apiVersion: "v1", kind: "Secret", metadata, stringData: { token } });
    await method.protect(item, rig.context);
    return data;
  };

  beforeEach(async () => {
    rig = await openVolumeRig();
  });
  afterEach(() => rig.close());

  it("keep their times in a copy of the bucket, also without the record that earlier releases lack", async () => {
    await generate("first");
    const points = await method.list(item, rig.context);
    for (const { key } of rig.files.list()) rig.files.write(key, rig.files.read(key) ?? "", new Date("2100-01-01"));
    assert.deepEqual(await method.list(item, rig.context), points);
    rig.files.delete(`${points[0]?.folder}/saved-at.txt`);
    const [old] = await method.list(item, rig.context);
    assert.equal(Date.parse(old?.time ?? ""), Date.parse(String(live()?.metadata.creationTimestamp)));
  });

  it("are reported as outdated from a change of the values until the next backup", async () => {
    const changed = () => changedObjects(item, rig.context);
    const set = (token: string) =>
      rig.context.kubectl(
        "patch",
        "secret",
        "token",
        "--namespace",
        "default",
        "--type",
        "merge",
        "--patch",
        JSON.stringify({ data: { token: btoa(token) } }),
      );
    assert.deepEqual(await changed(), []);
    rig.api.create({ apiVersion: "v1", kind: "Secret", metadata, stringData: { token: "first" } });
    assert.deepEqual(await changed(), ["values of the Secret default/token"]);
    await method.backUp(item, rig.context);
    assert.deepEqual(await changed(), []);
    await set("second");
    assert.deepEqual(await changed(), ["values of the Secret default/token"]);
    await method.backUp(item, rig.context);
    assert.deepEqual(await changed(), []);
  });

  it("continue after a new Secret with the same values, and are not hidden by one with others", async () => {
    const data = await generate("first");
    await generate("first");
    assert.deepEqual(rig.warnings, []);
    await generate("second");
    assert.match(rig.warnings.join(), /secret default\/token was created again without its data/);
    await method.rollBack(item, latestOf(await method.list(item, rig.context)) ?? assert.fail(), rig.context);
    assert.deepEqual(live()?.data, data);
  });

  it("count as restored in a Secret that was created again with their values, and in no other", async () => {
    const isAccepted = async (token?: string) => {
      if (token) {
        lose();
        rig.api.create({ apiVersion: "v1", kind: "Secret", metadata, stringData: { token } });
      }
      await method.acceptExisting?.(item, rig.context);
      return isRestored(item, rig.context.kubectl);
    };
    const data = await generate("first");
    assert.deepEqual([await isAccepted(), await isAccepted("other"), await isAccepted("first")], [false, false, true]);
    assert.deepEqual(live()?.data, data);
  });

  it("of charts must be known before Git delivers anything to a cluster that was destroyed", async () => {
    const volume: BackupItem = { ...item, kind: "volume" };
    const next = { clusterUid: "new", items: [volume] };
    const refusing = await serveHttp(async (_, response) => void response.writeHead(403).end());
    const context = { ...rig.context, access: { ...rig.context.access, endpoint: refusing.url } };
    try {
      await assert.rejects(holdIfDue(volume, next, { items: [] }, context, true), /cannot list/);
      await holdIfDue(volume, next, { items: [] }, context, false);
      await holdIfDue(volume, next, { clusterUid: "new", items: [] }, context, true);
    } finally {
      await refusing.close();
    }
  });

  it("that the user has not asked for only need the bucket in a rebuilt cluster", async () => {
    const optional: BackupItem = { ...item, isOptional: true };
    const refusing = await serveHttp(async (_, response) => void response.writeHead(403).end());
    const context = { ...rig.context, access: { ...rig.context.access, endpoint: refusing.url } };
    try {
      assert.equal(await holdIfLost(optional, { items: [] }, context), false);
      await assert.rejects(holdIfLost(optional, { items: [optional] }, context), /cannot list/);
      await assert.rejects(holdIfLost(item, { items: [] }, context), /cannot list/);
      await generate("first");
      assert.equal(await method.protect(optional, context), true);
      assert.match(rig.warnings.join(), /secret default\/token has no new backup: cannot list.* backup luna/);
      await assert.rejects(method.protect(item, context), /cannot list/);
      await assert.rejects(method.backUp(optional, context), /cannot list/);
    } finally {
      await refusing.close();
    }
  });

  it("stop new keys if the recovery would bring back other values, unless the user discards them", async () => {
    const take = (...discarded: string[]) => takeBackups([item], [], discarded, rig.context);
    await generate("first");
    assert.deepEqual(await take(), { saved: [item], failures: [] });
    await generate("second");
    assert.match((await take()).failures[0]?.text ?? "", /was created again without its data/);
    assert.deepEqual(await take("default/token"), { saved: [], failures: [] });
    await method.protect({ ...item, startEmpty: true }, rig.context);
    assert.deepEqual(await take(), { saved: [item], failures: [] });
  });

  it("are taken before new keys, even if the user discards an item of that name", async () => {
    rig.api.create({ apiVersion: "v1", kind: "Secret", metadata });
    await takeBackups([item], [], ["values of the Secret default/token"], rig.context);
    assert.equal((await method.list(item, rig.context)).length, 1);
  });

  it("of a destroyed cluster stop a listed Secret, but not one that its add-on generates", async () => {
    await generate("first");
    lose();
    const context = { ...rig.context, password: "other" };
    await assert.rejects(method.recover(item, context), /from a cluster with other secrets/);
    assert.equal(await method.holdIfLost({ ...item, addon: "cert-manager" }, context), false);
  });
});
