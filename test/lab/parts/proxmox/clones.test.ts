import assert from "node:assert/strict";
import { proxmoxHypervisor } from "../../../../src/lab/proxmox/clones.ts";
import { DataCenter } from "../../../../src/lab/proxmox/datacenter.ts";
import type { ProxmoxState, VmState } from "../../../../src/lab/proxmox/state.ts";
import { newDataCenter } from "./data-center.ts";

describe("clones of templates in the lab", () => {
  /** Clones a template on pve01 to one of the allowed hosts. */
  function cloned(storages: { disk: string; image: string }, allowedNodes: string[], site = {}, pool?: string) {
    const { world } = newDataCenter();
    const state = world.state.parts.proxmox as ProxmoxState;
    const template: VmState = {
      vmId: 100,
      host: "pve01",
      status: "stopped",
      config: { template: true, tags: ["orrery-template", "v1"], cdrom: { fileId: `${storages.image}:iso/talos.iso` } },
      volumes: { scsi0: { storage: storages.disk, sizeGiB: 10 } },
    };
    Object.assign(state, site);
    state.vms[100] = template;
    const spec = {
      templateSelector: { matchTags: ["orrery-template", "v1"] },
      vmIDRange: { start: 501, end: 525 },
      memoryMiB: 4096,
      numCores: 2,
      pool,
      tags: ["media", "workers"],
    };
    const hypervisor = proxmoxHypervisor(new DataCenter(world, state));
    const answer = hypervisor.create({ name: "media-workers-x7k2p", spec, cluster: { allowedNodes } });
    return "problem" in answer ? answer.problem : state.vms[Number(answer.id)]?.host;
  }

  it("needs the pool on which the token has its privileges", () => {
    const into = (pool?: string, clonesAnywhere = false) =>
      cloned({ disk: "rbd-vm", image: "resources" }, ["pve01"], { pools: ["orrery"], clonesAnywhere }, pool);
    assert.equal(into(), "403 Permission check failed (/vms/501, VM.Allocate)");
    assert.equal(into("other"), "pool 'other' does not exist");
    assert.deepEqual([into("orrery"), into(undefined, true)], ["pve01", "pve01"]);
  });

  const hosts = { pve01: {}, pve02: { memoryMiB: 65_536 }, pve03: { memoryMiB: 8192 } };
  const onShared = (site: object) =>
    cloned({ disk: "rbd-vm", image: "resources" }, ["pve02", "pve03"], { hosts, ...site });

  it("fails while an allowed host or that of the template is offline", () => {
    for (const host of ["pve01", "pve03"]) {
      assert.equal(onShared({ offlineHosts: [host] }), `cannot find node with name ${host}`);
    }
  });

  it("spreads the machines of a role, and counts stopped VMs", () => {
    const beside = (dedicated: number, tags: string[]) =>
      onShared({ vms: { 200: { host: "pve02", status: "stopped", config: { tags, memory: { dedicated } } } } });
    assert.deepEqual(
      [beside(4096, []), beside(4096, ["media", "workers"]), beside(64_000, [])],
      ["pve02", "pve03", "pve03"],
    );
  });

  for (const [disk, image, host, answer] of [
    ["rbd-vm", "resources", "pve02", "pve02"],
    ["local", "resources", "pve02", "can't clone VM to node 'pve02' (VM uses local storage)"],
    ["rbd-vm", "local", "pve02", "can't clone VM to node 'pve02' (VM uses local storage)"],
    ["local", "local", "pve01", "pve01"],
  ] as const) {
    it(`of a disk on ${disk} and an image on ${image}, to ${host}: ${answer}`, () => {
      assert.equal(cloned({ disk, image }, [host]), answer);
    });
  }
});
