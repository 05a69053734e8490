/** The backups and the recovery file that version 1.2 has written. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { recover } from "../../../fleet/recover/recover.ts";
import { dataOf } from "../../../lab/kubernetes/databases.ts";
import { openbaoData } from "../../../lab/vault/snapshots.ts";
import { byHand } from "../support/by-hand.ts";
import { loseEverything } from "../support/recovery-site.ts";
import { neverStopped, silent } from "../support/site.ts";
import { storedSite } from "../support/stored-site.ts";

describe("the bucket of 7c8a3405 after a total loss", () => {
  const { site } = storedSite("7c8a3405");

  async function readData() {
    const data = {};
    await byHand(site, "sol", async ({ api, settle }) => {
      await settle();
      const volume = api.get("v1", "PersistentVolumeClaim", "files", "shop")?.spec.volumeName;
      const { rows } = dataOf(api, api.all("clusters.postgresql.cnpg.io")[0] ?? assert.fail("no database"));
      Object.assign(data, { files: api.world.state.parts.volumeFiles?.[volume], rows, openbao: openbaoData(api) });
    });
    return data;
  }

  it("brings back the states, the volume, the database and OpenBAO", async () => {
    const { openbao = assert.fail("OpenBAO has no data") } = await readData();
    await loseEverything(site);
    const request = { lab: true, json: false, folder: site.folder, clusters: [], key: join(site.folder, "key.txt") };
    const terminal = { options: { display: () => silent, stop: neverStopped }, log() {} };
    const recovery = await recover(request, terminal, async () => true);
    assert.ok(recovery.ok, JSON.stringify(recovery.clusters));
    assert.deepEqual(await readData(), { files: { "a.jpg": "photo" }, rows: ["zone"], openbao });
  }).timeout(600_000);
});
