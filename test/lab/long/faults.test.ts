import assert from "node:assert/strict";
import type { FaultRule } from "../../../src/lab/world/faults.ts";
import { keepCheckpoints } from "../support/kill-engine.ts";
import { TestSite } from "../support/site.ts";

/** Returns luna's bootstraps with the number of etcd clusters after each. */
function bootstraps(site: TestSite): unknown[] {
  return site.recordsSince(0, "etcd.bootstrap").map(({ subject, details }) => [subject, details?.etcdClusters]);
}

describe("faults during the first up and during destroy in the lab", () => {
  keepCheckpoints();
  // Different faults occur on the same site, and every run continues where the previous one has stopped. Objects that
  // exist although their creation failed are adopted in the same run.
  const mishaps: [string, FaultRule[], string[]?][] = [
    ["no host can create a VM", [{ provider: "proxmoxve", operation: "create", token: "VmLegacy", kind: "error" }]],
    [
      "the responses to created VMs are lost, and a node rejects its configuration",
      [
        { provider: "proxmox", operation: "POST /nodes/{node}/qemu", subject: "vm/102012", kind: "lost" },
        { provider: "proxmoxve", operation: "create", token: "VmLegacy", subject: "lunacp03", kind: "lost" },
        { provider: "talos", operation: "create", subject: "lunacp02", kind: "error" },
      ],
      ["lunacp02", "lunacp03"],
    ],
    [
      "the response of a configured node is lost",
      [{ provider: "talos", operation: "create", subject: "lunacp02", kind: "lost" }],
    ],
    [
      "the response to the bootstrap is lost and the command is stopped after it",
      [
        { provider: "talosctl", operation: "bootstrap", kind: "lost" },
        { provider: "command", operation: "create", kind: "lost" },
      ],
    ],
    [
      "the credentials for Kubernetes are not available",
      [{ provider: "talos", operation: "create", token: "Kubeconfig", kind: "error" }],
    ],
    [
      "a chart cannot be installed",
      [{ provider: "kubernetes", operation: "create", token: "Release", kind: "error", skip: 2 }],
    ],
  ];
  const site = new TestSite(["shared", "luna"], "frr");
  before(() => {
    site.edit("luna", (config) => {
      config.workers = { wk: { count: 1 } };
      config.addons = { coredns: true, "kubelet-csr-approver": true };
    });
    return site.deploy("shared");
  });
  after(() => site.remove());

  it("changes nothing while another machine uses a VM ID of the plan", async () => {
    site.changeWorld(({ parts }) => {
      assert.ok(parts.proxmox);
      parts.proxmox.containers = { 102013: { host: "pve02", name: "dns" } };
    });
    const { stacks } = await site.run("up luna --only");
    const failure = stacks.find(({ stack }) => stack === "luna")?.failure;
    assert.equal(failure?.state, "nothing was changed");
    assert.match(
      JSON.stringify(failure?.causes),
      /Pulumi.luna.yaml:\d+:\d+: orrery:cluster.controlPlanes.count: the VM ID of lunacp03 is used by the container .*dns.* on host pve02 \(found 102013/,
    );
    assert.deepEqual(Object.keys(site.world().parts.proxmox?.vms ?? {}), []);
    site.changeWorld(({ parts }) => delete parts.proxmox?.containers);
  });

  it("creates no VM while the cluster's security group lacks its rules, and then updates it", async () => {
    site.changeWorld(({ parts }) => {
      assert.ok(parts.proxmox);
      parts.proxmox.securityGroups["cluster-102"] = { comment: "nodes of cluster luna", rules: [] };
    });
    const { stacks } = await site.run("up luna --only");
    const failure = stacks.find(({ stack }) => stack === "luna")?.failure;
    assert.match(JSON.stringify(failure?.causes), /the security group cluster-102 already existed with other rules/);
    assert.deepEqual(Object.keys(site.world().parts.proxmox?.vms ?? {}), []);
  });

  for (const [what, faults, adopted = []] of mishaps) {
    it(`never bootstraps two control planes if ${what}`, async () => {
      const { stacks } = await site.run("up luna --only", undefined, { faults, seed: 1 });
      assert.ok(bootstraps(site).length <= 1);
      const luna = stacks.find(({ stack }) => stack === "luna");
      assert.equal(luna?.result, "failed");
      assert.deepEqual(luna.adopted.map((urn) => urn.split("::").at(-1)).sort(), adopted);
    });
  }

  it("stores the credentials for talosctl in the state, encrypted, before there are outputs", () => {
    const state = JSON.parse(site.read(".orrery/lab/state/.pulumi/stacks/orrery/luna.json")) as {
      checkpoint: { latest: { resources: { type: string; outputs?: Record<string, { ciphertext?: string }> }[] } };
    };
    const outputs = (type: string) => state.checkpoint.latest.resources.find((one) => one.type === type)?.outputs ?? {};
    assert.deepEqual(Object.keys(outputs("pulumi:pulumi:Stack")), []);
    const { talosconfig, release, nodes, checkout, vmRecords, ...others } = outputs("orrery:index:TalosCluster");
    assert.ok(talosconfig?.ciphertext);
    assert.deepEqual(Object.keys(nodes ?? {}), ["lunacp01", "lunacp02", "lunacp03", "lunawk01"]);
    assert.deepEqual([Object.keys(talosconfig).length, others], [2, {}]);
    assert.deepEqual(Object.keys(vmRecords.vms).sort(), Object.keys(nodes));
    assert.deepEqual(Object.keys(checkout), ["version"]);
    const { schematic, ...versions } = release as Record<string, string>;
    assert.match(schematic ?? "", /^[0-9a-f]{64}$/);
    assert.deepEqual(versions, { cilium: "1.18.4", kubernetes: "1.31.4", name: "stable", talos: "v1.11.5" });
  });

  it("succeeds afterwards with one etcd cluster", async () => {
    const { luna } = await site.succeed("up luna --only");
    assert.deepEqual(bootstraps(site), [["lunacp01", 1]]);
    assert.ok(luna?.summary?.kind === "cluster");
    const again = await site.succeed("up luna --only");
    assert.equal(again.luna?.result, "unchanged");
  });

  it("does not disconnect a VM without firewall rules", async () => {
    site.edit("luna", (config) => {
      config.workers = { wk: { count: 2 } };
    });
    const faults: FaultRule[] = [
      { provider: "proxmoxve", operation: "create", token: "RulesLegacy", kind: "error", delayMs: 5_000 },
    ];
    assert.equal((await site.run("up luna --only", undefined, { faults })).ok, false);
    const { proxmox } = site.world().parts;
    assert.ok(proxmox?.vms[102022]);
    assert.equal(proxmox.firewall["vm/102022"], undefined);
  });

  /** Runs a destroy with a fault in a deletion, and returns why it has failed. */
  async function failedDestroy(fault: FaultRule): Promise<string> {
    const faults = [{ provider: "proxmoxve", operation: "delete", ...fault }];
    const { ok, stacks } = await site.run("destroy luna --yes", undefined, { faults });
    assert.equal(ok, false);
    return JSON.stringify(stacks[0]?.failure?.causes);
  }

  it("fails during a destroy if the engine is killed after it has deleted a VM", async () => {
    await failedDestroy({ token: "VmLegacy", subject: "lunacp02", kind: "kill" });
    assert.equal(site.world().parts.proxmox?.vms[102012], undefined);
  });

  it("fails during a destroy if the empty VM in the place of that VM cannot be deleted", async () => {
    assert.match(await failedDestroy({ token: "VmLegacy", subject: "lunacp02", kind: "error" }), /injected fault/);
    assert.deepEqual(site.world().parts.proxmox?.vms[102012]?.volumes, {});
  });

  it("deletes the empty VM, and fails if the response to the deleted VNet is lost", async () => {
    const fault: FaultRule = { provider: "proxmox", operation: "DELETE /cluster/sdn/vnets/{id}", kind: "lost" };
    assert.match(await failedDestroy(fault), /injected fault/);
    assert.deepEqual(site.world().parts.proxmox?.vms, {});
  });

  it("deletes everything if destroy runs again", async () => {
    await site.succeed("destroy luna --yes");
    assertEmpty();
  });

  it("deletes a VM that could not be searched for after its creation failed", async () => {
    const faults: FaultRule[] = [
      { provider: "proxmoxve", operation: "create", token: "VmLegacy", subject: "lunacp03", kind: "lost" },
      { provider: "proxmoxve", operation: "read", kind: "error" },
    ];
    const { ok } = await site.run("up luna --only", undefined, { faults, seed: 1 });
    assert.equal(ok, false);
    assert.ok(site.world().parts.proxmox?.vms[102013]);
    const { luna } = await site.succeed("destroy luna --yes");
    assert.deepEqual(
      luna?.adopted.map((urn) => urn.split("::").at(-1)),
      ["lunacp03"],
    );
    assertEmpty();
  });

  /** Asserts that the data center contains nothing of a cluster. */
  function assertEmpty(): void {
    const { proxmox } = site.world().parts;
    assert.ok(proxmox);
    assert.deepEqual(Object.keys(proxmox.vms), []);
    assert.deepEqual(Object.keys(proxmox.securityGroups), []);
    assert.deepEqual(
      Object.keys(proxmox.sdn.applied).filter((key) => !/^(zone|controller)\//.test(key)),
      [],
    );
    assert.deepEqual(proxmox.sdn.applied, proxmox.sdn.wanted);
  }
});
