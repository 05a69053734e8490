import assert from "node:assert/strict";
import { runReplace } from "../support/checked-runs.ts";
import { twoNodeSite } from "../support/common-sites.ts";
import { silent } from "../support/site.ts";

describe("the replacement of a node in the lab", () => {
  const site = twoNodeSite();
  before(async () => {
    await site.deploy("luna");
    site.changeWorld(({ parts }) => {
      const [cluster] = Object.values(parts.kubernetes?.clusters ?? {});
      const matchExpressions = [{ key: "kubernetes.io/hostname", operator: "In", values: ["lunawk01"] }];
      const nodeAffinity = { required: { nodeSelectorTerms: [{ matchExpressions }] } };
      const claimRef = { name: "data", namespace: "shop" };
      const claim = { metadata: claimRef, spec: { volumeName: "local" }, status: { phase: "Bound" } };
      const volume = {
        metadata: { name: "local" },
        spec: { nodeAffinity, claimRef, local: { path: "/var/openebs/a" } },
      };
      Object.assign(cluster?.objects ?? assert.fail(), {
        "PersistentVolumeClaim./shop/data": { apiVersion: "v1", kind: "PersistentVolumeClaim", ...claim },
        "PersistentVolume.//local": { apiVersion: "v1", kind: "PersistentVolume", ...volume },
      });
    });
  });
  after(() => site.remove());

  const editVm = (change: object) =>
    site.changeWorld(({ parts }) => Object.assign(parts.proxmox?.vms[102021] ?? assert.fail(), change));

  function replace(yes: boolean, asked: string[]) {
    const { signal } = new AbortController();
    const request = { stack: "luna", node: "lunawk01", lab: true, json: false, parallel: 1, folder: site.folder };
    const confirmReplace = async (node: string) => asked.push(node) < 0;
    const options = { display: () => silent, stop: { run: signal, engine: signal }, confirmReplace };
    return runReplace({ ...request, verb: "replace", yes }, options);
  }

  it("starts nothing if the user does not confirm it", async () => {
    const [asked, mark] = [[], site.mark()];
    assert.equal(await replace(false, asked), undefined);
    assert.deepEqual([asked, site.recordsSince(mark)], [["lunawk01"], []]);
  });

  it("does not ask with --yes, but keeps a system disk with the only copy of a volume", async () => {
    const asked: string[] = [];
    const outcome = await replace(true, asked);
    assert.equal(
      outcome?.stacks[0]?.failure?.causes[0]?.message,
      "lunawk01 was not replaced, because its system disk has the only copy of the volumes of shop/data: keep the node, or copy the data to a PVC on another node; as a last resort, back up the data, then delete these claims",
    );
    assert.deepEqual(asked, []);
    assert.equal(site.world().parts.proxmox?.vms[102021]?.status, "running");
  });

  it("keeps the node in its cluster while its VM is locked", async () => {
    site.changeWorld(({ parts }) => {
      const [cluster] = Object.values(parts.kubernetes?.clusters ?? {});
      delete cluster?.objects["PersistentVolumeClaim./shop/data"];
      delete cluster?.objects["PersistentVolume.//local"];
    });
    editVm({ lock: "backup" });
    const mark = site.mark();
    const outcome = await replace(true, []);
    editVm({ lock: undefined });
    assert.match(outcome?.stacks[0]?.failure?.causes[0]?.message ?? "", /not replaced, .* is locked \(backup\); wait/);
    assert.deepEqual(site.recordsSince(mark, "node.delete"), []);
    assert.equal(site.world().parts.proxmox?.vms[102021]?.status, "running");
  });

  it("stops the node without the wait for a cordon, and cuts the power of one that hangs", async () => {
    const stops = async () => {
      const mark = site.mark();
      assert.equal((await replace(true, []))?.stacks[0]?.failure, undefined);
      return site.recordsSince(mark).flatMap(({ kind }) => (/^vm\.(halt|stop|shutdown)$/.test(kind) ? kind : []));
    };
    assert.deepEqual(await stops(), ["vm.halt"]);
    site.changeWorld(({ parts }) => {
      Object.assign(parts.proxmox?.vms[102021] ?? assert.fail(), { isHung: true });
      Object.assign(parts.talos?.machines["vm/102021"] ?? assert.fail(), { disconnected: true });
    });
    assert.deepEqual(await stops(), ["vm.stop"]);
  });

  it("starts the VM again although high availability had given up on it", async () => {
    site.changeWorld(({ parts }) => {
      const ha = { resources: { "vm:102021": { state: "started" } }, rules: {} };
      Object.assign(parts.proxmox ?? assert.fail(), { ha });
    });
    editVm({ hasHaError: true, isHung: false });
    assert.equal((await replace(true, []))?.stacks[0]?.failure, undefined);
    const { vms, ha } = site.world().parts.proxmox ?? assert.fail();
    assert.deepEqual([vms[102021]?.status, ha?.resources["vm:102021"]?.state], ["running", "started"]);
  });
});
