import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import type { RunningCluster } from "../../../../src/operations/clients/cluster-description.ts";
import type { GateNode } from "../../../../src/operations/clients/cluster-nodes.ts";
import { Gate } from "../../../../src/operations/gate/gate.ts";
import { NodeChanges, type NodeChangesOptions } from "../../../../src/operations/gate/node-changes.ts";
import { alone } from "../../../support/plain-operations.ts";
import { etcdService, FakeTools, fails, kubeletService, prepareEtcd } from "../fake-tools.ts";

const nodes: GateNode[] = [
  { name: "solcp01", role: "controlplane", address: "10.0.0.11" },
  { name: "solcp02", role: "controlplane", address: "10.0.0.12" },
  { name: "solcp03", role: "controlplane", address: "10.0.0.13" },
  { name: "solwk01", role: "worker", address: "10.0.0.21" },
  { name: "solwk02", role: "worker", address: "10.0.0.22" },
];
const cluster: RunningCluster = {
  name: "sol",
  talos: "v1.11.5",
  nodes,
  talosconfig: async () => "talosconfig-secret",
};
const controlPlanes = nodes.filter(({ role }) => role === "controlplane");
const components = ["kube-apiserver", "kube-controller-manager", "kube-scheduler"];
const changes = /cordon|drain|apply-config/;

describe("gate for changes to running nodes", () => {
  let tools: FakeTools;
  let logged: string[];
  let pods: Map<string, object>;

  beforeEach(() => {
    tools = new FakeTools();
    logged = [];
    pods = new Map();
    tools.answer("cluster", "get --raw /readyz", "ok");
    tools.answer("cluster", "get pods --namespace kube-system --selector tier=control-plane -o json", () =>
      JSON.stringify({ items: [...pods.values()] }),
    );
    for (const { address, name } of nodes) {
      machine(address, "running", "boot-1");
      dryRun(address, "without");
      tools.answer(address, "get nodename -o json", JSON.stringify({ spec: { nodename: name } }));
      tools.answer(address, "service kubelet", kubeletService(100));
      tools.answer(address, "get machineconfig v1alpha1 -o json", JSON.stringify({ spec: "machine: {}" }));
      tools.answer("cluster", `cordon ${name}`, "");
      tools.answer("cluster", `uncordon ${name}`, "");
      tools.answer("cluster", drain(name), "");
    }
    for (const { address, name } of controlPlanes) {
      tools.answer(address, "service etcd", etcdService(address, "Running"));
      tools.answer(address, "etcd status", etcdStatus(address));
      tools.answer(address, "etcd members", etcdMembers(address));
      tools.answer(address, "kubeconfig -", "kubeconfig-secret");
      const metadata = { annotations: { "talos.dev/config-version": "2" } };
      const wanted = components.map((id) => JSON.stringify({ metadata: { id }, spec: { metadata } }, null, 4));
      tools.answer(address, "get staticpods -o json", wanted.join("\n"));
      for (const component of components) staticPod(component, name, "2");
    }
    kubernetes({});
  });
  afterEach(() => tools.close());

  function gate(changed: Partial<NodeChangesOptions> = {}): NodeChanges {
    return new NodeChanges({
      ...alone,
      cluster,
      machineConfiguration: async (node) => `configuration-secret of ${node}`,
      healthTimeoutSeconds: 15,
      drainTimeoutSeconds: 60,
      requireReady: true,
      log: (message) => void logged.push(message),
      ...changed,
    });
  }

  function machine(address: string, stage: string, boot: string, ready = true): void {
    const unmetConditions = ready ? [] : [{ name: "services", reason: "not running" }];
    const status = { metadata: { created: boot }, node: address, spec: { stage, status: { ready, unmetConditions } } };
    tools.answer(address, "get machinestatus -o json", JSON.stringify(status, null, 4));
  }

  /** Sets a static pod in Kubernetes. @param version of its configuration */
  function staticPod(component: string, node: string, version: string, isReady = true, containerID = "first"): void {
    const metadata = { name: `${component}-${node}`, annotations: { "talos.dev/config-version": version } };
    const conditions = [{ type: "Ready", status: isReady ? "True" : "False" }];
    pods.set(metadata.name, { metadata, status: { conditions, containerStatuses: [{ containerID }] } });
  }

  function apiServer(node: string, version: string, isReady = true): void {
    staticPod("kube-apiserver", node, version, isReady);
  }

  function dryRun(address: string, reboot: "with" | "without"): void {
    const text = `Dry run summary:\nApplied configuration ${reboot} a reboot (skipped in dry-run).\nConfig diff:\n\n-a\n+b`;
    tools.answer(address, "apply-config --mode auto --dry-run --file machine.yaml", { code: 0, stderr: text });
  }

  function kubernetes(states: Record<string, { ready?: boolean; message?: string; cordoned?: boolean }>): void {
    const items = [...nodes, { name: "leftover" }].map(({ name }) => {
      const {
        ready = name !== "leftover",
        message = "kubelet is posting ready status",
        cordoned = false,
      } = states[name] ?? {};
      return {
        metadata: { name },
        spec: cordoned ? { unschedulable: true } : {},
        status: { conditions: [{ type: "Ready", status: ready ? "True" : "False", message }] },
      };
    });
    tools.answer("cluster", "get nodes -o json", JSON.stringify({ items }));
  }

  it("gives a new endpoint to workers that have lost the old one, unless they would reboot", async () => {
    kubernetes({ solwk01: { ready: false }, solwk02: { ready: false } });
    const moving = { cluster: { ...cluster, hasNewEndpoint: true } };
    await gate(moving).before("solwk01");
    dryRun("10.0.0.21", "with");
    await assert.rejects(gate(moving).before("solwk01"), /solwk02 is not ready/);
  });

  it("checks a changed node with the kubeconfig from before its change", async () => {
    const through = gate();
    await through.before("solcp01");
    for (const { address } of nodes) tools.answer(address, "kubeconfig -", fails("connection refused"));
    await through.after("solcp01");
  });

  it("allows a change without a reboot, and does not evict pods", async () => {
    const through = gate();
    await through.before("solwk01");
    await through.after("solwk01");
    assert.match(
      tools.calls(changes).join("\n"),
      /^talosctl 10.0.0.21 apply-config --mode auto --dry-run --file .+machine.yaml$/,
    );
  });

  for (const [what, version, isReady] of [
    ["still runs with its previous configuration", "1", true],
    ["does not start with its new configuration", "2", false],
  ] as const) {
    it(`changes no other control plane while an API server ${what}`, async () => {
      const through = gate();
      await through.before("solcp01");
      apiServer("solcp01", version, isReady);
      await assert.rejects(through.after("solcp01"), /the API server on solcp01 is not ready with its current config/);
      await assert.rejects(
        through.before("solcp02"),
        /solcp02 was not changed.*the API server on solcp01 is not ready/,
      );
      apiServer("solcp01", "2");
      await through.before("solcp02");
    });
  }

  it("changes no other control plane in a later run while an API server does not start", async () => {
    apiServer("solcp01", "2", false);
    await assert.rejects(
      gate().before("solcp02"),
      /solcp02 was not changed.*: the API server on solcp01 is not ready;/,
    );
    await gate().before("solcp01");
    await gate({ requireReady: false }).before("solcp02");
  });

  for (const [component, what] of [
    ["kube-controller-manager", "controller manager"],
    ["kube-scheduler", "scheduler"],
  ] as const) {
    it(`changes no other control plane while a ${what} does not start, in this run and the next`, async () => {
      const through = gate();
      await through.before("solcp01");
      staticPod(component, "solcp01", "2", false);
      await assert.rejects(
        through.after("solcp01"),
        new RegExp(`the ${what} on solcp01 is not ready with its current`),
      );
      await assert.rejects(gate().before("solcp02"), new RegExp(`the ${what} on solcp01 is not ready;`));
      await gate().before("solcp01");
    });
  }

  for (const [what, responses, reason] of [
    [
      "crashes after the first check",
      [kubeletService(100), kubeletService()],
      /the kubelet on solwk01 is not healthy \(Waiting: going to restart forever\)/,
    ],
    [
      "is healthy between its crashes",
      Array.from({ length: 20 }, (_, pid) => kubeletService(pid)),
      /the kubelet on solwk01 has restarted/,
    ],
  ] as const) {
    it(`does not pass a node that Kubernetes shows as ready while its kubelet ${what}`, async () => {
      const through = gate();
      await through.before("solwk01");
      tools.answer("10.0.0.21", "service kubelet", ...responses);
      await assert.rejects(through.after("solwk01"), reason);
    });
  }

  it("reports a crashing static pod as such, also at the instant of a start", async () => {
    const through = gate();
    await through.before("solcp01");
    for (const state of [{ running: {} }, { terminated: { reason: "Error" } }]) {
      const containerStatuses = [{ containerID: "a", state, lastState: { terminated: { reason: "Error" } } }];
      pods.set("kube-scheduler-solcp01", {
        metadata: { name: "kube-scheduler-solcp01" },
        status: { containerStatuses },
      });
      await assert.rejects(gate().before("solcp02"), /the scheduler on solcp01 is not ready \(CrashLoopBackOff\)/);
    }
    await assert.rejects(through.after("solcp01"), /\(CrashLoopBackOff\).*revert it in the stack file/);
  });

  it("shows why a kubelet crashes, without the rest of its log", async () => {
    const lines = [{ msg: "Adding pod source" }, { msg: "command failed", err: "grace period must be specified" }];
    const log = JSON.stringify(lines.map((line) => JSON.stringify(line)).join("\n"));
    tools.answer("10.0.0.21", "service kubelet", kubeletService().replace("forever", `forever (last log ${log})`));
    await assert.rejects(gate().before("solwk02"), /is not healthy \(Waiting: grace period must be specified\), see/);
  });

  it("refuses the next node in a later run while a kubelet crashes that Kubernetes still shows as ready", async () => {
    tools.answer("10.0.0.21", "service kubelet", kubeletService());
    await assert.rejects(gate().before("solwk02"), /the kubelet on solwk01 is not healthy/);
    await gate().before("solwk01");
  });

  it("does not count pods from before a reboot, and asks the node's own API server", async () => {
    dryRun("10.0.0.11", "with");
    const through = gate();
    await through.before("solcp01");
    machine("10.0.0.11", "running", "boot-2");
    await assert.rejects(through.after("solcp01"), /the API server on solcp01 is not ready with its current/);
    for (const component of components) staticPod(component, "solcp01", "2", true, "second");
    const readyz = "get --raw /readyz --server https://10.0.0.11:6443 --request-timeout=10s";
    tools.answer("cluster", readyz, fails("[-]etcd failed: reason withheld"));
    await assert.rejects(
      through.before("solcp02"),
      /the API server on solcp01 does not report `\/readyz` at 10\.0\.0\.11/,
    );
    tools.answer("cluster", readyz, "ok");
    await through.before("solcp02");
  });

  it("reports what it waits for, once for each reason", async () => {
    const reported: string[] = [];
    kubernetes({ solwk02: { ready: false, message: "kubelet stopped" } });
    await assert.rejects(gate({ progress: (message) => void reported.push(message) }).before("solwk01"));
    assert.deepEqual(reported, ["waiting to change solwk01: solwk02 is not ready: kubelet stopped"]);
  });

  it("does not count a learner of etcd as a healthy member", async () => {
    tools.answer("10.0.0.13", "etcd status", etcdStatus("10.0.0.13").replace("false", "true "));
    const members = (address: string, count: number) => etcdMembers(address, count).replace(/false$/, "true");
    tools.answer("10.0.0.12", "etcd members", members("10.0.0.12", 3));
    await assert.rejects(gate().before("solcp01"), /etcd has 2 members and needs 2; without solcp01 only 1/);
    const through = gate();
    tools.answer("10.0.0.11", "etcd members", members("10.0.0.11", 3));
    await through.before("solcp03");
    await assert.rejects(through.after("solcp03"), /solcp03 is still an etcd learner/);
    tools.answer("10.0.0.12", "etcd status", etcdStatus("10.0.0.12").replace("false", "true "));
    tools.answer("10.0.0.11", "etcd members", members("10.0.0.11", 2));
    await assert.rejects(gate().before("solcp01"), /solcp02 is still an etcd learner/);
  });

  it("allows a change of the machine whose node is not ready, because it can repair the node", async () => {
    kubernetes({ solwk01: { ready: false, message: "kubelet stopped posting node status" } });
    await gate().beforeMachine("solwk01", { isDrained: false });
    await assert.rejects(
      gate().beforeMachine("solwk02", { isDrained: false }),
      /solwk01 is not ready: kubelet stopped/,
    );
  });

  it("does not wait for the pods of a node that is not ready, because they never end", async () => {
    kubernetes({ solwk01: { ready: false, message: "kubelet stopped posting node status" } });
    tools.answer("cluster", drain("solwk01"), fails("global timeout reached"));
    await gate().beforeMachine("solwk01", { isDrained: true });
    assert.deepEqual(tools.calls(changes), ["kubectl cluster cordon solwk01"]);
    assert.deepEqual(logged, ["solwk01 is not ready, so Kubernetes must move its pods"]);
  });

  it("drains a node before a reboot, and uncordons it once it is healthy", async () => {
    dryRun("10.0.0.21", "with");
    const through = gate();
    await through.before("solwk01");
    assert.deepEqual(tools.calls(/kubectl cluster (cordon|drain)/), [
      "kubectl cluster cordon solwk01",
      `kubectl cluster ${drain("solwk01")}`,
    ]);
    machine("10.0.0.21", "running", "boot-2");
    await through.after("solwk01");
    assert.deepEqual(tools.calls(/uncordon/), ["kubectl cluster uncordon solwk01"]);
  });

  it("waits until the node has actually rebooted", async () => {
    dryRun("10.0.0.21", "with");
    const through = gate();
    await through.before("solwk01");
    await assert.rejects(through.after("solwk01"), (error: Error) => {
      assert.equal(
        error.message,
        "solwk01 applied its new configuration but is not healthy after 15 seconds: solwk01 has not rebooted yet; " +
          "check `talosctl -n 10.0.0.21 dmesg` and `talosctl -n 10.0.0.21 services`; " +
          "if the change is the cause, revert it in the stack file, then run `up` again and `kubectl uncordon solwk01`",
      );
      return true;
    });
    assert.deepEqual(tools.calls(/uncordon/), []);
  });

  const refusals: [title: string, node: string, arrange: () => void, reason: RegExp][] = [
    [
      "a control plane if the etcd of another one is down",
      "solcp01",
      () => tools.answer("10.0.0.13", "etcd status", fails("rpc error")),
      /^solcp01 was not changed, because cluster sol cannot lose it now: etcd has 3 members and needs 2; without solcp01 only 1 would be healthy \(not healthy: solcp03\); fix the cause/,
    ],
    [
      "a worker if etcd has no quorum",
      "solwk01",
      () => {
        tools.answer("10.0.0.12", "etcd status", fails("rpc error"));
        tools.answer("10.0.0.13", "etcd status", etcdStatus("10.0.0.13", "0000000000000000", "etcdserver: no leader"));
      },
      /etcd has 3 members and needs 2; without solwk01 only 1 would be healthy \(not healthy: solcp02, solcp03\)/,
    ],
    [
      "any node while another one is not ready",
      "solwk01",
      () => kubernetes({ solwk02: { ready: false, message: "kubelet stopped posting node status" } }),
      /solwk02 is not ready: kubelet stopped posting node status/,
    ],
    [
      "a node whose pods cannot be evicted",
      "solwk01",
      () => {
        dryRun("10.0.0.21", "with");
        tools.answer(
          "cluster",
          drain("solwk01"),
          fails("error: cannot evict pod as it would violate a disruption budget"),
        );
      },
      /kubectl drain solwk01 failed: error: cannot evict pod as it would violate a disruption budget/,
    ],
    [
      "a node whose pods cannot be evicted, with that reason even if it cannot be uncordoned",
      "solwk01",
      () => {
        dryRun("10.0.0.21", "with");
        tools.answer("cluster", drain("solwk01"), fails("error: cannot evict pod"));
        tools.answer("cluster", "uncordon solwk01", fails("forbidden"));
      },
      /kubectl drain solwk01 failed: error: cannot evict pod; solwk01 is still cordoned, run `kubectl uncordon solwk01`/,
    ],
    [
      "a node that rejects its configuration",
      "solwk01",
      () =>
        tools.answer(
          "10.0.0.21",
          "apply-config --mode auto --dry-run --file machine.yaml",
          fails("unknown keys found"),
        ),
      /talosctl apply-config --mode on solwk01 \(10\.0\.0\.21\) failed: unknown keys found/,
    ],
    [
      "every node if the cluster is not available",
      "solwk01",
      () => {
        for (const { address } of controlPlanes) tools.answer(address, "etcd status", fails("no route to host"));
      },
      /no control plane has a healthy etcd member/,
    ],
  ];
  for (const [title, node, arrange, reason] of refusals) {
    it(`refuses ${title}`, async () => {
      arrange();
      await assert.rejects(gate().before(node), (error: Error) => {
        assert.match(error.message, reason);
        return true;
      });
      const cordoned = tools.calls(/kubectl cluster cordon/).length;
      assert.equal(tools.calls(/uncordon/).length, cordoned, "a rejected node is uncordoned");
    });
  }

  it("allows changes in an unhealthy cluster if the stack file does, but not without a quorum", async () => {
    kubernetes({ solwk02: { ready: false } });
    await gate({ requireReady: false }).before("solwk01");
    tools.answer("cluster", "get nodes -o json", fails("connection refused"));
    await gate({ requireReady: false }).before("solwk01");
    tools.answer("10.0.0.13", "etcd status", fails("rpc error"));
    await assert.rejects(gate({ requireReady: false }).before("solcp01"), /etcd has 3 members and needs 2/);
  });

  it("counts members of etcd that are about to be replaced", async () => {
    const added: GateNode = { name: "solcp04", role: "controlplane", address: "10.0.0.14" };
    const planned = { ...cluster, nodes: [...nodes.filter(({ name }) => name !== "solcp01"), added] };
    await gate({ cluster: planned }).before("solcp02");
    tools.answer("10.0.0.11", "etcd status", fails("rpc error"));
    await assert.rejects(
      gate({ cluster: planned }).before("solcp02"),
      /without solcp02 only 1 would be healthy \(not healthy: solcp01\); to add and remove control plane nodes first, restore the previous settings of all others and run `up`; fix/,
    );
  });

  it("allows changes of a single control plane", async () => {
    tools.answer("10.0.0.11", "etcd members", etcdMembers("10.0.0.11", 1));
    const single = nodes.filter(({ name }) => name === "solcp01" || name.startsWith("solwk"));
    await gate({ cluster: { ...cluster, nodes: single } }).before("solcp01");
  });

  it("only lets a node get other ranges of pods if the control planes already have them", async () => {
    const having = (range: string) => `cluster: { network: { podSubnets: [${range}] } }`;
    const [old, next] = [having("10.42.0.0/16"), having("10.44.0.0/16")];
    for (const { name, address } of nodes) {
      const spec = name === "solwk02" ? next : old;
      tools.answer(address, "get machineconfig v1alpha1 -o json", JSON.stringify({ spec }));
    }
    const reason = /^Error: solcp01 was not changed: `network.podSubnets` no longer contains 10\.42\.0\.0\/16/;
    await assert.rejects(gate({ machineConfiguration: async () => next }).before("solcp01"), reason);
    // It was added together with other ranges, which the stack file no longer has.
    await gate({ machineConfiguration: async () => old }).before("solwk02");
  });

  describe("for the only control plane whose etcd is not healthy", () => {
    const single = { ...cluster, nodes: nodes.filter(({ name }) => name === "solcp01" || name.startsWith("solwk")) };

    beforeEach(() => {
      tools.answer("10.0.0.11", "etcd status", fails("rpc error"));
      tools.answer("10.0.0.11", "kubeconfig -", fails("rpc error"));
    });

    it("allows changes that can repair it, if the stack file does", async () => {
      dryRun("10.0.0.11", "with");
      const through = gate({ cluster: single, requireReady: false });
      await through.before("solcp01");
      await gate({ cluster: single, requireReady: false }).beforeMachine("solcp01", { isDrained: true });
      assert.deepEqual(tools.calls(/cordon|drain/), [], "its pods cannot be moved");
    });

    it("refuses all others", async () => {
      await assert.rejects(
        gate({ cluster: single }).beforeMachine("solcp01", { isDrained: true }),
        /`requireReady: false` under `rollout`/,
      );
      const reason = /no control plane has a healthy etcd member/;
      await assert.rejects(gate({ cluster: single, requireReady: false }).before("solwk01"), reason);
      for (const { address } of controlPlanes) tools.answer(address, "etcd status", fails("rpc error"));
      await assert.rejects(gate({ requireReady: false }).beforeMachine("solcp01", { isDrained: true }), reason);
    });
  });

  it("accepts nodes that are only waiting for the network add-on", async () => {
    const waiting = { ready: false, message: "container runtime network not ready: cni plugin not initialized" };
    kubernetes(Object.fromEntries(nodes.map(({ name }) => [name, waiting])));
    const through = gate();
    await through.before("solwk01");
    await through.after("solwk01");
  });

  it("does nothing if there is no cluster yet", async () => {
    for (const { address } of controlPlanes) {
      prepareEtcd(tools, address);
      tools.answer(address, "etcd status", fails("etcd is not running"));
    }
    const through = gate();
    await through.before("solcp01");
    await through.after("solcp01");
    assert.deepEqual(tools.calls(changes), []);
  });

  it("allows as many workers together as the rollout does", async () => {
    const through = gate();
    dryRun("10.0.0.21", "with");
    await through.before("solwk01");
    kubernetes({ solwk01: { ready: false, cordoned: true } });
    await through.before("solwk02");
    kubernetes({ solwk01: { ready: false, cordoned: true } });
    await assert.rejects(gate().before("solwk02"), /solwk01 is not ready/);
  });

  it("drains a node again when the others are back if a disruption budget allows only one absent node", async () => {
    const budget = fails("error when evicting pods: Cannot evict pod as it would violate the pod's disruption budget.");
    for (const [index, name] of ["solwk01", "solwk02"].entries()) {
      dryRun(`10.0.0.2${index + 1}`, "with");
      tools.answer("cluster", drain(name), budget, "");
    }
    await assert.rejects(gate().before("solwk01"), /disruption budget/, "there is no other node to wait for");
    const through = gate();
    await through.before("solwk01");
    kubernetes({ solwk01: { ready: false } });
    const second = through.before("solwk02");
    while (tools.calls(/uncordon solwk02/).length === 0) await new Promise(setImmediate);
    assert.equal(tools.calls(/ drain solwk02/).length, 1);
    kubernetes({});
    await second;
    assert.equal(tools.calls(/ drain solwk02/).length, 2);
  });

  it("blocks other nodes while a changed one is unhealthy, and uncordons it once it is healthy", async () => {
    const through = gate();
    dryRun("10.0.0.21", "with");
    await through.before("solwk01");
    kubernetes({ solwk01: { ready: false, message: "kubelet stopped posting node status", cordoned: true } });
    machine("10.0.0.21", "running", "boot-2");
    await assert.rejects(through.after("solwk01"), /solwk01 applied its new configuration but is not healthy/);
    await assert.rejects(through.before("solwk02"), /solwk02 was not changed.*solwk01 is not ready/);
    kubernetes({ solwk01: { cordoned: true } });
    machine("10.0.0.21", "booting", "boot-2");
    await assert.rejects(through.before("solwk02"), /solwk02 was not changed.*solwk01 is booting/);
    assert.deepEqual(tools.calls(/uncordon/), []);
    machine("10.0.0.21", "running", "boot-2");
    await through.before("solwk02");
    assert.deepEqual(tools.calls(/uncordon/), ["kubectl cluster uncordon solwk01"]);
  });

  it("interrupts the network of one node at a time, and stops if it does not return", async () => {
    const through = gate();
    await through.beforeMachine("solwk01", { isDrained: false });
    const order: string[] = [];
    const next = through
      .beforeMachine("solcp01", { isDrained: false })
      .catch((error: Error) => order.push(error.message));
    kubernetes({ solwk01: { ready: false, message: "kubelet stopped posting node status" } });
    await assert.rejects(
      through.after("solwk01").finally(() => order.push("after solwk01")),
      /^Error: solwk01 has a changed VM but is not healthy after 15 seconds: solwk01 is not ready in Kubernetes/,
    );
    await next;
    assert.equal(order[0], "after solwk01");
    assert.match(
      order[1] ?? "",
      /^solcp01 was not changed, because cluster sol cannot lose it now: solwk01 is not ready/,
    );
    assert.deepEqual(tools.calls(changes), [], "pods are not moved");
  });

  it("allows network changes while no control plane has a configuration yet", async () => {
    for (const { address } of controlPlanes) {
      const stage = "get machinestatus -o json";
      for (const verb of ["service etcd", "etcd status", stage]) {
        tools.answer(address, verb, fails("x509: certificate signed by unknown authority"));
      }
      tools.answer(address, `${stage} --insecure`, JSON.stringify({ spec: { stage: "maintenance" } }));
    }
    const through = gate();
    for (const { name } of controlPlanes) {
      await through.beforeMachine(name, { isDrained: false });
      await through.after(name);
    }
  });

  it("allows network changes in a new cluster whose nodes are not available", async () => {
    const stage = "get machinestatus -o json";
    for (const { address } of controlPlanes) {
      for (const verb of ["etcd status", "service etcd", stage, `${stage} --insecure`]) {
        tools.answer(address, verb, fails("no route to host"));
      }
    }
    await gate({ cluster: { ...cluster, isNew: true } }).beforeMachine("solcp01", { isDrained: false });
    await assert.rejects(gate().beforeMachine("solcp01", { isDrained: false }), /solcp01 was not changed/);
  });

  it("sends no request twice before the drain, or after it", async () => {
    dryRun("10.0.0.11", "with");
    await gate().before("solcp01");
    const parts = tools.record.split(/\nkubectl cluster drain .*\n/).map((part) => part.split("\n"));
    assert.equal(parts.length, 2);
    for (const calls of parts) assert.equal(new Set(calls).size, calls.length, tools.record);
  });

  for (const reboot of ["with", "without"] as const) {
    it(`refuses a change ${reboot} a reboot if the machine reports the name of another node`, async () => {
      dryRun("10.0.0.21", reboot);
      tools.answer("10.0.0.21", "get nodename -o json", JSON.stringify({ spec: { nodename: "solwk02" } }));
      await assert.rejects(gate().before("solwk01"), /the machine at 10.0.0.21 is the node solwk02, not solwk01/);
      assert.deepEqual(tools.calls(/ (cordon|drain) /), []);
    });
  }

  it("keeps a node cordoned that was cordoned before, and reports it", async () => {
    kubernetes({ solwk01: { cordoned: true } });
    dryRun("10.0.0.21", "with");
    const through = gate();
    await through.before("solwk01");
    machine("10.0.0.21", "running", "boot-2");
    await through.after("solwk01");
    assert.deepEqual(tools.calls(/ (un)?cordon/), []);
    assert.deepEqual(logged, [
      "solwk01 was already cordoned and stays cordoned; to change that, run `kubectl uncordon solwk01`",
    ]);
  });

  it("sends nothing to the `maintenanceAddress` of bare metal that has left it", async () => {
    const moved = nodes.map((node) => (node.name === "solwk01" ? { ...node, maintenanceAddress: "10.9.9.9" } : node));
    await assert.rejects(
      gate({ cluster: { ...cluster, nodes: moved } }).before("solwk01"),
      /it has only just appeared at 10.0.0.21; wait until it has booted, then run `up` again/,
    );
    assert.deepEqual(tools.calls(/apply-config|kubectl/), []);
  });

  it("lets a corrected configuration reach bare metal whose installation has failed, and no other machine", async () => {
    const change = (macAddresses: string[]) => {
      const metal = { maintenanceAddress: "10.9.9.9", macAddresses };
      const moved = nodes.map((node) => (node.name === "solwk01" ? { ...node, ...metal } : node));
      return gate({ cluster: { ...cluster, nodes: moved } }).before("solwk01");
    };
    const link = { metadata: { id: "enp1s0" }, spec: { type: "ether", kind: "", hardwareAddr: "a0:36:9f:00:00:21" } };
    tools.answer("10.0.0.21", "get machinestatus -o json", fails("no route to host"));
    tools.answer(
      "10.9.9.9",
      "get machinestatus -o json --insecure",
      JSON.stringify({ spec: { stage: "maintenance" } }),
    );
    tools.answer("10.9.9.9", "get links -o json --insecure", JSON.stringify(link));
    await change(["A0:36:9F:00:00:21"]);
    for (const other of [[], ["a0:36:9f:00:00:22"]]) await assert.rejects(change(other), /set its `macAddress`/);
    assert.deepEqual(tools.calls(/apply-config|kubectl/), []);
  });

  it("does not install a bare-metal machine whose network interface does not exist, because it could not be reached", async () => {
    const metal = nodes.map((node) => (node.name === "solwk01" ? { ...node, maintenanceAddress: "10.9.9.9" } : node));
    const install = (name: string) => {
      const interfaces = [{ interface: name, addresses: ["10.0.0.21/24"] }];
      const machineConfiguration = async () => JSON.stringify({ machine: { network: { interfaces } } });
      return gate({ cluster: { ...cluster, nodes: metal }, machineConfiguration }).beforeInstall("solwk01");
    };
    tools.answer("10.0.0.21", "get machinestatus -o json", fails("no route to host"));
    tools.answer(
      "10.9.9.9",
      "get machinestatus -o json --insecure",
      JSON.stringify({ spec: { stage: "maintenance" } }),
    );
    const spec = { type: "ether", kind: "", hardwareAddr: "a0:36:9f:00:00:21" };
    const links = JSON.stringify({ metadata: { id: "enp1s0" }, spec }, undefined, 4);
    tools.answer("10.9.9.9", "get links -o json --insecure", links);
    await install("enp1s0");
    await assert.rejects(install("eth0"), {
      message:
        "solwk01 was not installed: it has no network interface eth0 and would no longer be reachable; available: enp1s0 a0:36:9f:00:00:21",
    });
  });

  it("upgrades first, and then does not watch a node whose configuration only names the new installer", async () => {
    const configuration = (tag: string, sysctls = {}) =>
      JSON.stringify({ machine: { install: { image: `installer:${tag}` }, sysctls } });
    tools.answer("10.0.0.21", "get machineconfig v1alpha1 -o json", JSON.stringify({ spec: configuration("v1.11.4") }));
    const upgraded: string[] = [];
    const pass = async (next: string) => {
      const passing = gate({ machineConfiguration: async () => next, upgrade: async () => void upgraded.push(next) });
      await passing.before("solwk01");
      await passing.after("solwk01");
      return tools.calls(/10\.0\.0\.21 service kubelet/).length;
    };
    assert.equal(await pass(configuration("v1.11.5")), 0);
    assert.equal(upgraded.length, 1);
    assert.equal(await pass(configuration("v1.11.5", { "vm.swappiness": "1" })), 3);
  });

  it("upgrades the cluster until an `up` has succeeded, because the nodes do not show the last step", async () => {
    const upgrade = () => Promise.reject(new Error("upgraded"));
    await gate({ upgrade }).before("solwk01");
    await assert.rejects(gate({ upgrade, isUpgrade: true }).before("solwk01"), /upgraded/);
  });

  it("leaves no secrets in files or arguments", async () => {
    dryRun("10.0.0.21", "with");
    await gate().before("solwk01");
    assert.deepEqual(readdirSync(join(tools.folder, "tmp")), []);
    assert.doesNotMatch(tools.record, /-secret/);
  });
});

describe("the steps of the gate", () => {
  const worker = nodes[3];
  const refused = () => Promise.reject(new Error("connection refused"));

  /** Returns a gate that records its steps, in a cluster that tolerates every change. */
  function recording({ seen = [{ name: worker.name }] as object[], talos = {}, missing = [] as string[] } = {}) {
    const steps: string[] = [];
    const step = (name: string, result?: unknown) => async () => {
      steps.push(name);
      return result;
    };
    let boots = 0;
    const talosctl = {
      machineStatus: () => step(`read boot ${boots}`, { bootedAt: `boot-${boots}` })(),
      requireOwnMachine: async () => {},
      reboot: async (_: unknown, viaFirmware?: boolean) => {
        boots++;
        steps.push(viaFirmware ? "firmware" : "kexec");
      },
      ...talos,
    };
    const kubernetes = { nodes: refused, mirrorPods: step("leaders", []), markPending: async () => {} };
    const tools = { talosctl, kubernetes };
    const options = { cluster, requireReady: true, healthTimeoutSeconds: 0, log: () => {} };
    const gate = new Gate(options, { connect: async () => tools, kubernetes });
    gate.drains.drain = step("drain", true);
    Object.assign(gate.rollout, {
      waitForOthers: step("check", { reasons: [], nodes: seen }),
      tolerates: step("check", true),
      waitForHealth: step("health", missing),
    });
    return { gate, tools, steps };
  }

  it("checks once before a change without a reboot, and again after a trial", async () => {
    const { gate, tools, steps } = recording();
    await gate.enter(worker, tools, { reboot: false }, { trial: "none" });
    assert.deepEqual(steps.splice(0), ["check"]);
    await gate.enter(worker, tools, { reboot: false }, { trial: async () => void steps.push("trial") });
    assert.deepEqual(steps, ["check", "trial", "check"]);
  });

  it("reboots between the check after the drain and the wait for health, and waits for the boot once", async () => {
    const { gate, steps } = recording();
    await gate.reboot(worker.name);
    assert.deepEqual(steps, ["check", "read boot 0", "drain", "check", "kexec", "read boot 1", "health"]);
  });

  it("neither drains nor reboots a node whose boot is unknown", async () => {
    const { gate, steps } = recording({ talos: { machineStatus: refused } });
    await assert.rejects(gate.reboot(worker.name), /solwk01 was not changed.*connection refused/);
    assert.deepEqual(steps, ["check"]);
  });

  it("reboots through the firmware on request", async () => {
    const { gate, steps } = recording();
    await gate.reboot(worker.name, { viaFirmware: true });
    assert.ok(steps.includes("firmware"));
  });

  for (const [what, marks] of [
    ["in this boot", { pending: { system: "installer:v1.12.0" } }],
    ["in an earlier boot", { unconfirmedSystem: "installer:v1.12.0" }],
  ] as const) {
    it(`reboots through the firmware if an unfinished upgrade has written the disk ${what}`, async () => {
      const { gate, tools, steps } = recording({ seen: [{ name: worker.name, ...marks }] });
      await gate.enter(worker, tools, { reboot: true, owesReboot: true }, { trial: "none" });
      await gate.leave(worker.name);
      assert.ok(steps.includes("firmware"));
    });
  }

  it("reports only the error of failed work if the node stays healthy", async () => {
    const error = new Error("no such image");
    const restart = recording().gate.restart(worker.name, "was upgraded", () => Promise.reject(error));
    await assert.rejects(restart, (thrown) => thrown === error);
  });

  it("also reports an unhealthy node after failed work, and no cordon that it has not set", async () => {
    const cause = new Error("no such image");
    const { gate } = recording({ seen: [{ name: "solwk02" }], missing: ["it is booting"] });
    const restart = gate.restart(worker.name, "was upgraded", () => Promise.reject(cause));
    await assert.rejects(restart, { message: /^no such image; solwk01 .*it is booting.* again$/, cause });
  });

  it("leaves missing reboots to the next run while Kubernetes does not answer", async () => {
    const { gate, steps } = recording();
    await gate.finishReboots(async () => assert.fail("no repair begins"));
    assert.deepEqual(steps, []);
  });

  for (const [node, admission, handover] of [
    [nodes[0], ["check", "leaders"], ["check", "leaders"]],
    [worker, ["check"], []],
  ] as const) {
    it(`looks at the leaders only for a control plane node: ${node.name}`, async () => {
      const { gate, tools, steps } = recording();
      await gate.admit([node.name]);
      assert.deepEqual(steps.splice(0), admission);
      await gate.beginHandover(node, tools);
      assert.deepEqual(steps, handover);
    });
  }
});

function drain(name: string): string {
  return `drain ${name} --ignore-daemonsets --delete-emptydir-data --timeout=60s`;
}

function etcdStatus(address: string, leader = "1f2e3d4c5b6a7988", errors = ""): string {
  return (
    "NODE        MEMBER             DB SIZE   IN USE            LEADER             RAFT INDEX   RAFT TERM   RAFT APPLIED INDEX   LEARNER   PROTOCOL   STORAGE   ERRORS\n" +
    `${address}   aa2e3d4c5b6a7988   25 MB     9.5 MB (38.00%)   ${leader}   1234         3           1234                 false     3.6.4      3.6.0     ${errors}`
  );
}

function etcdMembers(address: string, count = 3): string {
  const rows = Array.from(
    { length: count },
    (_, index) =>
      `${address}   ${index + 1}f2e3d4c5b6a7988   solcp0${index + 1}    https://10.0.0.1${index + 1}:2380   https://10.0.0.1${index + 1}:2379   false`,
  );
  return [
    "NODE        ID                 HOSTNAME   PEER URLS                CLIENT URLS              LEARNER",
    ...rows,
  ].join("\n");
}
