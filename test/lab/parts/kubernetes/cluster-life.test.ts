import assert from "node:assert/strict";
import { hold, readOwner } from "../../../../src/features/downstream/operations/control-planes.ts";
import { deleteCluster, namespaceProblem } from "../../../../src/features/downstream/operations/delete-cluster.ts";
import { replaceMachines } from "../../../../src/features/downstream/operations/replace-machines.ts";
import { machineLoop } from "../../../../src/features/downstream/resources/services/machines.ts";
import type { KubernetesObject } from "../../../../src/lab/talos/interface.ts";
import { machinesOf } from "../../../../src/operations/managed/machines.ts";
import { exampleCluster } from "../../../unit/features/downstream/resources/example.ts";
import { ClusterApiRig } from "./cluster-api-rig.ts";

describe("operations on downstream clusters", () => {
  const intervalBefore = process.env.ORRERY_POLL_INTERVAL_MS;
  let rig: ClusterApiRig;
  beforeEach(() => {
    rig = new ClusterApiRig();
    process.env.ORRERY_POLL_INTERVAL_MS = "1";
  });
  afterEach(() => {
    if (intervalBefore === undefined) delete process.env.ORRERY_POLL_INTERVAL_MS;
    else process.env.ORRERY_POLL_INTERVAL_MS = intervalBefore;
  });

  const workers = () => rig.machines("media-workers");
  const planes = () => rig.machines("media-control-plane");
  const off = (name: string | undefined) => Object.assign(rig.vms[name ?? ""] ?? {}, { runs: false });
  async function media(changes: Record<string, unknown>): Promise<void> {
    rig.write(exampleCluster("media", changes));
    await rig.pass(1200);
  }

  describe("replacing machines", () => {
    const replace = (...machines: string[]) =>
      replaceMachines(rig.kubectl, { cluster: "media", machines, timeoutSeconds: 900 });

    it("replaces workers one at a time, and ignores deleted ones", async () => {
      await media({ workers: 3 });
      const [first = "", second = "", third = ""] = workers();
      assert.deepEqual(await replace(first, "media-workers-gone0", third), [first, third]);
      const after = workers();
      assert.equal(after.length, 3);
      assert.deepEqual(
        after.filter((name) => [first, second, third].includes(name)),
        [second],
      );
      const [created, deleted, gone] = ["machine.create", "machine.delete", "machine.gone"];
      const history = rig.history("machine.create", "machine.delete", "machine.gone").slice(-6);
      assert.deepEqual(
        history.map((line) => line.split(" ")[0]),
        [deleted, gone, created, deleted, gone, created],
      );
      assert.deepEqual(await replace(first, third), []);
    });

    it("does not wait for other unhealthy machines", async () => {
      await media({ workers: 3, unhealthyAfterSeconds: 86_400 });
      const [first = "", second = ""] = workers();
      off(first);
      off(second);
      await rig.pass(60);
      assert.deepEqual(await replace(first, second), [first, second]);
      assert.equal(workers().length, 3);
    });

    it("replaces a stopped control plane if the others have a quorum", async () => {
      await media({ controlPlanes: 3 });
      const [ill = ""] = planes();
      off(ill);
      await rig.pass(60);
      assert.deepEqual(await replace(ill), [ill]);
      assert.ok(!planes().includes(ill));
      assert.equal(planes().length, 3);
    });

    it("refuses to replace the only control plane; a renewal creates the new one first", async () => {
      await media({});
      const [only = ""] = planes();
      await assert.rejects(replace(only), {
        message: `${only}: it is the only control plane, and its etcd data would be lost; change renewal to create a new one first, or set controlPlanes: 3; it was not changed`,
      });
      assert.deepEqual(rig.history("machine.delete"), []);
      const before = Object.keys(rig.vms);
      await media({ renewal: 1 });
      assert.deepEqual([planes().length, workers().length], [1, 2]);
      assert.deepEqual(
        Object.keys(rig.vms).filter((name) => before.includes(name)),
        [],
      );
      assert.equal(rig.history("machine.create", "machine.delete")[3], "machine.create media-control-plane");
    });

    it("refuses to break etcd's quorum", async () => {
      await media({ controlPlanes: 3 });
      const [first = "", second = ""] = planes();
      off(first);
      off(second);
      await rig.pass(60);
      for (const name of [first, second]) {
        await assert.rejects(replace(name), {
          message: `${name}: 1 of the other control plane nodes is ready, but etcd needs 2 of 3; it was not changed`,
        });
      }
      assert.deepEqual(rig.history("machine.delete"), []);
    });

    it("names the way out if the old worker stays", async () => {
      await media({ workers: 2 });
      const [stuck = ""] = workers();
      rig.held.add(stuck);
      await assert.rejects(replace(stuck), /1 of 2 machines are ready .*#a-drain-is-stuck/);
    });

    it("drains an only worker after its successor is ready, also in a second run", async () => {
      await media({ workers: 1, startTimeoutSeconds: 86_400 });
      const [only = ""] = workers();
      const credentials = rig.get("secrets", "media-proxmox");
      rig.api.deleteObject(credentials);
      await assert.rejects(replace(only), /has no ready successor: media-workers-\w+ \(Pending\)/);
      await rig.pass(600);
      assert.deepEqual(workers(), [only]);
      rig.api.apply(credentials);
      assert.deepEqual(await replace(only), [only]);
      assert.equal(workers().length, 1);
      assert.deepEqual(rig.history("machine.create", "machine.gone").slice(-2), [
        "machine.create media-workers",
        "machine.gone media-workers",
      ]);
    });

    it("reports why no new machine is created", async () => {
      await media({});
      const [victim = ""] = workers();
      // Without the template's credentials, no machine can be created.
      rig.api.delete("v1", "Secret", "media-proxmox", "media");
      const expected = new RegExp(
        `^${victim}: 1 of 2 machines are ready after 900 seconds: .*media-workers-[0-9a-f]{5} \\(Pending\\).*; fix the cause, then run the same command again$`,
      );
      await assert.rejects(replace(victim), { message: expected });
    });
  });

  describe("a worker with a local volume", () => {
    const deployLoop = (allowDataLoss: string[] = []): void => {
      for (const object of machineLoop({ release: {} }, "media", { allowDataLoss }))
        rig.api.apply(object as KubernetesObject);
    };
    async function withVolume(): Promise<string> {
      await media({ workers: 2, unhealthyAfterSeconds: 60 });
      const name = Object.keys(rig.vms).at(-1) ?? "";
      const matchExpressions = [{ key: "kubernetes.io/hostname", operator: "In", values: [name] }];
      const nodeAffinity = { required: { nodeSelectorTerms: [{ matchExpressions }] } };
      const spec = { nodeAffinity, persistentVolumeReclaimPolicy: "Retain" };
      rig.inside("media").apply({ apiVersion: "v1", kind: "PersistentVolume", metadata: { name: "films" }, spec });
      deployLoop();
      await rig.pass(30);
      return name;
    }
    async function assertKept(name: string): Promise<void> {
      assert.ok(workers().includes(name));
      const machine = (await machinesOf(rig.kubectl, "media")).find((each) => each.name === name);
      assert.match(machine?.message ?? "", new RegExp(`only copy .* films.*\\[downstream/media/${name}\\]`));
    }

    it("outlasts the health check, until allowDataLoss names it", async () => {
      const name = await withVolume();
      off(name);
      await rig.pass(1200);
      const machine = async () => (await machinesOf(rig.kubectl, "media")).find((each) => each.name === name);
      assert.match((await machine())?.message ?? "", new RegExp(`only copy .*\\[downstream/media/${name}\\]`));
      rig.vms[name].runs = true;
      await rig.pass(60);
      assert.deepEqual([(await machine())?.ready, (await machine())?.message], [true, ""], "it can return");
      off(name);
      await rig.pass(1200);
      deployLoop([`downstream/media/${name}`]);
      await rig.pass(600);
      assert.deepEqual([workers().includes(name), workers().length], [false, 2]);
    });

    it("outlasts a scaling down by another tool, but not its cluster", async () => {
      const name = await withVolume();
      await media({ workers: 0 });
      assert.deepEqual(workers(), [name]);
      await assertKept(name);
      await deleteCluster(rig.kubectl, { name: "media", timeoutSeconds: 900, report: () => undefined });
      assert.deepEqual(rig.vms, {});
    });
  });

  describe("taking down", () => {
    const told: string[] = [];
    const down = (timeoutSeconds = 1800) =>
      deleteCluster(rig.kubectl, { name: "media", timeoutSeconds, report: (message) => void told.push(message) });
    beforeEach(() => {
      told.length = 0;
    });

    it("returns after everything was deleted, and does nothing if there is nothing", async () => {
      await media({});
      await down();
      assert.deepEqual(rig.vms, {});
      assert.deepEqual(rig.api.list("clusters"), []);
      assert.deepEqual(told, ["cluster media: deleting its machines"]);
      await down();
    });

    it("ends the pause of an interrupted replacement of control planes", async () => {
      await media({});
      await hold(rig.kubectl, (await readOwner(rig.kubectl, "media")) ?? assert.fail());
      await down();
      assert.deepEqual(rig.vms, {});
    });

    it("refuses to ignore a cluster that another tool must delete", async () => {
      await media({});
      assert.equal(
        await namespaceProblem(rig.kubectl, "media"),
        "the cluster media still exists, and its machines would be kept; delete it from the repository, or run kubectl delete clusters.cluster.x-k8s.io media --namespace media, then run the same command again",
      );
      await down();
      assert.equal(await namespaceProblem(rig.kubectl, "media"), undefined);
    });

    it("reports the machines that block it, and continues in another run", async () => {
      await media({});
      const [stuck = ""] = workers();
      rig.held.add(stuck);
      const left = `${stuck} \\(Deleting: ${stuck} is locked\\)`;
      const message = new RegExp(
        `^it still exists after 120 seconds, with ${left}; check kubectl get machines --namespace media --output yaml, fix the cause, then run the same command again$`,
      );
      await assert.rejects(down(120), { message });
      assert.match(told[1] ?? "", new RegExp(`^cluster media: still has ${left}$`));
      assert.deepEqual(Object.keys(rig.vms), [stuck]);
      rig.held.clear();
      await down();
      assert.deepEqual(rig.vms, {});
    });
  });
});
