import assert from "node:assert/strict";
import { byHand } from "../support/by-hand.ts";
import { oneNodeSite } from "../support/common-sites.ts";

const objects = [
  { apiVersion: "v1", kind: "Namespace", metadata: { name: "shop" } },
  { apiVersion: "storage.k8s.io/v1", kind: "StorageClass", metadata: { name: "nas" }, provisioner: "nas.example.net" },
  {
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata: { name: "files", namespace: "shop" },
    spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } },
  },
];

describe("objects in manifests", function () {
  this.timeout(900_000);
  const site = oneNodeSite();
  const openebs = { settings: { defaultClass: true } };
  const own = { openebs, shop: { manifests: objects.slice(1) } };
  let first: unknown[];

  /** Deploys the add-ons, and returns the UIDs of the objects. */
  async function deploy(addons: object, command = "up luna"): Promise<unknown[]> {
    site.edit("luna", (config) => Object.assign(config, { addons }));
    await site.succeed(command);
    const uids: unknown[] = [];
    await byHand(site, "luna", async ({ api, settle }) => {
      await settle();
      for (const { apiVersion, kind, metadata } of objects)
        uids.push(api.get(apiVersion, kind, metadata.name, metadata.namespace)?.metadata.uid ?? assert.fail(kind));
    });
    return uids;
  }

  before(async () => {
    first = await deploy(own, "up");
  });
  after(() => site.remove());

  it("survive the move to an add-on of the catalogue", async () => {
    assert.deepEqual(await deploy({ openebs: { ...openebs, manifests: objects } }), first);
  });

  it("survive the move to an own add-on", async () => {
    assert.deepEqual(await deploy(own), first);
  });

  it("survive a new version of their API", async () => {
    const schema = { openAPIV3Schema: { type: "object" } };
    const definition = {
      apiVersion: "apiextensions.k8s.io/v1",
      kind: "CustomResourceDefinition",
      metadata: { name: "shelves.example.net" },
      spec: {
        group: "example.net",
        scope: "Namespaced",
        names: { kind: "Shelf", plural: "shelves" },
        versions: ["v1beta1", "v1"].map((name) => ({ name, served: true, storage: name === "v1", schema })),
      },
    };
    const uids = [];
    for (const apiVersion of ["example.net/v1beta1", "example.net/v1"]) {
      const shelf = { apiVersion, kind: "Shelf", metadata: { name: "top", namespace: "shop" } };
      await deploy({ openebs, shop: { manifests: [...own.shop.manifests, definition, shelf] } });
      await byHand(site, "luna", ({ api }) => {
        uids.push(api.get(apiVersion, "Shelf", "top", "shop")?.metadata.uid ?? assert.fail(`no ${apiVersion}`));
      });
    }
    assert.equal(uids[1], uids[0]);
  });
});
