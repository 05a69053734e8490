import { mock } from "node:test";
import { deployedOf } from "../../../src/cli/state/deployed.ts";
import { types } from "../../../src/model/resource-types.ts";
import { StoredResources } from "../../../src/model/stored-resources.ts";
import { urnOf } from "../../../src/model/urn.ts";
import { checkedPlan } from "../../../src/program/cluster/plan-and-check.ts";
import { readStackInputs } from "../../../src/program/cluster/stack-inputs.ts";
import { connectGroups, formerGroup } from "../../../src/program/proxmox-groups.ts";
import { ProxmoxApi } from "../../../src/proxmox/api.ts";
import { testGuard, withHooks } from "../../support/guards.ts";
import { runMocked } from "../../support/mocks.ts";

describe("the guards against the wrong hosts and VMs", () => {
  const endpoint = "https://c.invalid:8006";
  const sharedWith = (hosts: object) => ({ proxmox: { insecure: false, hosts } });
  const resource = (chain: string[], name: string, outputs: object) => ({
    urn: urnOf({ project: "p", stack: "x" }, chain, name),
    type: chain.at(-1),
    outputs,
  });
  const vmOn = (nodeName: string, name = "xwk01") =>
    resource([types.talosCluster, types.vm], "xwk01", { vmId: 100, name, nodeName });
  const stack = resource([types.stack], "p-x", { nodes: [{ name: "xwk01", role: "worker", host: "a", vmId: 100 }] });
  const configuration = resource([types.talosCluster, types.configurationApply], "xwk01", { node: "192.0.2.21" });
  const deployedWith = (vm: object) => deployedOf({ deployment: { resources: [stack, configuration, vm] } });

  let answeringHost: string;
  beforeEach(() => {
    answeringHost = "c";
    mock.method(ProxmoxApi.prototype, "reply", async () => ({ data: [{ node: answeringHost }] }));
  });
  afterEach(() => mock.reset());

  /** Ends `work` when it reads `key`, which only the code after the guard needs. */
  async function untilRead(key: string, values: object, work: (values: object) => Promise<unknown>): Promise<void> {
    const passed = new Error("the guard has passed");
    const get = (): never => {
      throw passed;
    };
    await work(Object.defineProperty(values, key, { get })).catch((error) => {
      if (error !== passed) throw error;
    });
  }

  testGuard("endpoints", /the endpoint of c has no host with this name/, async (isHarmful) => {
    if (isHarmful) answeringHost = "other";
    await runMocked(() => connectGroups(sharedWith({ c: { endpoint } }), StoredResources.none));
  });

  testGuard("former-endpoints", /still has the VMs of xwk01/, async (isHarmful) => {
    const state = StoredResources.of([vmOn(isHarmful ? "c" : "a")]);
    await formerGroup({ name: "proxmox-c", hosts: ["c"], endpoint }, sharedWith({ a: {} }), state);
  });

  testGuard("misread-vms", /mistaken VM 100/, (isHarmful) =>
    untilRead("clusters", { shared: sharedWith({ a: {}, c: { endpoint } }) }, (files) =>
      readStackInputs("x", files, { deployed: deployedWith(vmOn(isHarmful ? "c" : "a", "web")), caller: {} }),
    ),
  );

  const other = { vmId: 100, isVm: true, host: "a", name: "web", config: {} };
  const wanted = { name: "xwk01", key: "xwk01", role: "worker", vmId: 100 };
  const planWith = (ownership: object) => {
    const owned = [{ claim: { name: "xwk01", vmId: 100, urns: ["vm"], wanted }, ownership }];
    return withHooks(() =>
      untilRead("correctsState", {}, (caller) =>
        checkedPlan(
          "x",
          { shared: { releases: {} }, clusters: {} },
          { guests: [], owned, deployed: deployedWith(vmOn("a")) },
          { leftovers: {}, mode: { kind: "up" }, caller },
        ),
      ),
    );
  };

  testGuard("reused-vms", /the VM ID of xwk01 is now used.*to delete the cluster/, (isHarmful) =>
    planWith({ kind: "lost", other: isHarmful ? other : undefined }),
  );

  testGuard("lost-vms", /was restored as VM 777/, (isHarmful) =>
    planWith(isHarmful ? { kind: "restored", guest: { ...other, vmId: 777 } } : { kind: "lost" }),
  );
});
