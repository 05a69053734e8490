import assert from "node:assert/strict";
import { Namespace } from "@pulumi/kubernetes/core/v1/namespace.js";
import { PersistentVolumeClaim } from "@pulumi/kubernetes/core/v1/persistentVolumeClaim.js";
import { Cluster } from "../../../src/program/public.ts";
import { byHand } from "../support/by-hand.ts";
import { ProgramSite } from "../support/program-site.ts";

describe("a namespace of the user's own program", () => {
  const site = new ProgramSite();
  const settings = { id: 102, release: "stable", network: { mode: "vlan" }, controlPlanes: { count: 1 }, workers: {} };
  /** @param names of the namespaces, by those of their resources */
  const program =
    (names: Record<string, string>, files: object | null = {}, protect = false) =>
    () => {
      const { kubernetes: provider } = new Cluster("luna", { ...settings, protect }, { folder: site.work });
      for (const [resource, name] of Object.entries(names))
        new Namespace(resource, { metadata: { name } }, { provider });
      if (!files) return;
      const metadata = { name: "files", namespace: "default", annotations: { "pulumi.com/skipAwait": "true" } };
      const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } }, volumeName: "files" };
      new PersistentVolumeClaim("files", { metadata, spec: { ...spec, ...files } }, { provider });
    };
  const claim = (namespace: string) => ({
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata: { name: "data", namespace },
    spec: { volumeName: namespace },
  });
  const volume = (namespace: string) => ({
    apiVersion: "v1",
    kind: "PersistentVolume",
    metadata: { name: namespace },
    spec: { claimRef: { name: "data", namespace }, nfs: { server: "nas", path: "/" } },
  });
  const has = (name: string) =>
    Object.values(site.world().parts.kubernetes?.clusters ?? {})
      .flatMap(({ objects }) => Object.values(objects))
      .some(({ kind, metadata }) => kind === "Namespace" && metadata.name === name && !metadata.deletionTimestamp);
  const refusal = /cannot delete Namespace shop: 1 claim would lose its volume: shop\/data; revert/;

  before(async () => {
    await site.deploy("shared");
    assert.equal(await site.pulumi("up", program({ shop: "shop", blog: "blog", empty: "empty" })), "");
    await byHand(site, "luna", ({ api }) => {
      for (const object of ["shop", "blog"].flatMap((name) => [volume(name), claim(name)])) {
        api.apply(object);
        api.setStatus(api.live(object), { phase: "Bound" });
      }
      const files = { ...claim("default"), metadata: { name: "files", namespace: "default" } };
      const spec = { claimRef: files.metadata, nfs: { server: "nas", path: "/files" } };
      const disk = { ...volume("files"), spec };
      api.apply(disk);
      for (const object of [disk, files]) api.setStatus(api.live(object), { phase: "Bound" });
    });
  });
  after(() => site.remove());

  it("is deleted if it has no PVCs", async () => {
    assert.equal(await site.pulumi("up", program({ shop: "shop", blog: "blog" })), "");
    assert.deepEqual([has("empty"), has("shop")], [false, true]);
  });

  it("is kept with its PVCs if it leaves the program, and deleted once they are gone", async () => {
    assert.match(await site.pulumi("up", program({ blog: "blog" })), refusal);
    assert.ok(has("shop"));
    await byHand(site, "luna", ({ api }) => api.delete("v1", "PersistentVolumeClaim", "data", "shop"));
    assert.equal(await site.pulumi("up", program({ blog: "blog" })), "");
    assert.ok(!has("shop"));
  });

  it("is guarded like a PVC that is replaced or leaves the program", async () => {
    const lost =
      /cannot delete PersistentVolumeClaim default\/files: 1 claim would lose its volume: default\/files; revert/;
    assert.match(await site.pulumi("up", program({ blog: "blog" }, { storageClassName: "fast" })), lost);
    assert.match(await site.pulumi("up", program({ blog: "blog" }, null)), lost);
  });

  it("is kept by a destroy that is refused, although the deletion guard does not depend on it", async () => {
    const guarded = program({ blog: "blog" }, {}, true);
    assert.match(await site.pulumi("destroy", guarded, { continueOnError: true }), /protect/);
    assert.ok(has("blog"));
  });

  it("is kept if it gets another name, but does not stop a destroy", async () => {
    assert.match(await site.pulumi("up", program({ blog: "news" })), /cannot delete Namespace blog/);
    assert.equal(await site.pulumi("up", program({ blog: "blog" })), "");
    assert.deepEqual([has("blog"), has("news")], [true, false]);
    assert.match(await site.pulumi("up", program({ other: "blog" })), /the resource Namespace blog already has it/);
    assert.ok(has("blog"));
    assert.equal(await site.pulumi("destroy", program({ blog: "blog", other: "blog" })), "");
    assert.equal(site.vmCount(), 0);
  });
});
