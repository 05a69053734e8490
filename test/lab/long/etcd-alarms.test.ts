import assert from "node:assert/strict";
import { viewOf } from "../../../src/cli/report/fleet-view.ts";
import type { EtcdCluster } from "../../../src/lab/talos/state.ts";
import { runCommand } from "../support/command-line.ts";
import { TestSite } from "../support/site.ts";

describe("the commands during an alarm of etcd", () => {
  const site = new TestSite();
  const orrery = async (code: number, line: string) => JSON.stringify(await runCommand(site, code, ...line.split(" ")));
  const set = (settings: object) => site.edit("luna", (config) => Object.assign(config, settings));
  const changeEtcd = (change: (etcd: EtcdCluster) => void) =>
    site.changeWorld(({ parts }) => change(Object.values(parts.talos?.etcd ?? {}).at(-1) ?? assert.fail()));
  const subjects = (mark: number, kind: string) => site.recordsSince(mark, kind).map(({ subject }) => subject);

  async function status() {
    const { summary, warnings } = (await site.succeed("status luna")).luna ?? assert.fail();
    return { alarms: summary?.kind === "cluster" && summary.etcd?.alarms, warnings: warnings.join("\n") };
  }

  before(async () => {
    set({ controlPlanes: { count: 3 }, workers: {}, addons: {} });
    await site.deploy("luna");
  });
  after(() => site.remove());

  it("name NOSPACE and the command that ends it", async () => {
    changeEtcd(({ members }) =>
      Object.assign(members.find(({ name }) => name === "lunacp02") ?? {}, { sizeBytes: 2 ** 31 }),
    );
    const hint = /the alarm NOSPACE .* on lunacp02 .* defragment luna/;
    const { alarms, warnings } = await status();
    assert.deepEqual(alarms, ["NOSPACE"]);
    assert.match(warnings, hint);
    assert.match(await orrery(1, "doctor luna"), hint);
    assert.match(await orrery(1, "reboot luna lunacp01"), hint);
    assert.deepEqual(viewOf(await site.run("status luna"), 0).clusters[0]?.health, {
      level: "bad",
      text: "etcd: NOSPACE",
    });
    set({ nodes: { sysctls: { "vm.swappiness": "1" } } });
    const { effects = [] } = (await site.run("preview luna --only")).stacks.at(-1) ?? {};
    assert.match(effects.find(({ kind }) => kind === "refusal")?.text ?? "", hint);
    assert.match(
      await orrery(0, "defragment luna"),
      /"lunacp02","beforeBytes":2100000000,"afterBytes":9500000.*"disarmed":true/,
    );
  });

  it("deploy a larger quota, with one reboot for each control plane", async () => {
    changeEtcd((etcd) => Object.assign(etcd, { usedBytes: 2 ** 31 }));
    const [, bytes] = /quota-backend-bytes to "(\d+)"/.exec((await status()).warnings) ?? assert.fail();
    set({ machine: { controlPlanePatches: [{ cluster: { etcd: { extraArgs: { "quota-backend-bytes": bytes } } } }] } });
    const mark = site.mark();
    await site.succeed("up luna --only");
    assert.deepEqual(subjects(mark, "node.reboot").sort(), ["lunacp01", "lunacp02", "lunacp03"]);
    assert.deepEqual(await status(), { alarms: [], warnings: "" });
  });

  it("replace one corrupt member", async () => {
    changeEtcd((etcd) => Object.assign(etcd, { alarms: [{ type: "CORRUPT", member: etcd.members[0]?.id }] }));
    assert.match((await status()).warnings, /replace luna lunacp01/);
    const mark = site.mark();
    await site.replace("luna", "lunacp01");
    const steps = site.recordsSince(mark).filter(({ kind }) => /^etcd\.(leave|disarm|join|bootstrap)$/.test(kind));
    assert.deepEqual(
      steps.map(({ kind }) => kind),
      ["etcd.leave", "etcd.disarm", "etcd.join"],
    );
  });

  it("restore a corrupt etcd with the command in the refusal", async () => {
    changeEtcd((etcd) => Object.assign(etcd, { alarms: [{ type: "CORRUPT" }] }));
    const refusal = await orrery(1, "restore luna --from none --wipe lunacp01");
    const [, line = ""] = /CORRUPT.* (restore luna .*?) --lab/.exec(refusal) ?? assert.fail(refusal);
    await orrery(0, line.replace("<snapshot>", "none"));
    assert.deepEqual((await status()).alarms, []);
  });
});
