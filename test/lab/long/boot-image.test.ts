import assert from "node:assert/strict";
import type { WorldState } from "../../../src/lab/world/state.ts";
import { TestSite } from "../support/site.ts";

describe("the boot image of VMs, on a local storage", () => {
  const site = new TestSite();
  const [controlPlane, worker] = [102_011, 102_021];
  const vmIn = ({ parts }: WorldState, vmId: number) => parts.proxmox?.vms[vmId] ?? assert.fail();
  const drives = () => [controlPlane, worker].map((vmId) => vmIn(site.world(), vmId).config.cdrom.fileId);
  const insert = (vmId: number, fileId: string) =>
    site.changeWorld((world) => Object.assign(vmIn(world, vmId).config.cdrom, { fileId }));
  const bootImage = () => Object.keys(site.world().parts.proxmox?.files ?? {})[0]?.replace(/^\w+\//, "") ?? "";
  const eventsSince = (mark: number) =>
    site.recordsSince(mark).flatMap(({ kind, subject }) => (/^vm\./.test(kind) ? `${kind} ${subject}` : []));
  /** Returns the warnings of an `up` that only deploys what its preview shows. */
  const up = async () => (await site.succeed("up luna --only", undefined, true)).luna?.warnings.join("\n") ?? "";

  /** The firmware finds nothing to boot. */
  async function loseDisk(vmId: number): Promise<void> {
    site.changeWorld(({ parts }) => {
      const machine = parts.talos?.machines[`vm/${vmId}`] ?? assert.fail();
      const lost = {
        installed: undefined,
        partitions: undefined,
        persisted: undefined,
        active: undefined,
        etcd: undefined,
      };
      Object.assign(machine, lost, { phase: "booting", ready: false, bootFinished: false });
      delete machine.hardware.bootImage;
    });
    await site.pass(120);
  }

  before(async () => {
    site.edit("shared", ({ proxmox }) => {
      Object.assign((proxmox as { storages: { resources: object } }).storages.resources, { shared: false });
    });
    site.edit("luna", (config) => {
      Object.assign(config, { controlPlanes: { count: 1 }, workers: { wk: { count: 1 } }, addons: {} });
    });
    await site.deploy("luna");
  });
  after(() => site.remove());

  it("is taken out after the installation, and stays out after a refresh", async () => {
    assert.deepEqual(drives(), ["none", "none"]);
    assert.equal((await site.succeed("preview luna --only --refresh")).luna?.result, "unchanged");
  });

  it("is taken out of a VM from an earlier release without a restart, unlike an administrator's image", async () => {
    insert(worker, bootImage());
    insert(controlPlane, "resources:iso/rescue.iso");
    const mark = site.mark();
    await up();
    assert.deepEqual(eventsSince(mark), [`vm.medium vm/${worker}`]);
    assert.deepEqual(drives(), ["resources:iso/rescue.iso", "none"]);
    insert(controlPlane, "none");
  });

  it("does not keep `up` from moving a VM, unlike an administrator's image", async () => {
    site.edit("luna", (config) => Object.assign(config, { overrides: { lunawk01: { host: "pve03" } } }));
    insert(worker, "resources:iso/rescue.iso");
    const { stacks } = await site.run("up luna --only", undefined, { previewFirst: false });
    assert.match(JSON.stringify(stacks[0]?.failure), /cannot migrate it, .* `qm set 102021 --ide0 none,media=cdrom`/);
    insert(worker, bootImage());
    await site.succeed("up luna --only");
    assert.equal(vmIn(site.world(), worker).host, "pve03");
    assert.deepEqual(drives(), ["none", "none"]);
  });

  it("returns for `replace`", async () => {
    const mark = site.mark();
    await site.replace("luna", "lunawk01");
    assert.equal(site.recordsSince(mark, "node.install").length, 1);
    assert.deepEqual(site.recordsSince(mark, "vm.reset"), []);
    assert.deepEqual(drives(), ["none", "none"]);
  });

  it("returns for a worker with an empty disk", async () => {
    await loseDisk(worker);
    const mark = site.mark();
    assert.match(await up(), /the VM of lunawk01 runs no system/);
    assert.deepEqual(
      eventsSince(mark),
      ["medium", "reset", "medium"].map((kind) => `vm.${kind} vm/${worker}`),
    );
    assert.equal(site.recordsSince(mark, "node.install").length, 1);
  });

  it("does not return for a node that only cannot be reached, but for a control plane with an empty disk", async () => {
    site.changeWorld(({ parts }) => Object.assign(parts.talos?.machines[`vm/${worker}`] ?? {}, { disconnected: true }));
    await loseDisk(controlPlane);
    const mark = site.mark();
    const { stacks } = await site.run("up luna --only --refresh");
    assert.match(JSON.stringify(stacks[0]?.failure), /has lost its data/);
    assert.deepEqual(eventsSince(mark), [`vm.medium vm/${controlPlane}`, `vm.reset vm/${controlPlane}`]);
  });
});
