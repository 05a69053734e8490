import assert from "node:assert/strict";
import type { ClusterApi } from "../../../src/lab/kubernetes/api.ts";
import { dataOf } from "../../../src/lab/kubernetes/databases.ts";
import { volumeFiles } from "../../../src/lab/kubernetes/volsync.ts";
import { openbaoData } from "../../../src/lab/vault/snapshots.ts";
import { byHand } from "./by-hand.ts";
import type { TestSite } from "./site.ts";

/** Contents of the volume and the database in the stored sites that have backups. */
export const storedData = { files: { "a.jpg": "photo" }, rows: ["zone"] };

export const volumeOf = (api: ClusterApi): string =>
  api.get("v1", "PersistentVolumeClaim", "files", "shop")?.spec.volumeName;
export const databaseOf = (api: ClusterApi) => api.all("clusters.postgresql.cnpg.io")[0] ?? assert.fail("no database");

export async function readData(site: TestSite) {
  const data: Record<string, unknown> = {};
  await byHand(site, "sol", async ({ api, settle }) => {
    await settle();
    data.files = volumeFiles(api.world)[volumeOf(api)];
    data.rows = dataOf(api, databaseOf(api)).rows;
    data.openbao = openbaoData(api) ?? assert.fail("OpenBAO has no data");
  });
  return data;
}
