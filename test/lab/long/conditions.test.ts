/** Runs each row of the table of conditions in each of its columns. */
import assert from "node:assert/strict";
import { viewOf } from "../../../src/cli/report/fleet-view.ts";
import { findingsOf } from "../../../src/cli/report/overview.ts";
import { renderOutcome } from "../../../src/cli/summary/outcome-text.ts";
import { abandonMaintenance } from "../../../src/features/hosts/cli/abandon-maintenance.ts";
import { type Action, type Column, columns, table } from "../../../src/operations/conditions/table.ts";
import { DaysCluster, type Result } from "../days/cluster.ts";
import { adviceIn, driftOf } from "../days/conditions.ts";
import { type Command, entrances, type Step, textOf } from "../days/steps.ts";
import { events } from "../support/import.ts";
import { neverStopped, silent } from "../support/site.ts";

const moreWorkers: Step = { set: "workers.wk.count", to: 3 };
const release: Step = { set: "release", to: "candidate" };
const label: Step = { set: "nodes.labels", to: { rack: "a1" } };
const cores: Step = { set: "overrides", to: { lunawk01: { cores: 6 } } };
const preview: Step = { run: "pulumi preview" };

/**
 * Examples of each row. A maintenance of pve01 holds lunacp01 and lunawk01. `needs` is the cell that applies to the
 * example where the table depends on the nodes.
 */
const examples: Record<Action, { steps: Step[]; needs?: Partial<Record<Column, "yes" | "no">> }[]> = {
  up: [{ steps: [preview] }],
  "up with changes": [
    { steps: [moreWorkers, { run: "pulumi up" }] },
    { steps: [{ set: "addons.minio", to: { settings: { driveGiB: 20 } } }, preview] },
  ],
  "up that changes nodes": [
    { steps: [label, { run: "orrery up" }], needs: { migrated: "yes" } },
    { steps: [cores, preview], needs: { migrated: "no" } },
    { steps: [{ set: "workers.wk", to: { suffixes: [22] } }, preview], needs: { migrated: "no" } },
  ],
  "up --refresh": [{ steps: [{ run: "orrery drift" }] }],
  upgrade: [{ steps: [release, { run: "orrery upgrade" }] }, { steps: [release, preview] }],
  destroy: [{ steps: [{ run: "orrery destroy" }] }, { steps: [{ run: "pulumi destroy --run-program" }] }],
  replace: [{ steps: [{ run: "orrery replace", node: "lunawk01" }], needs: { migrated: "no" } }],
  reboot: [{ steps: [{ run: "orrery reboot", node: "lunawk02" }] }],
  maintain: [{ steps: [{ run: "orrery maintain", host: "pve02" }], needs: { migrated: "no" } }],
  "update-hosts": [{ steps: [{ run: "orrery update-hosts", host: "pve02" }] }],
  rotate: [{ steps: [{ run: "orrery rotate" }], needs: { rotation: "yes" } }],
  // The test of two conditions has this row.
  "rotate, to continue": [],
  backup: [{ steps: [{ run: "orrery backup" }], needs: { shutdown: "no", drained: "yes" } }],
  defragment: [{ steps: [{ run: "orrery defragment" }], needs: { shutdown: "no", drained: "yes" } }],
  restore: [{ steps: [{ run: "orrery restore" }], needs: { shutdown: "no", drained: "no" } }],
  // colleagues.test.ts has this row.
  credentials: [],
  always: [{ steps: [{ run: "orrery shutdown" }, { run: "orrery power-on" }] }],
};

const waysOut: Record<Column, Command> = {
  shutdown: { run: "orrery power-on" },
  drained: { run: "orrery resume", host: "pve01" },
  migrated: { run: "orrery resume", host: "pve01" },
  import: { run: "orrery import" },
  restore: { run: "orrery restore" },
  rotation: { run: "orrery rotate" },
  upgrade: { run: "orrery up" },
};

describe("conditions of a cluster in the lab", () => {
  const cluster = new DaysCluster();
  const { site } = cluster;
  before(() => cluster.prepare());
  after(() => cluster.remove());

  /** Returns the result of the last command. */
  async function play(...steps: Step[]): Promise<Result> {
    let result: Result = { changes: [] };
    for (const step of steps) {
      if ("run" in step) result = await cluster.run(step);
      else if ("lose" in step) cluster.lose(step.lose);
      else if ("set" in step) cluster.edit(step);
    }
    return result;
  }
  const succeed = async (...steps: Step[]) => assert.equal((await play(...steps)).failure, undefined);
  const kinds = async () => (await cluster.conditions()).map(({ kind }) => kind);

  for (const [index, column] of columns.entries()) {
    describe(`column ${column}`, () => {
      const kind = column === "drained" || column === "migrated" ? "maintenance" : column;
      let reset: () => void;
      before(async () => {
        cluster.restore();
        const { failure } = await play(...entrances[column]);
        assert.deepEqual(await kinds(), [kind], failure);
        reset = cluster.save();
      });
      beforeEach(() => reset());

      for (const action of Object.keys(table) as Action[]) {
        for (const { steps, needs } of examples[action]) {
          const cell = needs?.[column] ?? table[action][index];
          it(`${cell === "yes" ? "allows" : "refuses"} ${steps.map(textOf).join("; ")}`, async () => {
            assert.match(String(cell), /^(yes|no)$/, "the example must say what it needs");
            const mark = site.mark();
            const { failure } = await play(...steps);
            if (cell === "no") {
              assert.deepEqual([adviceIn(failure), events(site, mark)], [[waysOut[column]], []], failure);
              assert.deepEqual(await kinds(), [kind]);
            } else if (action === "restore" && column !== "restore") assert.match(failure ?? "", /etcd has a quorum/);
            else if (action === "defragment" && column === "drained") assert.match(failure ?? "", /only 1 would be/);
            // The health checks decide whether a cluster with an unfinished operation can lose a node.
            else if (/^(restore|upgrade)$/.test(column)) assert.deepEqual(adviceIn(failure), [], failure);
            else assert.equal(failure, undefined);
          });
        }
      }

      it("ends with the command that its refusals name", async () => {
        await succeed(waysOut[column]);
        assert.deepEqual(await kinds(), []);
      });

      if (kind !== "maintenance" && kind !== "shutdown") return;
      it("is no outage in `status`, the report and `drift`", async () => {
        const outcome = await site.run("status --json");
        const text = renderOutcome(outcome, site.folder);
        assert.match(text, /next steps:\n {2}.* (resume pve01|power-on luna)\n$/);
        assert.doesNotMatch(text, /not ready|unknown|rpc error|destroy/);
        const view = viewOf(outcome, Date.now());
        assert.equal(view.clusters[0]?.health.text, kind === "shutdown" ? "Shut down" : "In maintenance");
        assert.doesNotMatch(JSON.stringify(findingsOf(view)), /"bad"|nodes? down/);
        const { drift, failures, skipped, conditions = [], health } = await driftOf(site, "luna");
        assert.equal(health[0].state, kind === "shutdown" ? "shut down" : "in maintenance", JSON.stringify(health));
        assert.deepEqual([drift, failures, conditions.length], [[], [], 1]);
        assert.deepEqual(skipped?.map(adviceIn), kind === "shutdown" ? [[waysOut.shutdown]] : undefined);
      });
    });
  }

  describe("ways out", () => {
    beforeEach(() => cluster.restore());

    it("end a rotation after a shutdown", async () => {
      await play(...entrances.rotation);
      await succeed({ run: "orrery shutdown" });
      assert.deepEqual(adviceIn((await play({ run: "orrery rotate" })).failure), [waysOut.shutdown]);
      const advice = adviceIn((await play({ run: "orrery up", refresh: true })).failure);
      assert.deepEqual(advice, [waysOut.shutdown, waysOut.rotation]);
      assert.deepEqual(adviceIn((await play(preview)).failure), advice);
      for (const command of advice) await succeed(command);
      assert.deepEqual(await kinds(), []);
    });

    it("restore a cluster that loses its other control planes during a maintenance", async () => {
      await succeed({ run: "orrery maintain", host: "pve02" });
      const { failure } = await play({ lose: "all control planes but lunacp02" }, { run: "orrery up", refresh: true });
      assert.deepEqual(adviceIn(failure), [], failure);
      const resume: Command = { run: "orrery resume", host: "pve02" };
      assert.deepEqual(adviceIn((await play({ run: "orrery restore" })).failure), [resume]);
      await play(resume, { run: "orrery up", refresh: true });
      await succeed({ run: "orrery restore" });
      await succeed(resume);
      await succeed({ run: "orrery up", refresh: true });
      assert.deepEqual(await kinds(), []);
    });

    it("give up a host that does not return from its maintenance", async () => {
      await succeed({ run: "orrery maintain", host: "pve03" });
      const terminal = { options: { display: () => silent, stop: neverStopped }, log() {} };
      const abandon = () => abandonMaintenance({ lab: true, folder: site.folder, host: "pve03" }, terminal);
      site.changeWorld(({ parts }) => Object.assign(parts.proxmox ?? {}, { offlineHosts: ["pve03"] }));
      const { failure = "" } = await play({ run: "orrery rotate" });
      assert.match(failure, /if pve03 does not return, see docs\/lost-nodes.md#a-host-is-lost/);
      const { failures, skipped } = await driftOf(site, "luna");
      assert.deepEqual([failures, skipped], [[], ["luna: cannot be compared while pve03 is off for its maintenance"]]);
      await assert.rejects(abandon(), /still marked; first move or delete the VMs/);

      site.changeWorld(({ parts: { proxmox = assert.fail() } }) => {
        delete proxmox.hosts.pve03;
        Object.assign(proxmox, { offlineHosts: [] });
        for (const vm of Object.values(proxmox.vms)) if (vm.host === "pve03") vm.host = "pve01";
      });
      cluster.edit({ file: "shared", set: "proxmox.hosts.pve03", to: null });
      cluster.edit({ file: "shared", set: "proxmox.pciMappings", to: null });
      cluster.edit({ file: "shared", set: "sdn.exitNodes", to: ["pve01", "pve02"] });
      assert.deepEqual(await abandon(), { host: "pve03", abandoned: ["lunacp03"], clusters: ["luna"] });
      assert.equal((await cluster.run({ run: "orrery up", refresh: true }, false)).failure, undefined);
      await succeed({ run: "orrery reboot", node: "lunacp02" });
    });
  });
});
