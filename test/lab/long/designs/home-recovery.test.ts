import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { join } from "node:path";
import { projectFolder } from "../../../../src/setup/places.js";
import { runInLab } from "../../support/lab-command.ts";
import { addBucket, loseEverything } from "../../support/recovery-site.ts";
import { TestSite } from "../../support/site.ts";

describe("the recovery of examples/home before its volume has any data", function () {
  this.timeout(1_800_000);
  const site = new TestSite(["shared", "home"], "home");
  let key: string;
  before(async () => {
    cpSync(join(projectFolder, "examples/home/repository"), join(site.folder, "repository"), { recursive: true });
    key = await addBucket(site);
    assert.match(await orrery("up", "--push"), /^home: \d+ created, .* 0 unchanged/m);
  });
  after(() => site.remove());

  async function orrery(...words: string[]): Promise<string> {
    const { code, stdout, stderr } = await runInLab(site.folder, words);
    assert.equal(code, 0, stderr + stdout);
    return stderr + stdout;
  }

  it("does not list the empty volume as backed up", async () => {
    const output = await orrery("backup", "home");
    assert.match(output, /photos\/photos is empty.*backed up secret/s);
    assert.doesNotMatch(output, /backed up volume/);
  });

  it("ends with the add-ons from Git and the scheduled backups, and leaves no step to the user", async () => {
    await loseEverything(site);
    const output = await orrery("recover", "--key", key);
    assert.match(output, /^home: recovered$/m);
    assert.doesNotMatch(output, /cannot be recovered|pending|render|no scheduled backups|next:/);
    const [cluster] = Object.values(site.world().parts.kubernetes?.clusters ?? {});
    assert.ok(cluster?.objects["ReplicationSource.volsync.backube/photos/orrery-backup-photos"]);
    assert.equal((await site.succeed("preview home --only")).home?.result, "unchanged");
  });
});
