import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { describe as describeProblem } from "../../../../src/config/index.ts";
import { haRules } from "../../../../src/proxmox/ha/resources.ts";
import { vmArguments } from "../../../../src/proxmox/vms/vm-arguments.ts";
import { devicesDiffer, hardwareDiffers } from "../../../../src/proxmox/vms/vm-changes.ts";
import type { MachineContext } from "../../../../src/talos/infrastructure.ts";
import { planNodes } from "../../../../src/talos/nodes/node-plan.ts";
import { parseCluster } from "../../../support/parse.ts";
import { problemLines } from "../../../support/problem-lines.ts";
import { addressPlan, clusterConfig, clusterFacts, shared } from "../../talos/fixtures.ts";

describe("options of VMs", () => {
  const written = parse(readFileSync(join(import.meta.dirname, "vm-options", "Pulumi.x.yaml"), "utf8"));
  const reported = written.config["orrery:cluster"];
  const contextOf = (value: Record<string, unknown>) => {
    const config = clusterConfig(value);
    return { facts: clusterFacts(config, "x"), config, shared, image: { fileIds: {} } } as MachineContext;
  };
  function argumentsOf(value: Record<string, unknown>) {
    const context = contextOf(value);
    const [node = assert.fail()] = context.facts.nodes;
    return vmArguments(context, node, node.vm ?? assert.fail());
  }
  function problemsOf(value: Record<string, unknown>): string[] {
    const config = clusterConfig(value);
    return planNodes(config, shared, addressPlan(config, "x")).problems.map(describeProblem);
  }

  it("keep unreferenced disks, but only update an existing VM for that if it has the ID of the volumes of pods", () => {
    const context = contextOf({});
    const [node] = context.facts.nodes;
    const argumentsFor = (vmId: number, before?: object) =>
      vmArguments({ ...context, deployed: { nodes: new Map([[node.name, before]]) } }, node, { ...node.vm, vmId });
    const owner = argumentsFor(9999, { vmId: 9999 });
    const others = [undefined, { vmId: 7, keepsUnreferenced: true }, { vmId: 7 }].map((each) => argumentsFor(7, each));
    assert.deepEqual(
      [owner, ...others].map((each) => each.deleteUnreferencedDisksOnDestroy),
      [false, false, false, undefined],
    );
    assert.equal(hardwareDiffers({ ...owner, deleteUnreferencedDisksOnDestroy: true }, owner), false);
  });

  it("have keys, and hints for groups and for other options", () => {
    const lines = (value: object) => problemLines(() => parseCluster(value, "Pulumi.x.yaml", "x"));
    const [group, ...others] = lines(reported);
    assert.match(group ?? "", /controlPlanes\.ha\.group.*Proxmox VE 9 has rules instead of groups.*set ha: true/);
    assert.deepEqual(others, []);
    assert.match(lines({ ...reported, controlPlanes: { hugepages: 2 } }).join(), /with a transform: docs\/site\.md/);
  });

  it("reach the provider", () => {
    const controlPlanes = { ...reported.controlPlanes, ha: { replicated: true } };
    const args = argumentsOf({ controlPlanes, nodes: { tags: ["k8s"], onBoot: false } });
    assert.deepEqual(JSON.parse(JSON.stringify([args.cpu, args.memory, args.startup])), [
      { cores: 1, sockets: 2, numa: true, type: "host" },
      { dedicated: 4096 },
      { order: 2 },
    ]);
    const [{ iothread, backup } = {}] = args.disks as { iothread?: boolean; backup?: boolean }[];
    assert.deepEqual([args.scsiHardware, iothread, backup, args.onBoot], ["virtio-scsi-single", true, false, false]);
    assert.deepEqual(args.tags, ["controlplane", "k8s", "prod", "talos", "x"]);
    assert.deepEqual(argumentsOf({ nodes: { ballooning: true } }).memory, { dedicated: 4096, floating: 4096 });
  });

  it("count as a change of the disks when I/O threads are disabled again", () => {
    assert.ok(devicesDiffer(argumentsOf({ nodes: { iothread: true } }).disks, argumentsOf({}).disks));
  });

  it("are refused if they cannot work", () => {
    assert.match(problemsOf({ controlPlanes: { cores: 3, sockets: 2 } }).join(), /^controlPlanes\.sockets.*evenly/);
    assert.match(problemsOf({ nodes: { tags: ["orrery-shutdown"] } }).join(), /^nodes\.tags.*`shutdown` use/);
    assert.match(
      problemsOf({ nodes: { ha: true } }).join(),
      /^nodes\.ha.* has a disk on the local storage "local-zfs"/,
    );
    assert.deepEqual(problemsOf({ nodes: { ha: { replicated: true } } }), []);
    const withDevice = { overrides: { xwk01: { ha: true, usbDevices: ["zigbee"] } } };
    assert.match(problemsOf(withDevice).join(), /^overrides\.xwk01\.ha.*uses devices of its host/);
  });

  it("keep as many control planes apart as Proxmox VE allows", () => {
    const rules = (count: number) =>
      haRules(
        contextOf({
          nodes: { ha: true, storage: "rbd-vm" },
          controlPlanes: { count },
          workers: { wk: { count: 1, hosts: ["pve02"] } },
        }),
      ).map(({ name, nodes, hosts = ["apart"] }) => `${name}: ${nodes.map((node) => node.name)} ${hosts}`);
    assert.deepEqual(rules(1), ["orrery-x_hosts: xcp01 pve01,pve02,pve03", "orrery-x_hosts_wk: xwk01 pve02"]);
    assert.equal(rules(5).at(-1), "orrery-x_apart: xcp01,xcp02,xcp03 apart");
  });
});
