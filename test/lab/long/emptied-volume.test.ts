/** Nothing but the backups shows that a user has wiped a disk. */
import assert from "node:assert/strict";
import { retentionInDoubt } from "../../../src/features/backups/operations/data/doubt.ts";
import { byHand } from "../support/by-hand.ts";
import { runCommand } from "../support/command-line.ts";
import { runInLab } from "../support/lab-command.ts";
import { pulumiCli } from "../support/pulumi-cli.ts";
import { deployShop, readShop, writeShop } from "../support/shop-site.ts";
import { TestSite } from "../support/site.ts";

describe("a volume that was emptied outside of Orrery", function () {
  this.timeout(900_000);
  const site = new TestSite();
  const restore = (code: number, at: string) =>
    runCommand(site, code, "restore", "luna", "--volume", "shop/files", "--at", at, "--yes");
  /** Returns the retention of its backups, and sets that of an undoubted volume. */
  async function resetRetention(): Promise<string> {
    let within = "";
    await byHand(site, "luna", ({ api }) => {
      const { retain } = api.all("replicationsources.volsync.backube")[0].spec.restic;
      [within, retain.within] = [retain.within, "14d"];
      api.world.touch();
    });
    return within;
  }

  const empty = () =>
    byHand(site, "luna", async ({ api, settle }) => {
      const { volumeName } = api.get("v1", "PersistentVolumeClaim", "files", "shop").spec;
      api.world.state.parts.volumeFiles[volumeName] = { "index.db": "new" };
      api.world.touch();
      await api.world.clock.sleep(86_400_000);
      await settle();
    });

  before(async () => {
    await deployShop(site);
    await writeShop(site, "saved");
    await runCommand(site, 0, "backup", "luna");
    await runCommand(site, 0, "up", "luna", "--only", "--yes");
    await empty();
  });
  after(() => site.remove());

  it("fails `status --strict`, which changes nothing", async () => {
    const result = await runCommand(site, 1, "status", "luna", "--strict");
    assert.match(JSON.stringify(result), /volume shop\/files seems to have been emptied/);
    assert.equal(await resetRetention(), "14d");
  });

  it("keeps its last good backup after an `up` without changes, also of plain Pulumi", async () => {
    const { stacks } = await runCommand(site, 0, "up", "luna", "--only", "--yes");
    assert.equal(stacks.at(-1).warnings.filter((text) => text.includes("seems to have been emptied")).length, 1);
    assert.equal(await resetRetention(), retentionInDoubt);
    const { code, output } = await pulumiCli(site, ["up", "--stack", "luna", "--yes", "--expect-no-changes"]);
    assert.deepEqual([code, await resetRetention()], [0, retentionInDoubt], output);
  });

  it("is only restored once the user has chosen a backup", async () => {
    const refusal = JSON.stringify(await restore(1, "latest"));
    const [, good] = /for the earlier files, run `[^`]* --at (\w+)/.exec(refusal) ?? assert.fail(refusal);
    await restore(0, good);
    assert.equal((await readShop(site)).volume, "saved");
    await runCommand(site, 0, "status", "luna", "--strict");
  });

  it("is only accepted by the command in the hint, and not with another item", async () => {
    await empty();
    const accept = (item: string) => runCommand(site, 0, "backup", "luna", "--accept-data", "--item", item);
    const typo = await runInLab(site.folder, ["backup", "luna", "--accept-data", "--item", "shop/typo"]);
    assert.match(typo.stderr, /--item "shop\/typo" has no backups; available: /);
    await accept("shop/orders");
    const status = JSON.stringify(await runCommand(site, 1, "status", "luna", "--strict"));
    const [, item] = /backup luna --accept-data --item ([\w/]+)/.exec(status) ?? assert.fail(status);
    await accept(item);
    await runCommand(site, 0, "status", "luna", "--strict");
  });
});
