import assert from "node:assert/strict";
import { outage } from "../../../../src/lab/talos/outages.ts";
import { Gate } from "../../../../src/operations/gate/gate.ts";
import { NodeChanges } from "../../../../src/operations/gate/node-changes.ts";
import { Removal } from "../../../../src/operations/nodes/removal.ts";
import { fewestApiServers } from "../../support/judge.ts";
import { address } from "./helpers.ts";
import { installerOf, openRig, type Rig } from "./operations-rig.ts";

describe("the gate on nodes of the lab", () => {
  let rig: Rig;
  afterEach(() => rig.close());
  const wrongFlag = { cluster: { apiServer: { extraArgs: { "oidc-issuer-url": "http://login.example.net" } } } };
  const hasEndpoint = () => rig.lab.talos.clusters.hasApi(rig.machineOf("node11").active?.clusterId ?? "");

  for (const suffixes of [
    [11, 12, 13, 21],
    [11, 21],
  ]) {
    it(`reverts a flag that has taken the endpoint down, with ${suffixes.length - 1} control planes`, async () => {
      rig = await openRig("v1.13.9", suffixes);
      await assert.rejects(rig.change("node11", wrongFlag), /the API server on node11 is not ready/);
      assert.equal(hasEndpoint(), false);
      await assert.rejects(rig.change(`node${suffixes[1]}`, wrongFlag), /was not changed/);
      await rig.change("node11");
      assert.equal(hasEndpoint(), true);
    });
  }

  for (const [section, what] of [
    ["controllerManager", "controller manager"],
    ["scheduler", "scheduler"],
  ] as const) {
    it(`stops a typo in a flag of the ${what} at the first control plane`, async () => {
      rig = await openRig("v1.13.9");
      const typo = { cluster: { [section]: { extraArgs: { "bind-adress": "::" } } } };
      await assert.rejects(
        rig.change("node12", typo),
        new RegExp(`the ${what} on node12 is not ready .*\\(CrashLoopBackOff\\)`),
      );
      await assert.rejects(rig.change("node13", typo), new RegExp(`node13 was not changed.*the ${what} on node12`));
      await rig.change("node12");
    });
  }

  it("stops a configuration that crashes the kubelet at the first node", async () => {
    rig = await openRig("v1.13.9");
    const machine = { kubelet: { extraConfig: { evictionSoft: { "memory.available": "1Gi" } } } };
    await assert.rejects(rig.change("node21", { machine }), /the kubelet on node21 is not healthy/);
    await assert.rejects(rig.change("node22", { machine }), /node22 was not changed.*node21/);
    await rig.change("node21");
  });

  it("reboots the next control plane only when the API server of the previous one serves", async () => {
    rig = await openRig("v1.13.9");
    const mark = rig.lab.world.state.records.length;
    const gate = new Gate(rig.options);
    for (const name of ["node12", "node13", "node11"]) {
      await gate.reboot(name);
      assert.ok(rig.lab.talos.apiServers.serves(rig.machineOf(name)), name);
    }
    assert.equal(fewestApiServers(rig.lab.world.state.records.slice(mark)), 2);
  });

  describe("when another control plane fails during the drain", () => {
    const machine = { files: [{ path: "/var/etc/motd", op: "create", permissions: 0o644, content: "hello" }] };
    const quorum = /etcd (has 3|would have 2) members.* node13/;
    const failAfter = (operation: string, forMs = 3_600_000) => {
      const happens = outage("crash", [rig.machineOf("node13").hardware.key], forMs);
      rig.lab.world.faults.add({ operation, kind: "meanwhile", happens, times: 1 });
    };
    const hasKeptQuorum = () => rig.lab.records("etcd.quorum").every(({ details }) => details?.quorum);
    const remove = () => {
      const nodes = rig.options.cluster.nodes.filter(({ name }) => name !== "node12");
      const removal = new Removal({ ...rig.options, cluster: { ...rig.options.cluster, nodes } });
      return removal.leave({
        name: "node12",
        address: rig.options.cluster.nodes[1]?.address ?? "",
        keepsRunning: true,
      });
    };

    for (const [what, run] of Object.entries({
      "a reboot": () => new Gate(rig.options).reboot("node12"),
      "a configuration": () => rig.change("node12", { machine }),
      "a change of the VM": () => new NodeChanges(rig.options).beforeMachine("node12", { isDrained: true }),
      "an upgrade": () => rig.upgrade({ installer: installerOf("v1.13.10"), to: "v1.13.10" }).run(),
      "a removal": remove,
    })) {
      it(`refuses ${what}, and uncordons the node`, async () => {
        rig = await openRig("v1.13.9");
        failAfter("drain");
        await assert.rejects(run(), quorum);
        assert.deepEqual(rig.events("node.reboot", "etcd.leave", "node.uncordon"), ["node.uncordon node12"]);
        assert.ok(hasKeptQuorum());
      });
    }

    it("continues when it is back in time", async () => {
      rig = await openRig("v1.13.9");
      failAfter("drain", 30_000);
      await new Gate({ ...rig.options, healthTimeoutSeconds: 300 }).reboot("node12");
      assert.deepEqual(rig.events("node.outage", "node.reboot"), ["node.outage node13", "node.reboot node12"]);
      assert.ok(hasKeptQuorum());
    });

    it("does not reboot a node of Talos 1.14 that has just got its configuration", async () => {
      rig = await openRig("v1.14.1");
      const options = rig.optionsWith({ machine });
      const gate = new NodeChanges(options);
      await gate.before("node12");
      await rig.lab.talos.api.apply(rig.machineOf("node12"), await options.machineConfiguration("node12"));
      rig.lab.talos.api.machines.powerOff(rig.machineOf("node13").hardware.key);
      await assert.rejects(gate.after("node12"), /node12 has its new configuration but was not rebooted.*needs 2/);
      assert.deepEqual(rig.events("node.reboot"), []);
    });
  });

  describe("with a controller manager that only exits as leader", () => {
    const extraArgs = { "node-cidr-mask-size": "24", "node-cidr-mask-size-ipv4": "24" };
    const bothMasks = { cluster: { controllerManager: { extraArgs } } };
    const isChanged = (name: string) =>
      rig.machineOf(name).active?.components?.["kube-controller-manager"]?.exitsAsLeader === true;

    it("keeps the last control plane without the setting, and reverts the others", async () => {
      rig = await openRig("v1.13.9");
      for (const name of ["node12", "node13"]) await rig.change(name, bothMasks);
      await assert.rejects(
        rig.change("node11", bothMasks),
        /node11 was not changed.*the controller manager on node1[23] stops when it becomes the leader.*revert it/,
      );
      assert.equal(isChanged("node11"), false);
      for (const name of ["node12", "node13"]) await rig.change(name);
      assert.deepEqual(["node12", "node13"].filter(isChanged), []);
    });

    it("reports it on the only control plane", async () => {
      rig = await openRig("v1.13.9", [11, 21]);
      await assert.rejects(rig.change("node11", bothMasks), /node11 applied .* controller manager .*leader.*revert it/);
      await rig.change("node11");
    });

    it("reports it on the first control plane, before others join", async () => {
      rig = await openRig("v1.13.9", [11]);
      rig.options.cluster.nodes.push({ name: "node12", role: "controlplane", address: address(12) });
      await assert.rejects(rig.change("node11", bothMasks), /node11 applied .* controller manager .*leader/);
    });

    it("passes the leadership on before the leader gets a correct setting, and not for other settings", async () => {
      rig = await openRig("v1.13.9");
      await rig.change("node11", { machine: { sysctls: { "vm.swappiness": "1" } } });
      assert.deepEqual(rig.events("leader.evicted"), []);
      await rig.change("node11", { cluster: { scheduler: { extraArgs: { profiling: "false" } } } });
      assert.deepEqual(rig.events("leader.evicted").sort(), [
        "leader.evicted kube-controller-manager-node11",
        "leader.evicted kube-scheduler-node11",
      ]);
    });
  });

  describe("with Talos 1.14, which never reboots to apply a configuration", () => {
    const machine = { files: [{ path: "/var/etc/motd", op: "create", permissions: 0o644, content: "hello" }] };
    const steps = () => rig.events("node.drain", "node.reboot", "node.uncordon");

    it("drains and reboots a node for changed files, and not for other settings", async () => {
      rig = await openRig("v1.14.1", [11, 21]);
      await rig.change("node21", { machine: { sysctls: { "vm.swappiness": "1" } } });
      assert.deepEqual(steps(), []);
      await rig.change("node21", { machine });
      assert.deepEqual(steps(), ["node.drain node21", "node.reboot node21", "node.uncordon node21"]);
    });

    it("drains and reboots a node that gets workload isolation", async () => {
      rig = await openRig("v1.14.1", [11, 21]);
      const profile = "---\napiVersion: v1alpha1\nkind: SecurityProfileConfig\nworkloadIsolation: true\n";
      const next = (await rig.options.machineConfiguration("node21")) + profile;
      const gate = new NodeChanges({ ...rig.options, machineConfiguration: async () => next });
      await gate.before("node21");
      await rig.lab.talos.api.apply(rig.machineOf("node21"), next);
      await gate.after("node21");
      assert.deepEqual(steps(), ["node.drain node21", "node.reboot node21", "node.uncordon node21"]);
    });

    it("makes up for the reboot after an interrupted run, once", async () => {
      rig = await openRig("v1.14.1", [11, 21]);
      const options = rig.optionsWith({ machine });
      await new NodeChanges(options).before("node21");
      await rig.lab.talos.api.apply(rig.machineOf("node21"), await options.machineConfiguration("node21"));
      for (let run = 0; run < 2; run += 1) await new Gate(options).finishReboots(async () => {});
      assert.deepEqual(rig.events("node.reboot", "node.uncordon"), ["node.reboot node21", "node.uncordon node21"]);
    });
  });
});
