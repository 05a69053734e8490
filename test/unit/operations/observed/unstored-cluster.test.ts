import assert from "node:assert/strict";
import { type Observers, signOfCluster } from "../../../../src/operations/observed/unstored-cluster.ts";
import { planCluster } from "../../../../src/program/plan/plan.ts";
import { type Inventory, silentHost } from "../../../../src/proxmox/vms/vm-inventory.ts";
import { testCluster, testShared } from "../../../support/site.ts";

describe("a cluster that its state does not have", () => {
  const { facts } = planCluster("luna", { shared: testShared(), clusters: { luna: testCluster({ id: 102 }, "luna") } });
  const search = (observers: Partial<Observers>, stored: string[] = []) =>
    signOfCluster(facts, new Map(stored.map((name) => [name, {}])), { isOpen: async () => false, ...observers });
  const withVm = (name: string) => async (): Promise<Inventory> => ({
    hosts: [],
    guests: [{ name, vmId: 102_011, isVm: true, host: "pve02", tags: [], status: "stopped" }],
  });
  const none = { isKnown: true, value: undefined };

  it("is found by any of its control planes, but not by a machine in maintenance mode", async () => {
    const at = (open: number) =>
      search({ isOpen: async (address, port) => address === "fd00:102::12" && port === open });
    const found = { isKnown: true, value: "a control plane answers at fd00:102::12" };
    assert.deepEqual([await at(6443), await at(50_001), await at(50_000)], [found, found, none]);
  });

  it("is found by a VM that is off, unless the state or another tool has that VM", async () => {
    const inventory = withVm("lunacp01");
    assert.deepEqual(await search({ inventory }), { isKnown: true, value: "the VM of lunacp01 exists" });
    assert.deepEqual(await search({ inventory }, ["lunacp01"]), none);
    assert.deepEqual(await search({ inventory: withVm("printer") }), none);
  });

  it("is unknown if one of its hosts cannot be read", async () => {
    const inventory = async () => ({ hosts: [silentHost("pve01", "timeout")], guests: [] });
    assert.deepEqual(await search({ inventory }), { isKnown: false, reason: "host pve01 cannot be read: timeout" });
  });
});
