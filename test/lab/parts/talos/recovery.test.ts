import assert from "node:assert/strict";
import { healthCheck } from "../../../../src/config/health-check.ts";
import { Reboot } from "../../../../src/features/hosts/operations/reboot.ts";
import { requireStartable } from "../../../../src/features/rotation/operations/preflight.ts";
import { Gate } from "../../../../src/operations/gate/gate.ts";
import { NodeChanges } from "../../../../src/operations/gate/node-changes.ts";
import type { GateOptions } from "../../../../src/operations/health/rollout-state.ts";
import { openRig, type Rig } from "./operations-rig.ts";

describe("reboots of nodes with replicas", () => {
  let rig: Rig;
  beforeEach(async () => {
    rig = await openRig("v1.13.9");
  });
  afterEach(() => rig.close());

  /** Adds a resource type, whose objects a function returns. */
  function serve(type: string, objects: () => object[]): void {
    const clusters = rig.lab.talos.kubernetes() ?? assert.fail();
    const list = clusters.list.bind(clusters);
    clusters.list = (id, resource) => (resource === type ? (objects() as ReturnType<typeof list>) : list(id, resource));
  }
  const gate = (options: Partial<GateOptions> = {}) =>
    new Gate({ ...rig.options, healthTimeoutSeconds: 300, storageChecks: true, ...options });
  const changes = () => new NodeChanges({ ...rig.options, healthTimeoutSeconds: 300, storageChecks: true });
  const timeOf = (kind: string, node: string) =>
    rig.lab.records(kind).findLast(({ subject }) => subject === node)?.atMs;
  const metadata = { name: "main", namespace: "data", labels: { app: "shop" } };
  const ceph = (health: string, details: object, lastChecked = String(rig.lab.world.clock.nowMs)) => [
    { metadata, status: { ceph: { health, details, lastChecked } } },
  ];

  it("waits until Ceph has recovered, although Rook still shows its health from before the reboot", async () => {
    const recoveredAtMs = () => (timeOf("node.reboot", "node21") ?? Number.NEGATIVE_INFINITY) + 200_000;
    // Rook's check just misses the reboot.
    serve("cephclusters.ceph.rook.io", () => {
      const { nowMs } = rig.lab.world.clock;
      if (nowMs >= recoveredAtMs()) return ceph("HEALTH_WARN", { RECENT_CRASH: { message: "1 daemon has crashed" } });
      return nowMs < recoveredAtMs() - 80_000
        ? ceph("HEALTH_OK", {}, "before")
        : ceph("HEALTH_WARN", { PG_DEGRADED: { message: "Degraded data redundancy" } });
    });
    const reported: string[] = [];
    const through = gate({ progress: (message) => void reported.push(message) });
    for (const name of ["node21", "node22"]) await through.reboot(name);
    assert.ok((timeOf("node.cordon", "node22") ?? 0) >= recoveredAtMs());
    assert.deepEqual(
      reported.filter((line) => line.startsWith("waiting to change node22")),
      [
        "waiting to change node22: Rook has not checked Ceph cluster data/main since before",
        "waiting to change node22: Ceph cluster data/main has HEALTH_WARN (Degraded data redundancy)",
      ],
    );
  });

  it("refuses while Ceph has an error", async () => {
    serve("cephclusters.ceph.rook.io", () => ceph("HEALTH_ERR", { OSD_FULL: { message: "1 full osd(s)" } }));
    await assert.rejects(
      gate().reboot("node21"),
      /cannot lose it now: Ceph cluster data\/main has HEALTH_ERR \(1 full osd\(s\)\);/,
    );
  });

  it("refuses while a volume of Longhorn is degraded, unless that is disabled, the node is down, or it does not reboot", async () => {
    serve("volumes.longhorn.io", () =>
      ["healthy", "unknown", "degraded"].map((robustness, index) => ({
        metadata: { name: `pvc-${index}` },
        status: { robustness, kubernetesStatus: { namespace: "shop", pvcName: `data-${index}` } },
      })),
    );
    await assert.rejects(
      gate().reboot("node21"),
      /cannot lose it now: Longhorn volume of shop\/data-2 is degraded; fix[^;]*; [^;]*storageChecks: false` under `rollout`$/,
    );
    assert.deepEqual(rig.events("node.cordon"), []);
    await changes().before("node21");
    await gate({ storageChecks: false }).reboot("node21");
    rig.lab.talos.power.powerOff(rig.machineOf("node22").hardware.key);
    await changes().beforeMachine("node22", { isDrained: false });
  });

  it("applies the checks of the user", async () => {
    const resource = "clusters.postgresql.cnpg.io";
    const conditions = [
      { type: "Ready", status: "False", message: "a replica is behind" },
      { type: "Archiving", status: "True" },
    ];
    serve(resource, () => [{ metadata, status: { phase: "Failing over", readyInstances: 2, conditions } }]);
    const admit = (check: object) =>
      gate({ healthTimeoutSeconds: 0, healthChecks: [healthCheck.parse({ resource, ...check })] }).admit(["node21"]);
    for (const [check, reason] of [
      [{}, `${resource} data/main is not Ready: a replica is behind`],
      [{ condition: "Ready=True" }, `${resource} data/main is not Ready=True: a replica is behind`],
      [{ condition: "Raedy" }, `${resource} data/main has no condition Raedy`],
      [
        { fields: { "status.readyInstances": [3, 4] } },
        `${resource} data/main has status.readyInstances 2 instead of 3 or 4`,
      ],
      [{ fields: { "status.ready": true } }, `${resource} data/main has status.ready unset instead of true`],
      [{ name: "other" }, `rollout.healthChecks[0] matches no ${resource}`],
      [{ namespace: "other" }, `rollout.healthChecks[0] matches no ${resource}`],
      [{ selector: "app=blog" }, `rollout.healthChecks[0] matches no ${resource}`],
      [{ resource: "databases" }, "rollout.healthChecks[0]: the cluster has no resource type databases"],
    ] as const) {
      await assert.rejects(
        admit(check),
        ({ message }: Error) => message.includes(`now: ${reason}; fix`) || assert.fail(message),
      );
    }
    await admit({ condition: "Archiving", name: "main", namespace: "data", selector: "app=shop" });
    await admit({ fields: { "status.readyInstances": "2", "status.phase": ["Healthy", "Failing over"] } });
    for (const type of ["--raw=/", "pods,nodes", "secrets"])
      assert.equal(healthCheck.safeParse({ resource: type }).success, false, type);
  });

  it("warns before a requested reboot if it cannot check for another run or an interrupted upgrade", async () => {
    const reboot = new Reboot({ ...rig.options, endpoint: "https://[fd00:102::10]:6443", retry: "reboot" });
    rig.lab.world.faults.add({ provider: "kubectl", operation: "get", kind: "error" });
    assert.deepEqual(await reboot.order(["node21"]), ["node21"]);
    assert.match(rig.logged.join("\n"), /^warning: cannot check for another run or an interrupted upgrade: .*injected/);
  });

  it("warns before a rotation of the Talos CA if it cannot check for nodes outside the stack", async () => {
    await assert.rejects(requireStartable(rig.options, ["node11"], false), /would be locked out \(node12/);
    rig.lab.world.faults.add({ provider: "kubectl", operation: "get", kind: "error" });
    await requireStartable(rig.options, ["node11"], false);
    assert.match(rig.logged.join("\n"), /^warning: cannot check for nodes outside the stack, .*injected/);
  });

  it("orders requested reboots, and refuses them beside another run or an interrupted upgrade", async () => {
    const reboot = new Reboot({ ...rig.options, endpoint: "https://[fd00:102::10]:6443", retry: "reboot" });
    assert.deepEqual(await reboot.order(["node21", "node11", "node13"]), ["node13", "node11", "node21"]);
    await changes().beforeMachine("node22", { isDrained: true });
    assert.deepEqual(await reboot.order(["node11", "node22"]), ["node22", "node11"]);
    await assert.rejects(reboot.order(["node11"]), /another run has cordoned node22/);
    await reboot.run("node22");
    rig.lab.world.faults.add({ provider: "kubectl", operation: "drain", kind: "error" });
    await assert.rejects(rig.upgrade({ to: "v1.13.10" }).run());
    await assert.rejects(reboot.order(["node12"]), /node12 would start the system of an interrupted upgrade/);
  });
});
