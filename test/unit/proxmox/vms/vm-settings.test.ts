/** Checks each setting of VMs against the steps in docs/development/contributing.md, "Add a setting of VMs". */
import assert from "node:assert/strict";
import { isDeepStrictEqual } from "node:util";
import { metalNode, nodeSettings } from "../../../../src/config/node.ts";
import { importedArguments, importedVmProblems } from "../../../../src/proxmox/vms/imported-vm.ts";
import { vmArguments } from "../../../../src/proxmox/vms/vm-arguments.ts";
import { changedVmValues } from "../../../../src/proxmox/vms/vm-values.ts";
import type { MachineContext } from "../../../../src/talos/infrastructure.ts";
import { clusterConfig, clusterFacts, shared } from "../../talos/fixtures.ts";

/** A value for each setting, with which the provider gets other inputs than without it. */
const samples: Record<string, unknown> = {
  cores: 8,
  memoryMiB: 16_384,
  diskGiB: 100,
  dataDisksGiB: [100],
  storage: "local-zfs",
  cpuType: "x86-64-v3",
  sockets: 2,
  numa: true,
  ballooning: true,
  iothread: true,
  backup: true,
  onBoot: true,
  startup: { order: 2 },
  tags: ["k8s"],
  pciDevices: ["hba"],
  usbDevices: ["zigbee"],
  networkDevices: [{ bridge: "vmbr1" }],
};

/** Settings that change an imported VM too. */
const followed = ["cores", "memoryMiB", "sockets"];
/** Settings that an imported VM accepts without a change. */
const accepted = ["diskGiB", "dataDisksGiB"];

function argumentsOf(settings: object, imported = false) {
  const overrides = { xcp01: { host: "pve02", imported } };
  const config = clusterConfig({ controlPlanes: { count: 1, ...settings }, workers: {}, overrides });
  const context = { facts: clusterFacts(config, "x"), config, shared, image: { fileIds: {} } } as MachineContext;
  const [node = assert.fail()] = context.facts.nodes;
  return vmArguments(context, node, node.vm ?? assert.fail());
}

/** Returns the inputs that the engine compares for an imported VM. */
function importedInputs(settings: object): object {
  const { args, ignoreChanges } = importedArguments(argumentsOf(settings, true));
  const inputs = JSON.parse(JSON.stringify(args));
  for (const [name = "", inner] of ignoreChanges.map((path) => path.split("."))) {
    if (inner) delete inputs[name][inner];
    else delete inputs[name];
  }
  return inputs;
}

describe("the setting of VMs", () => {
  // `ha` is a separate resource.
  for (const key of Object.keys(nodeSettings.shape).filter((key) => !(key in metalNode.shape) && key !== "ha")) {
    it(`${key} reaches the provider, appears in a preview, and has a rule for imported VMs`, () => {
      assert.ok(key in samples, `add a value for ${key} to the samples of this test`);
      const settings = { [key]: samples[key] };
      const [before, after] = [argumentsOf({}), argumentsOf(settings)];
      assert.notDeepEqual(after, before, `set ${key} in src/proxmox/vms/vm-arguments.ts`);
      assert.notDeepEqual(
        changedVmValues({ ...before }, { ...after }),
        [],
        `list ${key} in src/proxmox/vms/vm-values.ts`,
      );

      const isChanged = !isDeepStrictEqual(importedInputs(settings), importedInputs({}));
      const isRefused = importedVmProblems({ xcp01: { imported: true, ...settings } }).length > 0;
      const file = "src/proxmox/vms/imported-vm.ts";
      assert.equal(isChanged, followed.includes(key), `list the input of ${key} in keptHardware of ${file}`);
      assert.equal(isRefused, ![...followed, ...accepted].includes(key), `list ${key} in hardwareKeys of ${file}`);
    });
  }
});
