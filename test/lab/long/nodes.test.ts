import assert from "node:assert/strict";
import { join } from "node:path";
import { callInFolder } from "../../../src/lab/tools/folder.ts";
import type { WorldRecord } from "../../../src/lab/world/state.ts";
import { changed, fewestMembers } from "../support/judge.ts";
import { silent, TestSite } from "../support/site.ts";

describe("nodes that lose their machine, their cluster or their network in the lab", () => {
  const site = new TestSite(["shared", "luna"], "frr");
  const controlPlanes = ["lunacp01", "lunacp02", "lunacp03"];
  const workers = ["lunawk01", "lunawk02"];
  before(async () => {
    site.edit("shared", (config) => {
      const maps = [{ host: "pve01", id: "10c4:ea60" }];
      Object.assign(config.proxmox as object, { pool: "orrery", usbMappings: { zigbee: maps } });
    });
    site.edit("luna", (config) => {
      config.workers = { wk: { count: 2 } };
      config.overrides = { lunawk01: { usbDevices: ["zigbee"], networkDevices: [{ bridge: "vmbr1" }] } };
      config.rollout = { healthTimeoutSeconds: 300 };
      config.addons = {};
    });
    await site.succeed("up luna");
  });
  after(() => site.remove());

  /** Deletes a VM without Pulumi, as an administrator of the host can. */
  function loseMachine(vmId: number): void {
    site.changeWorld(({ parts }) => {
      delete parts.proxmox?.vms[vmId];
      delete parts.proxmox?.firewall[`vm/${vmId}`];
      delete parts.talos?.machines[`vm/${vmId}`];
    });
  }

  /** Returns etcd members with running machines, the nodes in Kubernetes, and cordoned ones. */
  function cluster(): { members: string[]; nodes: string[]; cordoned: string[] } {
    const { talos, kubernetes } = site.world().parts;
    const [etcd, ...others] = Object.values(talos?.etcd ?? {});
    assert.deepEqual(others, [], "there is one etcd cluster");
    const [state] = Object.values(kubernetes?.clusters ?? {});
    const nodes = Object.keys(state?.objects ?? {}).filter((key) => key.startsWith("Node.//"));
    return {
      members: (etcd?.members ?? [])
        .filter(({ id, machine }) => talos?.machines[machine]?.etcd?.memberId === id)
        .map(({ name }) => name)
        .sort(),
      nodes: nodes.map((key) => key.slice("Node.//".length)).sort(),
      cordoned: state?.unschedulable ?? [],
    };
  }

  const whole = { members: controlPlanes, nodes: [...controlPlanes, ...workers], cordoned: [] };
  const subjects = (records: WorldRecord[], kind: string) =>
    records.filter((record) => record.kind === kind).map(({ subject }) => subject);

  it("puts all VMs into the resource pool of the stack file", () => {
    const pools = Object.values(site.world().parts.proxmox?.vms ?? {}).map(({ config }) => config.poolId);
    assert.deepEqual(pools, Array(5).fill("orrery"));
  });

  it("adds the devices in the stack file to a node", () => {
    const { host, config } = site.world().parts.proxmox?.vms["102021"] ?? {};
    assert.deepEqual([host, config?.usbs], ["pve01", [{ mapping: "zigbee" }]]);
    const bridges = ((config?.networkDevices ?? []) as { bridge: string }[]).map(({ bridge }) => bridge);
    assert.deepEqual(bridges, ["vnet102", "vmbr1"]);
  });

  it("restores a lost control plane: the lost member is removed from etcd, and the new machine joins", async () => {
    loseMachine(102_012);
    await site.refresh("luna");
    const joins =
      "TalosCluster luna: lunacp02 has no configuration: `up` applies it, and the node joins cluster luna again";
    const planned = (await site.succeed("preview luna --only")).luna;
    assert.deepEqual(planned?.warnings, [joins]);
    const mark = site.mark();
    const { luna } = await site.succeed("up luna --only");
    assert.deepEqual(
      [changed(luna, "create"), changed(luna, "update")],
      [["VmLegacy lunacp02"], ["RulesLegacy lunacp02"]],
    );
    const firewalls = site.world().parts.proxmox?.firewall ?? {};
    assert.equal(firewalls["vm/102012"]?.options?.enabled, true);
    const records = site.recordsSince(mark);
    assert.deepEqual(subjects(records, "etcd.leave"), ["lunacp02"]);
    assert.deepEqual(subjects(records, "etcd.join"), ["lunacp02"]);
    assert.equal(fewestMembers(records), 2);
    assert.deepEqual(cluster(), whole);
    assert.equal((await site.succeed("up luna --only")).luna?.result, "unchanged");
  });

  it("starts a VM that is off, and does not report its node as lost", async () => {
    site.changeWorld(({ parts }) => {
      Object.assign(parts.proxmox?.vms[102_021] ?? assert.fail(), { status: "stopped" });
      Object.assign(parts.talos?.machines["vm/102021"] ?? assert.fail(), { phase: "off", ready: false });
    });
    await site.refresh("luna");
    const planned = (await site.succeed("preview luna --only")).luna;
    assert.deepEqual([changed(planned, "update"), planned?.warnings], [["VmLegacy lunawk01"], []]);
    await site.succeed("up luna --only");
    assert.equal(site.world().parts.talos?.machines["vm/102021"]?.phase, "running");
  });

  it("does not report the VMs of an offline host as lost", async () => {
    const switchHost = (offlineHosts: string[]) =>
      site.changeWorld(({ parts }) => Object.assign(parts.proxmox ?? assert.fail(), { offlineHosts }));
    switchHost(["pve01"]);
    const { luna } = await site.succeed("up luna --only", silent, true);
    assert.deepEqual([luna?.result, luna?.warnings], ["unchanged", []]);
    switchHost([]);
  });

  it("restores a control plane whose removal was interrupted after it had left etcd", async () => {
    site.edit("luna", (config) => {
      config.controlPlanes = { count: 1 };
      config.rollout = { healthTimeoutSeconds: 30 };
    });
    const faults = [{ provider: "kubectl", operation: "delete", kind: "error" as const }];
    assert.equal((await site.run("up luna --only", undefined, { faults })).ok, false);
    // Either of the two can be first. The other one must stay.
    const [left] = cluster().cordoned;
    assert.deepEqual(cluster(), { ...whole, members: controlPlanes.filter((name) => name !== left), cordoned: [left] });
    site.edit("luna", (config) => {
      config.controlPlanes = { count: 3 };
      config.rollout = { healthTimeoutSeconds: 300 };
    });
    const told = [`TalosCluster luna: ${left} has left cluster luna: \`up\` reboots it, and it joins again`];
    assert.deepEqual((await site.succeed("preview luna --only")).luna?.warnings, told);
    const mark = site.mark();
    await site.succeed("up luna --only");
    assert.deepEqual(subjects(site.recordsSince(mark), "node.reboot"), [left]);
    fewestMembers(site.recordsSince(mark));
    assert.deepEqual(cluster(), whole);
    assert.equal((await site.succeed("up luna --only")).luna?.result, "unchanged");
  });

  it("detects a lost VM without a refresh, and uncordons a node of an interrupted run", async () => {
    loseMachine(102_022);
    site.changeWorld(({ parts }) => {
      const [state] = Object.values(parts.kubernetes?.clusters ?? {});
      const node = state?.objects["Node.//lunawk01"];
      assert.ok(node);
      node.metadata.annotations = { "orrery/maintenance": "true" };
      state?.unschedulable.push("lunawk01");
    });
    // The preview finds the lost VM.
    await site.succeed("up luna --only", silent, true);
    assert.deepEqual(cluster(), whole);
    assert.equal((await site.succeed("up luna --only")).luna?.result, "unchanged");
  });

  it("restores a worker whose VM could not be deleted", async () => {
    site.edit("luna", (config) => {
      config.workers = { wk: { count: 1 } };
    });
    const faults = [{ provider: "proxmoxve", operation: "delete", token: "VmLegacy", kind: "error" as const }];
    assert.equal((await site.run("up luna --only", undefined, { faults })).ok, false);
    assert.deepEqual(cluster(), { ...whole, nodes: [...controlPlanes, "lunawk01"] });
    site.edit("luna", (config) => {
      config.workers = { wk: { count: 2 } };
    });
    await site.succeed("up luna --only");
    assert.deepEqual(cluster(), whole);
  });

  // Since v0.89.1, github.com/bpg/terraform-provider-proxmox does not restart a VM whose network devices change.
  it("interrupts the network of one node at a time if NICs change", async () => {
    site.edit("shared", (config) => {
      (config.sdn as { mtu: number }).mtu = 1400;
    });
    // The provider replaces the subnets.
    site.edit("luna", (config) => {
      config.network = { mode: "sdn", snat: false };
    });
    await site.succeed("up shared");
    const planned = (await site.succeed("preview luna --only")).luna;
    const effect = "NIC, with a few seconds without network";
    assert.equal(planned?.changes.filter((change) => change.effect === effect).length, 5);
    const mark = site.mark();
    await site.succeed("up luna --only");
    const records = site.recordsSince(mark);
    const kinds = records.map(({ kind }) => kind).filter((kind) => /^(vm\.shutdown|node\.(dis)?connected)$/.test(kind));
    assert.deepEqual(
      kinds,
      whole.nodes.flatMap(() => ["node.disconnected", "node.connected"]),
    );
    assert.equal(fewestMembers(records), 2);
    assert.deepEqual(cluster(), whole);
  });

  it("keeps the network of VMs whose host leaves the stack file until they have moved", async () => {
    const mark = site.mark();
    site.edit("shared", (config) => {
      const { proxmox, sdn } = config as { proxmox: { hosts: Record<string, unknown> }; sdn: object };
      delete proxmox.hosts.pve03;
      Object.assign(proxmox, { pciMappings: {} });
      Object.assign(sdn, { exitNodes: ["pve01", "pve02"] });
    });
    const [shared] = (await site.run("up shared")).stacks;
    assert.equal(
      shared?.failure?.causes[0]?.message,
      "VMs on pve03 would lose their network (lunacp03); deploy their clusters first, which moves them: pulumi up -s luna",
    );
    await site.succeed("up luna --only");
    await site.succeed("up shared");
    assert.deepEqual(subjects(site.recordsSince(mark), "vm.cut-off"), []);
    assert.deepEqual(cluster(), whole);
  });

  it("refuses to encrypt the disks of a running node, and encrypts those of a reset one", async () => {
    site.edit("luna", (config) => {
      config.machine = { diskEncryption: "nodeID" };
    });
    const problem =
      "Talos encrypts only empty partitions, so the encryption of STATE and EPHEMERAL cannot change; " +
      "revert `machine.diskEncryption`, or reset one node at a time: docs/troubleshooting.md, Disk encryption";
    const planned = (await site.succeed("preview luna --only")).luna;
    assert.deepEqual(
      [...new Set(planned?.changes.map(({ effect }) => effect))],
      [`VolumeConfig/STATE, VolumeConfig/EPHEMERAL, which \`up\` rejects: ${problem}`],
    );
    const mark = site.mark();
    const refusal = async () => {
      const { stacks } = await site.run("up luna --only", undefined, { previewFirst: false });
      return stacks[0]?.failure?.causes.map(({ message }) => message).join("\n") ?? "";
    };
    // The order of the control planes depends on the holder of the VIP.
    const refused = async () =>
      (await refusal()).match(new RegExp(`lunacp0(\\d) was not changed: ${problem.slice(0, 60)}`))?.[1] ??
      assert.fail("no node was refused");
    const first = await refused();
    const address = `fd00:102::1${first}`;
    assert.deepEqual(site.recordsSince(mark, "node.configure"), []);
    const talosconfig = site.read(".orrery/lab/luna/talosconfig");
    const wiped = ["STATE", "EPHEMERAL"].flatMap((label) => ["--system-labels-to-wipe", label]);
    const { code, stderr } = await callInFolder(join(site.folder, ".orrery/lab"), "talosctl", {
      args: ["--talosconfig", "talosconfig", "-n", address, "-e", address, "reset", ...wiped, "--reboot"],
      files: { talosconfig },
      env: {},
    });
    assert.equal(code, 0, stderr);
    assert.notEqual(await refused(), first);
    assert.deepEqual(cluster(), whole);
    const machine = site.world().parts.talos?.machines[`vm/10201${first}`];
    assert.deepEqual(machine?.encryptedVolumes, ["EPHEMERAL", "STATE"]);
  });
});
