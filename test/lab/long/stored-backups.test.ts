/** The backups and the recovery files that versions 1.2, 1.4 and 1.5 have written. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { recover } from "../support/checked-runs.ts";
import { loseEverything } from "../support/recovery-site.ts";
import { neverStopped, silent } from "../support/site.ts";
import { readData, storedData } from "../support/stored-data.ts";
import { storedSite } from "../support/stored-site.ts";

for (const commit of ["7c8a3405", "aed55744", "d6f2a041"]) {
  describe(`the bucket of ${commit} after a total loss`, () => {
    const { site } = storedSite(commit);

    it("brings back the states, the volume, the database and OpenBAO", async () => {
      const { openbao } = await readData(site);
      await loseEverything(site);
      const request = { lab: true, json: false, folder: site.folder, clusters: [], key: join(site.folder, "key.txt") };
      const terminal = { options: { display: () => silent, stop: neverStopped }, log() {} };
      const recovery = await recover(request, terminal, async () => true);
      assert.ok(recovery.ok, JSON.stringify(recovery.clusters));
      assert.deepEqual(await readData(site), { ...storedData, openbao });
    }).timeout(600_000);
  });
}
