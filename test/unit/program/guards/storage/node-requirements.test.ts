import assert from "node:assert/strict";
import { observe } from "../../../../../src/model/observation.ts";
import { Recovery } from "../../../../../src/operations/health/recovery.ts";
import { readVolumeCopies } from "../../../../../src/operations/observed/storage/volume-copies.ts";
import { checkStorageFit } from "../../../../../src/program/guards/storage/node-requirements.ts";
import { describeUnmet, LastingError } from "../../../../../src/util/wait.ts";
import { linesOf } from "../../../../support/findings.ts";
import { agent, check, deploy } from "../../plan/images/site.ts";

type Values = Record<string, unknown>;
type Objects = Record<string, object[]>;

const extensions = [agent, "siderolabs/iscsi-tools", "siderolabs/util-linux-tools"];
const namespace = "storage";
const ready = { conditions: [{ type: "Ready", status: "True" }] };
const roleTaint = "node-role.kubernetes.io/control-plane";
const planes = ["xcp01", "xcp02", "xcp03"];
const workers = ["xwk01", "xwk02", "xwk03"];

const nodesOf = (names: string[], taints: Record<string, string> = {}): Objects => ({
  nodes: names.map((name) => ({
    metadata: { name, labels: { "kubernetes.io/hostname": name } },
    spec: { taints: taints[name] ? [{ key: taints[name], effect: "NoSchedule" }] : [] },
    status: ready,
  })),
});
const withWorkers = (names = workers, taints = {}) => nodesOf(["xcp01", ...names], { xcp01: roleTaint, ...taints });
const claim = (csi: object): Objects => ({
  persistentvolumes: [{ metadata: { name: "pvc-1" }, spec: { csi } }],
  persistentvolumeclaims: [{ metadata: { name: "db", namespace: "shop" }, spec: { volumeName: "pvc-1" } }],
});

function longhorn(
  on: string[],
  { wanted = on.length, robustness = "healthy", more = [] as string[], failed = "", tolerations = [] as object[] } = {},
): Objects {
  return {
    ...claim({ driver: "driver.longhorn.io", volumeHandle: "pvc-1" }),
    "volumes.longhorn.io": [
      { metadata: { name: "pvc-1" }, spec: { numberOfReplicas: wanted }, status: { robustness } },
    ],
    "nodes.longhorn.io": [...on, ...more].map((name) => ({
      metadata: { name },
      status: { diskStatus: { disk: { diskUUID: name, ...ready } } },
    })),
    "replicas.longhorn.io": on.map((node) => ({
      metadata: { namespace },
      spec: {
        volumeName: "pvc-1",
        nodeID: node,
        diskID: node,
        active: true,
        healthyAt: "1",
        failedAt: node === failed ? "2" : "",
      },
    })),
    daemonsets: [{ metadata: { name: "longhorn-manager" }, spec: { template: { spec: { tolerations } } } }],
  };
}

function ceph(on: string[], { size = 3, details = {}, health = "HEALTH_WARN" } = {}): Objects {
  const daemon = (app: string) => (node: string) => ({
    metadata: { labels: { app } },
    spec: { template: { spec: { nodeSelector: { "kubernetes.io/hostname": node } } } },
    status: { readyReplicas: 1 },
  });
  const status = { ceph: { health, details, lastChecked: new Date().toISOString() } };
  return {
    ...claim({ driver: "storage.rbd.csi.ceph.com", volumeAttributes: { clusterID: namespace, pool: "ceph-block" } }),
    "cephclusters.ceph.rook.io": [{ metadata: { name: "c", namespace }, spec: { mon: { count: 3 } }, status }],
    "cephblockpools.ceph.rook.io": [{ metadata: { name: "ceph-block", namespace }, spec: { replicated: { size } } }],
    deployments: [...on.slice(0, 3).map(daemon("rook-ceph-mon")), ...on.map(daemon("rook-ceph-osd"))],
  };
}

const kubectlOf =
  (objects: Objects) =>
  async (_: string, type = "") =>
    JSON.stringify({ items: objects[type] ?? [] });

describe("the fit of the storage to the planned nodes", () => {
  async function findings(
    before: Values,
    changes: Values,
    objects: Objects | Error,
    talos = "v1.13.9",
  ): Promise<string> {
    const { addons } = check(before, { extensions }).plan;
    const deployed = {
      ...deploy(before, { extensions }),
      chartOf: (addon: string) => addons.find(({ name }) => name === addon),
    };
    const { plan, problems } = check({ ...before, ...changes }, { extensions, talos });
    assert.deepEqual(problems, []);
    const findings = await checkStorageFit(plan, deployed, undefined, {
      volumeCopies: async (offline) =>
        observe(() =>
          objects instanceof Error ? Promise.reject(objects) : readVolumeCopies(kubectlOf(objects), offline),
        ),
    });
    return linesOf(findings);
  }
  const pool = (count: number, more = {}) => ({ workers: { wk: { count, dataDisksGiB: [100], ...more } } });
  const offline = { overrides: { xwk03: { offline: true } } };
  const reserved = { machine: { scheduleOnControlPlanes: false } };
  const withLonghorn = { addons: { longhorn: true } };
  const withCeph = (disks: object = { by: "path", filter: "scsi" }, more = {}) => ({
    addons: { "rook-ceph": true, "rook-ceph-cluster": { settings: { disks, ...more } } },
  });
  const three = { controlPlanes: { count: 3 } };

  it("refuses to close the control planes to Longhorn, even when another tool has installed it", async () => {
    const objects = { ...nodesOf(planes), ...longhorn(planes) };
    for (const before of [three, { ...three, ...withLonghorn }]) {
      for (const changes of [pool(1), pool(3), { ...pool(3), ...reserved }])
        assert.match(
          await findings(before, changes, objects),
          /^refused: Longhorn could no longer start on xcp01, xcp02, xcp03, with replicas of shop\/db;/,
        );
      assert.equal(await findings(before, { ...pool(1), machine: { scheduleOnControlPlanes: true } }, objects), "");
    }
    const tolerant = { ...nodesOf(planes), ...longhorn(planes, { tolerations: [{ key: roleTaint }] }) };
    assert.equal(await findings(three, pool(1), tolerant), "");
  });

  it("refuses to close nodes whose replicas no other node can take", async () => {
    const before = { ...three, ...withLonghorn, ...pool(3), machine: { scheduleOnControlPlanes: true } };
    const on = (more: string[]) => ({
      ...nodesOf([...planes, ...workers]),
      ...longhorn(["xcp01", "xwk01", "xwk02"], { more }),
    });
    assert.match(await findings(before, reserved, on([])), /^refused: .* start on xcp01, .*first add nodes/);
    assert.equal(await findings(before, reserved, on(["xwk03"])), "");
  });

  it("refuses to drop a toleration while a worker still has the taint", async () => {
    const before = {
      ...withLonghorn,
      ...pool(1, { taints: [{ key: "disks", effect: "NoSchedule" }] }),
      machine: { scheduleOnControlPlanes: true },
    };
    const on = (taints: object) => ({
      ...withWorkers(["xwk01"], taints),
      ...longhorn(["xwk01"], { tolerations: [{ key: "disks" }] }),
    });
    assert.match(
      await findings(before, pool(1), on({ xwk01: "disks" })),
      /^refused: .*remove or tolerate the taint disks/,
    );
    assert.equal(await findings(before, pool(1), on({})), "");
  });

  it("accepts a toleration that was added by hand", async () => {
    const objects = {
      ...withWorkers(workers, { xwk01: "disks" }),
      ...longhorn(workers, { tolerations: [{ key: "disks" }] }),
    };
    assert.doesNotMatch(await findings({ ...withLonghorn, ...pool(3) }, {}, objects), /refused|start on/);
  });

  it("only warns about nodes that are already closed", async () => {
    const tainted = Object.fromEntries(planes.map((name) => [name, roleTaint]));
    const objects = { ...nodesOf([...planes, "xwk01"], tainted), ...longhorn(planes) };
    assert.match(
      await findings({ ...three, ...withLonghorn, ...pool(1) }, {}, objects),
      /^Longhorn cannot start on xcp01/,
    );
  });

  it("warns if new volumes get fewer copies, or more than there are nodes", async () => {
    assert.match(
      await findings({ ...three, ...withLonghorn }, pool(1), nodesOf(planes)),
      /^longhorn lowers the copies of new volumes from 3 to 1/,
    );
    const five = { addons: { longhorn: { settings: { copies: 5 } } } };
    assert.match(await findings({ ...three, ...withLonghorn }, five, nodesOf(planes)), /^longhorn requires 5 copies/);
  });

  it("warns if a removal leaves too few nodes", async () => {
    assert.match(
      await findings(pool(3), pool(2), { ...withWorkers(), ...longhorn(workers) }),
      /^Longhorn has nodes for only 2 of 3 replicas of shop\/db; .*set `numberOfReplicas` of these volumes to 2/,
    );
    const four = { ...withWorkers([...workers, "xwk04"]), ...longhorn(workers, { more: ["xwk04"] }) };
    assert.equal(await findings(pool(4), pool(3), four), "");
  });

  it("refuses an upgrade that would wait for an offline node", async () => {
    const upgrade = (before: Values, objects: Objects, changes = {}) =>
      findings(before, { ...offline, ...changes }, { ...withWorkers(), ...objects }, "v1.13.10");
    const before = { ...withCeph(), ...pool(3) };
    assert.match(
      await upgrade(before, ceph(workers)),
      /^refused: while xwk03 is offline, Ceph has nodes for only 2 of 3 monitors of shop\/db; keep the previous release until you bring xwk03 back/,
    );
    assert.match(
      await findings(before, offline, { ...withWorkers(), ...ceph(workers) }),
      /^while .* no node reboots until/,
    );
    assert.doesNotMatch(await upgrade(before, ceph(workers), { rollout: { storageChecks: false } }), /refused/);
    const four = [...workers, "xwk04"];
    assert.equal(await upgrade({ ...before, ...pool(4) }, { ...withWorkers(four), ...ceph(four) }), "");
    assert.match(await upgrade(pool(3), longhorn(workers)), /^while xwk03 is offline, Longhorn/);
    const pair = ["xwk01", "xwk03"];
    assert.match(await upgrade(pool(3), longhorn(pair)), /^refused: .*only 1 of 2 replicas/);
    assert.doesNotMatch(await upgrade(pool(3), longhorn(pair, { robustness: "unknown" })), /refused/);
    assert.equal(await upgrade(pool(3), longhorn(pair, { wanted: 1 })), "");
  });

  it("refuses to close the control planes to Ceph, unless the stack file keeps it there", async () => {
    const objects = { ...nodesOf(planes), ...ceph(planes) };
    const devices = Object.fromEntries(planes.map((name) => [name, ["/dev/sdb"]]));
    const named = { ...three, ...withCeph({ by: "node", devices }) };
    assert.match(await findings(named, pool(1), objects), /^refused: Ceph could no longer start on xcp01/);
    const kept = withCeph({ by: "node", devices }, { onControlPlanes: true });
    assert.equal(await findings(named, { ...pool(1), ...kept }, objects), "");
    assert.match(
      await findings({ ...three, ...withCeph() }, pool(3), objects),
      /^refused: Ceph could no longer start on xcp01/,
    );
  });

  it("lets an `up` repair a cluster that does not answer", async () => {
    const before = { ...withLonghorn, ...pool(3) };
    assert.match(await findings(before, offline, new Error("no route")), /^cannot check .*no route$/);
    assert.equal(await findings(before, {}, new Error("no route")), "");
  });
});

describe("the wait for the storage while a node is offline", () => {
  const reasons = (objects: Objects, offline = [{ name: "xwk03" }]) =>
    new Recovery({ storageChecks: true, cluster: { offline } }).reasons(kubectlOf({ ...withWorkers(), ...objects }));
  const robustness = "degraded";
  const waiting = ["Longhorn volume pvc-1 is degraded"];

  it("ends when each online node has a healthy replica", async () => {
    assert.deepEqual(await reasons(longhorn(workers, { robustness })), []);
    assert.deepEqual(await reasons(longhorn(workers, { robustness, failed: "xwk01" })), waiting);
    assert.deepEqual(await reasons(longhorn(workers, { robustness, failed: "xwk03" }), []), waiting);
    assert.deepEqual(await reasons(longhorn(["xwk01", "xwk03"], { robustness, more: ["xwk02"] })), waiting);
  });

  it("ignores a volume that only the offline node has", async () => {
    assert.deepEqual(await reasons(longhorn(["xwk03"], { robustness: "faulted", more: ["xwk01"] })), []);
  });

  it("only names the errors of Ceph, and ignores a crashed module and old key types", async () => {
    const details = {
      AUTH_INSECURE_KEYS_ALLOWED: { severity: "HEALTH_WARN" },
      AUTH_INSECURE_SERVICE_KEY_TYPE: { severity: "HEALTH_ERR" },
      AUTH_INSECURE_SERVICE_TICKETS: { severity: "HEALTH_ERR" },
      MGR_MODULE_ERROR: { severity: "HEALTH_ERR" },
    };
    const text = async (more = {}) =>
      (await reasons(ceph(workers, { health: "HEALTH_ERR", details: { ...details, ...more } }), []))
        .map(describeUnmet)
        .join();
    assert.match(await text(), /^Rook has not checked/);
    assert.match(await text({ OSD_FULL: { severity: "HEALTH_ERR" } }), /has HEALTH_ERR \(OSD_FULL\)$/);
  });

  it("does not begin if the copies cannot come", async () => {
    await assert.rejects(reasons(longhorn(["xwk01", "xwk03"], { robustness })), LastingError);
    await assert.rejects(
      reasons(ceph(workers, { details: { PG_DEGRADED: {} } })),
      /only 2 of 3 copies of shop\/db; bring xwk03 back/,
    );
    await assert.rejects(reasons(ceph(workers, { size: 2, details: { MON_DOWN: {} } })), /only 2 of 3 monitors/);
    const four = [...workers, "xwk04"];
    const [reason] = await reasons({ ...withWorkers(four), ...ceph(four, { details: { PG_DEGRADED: {} } }) });
    assert.match(String(reason), /has HEALTH_WARN/);
  });
});
