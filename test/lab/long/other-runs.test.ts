import assert from "node:assert/strict";
import { rebootNodes } from "../../../src/features/hosts/cli/reboot.ts";
import { outage } from "../../../src/lab/talos/outages.ts";
import type { FaultRule } from "../../../src/lab/world/faults.ts";
import { withPulumi } from "../support/automation.ts";
import { changed, fewestMembers, rebootOrder } from "../support/judge.ts";
import { rotateLuna } from "../support/rotation.ts";
import { rebootMeanwhile } from "../support/second-command.ts";
import { neverStopped, silent, TestSite } from "../support/site.ts";

describe("runs beside `up` in the lab", () => {
  const site = new TestSite();
  const nodes = ["lunacp01", "lunacp02", "lunacp03", "lunawk01"];
  before(async () => {
    const rollout = { healthTimeoutSeconds: 200 };
    site.edit("luna", (config) => Object.assign(config, { workers: { wk: { count: 1 } }, addons: {}, rollout }));
    await site.deploy("luna");
  });
  after(() => site.remove());

  const changesSince = (mark: number) =>
    site
      .recordsSince(mark)
      .filter(({ kind }) => /^node\.(reboot|uncordon|configure|drain)$/.test(kind))
      .map(({ kind, subject }) => `${kind} ${subject}`);
  const lease = () =>
    Object.values(site.world().parts.kubernetes?.clusters ?? {})[0]?.objects[
      "Lease.coordination.k8s.io/kube-system/orrery-maintenance"
    ];
  const reboot = (node: string, faults: FaultRule[]) => {
    const options = { display: () => silent, stop: neverStopped, faults };
    return rebootNodes({ cluster: "luna", nodes: [node], lab: true, folder: site.folder }, options, () => {});
  };

  it("refuses a reboot during each drain of an `up`, and releases the lock afterwards", async () => {
    const patches = [{ machine: { env: { GRPC_GO_LOG_SEVERITY_LEVEL: "info" } } }];
    site.edit("luna", (config) => Object.assign(config, { machine: { patches } }));
    const results: string[] = [];
    const happens = async () => results.push(await rebootMeanwhile(site, "lunacp03"));
    const mark = site.mark();
    const faults: FaultRule[] = [{ operation: "drain", kind: "meanwhile", happens }];
    assert.ok((await site.run("up luna --only", silent, { faults })).ok);
    assert.equal(results.length, 4);
    for (const result of results) assert.match(result, /another run is changing the nodes of cluster luna \(up on /);
    assert.deepEqual(rebootOrder(site.recordsSince(mark)).sort(), nodes);
    assert.equal(fewestMembers(site.recordsSince(mark)), 2);
    assert.deepEqual([lease()?.kind, lease()?.spec.holderIdentity], ["Lease", undefined]);
  });

  it("holds the lock during `orrery reboot`, and refuses it after a failure during its drain", async () => {
    let result = "";
    const second = async () => {
      result = await rebootMeanwhile(site, "lunacp03");
    };
    const mark = site.mark();
    const { ok, error } = await reboot("lunacp02", [
      { operation: "drain", kind: "meanwhile", happens: second },
      // The outage must outlast the wait, in which every request advances the lab's clock.
      { operation: "drain", kind: "meanwhile", happens: outage("cut", ["vm/102013"], 1_800_000) },
    ]);
    assert.match(result, /another run is changing the nodes of cluster luna \(reboot on /);
    assert.deepEqual([ok, changesSince(mark)], [false, ["node.drain lunacp02", "node.uncordon lunacp02"]]);
    assert.match(error ?? "", /without lunacp02 only 1 would be healthy/);
    assert.equal(lease()?.spec.holderIdentity, undefined);
    await site.pass(1900);
  });

  it("only repairs nodes in an update, and not in a refresh or a destroy that run the program", async () => {
    const failUncordon: FaultRule[] = [{ operation: "uncordon", kind: "error" }];
    for (const operation of ["create", "update"] as const) {
      assert.equal((await reboot("lunawk01", failUncordon)).ok, false);
      const mark = site.mark();
      const refresh = await withPulumi(site, "luna", (stack, options) =>
        stack.refresh({ ...options, runProgram: true }),
      );
      const destroy = await withPulumi(site, "luna", (stack, options) =>
        stack.destroy({ ...options, runProgram: true, exclude: ["**::luna-secrets"] }),
      );
      assert.deepEqual(refresh, []);
      assert.match(destroy.join(), /nothing was deleted/);
      assert.deepEqual(changesSince(mark), []);
      const { luna } = await site.succeed("up luna --only");
      assert.deepEqual(
        [changed(luna, operation), changesSince(mark)],
        [["Command luna-repairs"], ["node.uncordon lunawk01"]],
      );
    }
    assert.deepEqual((await site.succeed("up luna --only")).luna?.changes, []);
  });

  it("leaves no node out of a rotation that still runs, and no majority of control planes", async () => {
    const mark = site.mark();
    const rotate = (without: string[], faults?: FaultRule[]) =>
      rotateLuna(site, { apis: ["talos"], without }, { faults });
    await assert.rejects(rotate(["lunacp02", "lunacp03"]), /--without leaves 1 of 3 control plane nodes/);
    await assert.rejects(rotate(["lunacp02"]), /only for lost nodes, but lunacp02 answers/);
    const unreachable: FaultRule[] = [{ provider: "talosctl", subject: "::21", kind: "error" }];
    await assert.rejects(rotate(["lunawk01"], unreachable), /but lunawk01 is ready in Kubernetes/);
    assert.deepEqual(changesSince(mark), []);
  });
});
