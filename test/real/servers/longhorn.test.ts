/**
 * Runs Longhorn's manager with its chart and webhooks, while a cluster grows from one node to three. No engine, instance
 * manager or CSI driver runs: the test creates the volume and marks its replica as healthy, and no data is stored.
 * @needs etcd kube-apiserver kubectl helm longhorn-manager socat namespaces charts
 */
import assert from "node:assert/strict";
import type { ChildProcess } from "node:child_process";
import { join } from "node:path";
import type { AddonPlan, ClusterView } from "../../../catalogue/addon.ts";
import entry from "../../../catalogue/addons/longhorn.ts";
import { mergeValues } from "../../../catalogue/merge.ts";
import { readStackFiles } from "../../../config/load.ts";
import type { Yaml } from "../../../lab/talos/interface.ts";
import { type Kubectl, listType } from "../../../operations/clients/kubectl.ts";
import { renewLonghornDisks } from "../../../operations/nodes/longhorn-disks.ts";
import { longhornOutlook, readLonghornState } from "../../../operations/observed/storage/longhorn-drain.ts";
import { readReplicasOn } from "../../../operations/observed/storage/replica-disks.ts";
import { readVolumeCopies } from "../../../operations/observed/storage/volume-copies.ts";
import { grouped, type Remaining } from "../../../operations/pending-settings/finding.ts";
import { planCluster } from "../../../stacks/plan/plan.ts";
import { named } from "./example.ts";
import { eventually, type Servers } from "./servers.ts";
import { Longhorn, namespace } from "./support/longhorn.ts";
import { PrivateServers, privateNetwork } from "./support/private-network.ts";
import { setStatus } from "./support/tenants.ts";

const [first, ...others] = ["xwk01", "xwk02", "xwk03"] as const;
const tainted = { workers: { gpu: { count: 1, firstSuffix: 31, taints: [{ key: "gpu", effect: "NoSchedule" }] } } };

function addonWith(count: number, more: object = {}): AddonPlan {
  const site = readStackFiles(join(import.meta.dirname, "../../lab/cases/longhorn-last-replica"));
  const x = mergeValues(mergeValues(site.clusters.x ?? {}, { workers: { wk: { count } } }), { ...more });
  return named(planCluster("x", { ...site, clusters: { x } } as never).addons, "longhorn");
}

describe("Longhorn's manager", function () {
  this.bail(true);
  let network: ChildProcess;
  let servers: Servers;
  let longhorn: Longhorn;
  const kubectl: Kubectl = async (...args) => servers.run(["kubectl", ...args]);
  const setting = (name: string): string => longhorn.get(`settings.longhorn.io ${name}`).value;
  const replicas = (): Yaml[] => longhorn.get("replicas.longhorn.io").items;
  const volumeState = (): string => longhorn.get("volumes.longhorn.io data").status.state;
  const budgets = (): number => longhorn.get("pdb").items.length;
  const tolerated = (): string[] =>
    longhorn.engineImages().spec.template.spec.tolerations?.map(({ key }: Yaml) => key) ?? [];
  const becomes = (read: () => unknown, value: unknown) =>
    eventually(async () => assert.deepEqual(await read(), value));
  const follow = (hint = "") => servers.run(["sh", "-c", /(kubectl [^`]*)`/.exec(hint)?.[1] ?? assert.fail(hint)]);
  const kinds = async () => (await remaining()).map(({ kind }) => kind);
  const outlook = async (rest: string[]) => longhornOutlook(await readLonghornState(kubectl), first, rest);

  async function remaining(): Promise<Remaining[]> {
    const view = { kubectl: "kubectl", list: (type: string) => listType(kubectl, type) } as ClusterView;
    const found = (entry.remaining ?? []).map((check) => check(view, { name: "longhorn", namespace }));
    return grouped((await Promise.all(found)).flat());
  }

  async function createVolume(): Promise<void> {
    const { parameters, provisioner: driver } = longhorn.get("storageclass longhorn");
    const own = { size: `${2 ** 24}`, frontend: "blockdev", numberOfReplicas: Number(parameters.numberOfReplicas) };
    const metadata = { name: "data", namespace };
    const common = { storageClassName: "longhorn", accessModes: ["ReadWriteOnce"] };
    const capacity = { storage: "16Mi" };
    const csi = { driver, volumeHandle: "data", volumeAttributes: parameters };
    const volume = { ...common, capacity, csi, claimRef: metadata, persistentVolumeReclaimPolicy: "Delete" };
    const claim = { ...common, volumeName: "data", resources: { requests: capacity } };
    servers.apply(
      { apiVersion: "longhorn.io/v1beta2", kind: "Volume", metadata, spec: own },
      { apiVersion: "v1", kind: "PersistentVolume", metadata: { name: "data" }, spec: volume },
      { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata, spec: claim },
    );
    setStatus(servers, "pv data", { phase: "Bound" });
    await becomes(() => replicas().map(({ spec }) => spec.nodeID), [first]);
    const now = new Date().toISOString().replace(/\.\d+/, "");
    longhorn.patch(`replicas.longhorn.io ${replicas()[0].metadata.name}`, {
      spec: { healthyAt: now, lastHealthyAt: now },
    });
  }

  before(async () => {
    network = await privateNetwork();
    servers = new PrivateServers(network);
    longhorn = new Longhorn(servers);
    await servers.startKubernetes(["--allow-privileged"]);
    await longhorn.install(addonWith(1));
    await longhorn.addNode(first);
    await createVolume();
  });

  after(async () => {
    await longhorn?.stop();
    await servers?.stop();
    network?.kill();
  });

  it("applies the settings for a single node, which can then be drained", async () => {
    const expected = {
      "default-data-path": "/var/lib/longhorn",
      "default-replica-count": '{"v1":"1","v2":"1"}',
      "node-drain-policy": "allow-if-replica-is-stopped",
      "concurrent-automatic-engine-upgrade-per-node-limit": "1",
      "upgrade-checker": "false",
      "allow-collecting-longhorn-usage-metrics": "false",
    };
    for (const [name, value] of Object.entries(expected)) assert.equal(setting(name), value);
    await becomes(remaining, []);
    await becomes(budgets, 1);
    assert.equal((await outlook([])).isReleased, true);
    servers.kubectl(`cordon ${first}`);
    await becomes(budgets, 0);
    servers.kubectl(`uncordon ${first}`);
  });

  it("resets the drain policy, and keeps the single replica on three nodes", async () => {
    for (const node of others) await longhorn.addNode(node);
    await longhorn.upgrade(addonWith(3));
    await becomes(() => setting("default-replica-count"), '{"v1":"3","v2":"3"}');
    await becomes(() => setting("node-drain-policy"), "block-if-contains-last-replica");
    await becomes(kinds, ["replicas"]);
  });

  it("then blocks the drain of the last replica, as Orrery predicts", async () => {
    await becomes(budgets, 3);
    assert.equal((await outlook(others)).isReleased, false);
    servers.kubectl(`cordon ${first}`);
    await eventually(() => assert.ok(longhorn.managers.get(first)?.log.includes("PDB is blocked")));
    assert.equal(budgets(), 3);
    servers.kubectl(`uncordon ${first}`);
  });

  it("only attaches a detached volume for more replicas after the second hint", async () => {
    follow((await remaining())[0]?.next);
    const [left] = await remaining();
    assert.match(String(left?.reason), /has 1 of its 3 replicas/);
    assert.equal(volumeState(), "detached");
    follow(left?.next);
    await becomes(volumeState, "attaching");
    longhorn.patch("volumes.longhorn.io data", { spec: { offlineRebuilding: "disabled" } });
    await becomes(volumeState, "detached");
  });

  it("replaces its class for Retain, and leaves the volume to the hint", async () => {
    await longhorn.upgrade(addonWith(3, { addons: { longhorn: { settings: { reclaimPolicy: "Retain" } } } }));
    await becomes(kinds, ["reclaim-policy", "replicas"]);
    follow((await remaining())[0]?.next);
    assert.deepEqual(await kinds(), ["replicas"]);
  });

  it("resets the drain policy and the autoscaler's setting", async () => {
    const both = () => ["node-drain-policy", "kubernetes-cluster-autoscaler-enabled"].map(setting);
    const values = { defaultSettings: { kubernetesClusterAutoscalerEnabled: true } };
    await longhorn.upgrade(addonWith(1, { addons: { longhorn: { values } } }));
    await becomes(both, ["allow-if-replica-is-stopped", "true"]);
    await longhorn.upgrade(addonWith(3));
    await becomes(both, ["block-if-contains-last-replica", "false"]);
  });

  it("postpones tolerations until the hint triggers a retry", async () => {
    const attach = async (test: object | null, state: string) => {
      longhorn.patch("volumeattachments.longhorn.io data", { spec: { attachmentTickets: { test } } });
      await becomes(volumeState, state);
    };
    await attach({ id: "test", type: "longhorn-api", nodeID: first }, "attaching");
    await longhorn.upgrade(addonWith(3, tainted));
    await becomes(kinds, ["replicas", "addon-setting"]);
    // Each manager retries a few times before it waits for an hour.
    const hasGivenUp = /Unhandled Error.*failed to sync setting for .*taint-toleration/;
    await becomes(() => [...longhorn.managers.values()].every(({ log }) => hasGivenUp.test(log)), true);
    await attach(null, "detached");
    assert.deepEqual(tolerated(), []);
    follow((await remaining())[1]?.next);
    await becomes(tolerated, ["gpu"]);
  });

  it("removes a toleration", async () => {
    await longhorn.upgrade(addonWith(3));
    await becomes(tolerated, []);
  });

  it("rejects an emptied disk until Orrery clears its record, and still calls the replica healthy", async () => {
    const isFound = async () => (await readReplicasOn(kubectl, first)).map((each) => each.isFound);
    const state = (): string => {
      const [disk] = Object.values<Yaml>(longhorn.get(`nodes.longhorn.io ${first}`).status.diskStatus);
      const { status, reason } = disk.conditions.find(({ type }: Yaml) => type === "Ready");
      return reason || status;
    };
    assert.deepEqual(await isFound(), [true]);
    longhorn.managers.get(first)?.erase("/var/lib/longhorn/longhorn-disk.cfg");
    await becomes(state, "DiskFilesystemChanged");
    assert.deepEqual(await isFound(), [false]);
    assert.equal(replicas()[0].spec.failedAt, "");
    assert.ok((await readVolumeCopies(kubectl)).holdings[0]?.copies.every(({ isUsable }) => !isUsable));
    await renewLonghornDisks([first], { kubectl: async () => ({ kubectl }) as never }, assert.fail);
    await becomes(state, "True");
  });
});
