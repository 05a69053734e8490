import assert from "node:assert/strict";
import type { AddonPlan } from "../../../../src/addons/addon.ts";
import { Gate } from "../../../../src/operations/gate/gate.ts";
import { BudgetPreview } from "../../../../src/operations/nodes/budget-preview.ts";
import { installByHand, unplannedAddon } from "../../support/other-tools.ts";
import { openRig, type Rig } from "./operations-rig.ts";

describe("drains with the disruption budgets of operators", () => {
  let rig: Rig;
  const namespace = "default";
  beforeEach(async () => {
    rig = await openRig("v1.13.9", [11, 21, 22]);
  });
  afterEach(() => rig.close());

  const reboot = () => new Gate(rig.options).reboot("node21");

  async function preview(): Promise<string> {
    const lines: string[] = [];
    await new BudgetPreview({ ...rig.options, log: (line) => void lines.push(line) }).warn(["node21"]);
    return lines.join("\n");
  }

  function pod(name: string, labels: Record<string, string>, spec: object): void {
    const ownerReferences = [{ apiVersion: "apps/v1", kind: "ReplicaSet", name, uid: "1" }];
    const status = { phase: "Running", conditions: [{ type: "Ready", status: "True" }] };
    rig
      .kubernetes()
      .create({ apiVersion: "v1", kind: "Pod", metadata: { name, namespace, labels, ownerReferences }, spec, status });
  }

  function protectedPod(name: string, matchLabels: Record<string, string>): void {
    pod(name, matchLabels, { nodeName: "node21" });
    const spec = { minAvailable: 1, selector: { matchLabels } };
    rig
      .kubernetes()
      .create({ apiVersion: "policy/v1", kind: "PodDisruptionBudget", metadata: { name, namespace }, spec });
  }

  /** Installs Longhorn with one volume, whose first replica is on node21. */
  async function longhorn(replicas: number, nodeDrainPolicy?: string, usedOn = "node21"): Promise<void> {
    const api = rig.kubernetes();
    const chart = { repository: "https://helm.cilium.io", name: "cilium", version: "1.18.4" };
    const cilium = { chart, values: {} } as unknown as AddonPlan;
    installByHand(api, cilium, { release: "cilium", namespace: "kube-system" });
    const values = { persistence: { defaultClassReplicaCount: replicas }, defaultSettings: { nodeDrainPolicy } };
    installByHand(api, unplannedAddon("longhorn", values), { release: "longhorn", namespace: "storage" });
    const spec = { storageClassName: "longhorn" };
    api.apply({ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: { name: "data", namespace }, spec });
    pod("app", {}, { nodeName: usedOn, volumes: [{ name: "data", persistentVolumeClaim: { claimName: "data" } }] });
    // The lab's controllers run when a client sends a request.
    for (let round = 0; round < 3; round += 1) {
      await rig.lab.world.clock.sleep(120_000);
      await preview();
    }
    assert.deepEqual([api.all("poddisruptionbudgets").length, api.all("replicas.longhorn.io").length], [2, replicas]);
  }

  for (const [replicas, policy] of [
    [2, "block-if-contains-last-replica"],
    [1, "allow-if-replica-is-stopped"],
    [1, "always-allow"],
  ] as const) {
    it(`drains without a warning with ${policy} and a replica count of ${replicas}`, async () => {
      await longhorn(replicas, policy);
      assert.equal(await preview(), "");
      await reboot();
    });
  }

  const blocked: Record<string, () => Promise<void>> = {
    "its only replica": () => longhorn(1),
    "a replica that a pod on another node keeps running": () => longhorn(1, "allow-if-replica-is-stopped", "node22"),
    "a replica that has no node to move to": () => longhorn(2, "block-for-eviction"),
    "its only replica on a schedulable node": async () => {
      await longhorn(2);
      rig.kubernetes().state.unschedulable.push("node22");
    },
  };
  for (const [what, prepare] of Object.entries(blocked)) {
    it(`names the volume, and no override, if the node has ${what}`, async () => {
      await prepare();
      for (const text of [await preview(), await reboot().then(() => "", String)]) {
        assert.match(text, /replicas? of the volume default\/data /);
        assert.doesNotMatch(text, /overrideBudgets|requireReady/);
      }
    });
  }

  it("does not warn about a replica that Longhorn moves after the cordon", async () => {
    await longhorn(1, "block-for-eviction-if-contains-last-replica");
    assert.equal(await preview(), "");
  });

  it("only offers to override the other budgets of a node", async () => {
    await longhorn(1);
    protectedPod("web", { app: "web" });
    await assert.rejects(reboot(), /add default\/web to `rollout.overrideBudgets`; node21 has Longhorn's last/);
  });

  it("obeys an override of Longhorn's budget, and names the volume in the preview", async () => {
    await longhorn(1);
    rig.options.overrideBudgets = ["storage/*"];
    assert.match(await preview(), /`up` deletes the pods.* although .* default\/data/);
    await reboot();
  });

  it("only warns about a primary of CloudNativePG that has no successor", async () => {
    const labels = { "cnpg.io/cluster": "db", "cnpg.io/podRole": "instance" };
    protectedPod("db-primary", { ...labels, "cnpg.io/instanceRole": "primary" });
    pod("other-1", { ...labels, "cnpg.io/cluster": "other" }, { nodeName: "node22" });
    assert.match(await preview(), /budget default\/db-primary/);
    pod("db-2", labels, { nodeName: "node22" });
    assert.equal(await preview(), "");
  });

  it("does not offer to override a budget of Ceph", async () => {
    protectedPod("osd", { app: "rook-ceph-osd" });
    assert.match(
      await preview(),
      /^expect a blocked drain, because Ceph in default cannot lose another daemon \([^`]*\)$/,
    );
  });
});
