import assert from "node:assert/strict";
import type { GateNode } from "../../../../src/operations/clients/cluster-nodes.ts";
import { Removal, type RemovalOptions } from "../../../../src/operations/nodes/removal.ts";
import { testGuard } from "../../../support/guards.ts";
import { alone } from "../../../support/plain-operations.ts";
import { situations, typeOf } from "../../../support/volume-table.ts";
import { etcdService, FakeTools, fails, prepareEtcd, type Response } from "../fake-tools.ts";

const staying: GateNode[] = [
  { name: "solcp01", role: "controlplane", address: "10.0.0.11" },
  { name: "solwk01", role: "worker", address: "10.0.0.21" },
];
const leavingPlane = { name: "solcp03", address: "10.0.0.13", keepsRunning: false };
const leavingWorker = { name: "solwk02", address: "10.0.0.22", keepsRunning: false };
const changes = /cordon|drain|leave|forfeit|remove-member|delete/;
const sorry = "fix the cause, then run `up` again, or add the node to the stack file again";

describe("removal of nodes", () => {
  let tools: FakeTools;
  let logged: string[];

  beforeEach(() => {
    tools = new FakeTools();
    logged = [];
    for (const suffix of [11, 12, 13]) {
      const address = `10.0.0.${suffix}`;
      tools.answer(address, "service etcd", etcdService(address, "Running"));
      tools.answer(address, "etcd status", etcdStatus(address));
      tools.answer(address, "etcd members", members([11, 12, 13]));
      tools.answer(address, "etcd forfeit-leadership", "");
    }
    named("10.0.0.12", "solcp02");
    for (const { name, address } of [leavingPlane, leavingWorker]) named(address, name);
    tools.answer("10.0.0.11", "kubeconfig -", "kubeconfig-secret");
    tools.answer("10.0.0.13", "etcd leave", afterwards(members([11, 12])));
    for (const name of ["solcp03", "solwk02"]) {
      for (const verb of ["cordon", "uncordon"]) tools.answer("cluster", `${verb} ${name}`, "");
      tools.answer("cluster", drain(name), "");
      tools.answer("cluster", `delete node ${name} --ignore-not-found`, "");
    }
    tools.answer("cluster", "get pods --namespace kube-system --selector tier=control-plane -o json", "{}");
    for (const type of ["replicas.longhorn.io", "cephclusters.ceph.rook.io"]) {
      const error = fails(`error: the server doesn't have a resource type "${type}"`);
      tools.answer("cluster", `get ${type} --all-namespaces --output json`, error);
    }
    attached([]);
    volumesOn("solwk01");
    kubernetes(["solcp01", "solcp02", "solcp03", "solwk01", "solwk02"]);
  });
  afterEach(() => tools.close());

  function removal(changed: Partial<RemovalOptions> = {}): Removal {
    return new Removal({
      ...alone,
      cluster: { name: "sol", talos: "v1.11.5", nodes: staying, talosconfig: async () => "talosconfig-secret" },
      healthTimeoutSeconds: 15,
      drainTimeoutSeconds: 60,
      requireReady: true,
      log: (message) => void logged.push(message),
      ...changed,
    });
  }

  const clusterWith = (changed: object) => ({
    ...{ name: "sol", talos: "v1.11.5", nodes: staying, talosconfig: async () => "talosconfig-secret" },
    ...changed,
  });

  function named(address: string, nodename: string): void {
    tools.answer(address, "get nodename -o json", JSON.stringify({ spec: { nodename } }));
  }

  /** Changes etcd's members for all later requests. */
  function afterwards(table: string): Response {
    return () => {
      for (const node of [11, 12, 13]) tools.answer(`10.0.0.${node}`, "etcd members", table);
      return "";
    };
  }

  function kubernetes(names: string[], states: Record<string, { ready?: boolean; cordoned?: boolean }> = {}): void {
    const items = names.map((name) => {
      const { ready = true, cordoned = false } = states[name] ?? {};
      return {
        metadata: { name },
        spec: cordoned ? { unschedulable: true } : {},
        status: { conditions: [{ type: "Ready", status: ready ? "True" : "False", message: "" }] },
      };
    });
    for (const flag of ["-o", "--output"]) tools.answer("cluster", `get nodes ${flag} json`, JSON.stringify({ items }));
  }

  function attached(nodes: string[]): void {
    const items = nodes.map((nodeName) => ({
      metadata: { name: "csi-1" },
      spec: { attacher: "driver.longhorn.io", nodeName, source: { persistentVolumeName: "pvc-1" } },
    }));
    tools.answer("cluster", "get volumeattachments -o json", JSON.stringify({ items }));
  }

  /** Binds claims to volumes: one that only a node has, and one that can move. */
  function volumesOn(node: string, isDeleted = false, local?: object): void {
    const expressions = [{ key: "kubernetes.io/hostname", operator: "In", values: [node] }];
    const nodeAffinity = { required: { nodeSelectorTerms: [{ matchExpressions: expressions }] } };
    const volumes = [
      { metadata: { name: "pvc-1" }, spec: { nodeAffinity, local } },
      { metadata: { name: "pvc-2" }, spec: { nfs: {} } },
    ];
    const claims = ["pvc-1", "pvc-2"].map((volumeName) => ({
      metadata: { name: `data-${volumeName}`, namespace: "shop", ...(isDeleted ? { deletionTimestamp: "now" } : {}) },
      spec: { volumeName },
    }));
    tools.answer("cluster", "get persistentvolumes --all-namespaces --output json", JSON.stringify({ items: volumes }));
    const listed = "get persistentvolumeclaims --all-namespaces --output json";
    tools.answer("cluster", listed, JSON.stringify({ items: claims }));
  }

  it("refuses to remove a node with the only copy of a volume, until the user deletes the claim", async () => {
    volumesOn("solwk02");
    await assert.rejects(removal({ requireReady: false }).leave(leavingWorker), {
      message: `solwk02 was not removed, because cluster sol cannot lose it now: it has the only copy of the volumes of shop/data-pvc-1: keep the node, or copy the data to a PVC on another node; as a last resort, back up the data, then delete these claims; ${sorry}`,
    });
    assert.deepEqual(tools.calls(changes), []);
    volumesOn("solwk02", true);
    await removal().leave(leavingWorker);
    assert.equal(tools.calls(/delete node/).length, 1);
  });

  it("reports lost volumes in a preview only for nodes that will be removed", async () => {
    const preview = (node: string) => removal().verdict(node);
    volumesOn("solwk02");
    assert.match((await preview("solwk02")).text, /will not remove solwk02: it has the only copy/);
    // The deletion of a planned node is part of a destroy.
    volumesOn("solwk01");
    assert.equal((await preview("solwk01")).kind, "allowed");
  });

  it("reports an override in a preview only if a trusted driver permits the removal", async () => {
    const preview = () => removal({ trustedVolumeDrivers: ["*"] }).verdict("solwk02");
    assert.deepEqual(await preview(), { kind: "allowed" });
    tools.answer("cluster", "get persistentvolumes --all-namespaces --output json", fails("forbidden"));
    assert.deepEqual(await preview(), {
      kind: "overridden",
      setting: "rollout.trustedVolumeDrivers",
      text: "solwk02 is removed without a check of the volumes that `rollout.trustedVolumeDrivers` covers",
    });
  });

  it("evicts a worker's pods and deletes it from Kubernetes", async () => {
    await removal().leave(leavingWorker);
    assert.deepEqual(tools.calls(changes), [
      "kubectl cluster cordon solwk02",
      `kubectl cluster ${drain("solwk02")}`,
      "kubectl cluster delete node solwk02 --ignore-not-found",
    ]);
    assert.deepEqual(logged, []);
  });

  it("also removes a control plane from etcd, after evicting its pods and before deleting it from Kubernetes", async () => {
    await removal().leave(leavingPlane);
    assert.deepEqual(tools.calls(changes), [
      "kubectl cluster cordon solcp03",
      `kubectl cluster ${drain("solcp03")}`,
      "talosctl 10.0.0.13 etcd forfeit-leadership",
      "talosctl 10.0.0.13 etcd leave",
      "kubectl cluster delete node solcp03 --ignore-not-found",
    ]);
  });

  it("removes an unavailable member from etcd", async () => {
    tools.answer("10.0.0.13", "etcd status", fails("connection refused"));
    tools.answer("10.0.0.13", "etcd forfeit-leadership", fails("connection refused"));
    tools.answer("10.0.0.11", "etcd remove-member id13", afterwards(members([11, 12])));
    kubernetes(["solcp01", "solcp02", "solcp03"], { solcp03: { ready: false } });
    await removal().leave(leavingPlane);
    assert.deepEqual(tools.calls(changes), [
      "kubectl cluster cordon solcp03",
      "talosctl 10.0.0.13 etcd forfeit-leadership",
      "talosctl 10.0.0.11 etcd remove-member id13",
      "kubectl cluster delete node solcp03 --ignore-not-found",
    ]);
    assert.deepEqual(logged, [
      "solcp03 is not ready, so Kubernetes must move its pods",
      "solcp03 could not leave etcd, so solcp01 removes it: talosctl etcd forfeit-leadership on solcp03 (10.0.0.13) failed: connection refused",
    ]);
  });

  describe("whose address another planned node has", () => {
    const heir: GateNode = { name: "solcp04", role: "controlplane", address: "10.0.0.13" };
    const withHeir = () =>
      removal({
        cluster: {
          name: "sol",
          talos: "v1.11.5",
          nodes: [...staying, heir],
          talosconfig: async () => "talosconfig-secret",
        },
      });

    it("keeps a renamed machine in etcd", async () => {
      kubernetes(["solcp01", "solcp04", "solcp03"], { solcp03: { ready: false } });
      await withHeir().leave({ ...leavingPlane, keepsRunning: true });
      assert.deepEqual(tools.calls(/etcd (leave|forfeit|remove)|delete/), [
        "kubectl cluster delete node solcp03 --ignore-not-found",
      ]);
      assert.deepEqual(logged, ["solcp03 is not ready, so Kubernetes must move its pods"]);
    });

    it("removes the member of a replaced machine, but not the new one", async () => {
      tools.answer("10.0.0.13", "etcd status", fails("etcd is not running"));
      tools.answer("10.0.0.11", "etcd remove-member id13", afterwards(members([11, 12])));
      kubernetes(["solcp01", "solcp03"], { solcp03: { ready: false } });
      await withHeir().leave(leavingPlane);
      assert.deepEqual(tools.calls(/etcd (leave|forfeit|remove)/), ["talosctl 10.0.0.11 etcd remove-member id13"]);
      assert.equal(
        logged.at(-1),
        "solcp03 could not leave etcd, so solcp01 removes it: its address now belongs to solcp04",
      );
    });
  });

  describe("with a learner that has never started, and so has no name", () => {
    const learnerAt = (suffix: number): void => {
      const row = `10.0.0.11   id${suffix}              https://10.0.0.${suffix}:2380                            true`;
      tools.answer("10.0.0.11", "etcd members", `${members([11, 12])}\n${row}`);
      tools.answer("10.0.0.11", `etcd remove-member id${suffix}`, afterwards(members([11, 12])));
    };
    const departures = /etcd (leave|remove-member)/;

    it("removes the learner at the node's address", async () => {
      learnerAt(13);
      tools.answer("10.0.0.13", "etcd leave", fails("etcd is not running"));
      await removal().leave(leavingPlane);
      assert.deepEqual(tools.calls(/remove-member/), ["talosctl 10.0.0.11 etcd remove-member id13"]);
    });

    it("keeps a learner at another address", async () => {
      learnerAt(14);
      await removal().leave(leavingPlane);
      assert.deepEqual(tools.calls(departures), []);
    });

    it("keeps the learner of a planned node that has taken over the address", async () => {
      learnerAt(13);
      tools.answer("10.0.0.13", "etcd status", fails("etcd is not running"));
      const heir: GateNode = { name: "solcp04", role: "controlplane", address: "10.0.0.13" };
      await removal({ cluster: clusterWith({ nodes: [...staying, heir] }) }).leave(leavingPlane);
      assert.deepEqual(tools.calls(departures), []);
    });
  });

  testGuard("removal-quorum", /needs 2 healthy ones/, (isHarmful) => {
    if (isHarmful) tools.answer("10.0.0.12", "etcd status", fails("connection refused"));
    return removal().leave(leavingPlane);
  });

  describe("that a user replaces", () => {
    const replaced = { ...leavingWorker, isReplaced: true };
    const healthChecks = [{ resource: "databases" }];
    const database = (status: string): void => {
      const items = [{ metadata: { name: "db" }, status: { conditions: [{ type: "Ready", status }] } }];
      tools.answer("cluster", "get databases --all-namespaces --output json", JSON.stringify({ items }));
    };

    testGuard("replicas", /databases db is not Ready/, (isHarmful) => {
      database(isHarmful ? "False" : "True");
      return removal({ healthChecks }).leave(replaced);
    });

    it("only waits for replicas while the node is ready, and `requireReady` is set", async () => {
      database("False");
      await assert.rejects(removal({ healthChecks }).leave(replaced), /skips the wait.*run `replace` again$/);
      assert.deepEqual(tools.calls(changes), []);
      await removal({ healthChecks, requireReady: false }).leave(replaced);
      kubernetes(["solcp01", "solwk02"], { solwk02: { ready: false } });
      await removal({ healthChecks }).leave(replaced);
      assert.equal(tools.calls(/delete node/).length, 2);
    });

    it("does not wait for replicas if Kubernetes no longer lists the node", async () => {
      database("False");
      kubernetes(["solcp01", "solwk01"]);
      await removal({ healthChecks }).leave(replaced);
      assert.equal(tools.calls(/delete node/).length, 1);
    });

    it("keeps the only copy on the system disk of a node whose configuration is unknown", async () => {
      volumesOn("solwk02", false, { path: "/var/lib/db" });
      await assert.rejects(removal().leave({ ...replaced, keepsDataDisks: { settings: {} } }), {
        message: /^solwk02 was not replaced, because its system disk has the only copy/,
      });
      assert.deepEqual(tools.calls(changes), []);
    });

    it("does not ask a node without volumes for its disks", async () => {
      await removal().leave({ ...replaced, keepsDataDisks: { settings: {} } });
      assert.deepEqual(tools.calls(/volumestatus|mountstatus/), []);
      assert.equal(tools.calls(/delete node/).length, 1);
    });

    it("keeps a node with the only copy of a volume", async () => {
      volumesOn("solwk02");
      await assert.rejects(removal().leave(replaced), {
        message: /^solwk02 was not replaced, because it has the only copy/,
      });
      assert.deepEqual(tools.calls(changes), []);
    });

    it("keeps and uncordons a node that gets such a volume during its drain", async () => {
      tools.answer("cluster", drain("solwk02"), () => {
        volumesOn("solwk02");
        return "";
      });
      await assert.rejects(removal().leave(replaced), /it has the only copy/);
      assert.deepEqual(tools.calls(/uncordon|delete node/), ["kubectl cluster uncordon solwk02"]);
    });

    it("only erases the system disk if the node reports the volume on another one, without a key in STATE", async () => {
      volumesOn("solwk02", false, { path: "/var/mnt/data/db" });
      const leave = (disk: string, lockToState: boolean): Promise<void> => {
        const volumes = Object.entries({ STATE: "/dev/sda", "u-data": disk }).map(([id, parentLocation]) =>
          JSON.stringify({ metadata: { id }, spec: { phase: "ready", parentLocation } }, null, 4),
        );
        tools.answer("10.0.0.22", "get volumestatus -o json", volumes.join("\n"));
        tools.answer("10.0.0.22", "get mountstatus -o json", JSON.stringify({ metadata: { id: "u-data" } }));
        const plannedConfiguration = async () =>
          JSON.stringify({ kind: "UserVolumeConfig", name: "data", encryption: { keys: [{ lockToState }] } });
        return removal().leave({ ...replaced, keepsDataDisks: { settings: {} }, plannedConfiguration });
      };
      await assert.rejects(leave("/dev/sda", false), /because its system disk has the only copy/);
      await assert.rejects(leave("/dev/sdb", true), /its system disk has the key/);
      assert.deepEqual(tools.calls(changes), []);
      await leave("/dev/sdb", false);
      assert.equal(tools.calls(/delete node/).length, 1);
    });
  });

  it("does nothing for a node that was already removed", async () => {
    kubernetes(["solcp01", "solwk01"]);
    tools.answer("10.0.0.11", "etcd members", members([11]));
    await removal().leave(leavingPlane);
    assert.deepEqual(tools.calls(changes), ["kubectl cluster delete node solcp03 --ignore-not-found"]);
  });

  it("does nothing for a planned node, because it is deleted with its cluster", async () => {
    await removal().leave({ name: "solwk01", address: "10.0.0.21", keepsRunning: false });
    assert.equal(tools.record, "");
  });

  it("does nothing if there is no cluster yet", async () => {
    tools.answer("10.0.0.11", "etcd status", fails("etcd is not running"));
    prepareEtcd(tools, "10.0.0.11");
    await removal().leave(leavingWorker);
    assert.deepEqual(tools.calls(changes), []);
  });

  it("waits while the cluster's virtual IP moves away from a removed control plane", async () => {
    const gone = "delete node solcp03 --ignore-not-found";
    tools.answer("cluster", gone, fails("no route to host"), "");
    await removal().leave(leavingPlane);
    assert.deepEqual(tools.calls(/delete node/), Array(2).fill(`kubectl cluster ${gone}`));
  });

  it("resets a bare-metal machine, or explains how to do it", async () => {
    const reset =
      "reset --graceful=false --reboot --wait=false --system-labels-to-wipe STATE --system-labels-to-wipe EPHEMERAL";
    tools.answer("10.0.0.22", "get machineconfig v1alpha1 -o json", JSON.stringify({ spec: "machine: {}" }));
    tools.answer("10.0.0.22", reset, "");
    await removal().leave({ ...leavingWorker, keepsRunning: true });
    assert.deepEqual(logged, []);
    tools.answer("10.0.0.22", reset, fails("no route to host"));
    await removal().leave({ ...leavingWorker, keepsRunning: true });
    assert.deepEqual(logged, [
      "solwk02 was removed but not reset: talosctl reset --graceful=false on solwk02 (10.0.0.22) failed: no route to host; " +
        "it joins again at its next boot unless you run `talosctl -n 10.0.0.22 reset --graceful=false --reboot`",
    ]);
  });

  it("changes no node that has got the address of the removed one from DHCP", async () => {
    named("10.0.0.13", "solwk01");
    tools.answer("10.0.0.13", "get machineconfig v1alpha1 -o json", JSON.stringify({ spec: "machine: {}" }));
    tools.answer("10.0.0.11", "etcd remove-member id13", afterwards(members([11, 12])));
    await removal().leave({ ...leavingPlane, keepsRunning: true });
    assert.deepEqual(tools.calls(/leave|forfeit|remove-member|reset/), ["talosctl 10.0.0.11 etcd remove-member id13"]);
    assert.match(logged.join(), /solcp03 was removed but not reset: the machine at 10.0.0.13 is the node solwk01/);
  });

  it("resets a machine that a patch has named, and any node of a destroyed cluster", async () => {
    tools.answer("10.0.0.22", "get machineconfig v1alpha1 -o json", JSON.stringify({ spec: "machine: {}" }));
    named("10.0.0.22", "rack-7");
    await removal().leave({ ...leavingWorker, keepsRunning: true });
    named("10.0.0.22", "solwk01");
    await removal().reset(leavingWorker);
    assert.equal(tools.calls(/22 reset/).length, 2);
  });

  it("accepts a bare-metal machine that an earlier run has reset", async () => {
    const status = "get machinestatus -o json";
    tools.answer("10.0.0.22", status, fails("x509: certificate signed by unknown authority"));
    tools.answer("10.0.0.22", `${status} --insecure`, JSON.stringify({ spec: { stage: "maintenance" } }));
    await removal().leave({ ...leavingWorker, keepsRunning: true });
    assert.deepEqual(logged, []);
  });

  it("does not advise resetting another node that has the address of the removed one", async () => {
    named("10.0.0.22", "solwk01");
    tools.answer("10.0.0.22", "get machineconfig v1alpha1 -o json", JSON.stringify({ spec: "machine: {}" }));
    await removal().leave({ ...leavingWorker, keepsRunning: true });
    assert.deepEqual(logged, [
      "solwk02 was removed but not reset: the machine at 10.0.0.22 is the node solwk01; " +
        "erase its own machine, or it joins again at its next boot",
    ]);
  });

  describe("that the state does not have", () => {
    const node: GateNode = { name: "solwk02", role: "worker", address: "10.0.0.22" };
    const status = "get machinestatus -o json";
    const reset =
      "reset --graceful=false --reboot --wait=false --system-labels-to-wipe STATE --system-labels-to-wipe EPHEMERAL";
    beforeEach(() => {
      tools.answer(node.address, status, JSON.stringify({ spec: { stage: "running" } }));
      tools.answer(node.address, "get machineconfig v1alpha1 -o json", JSON.stringify({ spec: "machine: {}" }));
      tools.answer(node.address, reset, "");
    });

    it("resets the machine that runs as this node", async () => {
      await removal().resetIfRunning(node);
      assert.deepEqual([tools.calls(/ reset /), logged], [[`talosctl 10.0.0.22 ${reset}`], []]);
    });

    for (const [name, verb, response] of [
      ["answers with an error", status, fails("permission denied")],
      ["is in maintenance mode", status, JSON.stringify({ spec: { stage: "maintenance" } })],
      ["has another name", "get nodename -o json", JSON.stringify({ spec: { nodename: "rack-7" } })],
      ["does not report its name", "get nodename -o json", fails("permission denied")],
    ] as const) {
      it(`leaves a machine alone that ${name}`, async () => {
        tools.answer(node.address, verb, response);
        await removal().resetIfRunning(node);
        assert.deepEqual([tools.calls(/ reset /), logged], [[], []]);
      });
    }
  });

  it("removes one node at a time", async () => {
    const one = removal();
    await Promise.all([one.leave(leavingPlane), one.leave(leavingWorker)]);
    const order = tools.calls(changes).map((line) => (line.includes("solwk02") ? "worker" : "plane"));
    assert.deepEqual(order, [...Array(5).fill("plane"), ...Array(3).fill("worker")]);
  });

  for (const { name, prepare, node = leavingPlane, reason } of [
    {
      name: "would leave etcd without a quorum",
      prepare: () => tools.answer("10.0.0.12", "etcd status", fails("connection refused")),
      reason: "etcd would have 2 members without solcp03 and needs 2 healthy ones (unhealthy: solcp02)",
    },
    {
      name: "is the only etcd member",
      prepare: () => tools.answer("10.0.0.11", "etcd members", members([13])),
      reason: "solcp03 is the only etcd member",
    },
    {
      name: "is the last available one",
      prepare: () => tools.answer("10.0.0.11", "etcd status", fails("connection refused")),
      node: leavingWorker,
      reason: "no remaining control plane has a healthy etcd member",
    },
    {
      name: "has the cluster that the others have not joined yet",
      prepare: () => {
        tools.answer("10.0.0.11", "etcd status", fails("etcd is not running"));
        prepareEtcd(tools, "10.0.0.11");
      },
      reason: "no remaining control plane has a healthy etcd member",
    },
  ]) {
    it(`refuses to remove a node that ${name}`, async () => {
      prepare();
      await assert.rejects(removal().leave(node), {
        message: `${node.name} was not removed, because cluster sol cannot lose it now: ${reason}; ${sorry}`,
      });
      assert.deepEqual(tools.calls(changes), []);
    });
  }

  it("refuses to remove the only control plane if it does not answer, because it has the cluster's data", async () => {
    for (const verb of ["service etcd", "etcd status"]) tools.answer("10.0.0.11", verb, fails("no route to host"));
    const nodes = staying.filter(({ role }) => role === "worker");
    const cluster = { name: "sol", talos: "v1.11.5", nodes, talosconfig: async () => "talosconfig-secret" };
    await assert.rejects(
      removal({ cluster }).leave({ name: "solcp01", address: "10.0.0.11", keepsRunning: false }),
      /solcp01 was not removed, because cluster sol cannot lose it now: no remaining control plane/,
    );
  });

  it("refuses to remove a node whose pods cannot be evicted, and uncordons it", async () => {
    tools.answer("cluster", drain("solwk02"), fails("error when evicting pods/web: disruption budget"));
    await assert.rejects(removal().leave(leavingWorker), /kubectl drain solwk02 failed: error when evicting pods\/web/);
    assert.deepEqual(tools.calls(/uncordon|delete node/), ["kubectl cluster uncordon solwk02"]);
    tools.answer("cluster", drain("solwk02"), fails("error when evicting pods/web: disruption budget"));
    await removal({ requireReady: false }).leave(leavingWorker);
    assert.deepEqual(tools.calls(/delete node/), ["kubectl cluster delete node solwk02 --ignore-not-found"]);
    assert.deepEqual(logged, [
      "removing solwk02 although its pods were not evicted: kubectl drain solwk02 failed: error when evicting pods/web: disruption budget",
    ]);
  });

  it("refuses to remove a node with an attached volume, and uncordons it", async () => {
    attached(["solwk02", "solwk01"]);
    await assert.rejects(
      removal().leave(leavingWorker),
      /cannot lose it now: the volume of shop\/data-pvc-1 is still attached to solwk02; fix the cause/,
    );
    assert.deepEqual(tools.calls(/uncordon|delete node/), ["kubectl cluster uncordon solwk02"]);
  });

  it("continues with other nodes after a rejection", async () => {
    tools.answer("cluster", drain("solcp03"), fails("disruption budget"));
    const one = removal();
    const results = await Promise.allSettled([one.leave(leavingPlane), one.leave(leavingWorker)]);
    assert.deepEqual(
      results.map(({ status }) => status),
      ["rejected", "fulfilled"],
    );
  });

  it("keeps a control plane node in etcd if another member fails during its drain", async () => {
    tools.answer("cluster", drain("solcp03"), () => {
      tools.answer("10.0.0.12", "etcd status", fails("connection refused"));
      return "";
    });
    await assert.rejects(removal().leave(leavingPlane), /needs 2 healthy ones \(unhealthy: solcp02\)/);
    assert.deepEqual(tools.calls(/uncordon|leave|delete node/), ["kubectl cluster uncordon solcp03"]);
  });

  it("asks another control plane node if the first one fails during the drain", async () => {
    const second: GateNode = { name: "solcp02", role: "controlplane", address: "10.0.0.12" };
    for (const node of [11, 12]) tools.answer(`10.0.0.${node}`, "etcd members", members([11, 12, 13, 14]));
    tools.answer("10.0.0.14", "service etcd", etcdService("10.0.0.14", "Running"));
    tools.answer("10.0.0.14", "etcd status", etcdStatus("10.0.0.14"));
    tools.answer("10.0.0.13", "etcd leave", () => {
      tools.answer("10.0.0.12", "etcd members", members([11, 12, 14]));
      return "";
    });
    tools.answer("cluster", drain("solcp03"), () => {
      for (const verb of ["etcd status", "etcd members"]) tools.answer("10.0.0.11", verb, fails("connection refused"));
      return "";
    });
    await removal({ cluster: clusterWith({ nodes: [...staying, second] }) }).leave(leavingPlane);
    assert.equal(tools.calls(/delete node/).length, 1);
  });

  it("removes no second control plane node in a run after a failure, but after a success", async () => {
    const second = { name: "solcp02", address: "10.0.0.12", keepsRunning: false };
    const one = removal();
    tools.answer("cluster", drain("solwk02"), fails("disruption budget"), "");
    await assert.rejects(one.leave(leavingWorker), /disruption budget/);
    tools.answer("cluster", drain("solcp03"), fails("disruption budget"), "");
    await assert.rejects(one.leave(leavingPlane), /disruption budget/);
    await one.leave(leavingWorker);
    await assert.rejects(one.leave(second), /the removal of solcp03 has failed/);
    await one.leave(leavingPlane);
    kubernetes(["solcp01", "solwk01"]);
    tools.answer("10.0.0.12", "etcd leave", afterwards(members([11])));
    tools.answer("cluster", "delete node solcp02 --ignore-not-found", "");
    await one.leave(second);
    assert.equal(tools.calls(/etcd leave/).length, 2);
  });

  it("keeps a control plane node while no other one can lead", async () => {
    const pod = { metadata: { name: "kube-scheduler-solcp01" } };
    const pods = "get pods --namespace kube-system --selector tier=control-plane -o json";
    tools.answer("cluster", pods, JSON.stringify({ items: [pod] }));
    await assert.rejects(removal().leave(leavingPlane), /solcp03 was not removed.*leases/);
    assert.deepEqual(tools.calls(changes), []);
  });

  it("announces the removal, and moves the VIP away before the node leaves etcd", async () => {
    const spec = "cluster:\n  controlPlane:\n    endpoint: https://10.0.0.10:6443";
    tools.answer("10.0.0.13", "get machineconfig v1alpha1 -o json", JSON.stringify({ spec }));
    const holding = (address: string) => JSON.stringify({ spec: { address: `${address}/32` } });
    tools.answer("10.0.0.13", "get addresses -o json", holding("10.0.0.10"), holding("10.0.0.13"));
    tools.answer("10.0.0.13", "service kubelet restart", "");
    await removal({ announce: (step) => void logged.push(step) }).leave(leavingPlane);
    assert.deepEqual(logged, ["solcp03 is drained and leaves the cluster; its VM is deleted with all its disks"]);
    assert.deepEqual(tools.calls(/restart|etcd leave/), [
      "talosctl 10.0.0.13 service kubelet restart",
      "talosctl 10.0.0.13 etcd leave",
    ]);
  });

  it("warns if it cannot read the VIP of a control plane node that answers", async () => {
    tools.answer("10.0.0.13", "get machineconfig v1alpha1 -o json", fails("timeout"));
    tools.answer("10.0.0.13", "get addresses -o json", JSON.stringify({ spec: { address: "10.0.0.10/32" } }));
    await removal().leave(leavingPlane);
    assert.match(logged.join(), /^cannot hand over the VIP if solcp03 holds it, .*timeout/);
  });

  it("keeps the cordon of a user if the drain fails", async () => {
    kubernetes(["solcp01", "solwk02"], { solwk02: { cordoned: true } });
    tools.answer("cluster", drain("solwk02"), fails("disruption budget"));
    await assert.rejects(removal().leave(leavingWorker), ({ cause }) => /disruption budget/.test(cause.message));
    assert.deepEqual(tools.calls(/cordon/), []);
  });

  it("keeps the machine of a node that Kubernetes still lists, unless `requireReady` is off", async () => {
    tools.answer("cluster", "delete node solwk02 --ignore-not-found", fails("forbidden"));
    await assert.rejects(removal().leave(leavingWorker), /solwk02 was not removed.*forbidden/);
    await removal({ requireReady: false }).leave(leavingWorker);
    assert.match(logged.join(), /^solwk02 is still registered in Kubernetes: .*forbidden; run `kubectl delete node/);
  });

  it("warns if a machine of a destroyed cluster keeps running", async () => {
    tools.answer("10.0.0.22", "get machinestatus -o json", JSON.stringify({ spec: { stage: "running" } }));
    await removal().reset(leavingWorker);
    assert.match(logged.join(), /^solwk02 was removed but not reset/);
  });

  describe("without any control plane node that has data", () => {
    const volumes = "get persistentvolumes --all-namespaces --output json";
    beforeEach(() => {
      tools.answer("10.0.0.11", "etcd status", fails("etcd is not running"));
      prepareEtcd(tools, "10.0.0.11");
      tools.answer("cluster", volumes, fails("connection refused"));
    });

    it("keeps a worker of a cluster that has run, because it can have volumes", async () => {
      const one = removal({ cluster: clusterWith({ isNew: false }) });
      await assert.rejects(one.leave(leavingWorker), /solwk02 was not removed.*connection refused/);
      assert.equal((await one.verdict("solwk02")).kind, "unknown");
    });

    it("lets a worker of a new cluster go", async () => {
      const one = removal({ cluster: clusterWith({ isNew: true }) });
      await one.leave(leavingWorker);
      assert.deepEqual([await one.verdict("solwk02"), tools.calls(changes)], [{ kind: "allowed" }, []]);
    });
  });

  it("refuses the loss of a volume even if the first `up` has not finished", async () => {
    volumesOn("solwk02");
    const one = removal({ cluster: clusterWith({ isNew: true }) });
    await assert.rejects(one.leave(leavingWorker), /it has the only copy/);
  });

  it("advises adding the new nodes first, if the run has any", async () => {
    volumesOn("solwk02");
    const [plain, withNew] = [
      await removal().verdict("solwk02"),
      await removal({ joining: ["wk3"] }).verdict("solwk02"),
    ];
    assert.match(plain.text, /delete these claims$/);
    assert.match(withNew.text, /claims; to move data to wk3, first run `up` with both the old and the new nodes$/);
    assert.match(withNew.error, /^solwk02 was not removed, .* to move data to wk3/);
  });

  describe("with data of Ceph", () => {
    const node = { name: "a", address: "10.0.0.22", keepsRunning: false };
    const reports = "get cephclusters.ceph.rook.io --all-namespaces --output json";

    /** Gives the cluster the objects of a situation, and returns Rook's report with another time and health. */
    function load(title: string) {
      const { objects } = situations.find((each) => each.title === title);
      for (const [type, items] of Map.groupBy(objects, typeOf)) {
        for (const scope of ["--all-namespaces --output", "--namespace=shop --output", "--output", "-o"])
          tools.answer("cluster", `get ${type} ${scope} json`, JSON.stringify({ items }));
      }
      for (const verb of ["cordon a", "uncordon a", drain("a"), "delete node a --ignore-not-found"])
        tools.answer("cluster", verb, "");
      const cluster = objects.find(({ kind }) => kind === "CephCluster");
      return (minute: number, health = "HEALTH_OK") => {
        const status = { ceph: { health, lastChecked: `2999-01-01T00:0${minute}:00Z` } };
        return JSON.stringify({ items: [{ ...cluster, status }] });
      };
    }

    it("keeps the node while Rook does not check the health again", async () => {
      load("one of three nodes of Ceph");
      await assert.rejects(removal().leave(node), /Rook has not checked Ceph cluster shop\/ceph since/);
      assert.deepEqual(tools.calls(changes), []);
    });

    it("keeps the node if the next report shows a fault", async () => {
      const report = load("one of three nodes of Ceph");
      tools.answer("cluster", reports, report(0), report(1, "HEALTH_ERR"));
      await assert.rejects(removal().leave(node), /HEALTH_ERR/);
      assert.deepEqual(tools.calls(changes), []);
    });

    it("removes the node after one more healthy report", async () => {
      const report = load("one of three nodes of Ceph");
      tools.answer("cluster", reports, report(0), report(1));
      await removal().leave(node);
      assert.equal(tools.calls(/delete node/).length, 1);
    });

    it("needs no report for a node without such data", async () => {
      load("Ceph on other nodes");
      await removal().leave(node);
      assert.equal(tools.calls(/delete node/).length, 1);
    });

    it("refuses at once if Ceph cannot lose the node", async () => {
      load("Ceph with another node down");
      await assert.rejects(removal().leave(node), ({ message }) => !message.includes("Rook has not checked"));
    });
  });

  it("leaves no secrets in files or arguments", async () => {
    await removal().leave(leavingPlane);
    assert.doesNotMatch(tools.record, /secret/);
  });
});

function drain(node: string): string {
  return `drain ${node} --ignore-daemonsets --delete-emptydir-data --timeout=60s`;
}

function etcdStatus(address: string): string {
  return `NODE        MEMBER   DB SIZE   IN USE            LEADER             ERRORS\n${address}   id       25 MB     9.5 MB (38.00%)   0123456789abcdef   `;
}

function members(suffixes: number[]): string {
  const rows = suffixes.map(
    (suffix) =>
      `10.0.0.11   id${suffix}   solcp${suffix - 10 < 10 ? "0" : ""}${suffix - 10}    https://10.0.0.${suffix}:2380   https://10.0.0.${suffix}:2379   false`,
  );
  return ["NODE        ID     HOSTNAME   PEER URLS                CLIENT URLS              LEARNER", ...rows].join(
    "\n",
  );
}
