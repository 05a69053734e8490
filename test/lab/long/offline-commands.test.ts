import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { join } from "node:path";
import type { Open } from "../../support/foreign.ts";
import { driftOf } from "../days/conditions.ts";
import { runCommand } from "../support/command-line.ts";
import { changesOf, events, importOf } from "../support/import.ts";
import { stopVms, withLab } from "../support/outside-pulumi.ts";
import { runPulumi } from "../support/plain-pulumi.ts";
import { silent, TestSite } from "../support/site.ts";

describe("a worker that waits for repair while the state is lost, in the lab", () => {
  const site = new TestSite(["shared", "x"], "../test/lab/cases/longhorn-last-replica");
  const set = (settings: object) => site.edit("x", (config) => Object.assign(config, settings));
  const up = async () => ((await site.succeed("up x --only")).x as Open).summary.nodes.map(({ state }: Open) => state);
  const eventsOfWorker = (mark: number) => events(site, mark).filter((event) => /xwk01|50021/.test(event));

  before(async () => {
    set({ addons: {}, workers: { wk: { count: 1, hosts: ["pve2"] } } });
    await site.deploy("x");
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
    assert.equal((await runPulumi(site.folder, "x", "up")).failure, undefined);
    assert.deepEqual(await up(), ["ready", "offline"]);
    assert.equal((await site.succeed("preview x --only --refresh")).x?.result, "unchanged");
    assert.deepEqual(eventsOfWorker(mark), ["node.cordon xwk01"]);
  });

  it("stops the preview of plain Pulumi after a refresh, with a hint that works", async () => {
    const mark = site.mark();
    await site.refresh("x");
    await site.withEngine("x", async (stack, options, messages) => {
      await assert.rejects(stack.preview(options), /machineConfigurationInputWo/);
      assert.match(messages.map(({ text }) => text).join(), /for xwk01, .*up x\b.*`, which corrects the state/);
    });
    const { x } = await site.succeed("preview x --only");
    assert.deepEqual([x?.result, x?.warnings], ["unchanged", []]);
    assert.ok((await site.run("up x --only", silent, { skipUpToDate: true })).ok);
    for (const verb of ["preview", "up"] as const) {
      assert.deepEqual(await runPulumi(site.folder, "x", verb), { changes: [] });
    }
    assert.deepEqual(eventsOfWorker(mark), []);
  });

  it("has no drift after a refresh, and neither has the other node", async () => {
    await site.refresh("x");
    const { failures, drift } = await driftOf(site, "x");
    assert.deepEqual([failures, drift], [[], []]);
  });

  it("leaves the configuration of the other node in the state after an `up` without changes", async () => {
    for (const line of ["up x --only", "up x --only --refresh"]) {
      assert.equal((await site.succeed(line, silent, true)).x?.result, "unchanged");
      const { resources } = JSON.parse(site.read(".orrery/lab/state/.pulumi/stacks/orrery/x.json")).checkpoint.latest;
      const { inputs } = resources.find(({ urn }: Open) => urn.endsWith("ConfigurationApply::xcp01"));
      assert.ok(inputs.machineConfigurationInputWo, line);
    }
  });

  it("has a host to which `maintain` moves no VM while that is marked, although it answers", async () => {
    const mark = (host: string, offline: boolean) =>
      site.edit("shared", ({ proxmox }: Open) => Object.assign(proxmox.hosts[host], { offline }));
    for (const [marked, other] of [
      ["pve2", "pve3"],
      ["pve3", "pve2"],
    ] as const) {
      mark(marked, true);
      const { plan } = await runCommand(site, 0, "maintain", "pve1", "--dry-run").finally(() => mark(marked, false));
      assert.deepEqual(
        plan.map(({ target }: Open) => target),
        [other],
      );
    }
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
