import assert from "node:assert/strict";
import { importForeign, sharedWith } from "../../../../support/foreign.ts";

/** Imports a cluster of the older form whose key for etcd has moved to its document. */
function importWith(name: string) {
  const keys = [{ name, secret: Buffer.alloc(32, "k").toString("base64") }];
  const resources = [{ providers: [{ secretbox: { keys } }, { identity: {} }], resources: ["secrets"] }];
  const patches = [
    { cluster: { secretboxEncryptionSecret: { $patch: "delete" } } },
    { apiVersion: "v1alpha1", kind: "KubeEtcdEncryptionConfig", config: { resources } },
  ];
  const nodes = [{ name: "one", address: "192.168.7.11/24", patches }];
  return importForeign(
    { endpoint: "https://192.168.7.11:6443", format: "v1.13", nodes },
    sharedWith({ talos: "v1.14.1" }),
  );
}

describe("the import of the encryption of etcd", () => {
  it("accepts the document that means the same as the older key", async () => {
    const { error, changes, secrets } = await importWith("key2");
    assert.deepEqual([error?.message, changes, secrets.size], [undefined, [], 0]);
  });

  it("refuses another name of the key, without which no Secret could be read", async () => {
    await assert.rejects(importWith("own"), /KubeEtcdEncryptionConfig differs from the one that Talos generates/);
  });
});
