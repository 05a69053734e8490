import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { join } from "node:path";
import type { Open } from "../../proxmox/support/client.ts";
import { runCommand } from "../support/command-line.ts";
import { changesOf, events, importOf } from "../support/import.ts";
import { stopVms, withLab } from "../support/outside-pulumi.ts";
import { TestSite } from "../support/site.ts";

describe("a worker that waits for repair while the state is lost, in the lab", () => {
  const site = new TestSite(["shared", "x"], "../test/lab/cases/longhorn-last-replica");
  const set = (settings: object) => site.edit("x", (config) => Object.assign(config, settings));
  const up = async () => ((await site.succeed("up x --only")).x as Open).summary.nodes.map(({ state }: Open) => state);
  const eventsOfWorker = (mark: number) => events(site, mark).filter((event) => /xwk01|50021/.test(event));

  before(async () => {
    set({ addons: {}, workers: { wk: { count: 1, hosts: ["pve2"] } } });
    await site.succeed("up x");
    await withLab(site, ({ env }) => stopVms(env, ["xwk01"]));
    await site.pass(120);
    set({ overrides: { xwk01: { offline: true } } });
  });
  after(() => site.remove());

  it("is imported, and then only cordoned", async () => {
    rmSync(join(site.folder, ".orrery/lab/state/.pulumi/stacks/orrery/x.json"));
    const mark = site.mark();
    assert.deepEqual((await importOf(site, "x")).warnings, []);
    assert.doesNotMatch(changesOf((await site.succeed("preview x --only")).x).join(), /xwk01/);
    assert.deepEqual(await up(), ["ready", "offline"]);
    assert.equal((await site.succeed("preview x --only --refresh")).x?.result, "unchanged");
    assert.deepEqual(eventsOfWorker(mark), ["node.cordon xwk01"]);
  });

  for (const line of [
    "backup x",
    "defragment x",
    "reboot x xcp01",
    "update-hosts pve2 --run true --dry-run",
    "support x",
  ]) {
    it(`is left out by \`${line}\``, async () => {
      const mark = site.mark();
      await runCommand(site, 0, ...line.split(" "));
      assert.deepEqual(eventsOfWorker(mark), []);
    });
  }

  it("returns with the same VM", async () => {
    set({ overrides: {} });
    const mark = site.mark();
    assert.deepEqual(await up(), ["ready", "ready"]);
    assert.doesNotMatch(eventsOfWorker(mark).join(), /vm\.(create|delete)|node\.reset/);
  });
});
