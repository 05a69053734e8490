import assert from "node:assert/strict";
import { TestSite } from "../support/site.ts";

describe("add-ons with volumes in a namespace of the stack file", () => {
  const site = TestSite.onBareMetal();
  after(() => site.remove());
  const settings = { settings: { host: "s3.example.net", servers: 1 } };
  const up = async (addons: object, allowDataLoss: string[] = []) => {
    site.edit("home", (config) => {
      const metal = [{ role: "controlplane", suffix: 11, installDisk: "/dev/sda" }];
      const openebs = { settings: { defaultClass: true } };
      Object.assign(config, { metal, allowDataLoss, addons: { openebs, ...addons } });
    });
    const { stacks } = await site.run("up home", undefined, { previewFirst: false });
    return JSON.stringify(stacks.flatMap(({ failure }) => failure?.causes ?? []));
  };
  const claims = () =>
    Object.values(site.world().parts.kubernetes?.clusters ?? {})
      .flatMap(({ objects }) => Object.keys(objects))
      .flatMap((key) => /^PersistentVolumeClaim\.\/(.+)/.exec(key)?.[1] ?? []);
  const minio = { ...settings, namespace: "storage" };
  const seaweedfs = { namespace: "storage" };

  it("keep them when the namespace changes or an add-on is removed, until the stack file allows the loss", async () => {
    assert.equal(await up({ minio, seaweedfs }), "[]");
    const before = claims();
    assert.match(before.toSorted().join(), /^storage\/\S+,storage\/\S+$/);

    const moved = await up({ minio: settings, seaweedfs: true });
    assert.match(moved, /addons.minio.namespace: cannot change while.*addons.seaweedfs.namespace: cannot change while/);
    assert.match(await up({ seaweedfs }), /cannot delete add-on minio: .* storage\//);
    assert.deepEqual(claims(), before);
    assert.match(await up({}, ["minio"]), /cannot delete add-on seaweedfs: .* storage\//);
    assert.match(claims().join(), /storage\/\S*seaweedfs/);

    assert.equal(await up({}, ["minio", "seaweedfs"]), "[]");
    assert.deepEqual(claims(), []);
  });
});
