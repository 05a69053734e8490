import assert from "node:assert/strict";
import { Gate } from "../../../../src/operations/gate/gate.ts";
import { BudgetPreview } from "../../../../src/operations/nodes/budget-preview.ts";
import { Removal } from "../../../../src/operations/nodes/removal.ts";
import { address } from "./helpers.ts";
import { openRig, type Rig } from "./operations-rig.ts";

describe("drains with disruption budgets", () => {
  let rig: Rig;
  const namespace = "default";
  const reboot = (...overrideBudgets: string[]) => new Gate({ ...rig.options, overrideBudgets }).reboot("node21");
  const steps = () =>
    rig.calls.flatMap(
      (call) => /^kubectl (?:drain .*timeout=(\d+s)|delete (pod\S+))/.exec(call)?.slice(1).join("") ?? [],
    );

  function budget(name: string, app: string, limit: object): void {
    const spec = { ...limit, selector: { matchLabels: { app } } };
    rig
      .kubernetes()
      .create({ apiVersion: "policy/v1", kind: "PodDisruptionBudget", metadata: { name, namespace }, spec });
  }

  function pod(name: string, app: string, nodeName = "node21", ready = "True"): void {
    const ownerReferences = [{ apiVersion: "apps/v1", kind: "ReplicaSet", name: app, uid: "1" }];
    const metadata = { name, namespace, labels: { app }, ownerReferences };
    const status = { phase: "Running", conditions: [{ type: "Ready", status: ready }] };
    rig.kubernetes().create({ apiVersion: "v1", kind: "Pod", metadata, spec: { nodeName }, status });
  }

  beforeEach(async () => {
    rig = await openRig("v1.13.9", [11, 21]);
    pod("db-0", "db");
    pod("web-0", "web");
    budget("db", "db", { minAvailable: 1 });
  });
  afterEach(() => rig.close());

  it("names the budget and the setting, with which the drain succeeds", async () => {
    await assert.rejects(
      reboot("default/d", "other/*"),
      /evicting default\/db-0 .* add default\/db to `rollout.overrideBudgets`/,
    );
    await reboot("default/db");
    assert.deepEqual(steps(), ["60s", "30s", "pod/db-0"]);
    assert.deepEqual(rig.kubernetes().all("pods"), []);
  });

  it("deletes nothing while another budget blocks the drain", async () => {
    budget("web", "web", { minAvailable: "100%" });
    await assert.rejects(reboot("default/db"), /evicting default\/web-0 would .* add default\/web to/);
    assert.deepEqual(steps(), ["30s", "60s"]);
  });

  it("waits for a replica that is not ready, and evicts what a listed budget allows", async () => {
    pod("db-1", "db", "node11", "False");
    budget("web", "web", { maxUnavailable: 1 });
    await reboot("*/*");
    assert.deepEqual(steps(), ["30s", "60s", "pod/db-0"]);
  });

  it("deletes a pod with two budgets only if both are listed", async () => {
    budget("second", "db", { maxUnavailable: 1 });
    await assert.rejects(reboot("default/db"), /several disruption budgets: default\/db-0; .* add default\/second to/);
    await reboot("default/db", "default/second");
  });

  it("applies to upgrades and removals", async () => {
    rig.options.overrideBudgets = ["default/*"];
    await rig.upgrade({ to: "v1.13.10" }).run();
    pod("db-1", "db");
    const cluster = { ...rig.options.cluster, nodes: rig.options.cluster.nodes.slice(0, 1) };
    await new Removal({ ...rig.options, cluster }).leave({ name: "node21", address: address(21), keepsRunning: false });
    assert.deepEqual(steps(), ["60s", "30s", "pod/db-0", "30s", "pod/db-1"]);
  });

  it("names each blocking budget of the drained nodes once in a preview", async () => {
    budget("web", "web", { maxUnavailable: 0 });
    pod("open-0", "open");
    budget("open", "open", { maxUnavailable: 1 });
    const preview = new BudgetPreview({ ...rig.options, overrideBudgets: ["default/web"] });
    await preview.warn(["node11"]);
    assert.equal(rig.logged.length, 0);
    await Promise.all([preview.warn(["node21"]), preview.warn(["node21"])]);
    assert.deepEqual(rig.logged, [
      "the disruption budget default/web (on node21) allows no eviction now; `up` deletes the pods, as `rollout.overrideBudgets` allows",
      "the disruption budget default/db (on node21) allows no eviction now; `up` stops unless that changes during the drain; to delete the pods instead, add default/db to `rollout.overrideBudgets`",
    ]);
  });
});
