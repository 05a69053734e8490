import assert from "node:assert/strict";
import { reportCopiedVms } from "../../../../../src/cli/run/status/copied-vms.ts";
import { addDetails } from "../../../../../src/cli/run/status/json-details.ts";
import { clusterSummary } from "../../../../../src/cli/summary/stack-summary.ts";
import { addDownstreamNodes } from "../../../../../src/features/downstream/cli/downstream-nodes.ts";
import { observe } from "../../../../../src/model/observation.ts";
import { planCluster } from "../../../../../src/program/plan/plan.ts";
import { ProxmoxApi } from "../../../../../src/proxmox/api.ts";
import { fakeKubectl } from "../../../../support/kubectl.ts";
import { testCluster, testShared } from "../../../../support/site.ts";

describe("checks of `status` whose request fails", () => {
  const kubectl = fakeKubectl();
  const release = { name: "stable", talos: "v1.11.5", kubernetes: "1.32.10" };
  const files = { kubeconfig: "kubeconfig", talosconfig: "talosconfig" };
  const summaryWith = (outputs: object, machines?: Map<string, []>) =>
    clusterSummary({ endpoint: "https://api", release, nodes: [], ...outputs }, new Map(), files, machines);

  it("warn if the VMs cannot be read, but not if the user has no credentials for Proxmox VE", async () => {
    const warningsAfter = async (request: () => Promise<unknown>) => {
      const outcome = { warnings: [] };
      await reportCopiedVms({ stack: "luna", outcome } as never, {} as never, (await observe(request)) as never);
      return outcome.warnings;
    };
    assert.deepEqual(await warningsAfter(() => Promise.reject(new Error("timeout"))), [
      "cannot check the VMs in Proxmox VE: timeout",
    ]);
    assert.deepEqual(await warningsAfter(() => new ProxmoxApi(testShared().proxmox, {}).account()), []);
  });

  it("warn if the objects of Cluster API cannot be read", async () => {
    kubectl.respond = () => new Error("forbidden");
    const summary = summaryWith({ downstream: { clusters: ["dev"] } }, new Map([["dev", []]]));
    const run = { stack: "sol", context: { request: { stacks: [] } }, outcome: { warnings: [] } };
    await addDownstreamNodes(run as never, summary, undefined, undefined);
    assert.deepEqual(run.outcome.warnings.sort(), [
      "cannot check whether Cluster API is paused: forbidden",
      "cannot check whether downstream control planes wait for `up`: forbidden",
    ]);
  });

  it("do not judge the soak time without the state of the earlier stack", async () => {
    const clusters = {
      terra: testCluster({ id: 103 }, "terra"),
      luna: testCluster({ id: 102, after: "terra" }, "luna"),
    };
    const plan = planCluster("luna", { shared: testShared(), clusters });
    const engine = { open: () => Promise.reject(new Error("timeout")) };
    const outcome = { summary: summaryWith({}), details: undefined };
    await addDetails({ stack: "luna", plan, outcome, context: { engine } } as never, undefined);
    assert.equal(outcome.details.soak.waiting, "the stack terra cannot be read");
  });
});
