import assert from "node:assert/strict";
import { ComponentResource } from "@pulumi/pulumi";
import { types } from "../../../src/model/resource-types.ts";
import { Cluster, type ClusterArgs, type ClusterOptions, type Transform } from "../../../src/program/public.ts";
import { ProgramSite } from "../support/program-site.ts";

describe("the preflight of plain Pulumi", () => {
  const site = new ProgramSite();
  const args: ClusterArgs = {
    id: 102,
    release: "stable",
    network: { mode: "vlan" },
    controlPlanes: { count: 1 },
    workers: { wk: { count: 1 } },
  };
  const extras = { tags: ["own"], tpmState: { datastoreId: "rbd-vm", version: "v2.0" } };
  const isWorker = ({ type, name }): boolean => type === types.vm && name === "lunawk01";
  const setting =
    (props): Transform =>
    (resource) =>
      isWorker(resource) ? { props } : undefined;
  const luna = (more = {}, opts: ClusterOptions = { transforms: [setting(extras)] }) =>
    new Cluster("luna", { ...args, ...more }, { folder: site.work, ...opts });
  const restart = { controlPlanes: { count: 1, memoryMiB: 6144 } };

  async function assertRefused(program: () => unknown, reason: RegExp, options = {}): Promise<void> {
    const mark = site.mark();
    assert.match(await site.pulumi("up", program, options), reason);
    const kinds = site.recordsSince(mark).map(({ kind }) => kind);
    assert.deepEqual(
      kinds.filter((kind) => /^(vm|node)\./.test(kind)),
      [],
    );
  }

  before(async () => {
    await site.deploy("shared");
    assert.equal(await site.pulumi("up", () => luna()), "");
    await site.pass(600);
  });
  after(() => site.remove());

  it("does not take the result of a transform for a change", async () => {
    assert.equal(await site.pulumi("up", () => luna()), "");
  });

  it("stops an update with --continue-on-error", async () => {
    const program = () => luna({ ...restart, machine: { diskEncryption: "nodeID" } });
    await assertRefused(program, /Talos encrypts only empty partitions/, { continueOnError: true });
  });

  it("finds a change that only removes the TPM", async () => {
    const program = () => luna(restart, { transforms: [setting({ tags: extras.tags })] });
    await assertRefused(program, /lunawk01 was not changed: cannot remove the TPM/);
  });

  it("refuses to remove a node whose VM is locked", async () => {
    const setLock = (lock?: string) =>
      site.changeWorld(({ parts }) => Object.assign(parts.proxmox.vms[102021], { lock }));
    setLock("snapshot");
    const program = () => luna({ workers: { wk: { suffixes: [22] } } });
    await assertRefused(program, /cannot delete lunawk01, because its VM is locked/).finally(setLock);
  });

  it("refuses a removal and a destroy while a VM is protected in Proxmox VE", async () => {
    const protect = (protection?: true) =>
      site.changeWorld(({ parts }) => Object.assign(parts.proxmox.vms[102021].config, { protection }));
    const hint = /cannot delete lunawk01, because its VM is protected; run `.*qm set 102021 --protection 0`/;
    protect(true);
    try {
      await assertRefused(() => luna({ workers: { wk: { count: 0 } } }), hint);
      const mark = site.mark();
      assert.match(await site.pulumi("destroy", () => luna()), hint);
      const deletions = site.recordsSince(mark).filter(({ kind }) => /^(vm|node|helm)\./.test(kind));
      assert.deepEqual([deletions, site.vmCount()], [[], 2]);
    } finally {
      protect();
    }
  });

  it("leaves inputs to the hooks if the engine transforms them", async () => {
    const transform = (each) => (isWorker(each) ? { props: { ...each.props, ...extras }, opts: each.opts } : undefined);
    const parent = () => new ComponentResource("shop:index:Shop", "shop", {}, { transforms: [transform] });
    assert.equal(await site.pulumi("up", () => luna({}, { parent: parent() })), "");
  });

  it("lets a destroy pass although an edit is refused", async () => {
    assert.equal(await site.pulumi("destroy", () => luna({ machine: { diskEncryption: "nodeID" } })), "");
    assert.equal(site.vmCount(), 0);
  });
});
