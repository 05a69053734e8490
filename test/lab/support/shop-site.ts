/** A small cluster with backups, whose application has a volume and a database with one text each. */
import assert from "node:assert/strict";
import { cpSync, mkdirSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import type { ClusterApi } from "../../../src/lab/kubernetes/api.ts";
import { dataOf } from "../../../src/lab/kubernetes/databases.ts";
import { byHand } from "./by-hand.ts";
import { addBucket } from "./recovery-site.ts";
import { TestSite } from "./site.ts";

const metadata = (name: string) => ({ name, namespace: "shop" });
const claim = {
  apiVersion: "v1",
  kind: "PersistentVolumeClaim",
  metadata: metadata("files"),
  spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } },
};
const database = {
  apiVersion: "postgresql.cnpg.io/v1",
  kind: "Cluster",
  metadata: metadata("orders"),
  spec: { instances: 1, storage: { size: "1Gi" } },
};

export function shopAddon(greeting = "hello") {
  const settings = { apiVersion: "v1", kind: "ConfigMap", metadata: metadata("settings"), data: { greeting } };
  return { after: ["cloudnative-pg", "openebs"], manifests: [claim, database, settings] };
}

/** Deploys the stack `luna`, and returns the file with the private key. */
export async function deployShop(site: TestSite, workers: object = {}): Promise<string> {
  const key = await addBucket(site);
  site.edit("luna", (config) => {
    Object.assign(config, { controlPlanes: { count: 1 }, workers, overrides: {} });
    config.backup = { volumes: ["shop/files"], databases: ["shop/orders"] };
    config.addons = { openebs: { settings: { defaultClass: true } }, "cloudnative-pg": true, shop: shopAddon() };
  });
  await site.deploy("luna");
  return key;
}

/** Returns a new clone with empty hosts, and with the bucket of a site. */
export function spareSite(production: TestSite): TestSite {
  const spare = new TestSite();
  const [from, to] = [production, spare].map(({ folder }) => join(folder, ".orrery/lab"));
  mkdirSync(to, { recursive: true });
  for (const name of ["Pulumi.shared.yaml", "Pulumi.luna.yaml", ".orrery/lab/image-factory.json"])
    cpSync(join(production.folder, name), join(spare.folder, name));
  symlinkSync(join(from, "buckets"), join(to, "buckets"));
  return spare;
}

export function writeShop(site: TestSite, text: string): Promise<void> {
  return byHand(site, "luna", async ({ api, settle }) => {
    await settle();
    api.world.part("volumeFiles", () => ({}))[volumeOf(api) ?? assert.fail("no volume")] = { note: text };
    (rowsOf(api) ?? assert.fail("no database")).push(text);
    api.world.touch();
  });
}

/** Returns the last texts; undefined for an item that is empty or missing. */
export async function readShop(site: TestSite): Promise<{ volume?: string; database?: string }> {
  let texts = {};
  await byHand(site, "luna", async ({ api, settle }) => {
    await settle();
    texts = { volume: api.world.state.parts.volumeFiles?.[volumeOf(api)]?.note, database: rowsOf(api)?.at(-1) };
  });
  return texts;
}

function volumeOf(api: ClusterApi): string {
  return api.get("v1", "PersistentVolumeClaim", "files", "shop")?.spec.volumeName;
}

function rowsOf(api: ClusterApi): string[] | undefined {
  const found = api.get(database.apiVersion, database.kind, "orders", "shop");
  return found && dataOf(api, found).rows;
}
