import assert from "node:assert/strict";
import type { Deployed } from "../../../../../src/model/facts.ts";
import { StoredResources } from "../../../../../src/model/stored-resources.ts";
import { checkRunningNodes } from "../../../../../src/program/guards/nodes/running-nodes.ts";
import type { Guest } from "../../../../../src/program/plan/guards/proxmox/vm-id-conflicts.ts";
import { planCluster } from "../../../../../src/program/plan/plan.ts";
import { testCluster, testShared } from "../../../../support/site.ts";
import { FakeTools, fails } from "../../../operations/fake-tools.ts";

const luna = testCluster({ id: 102, controlPlanes: { count: 1 }, workers: { wk: { count: 1 } } }, "luna");
const plan = planCluster("luna", { shared: testShared(), clusters: { luna } });
const [cp, wk] = ["fd00:102::11", "fd00:102::21"];
const stage = "get machinestatus -o json";
const inStage = (name: string) => JSON.stringify({ spec: { stage: name } });
const groups = [{ hosts: Object.keys(testShared().proxmox.hosts) }, { hosts: ["far"] }];
const refused = fails("tls: certificate required");

describe("checkRunningNodes", () => {
  let tools: FakeTools;
  beforeEach(() => {
    tools = new FakeTools();
  });
  afterEach(() => tools.close());

  let unfinished: string[];
  async function problems(
    deployed: Partial<Deployed>,
    guests: Guest[] = [],
    start?: Parameters<typeof checkRunningNodes>[4],
    wanted = plan,
  ): Promise<string[]> {
    const state = {
      nodes: new Map(),
      clusterNames: ["luna"],
      hasSecrets: true,
      urns: [],
      resources: StoredResources.none,
      ...deployed,
    };
    const { findings, unfinished: vms } = await checkRunningNodes("luna", wanted, state, guests, start, groups);
    unfinished = vms.map(({ name }) => name);
    return findings.flatMap(({ text }) => text.split("\n").slice(1));
  }

  describe("for VMs that are not in the state", () => {
    const guests = [102_011, 102_021].map((vmId, index): Guest => {
      const name = ["lunacp01", "lunawk01"][index] ?? "";
      return { kind: "VM", vmId, name, node: name, host: "pve01" };
    });

    it("accepts those that wait for a configuration or accept the credentials in the state", async () => {
      tools.answer(cp, stage, refused);
      tools.answer(cp, `${stage} --insecure`, inStage("maintenance"));
      tools.answer(wk, stage, inStage("running"));
      tools.answer(wk, `${stage} --insecure`, refused);
      assert.deepEqual(await problems({ talosconfig: () => "credentials" }, guests), []);
      assert.deepEqual(unfinished, ["lunacp01"]);
    });

    it("rejects those whose data disks can contain data, once the cluster is bootstrapped", async () => {
      const disks = { workers: { wk: { count: 1, dataDisksGiB: [100] } } };
      const withDisks = testCluster({ id: 102, controlPlanes: { count: 1 }, ...disks }, "luna");
      const plan = planCluster("luna", { shared: testShared(), clusters: { luna: withDisks } });
      for (const node of [cp, wk]) {
        tools.answer(node, stage, refused);
        tools.answer(node, `${stage} --insecure`, inStage("maintenance"));
      }
      assert.deepEqual([await problems({}, guests, undefined, plan), unfinished], [[], ["lunacp01", "lunawk01"]]);
      assert.deepEqual(await problems({ isBootstrapped: true }, guests, undefined, plan), [
        "  Pulumi.luna.yaml: orrery:cluster: VMs without a configuration exist that the state does not have, and their data disks can contain data (lunawk01: VM 102021 on pve01) (to keep the data, first reassign those disks to another VM in Proxmox VE; delete the VMs on their hosts, then run `up` again)",
      ]);
      const machine = { diskEncryption: "nodeID" };
      const encrypted = testCluster({ id: 102, controlPlanes: { count: 1 }, machine, ...disks }, "luna");
      const withKeys = planCluster("luna", { shared: testShared(), clusters: { luna: encrypted } });
      assert.match(
        String(await problems({ isBootstrapped: true }, guests, undefined, withKeys)),
        /reassign those disks .* first note the UUID in its `smbios1` option: .*; delete the VMs/,
      );
    });

    it("rejects one in another group of hosts, unless it is the only one and waits for a configuration", async () => {
      tools.answer(cp, stage, refused);
      tools.answer(cp, `${stage} --insecure`, inStage("maintenance"));
      tools.answer(wk, stage, inStage("running"));
      const [empty, running] = guests.map((guest) => ({ ...guest, host: "far" }));
      const check = (found: Guest[]) => problems({ talosconfig: () => "credentials" }, found, assert.fail);
      for (const found of [[running], [{ ...empty, isOff: true }], [empty, guests[0]]]) {
        assert.match(String(await check(found)), /exists on far, which has another endpoint/);
      }
      // A namesake with another ID is neither started nor deleted.
      assert.deepEqual(
        [await check([{ ...guests[0], vmId: 100, isOff: true }, empty]), unfinished],
        [[], ["lunacp01"]],
      );
    });

    it("neither starts nor deletes another guest with the same ID in another group", async () => {
      tools.answer(cp, stage, refused);
      tools.answer(cp, `${stage} --insecure`, inStage("maintenance"));
      const other = { kind: "VM", vmId: 102_011, name: "web", host: "far", isOff: true };
      assert.deepEqual([await problems({}, [other, guests[0]], assert.fail), unfinished], [[], ["lunacp01"]]);
    });

    it("asks those that run, although another one is off", async () => {
      tools.answer(wk, stage, inStage("running"));
      const found = [{ ...guests[0], isOff: true }, guests[1]];
      assert.deepEqual([await problems({ talosconfig: () => "credentials" }, found), unfinished], [[], ["lunacp01"]]);
    });

    it("starts those that are off, except in a preview", async () => {
      const off = guests.slice(0, 1).map((guest) => ({ ...guest, isOff: true }));
      assert.deepEqual(await problems({}, off), []);
      assert.deepEqual([unfinished, tools.calls(/./)], [["lunacp01"], []]);
      const started: string[] = [];
      tools.answer(cp, stage, refused);
      tools.answer(cp, `${stage} --insecure`, inStage("maintenance"));
      assert.deepEqual(await problems({}, off, async ({ name }) => void started.push(name)), []);
      assert.deepEqual([unfinished, started], [["lunacp01"], ["lunacp01"]]);
    });

    it("does not judge them in a preview without access to the nodes or without talosctl", async () => {
      for (const verb of [stage, `${stage} --insecure`]) tools.answer(wk, verb, fails("connect: no route to host"));
      tools.answer(cp, stage, inStage("running"));
      assert.deepEqual(
        [await problems({ isBootstrapped: true, talosconfig: () => "context: luna" }, guests), unfinished],
        [[], []],
      );
      assert.equal(tools.calls(/ fd00:102::21 /).length, 2, "a preview does not wait for them");
      process.env.PATH = "";
      assert.deepEqual([await problems({ isBootstrapped: true }, guests), unfinished], [[], []]);
      await assert.rejects(
        problems({}, guests, async () => {}),
        /kubectl and talosctl not found on the PATH/,
      );
    });

    it("rejects those of a cluster with other secrets", async () => {
      tools.answer(cp, stage, inStage("running"));
      for (const verb of [stage, `${stage} --insecure`]) tools.answer(wk, verb, refused);
      assert.deepEqual(await problems({ talosconfig: () => "credentials" }, guests), [
        "  Pulumi.luna.yaml: orrery:cluster: VMs of this cluster exist that the state of its stack does not have, and they do not accept its credentials (lunawk01): wrong backend? (`pulumi whoami --verbose` shows the backend in use; log in to the one that has the state, rebuild a lost state with `npx orrery import <cluster>`, or delete the VMs on their hosts if they are not needed)",
      ]);
    });
  });

  it("sends no requests without a reason", async () => {
    assert.deepEqual(await problems({}), []);
    assert.deepEqual(tools.calls(/./), []);
  });
});
