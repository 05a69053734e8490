import assert from "node:assert/strict";
import { RunError } from "@pulumi/pulumi";
import type { GateNode } from "../../../../src/operations/clients/cluster-nodes.ts";
import type { Created } from "../../../../src/operations/health/absence.ts";
import { Rejoin } from "../../../../src/operations/nodes/rejoin.ts";
import { stoppedBy } from "../../../../src/util/run-tool.ts";
import { alone } from "../../../support/plain-operations.ts";
import { etcdService, FakeTools, fails, noResponse, prepareEtcd } from "../fake-tools.ts";

const plane: GateNode = { name: "solcp01", role: "controlplane", address: "10.0.0.11" };
const worker: GateNode = { name: "solwk01", role: "worker", address: "10.0.0.21" };
const changes = /apply-config|reboot|remove-member|cordon/;
const stage = "get machinestatus -o json";

describe("nodes outside their cluster", () => {
  let tools: FakeTools;
  let logged: string[];

  beforeEach(() => {
    tools = new FakeTools();
    logged = [];
    tools.answer(plane.address, "kubeconfig -", "kubeconfig-secret");
    tools.answer(plane.address, "service etcd", etcdService(plane.address, "Running"));
    tools.answer(
      plane.address,
      "etcd members",
      "NODE        ID    HOSTNAME   PEER URLS                CLIENT URLS              LEARNER\n" +
        "10.0.0.11   id1   solcp01    https://10.0.0.11:2380   https://10.0.0.11:2379   false",
    );
    for (const { address } of [plane, worker]) machine(address, "running");
    kubernetes({});
  });
  afterEach(() => tools.close());

  function rejoin(created: Partial<Created> = {}, isNew = false, nodes = [plane, worker], more = {}): Rejoin {
    const talosconfig = async () => "talosconfig-secret";
    return new Rejoin({
      ...alone,
      cluster: { name: "sol", talos: "v1.11.5", nodes, isNew, talosconfig },
      machineConfiguration: async (node) => `configuration-secret of ${node}`,
      healthTimeoutSeconds: 15,
      created: { machines: new Set(), configurations: new Set(), ...created },
      log: (message) => void logged.push(message),
      ...more,
    });
  }

  function machine(address: string, phase: string): void {
    tools.answer(address, stage, JSON.stringify({ metadata: {}, spec: { stage: phase, status: { ready: true } } }));
  }

  /** A machine without a configuration only responds to insecure requests. */
  function empty(address: string): void {
    const status = JSON.stringify({ spec: { stage: "maintenance" } });
    tools.answer(address, stage, fails("x509: certificate signed by unknown authority"));
    tools.answer(address, `${stage} --insecure`, status);
  }

  function kubernetes(worker: { ready?: boolean; cordoned?: boolean; marked?: boolean }): void {
    const item = (name: string, { ready = true, cordoned = false, marked = false }) => ({
      metadata: { name, annotations: marked ? { "orrery/maintenance": "true" } : {} },
      spec: cordoned ? { unschedulable: true } : {},
      status: { conditions: [{ type: "Ready", status: ready ? "True" : "Unknown", message: "" }] },
    });
    const items = [item("solcp01", {}), item("solwk01", worker)];
    tools.answer("cluster", "get nodes -o json", JSON.stringify({ items }));
  }

  it("needs three requests for a complete cluster, and changes nothing", async () => {
    await rejoin().run();
    assert.deepEqual(
      tools.calls(/./).map((call) => call.split(" ").slice(0, 4).join(" ")),
      ["talosctl 10.0.0.11 etcd members", "talosctl 10.0.0.11 kubeconfig -", "kubectl cluster get nodes"],
    );
    assert.deepEqual(logged, []);
  });

  it("only reports a node that is off, and ignores one that a user has cordoned", async () => {
    kubernetes({ ready: false, cordoned: true });
    tools.answer(worker.address, stage, fails("no route to host"));
    tools.answer(worker.address, `${stage} --insecure`, fails("no route to host"));
    await rejoin().run();
    assert.deepEqual(tools.calls(changes), []);
    assert.deepEqual(logged, [
      "solwk01 is not ready: Talos does not answer at 10.0.0.21 (if that lasts, check its power and its network on its console); " +
        "to continue without a machine that waits for repair, set its `offline: true`",
    ]);
  });

  it("uncordons a node that an interrupted run has cordoned", async () => {
    kubernetes({ cordoned: true, marked: true });
    tools.answer("cluster", "uncordon solwk01", "");
    await rejoin().run();
    assert.deepEqual(tools.calls(changes), ["kubectl cluster uncordon solwk01"]);
    assert.deepEqual(logged, ["solwk01 was left cordoned by an interrupted run: `up` uncordons it"]);
  });

  it("does not configure a machine that has just received its first configuration", async () => {
    kubernetes({ ready: false });
    empty(worker.address);
    await rejoin({ machines: new Set(["solwk01"]), configurations: new Set(["solwk01"]) }).run();
    assert.deepEqual(tools.calls(changes), []);
  });

  it("waits for the kubelets of a new cluster instead of rebooting their nodes", async () => {
    tools.answer("cluster", "get nodes -o json", JSON.stringify({ items: [] }));
    assert.deepEqual(await rejoin({}, true).preview(), []);
    await assert.rejects(rejoin({}, true).run(), /solcp01: it has not joined yet\n {2}solwk01: it has not joined yet/);
    assert.deepEqual(tools.calls(changes), []);
  });

  it("does not reboot a node that has registered while the run waited for the lock", async () => {
    tools.answer("cluster", "get nodes -o json", JSON.stringify({ items: [] }));
    await rejoin({}, false, undefined, { lock: { hold: async () => kubernetes({}) } }).run();
    assert.deepEqual(tools.calls(changes), []);
    assert.deepEqual(logged, []);
  });

  it("reports errors without a stack trace", async () => {
    tools.answer(plane.address, "etcd members", fails("x509: certificate signed by unknown authority"));
    empty(plane.address);
    tools.answer(plane.address, "apply-config --insecure --file machine.yaml", "");
    await assert.rejects(rejoin().run(), (error) => RunError.isInstance(error));
  });

  it("reports why a configured machine does not join", async () => {
    kubernetes({ ready: false });
    empty(worker.address);
    tools.answer(plane.address, "get machineconfig v1alpha1 -o json", JSON.stringify({ spec: "machine: {}" }));
    tools.answer(worker.address, "apply-config --insecure --file machine.yaml", "");
    await assert.rejects(rejoin().run(), {
      message:
        "cannot restore solwk01 in cluster sol: solwk01: it has got its configuration, but is still in maintenance mode; " +
        "check `talosctl -n 10.0.0.21 dmesg`, then run `up` again",
    });
    assert.equal(tools.calls(/apply-config/).length, 1);
    assert.doesNotMatch(tools.record, /-secret/);
  });

  it("configures the control planes of a cluster that has lost its data, and explains how to restore it", async () => {
    tools.answer(plane.address, "etcd members", fails("x509: certificate signed by unknown authority"));
    empty(plane.address);
    const remedies = async () => (await rejoin().preview()).map(({ remedy }) => remedy);
    assert.deepEqual(await remedies(), ["configure"]);
    tools.answer(plane.address, "apply-config --insecure --file machine.yaml", "");
    await assert.rejects(rejoin().run(), {
      message:
        "cluster sol has lost its data: no control plane has a working etcd member; the control plane nodes have their configuration and wait for a snapshot: " +
        "`npx orrery restore sol --from <snapshot>` restores it, and `--from none` starts an empty cluster",
    });
    assert.equal(tools.calls(/apply-config/).length, 1);
    machine(plane.address, "booting");
    prepareEtcd(tools, plane.address);
    assert.deepEqual(await remedies(), ["restore"]);
  });

  it("does not configure a lost control plane while the others may still have the cluster's data", async () => {
    const others = [12, 13].map((suffix): GateNode => {
      const address = `10.0.0.${suffix}`;
      for (const verb of ["etcd members", "service etcd", stage, `${stage} --insecure`]) {
        tools.answer(address, verb, fails("no route to host"));
      }
      return { name: `solcp0${suffix - 10}`, role: "controlplane", address };
    });
    tools.answer(plane.address, "etcd members", fails("x509: certificate signed by unknown authority"));
    empty(plane.address);
    await assert.rejects(rejoin({}, false, [plane, ...others, worker]).run(), {
      message:
        "cannot restore solcp01 in cluster sol: talosctl etcd members on solcp03 (10.0.0.13) failed: no route to host; " +
        "ensure that the other control plane nodes run, then run `up` again",
    });
    assert.deepEqual(tools.calls(changes), []);
  });

  it("warns in a preview if it cannot check a control plane node that is outside etcd", async () => {
    const other: GateNode = { name: "solcp02", role: "controlplane", address: "10.0.0.12" };
    machine(other.address, "running");
    tools.answer(other.address, "service etcd", fails("timeout"));
    assert.deepEqual(await rejoin({}, false, [plane, other]).preview(), []);
    assert.match(logged.join(), /^cannot check whether `up` must restore solcp02: .*timeout/);
  });

  it("cancels its calls after the preview", async () => {
    tools.answer(plane.address, "etcd members", noResponse);
    const started = performance.now();
    assert.deepEqual(await stoppedBy(AbortSignal.timeout(100), () => rejoin().preview()), []);
    assert.ok(performance.now() - started < 8_000, "10 seconds is the limit of the call itself");
  });

  it("does nothing for a cluster that was never bootstrapped", async () => {
    tools.answer(plane.address, "etcd members", fails("x509: certificate signed by unknown authority"));
    empty(plane.address);
    await rejoin({}, true).run();
    assert.deepEqual(tools.calls(changes), []);
  });

  it("warns if a cluster is not available", async () => {
    tools.answer(plane.address, "etcd members", fails("no route to host"));
    tools.answer(plane.address, "service etcd", fails("no route to host"));
    tools.answer(plane.address, stage, fails("no route to host"));
    tools.answer(plane.address, `${stage} --insecure`, fails("no route to host"));
    await rejoin().run();
    assert.deepEqual(logged, [
      "cannot check the nodes of cluster sol: talosctl etcd members on solcp01 (10.0.0.11) failed: no route to host",
    ]);
  });
});
