import assert from "node:assert/strict";
import { unknown } from "../../../../src/lab/protocol/properties.ts";
import { checkInputs } from "../../../../src/lab/schema/check-inputs.ts";

const vm = "proxmoxve:index/vmLegacy:VmLegacy";

function failures(token: string, inputs: Record<string, unknown>): string[] {
  return checkInputs(token, inputs).map(({ property, reason }) => `${property}: ${reason}`);
}

describe("strict validation of property maps", () => {
  const cases: [string, Record<string, unknown>, string[]][] = [
    ["accepts the smallest VM", { nodeName: "pve01" }, []],
    ["accepts an unknown value anywhere", { nodeName: unknown, cpu: unknown, disks: [unknown], tags: [unknown] }, []],
    ["rejects a missing property", {}, ["nodeName: is missing (expected text)"]],
    ["suggests a similar property", { nodeName: "pve01", vmid: 101 }, ['vmid: unknown key (did you mean "vmId"?)']],
    [
      "lists the known names instead of very different ones",
      { nodeName: "pve01", agent: { colour: "red" } },
      ["agent.colour: unknown key (expected enabled, timeout, trim, type or waitForIp)"],
    ],
    [
      "validates nested objects",
      { nodeName: "pve01", cpu: { core: 2 } },
      ['cpu.core: unknown key (did you mean "cores"?)'],
    ],
    [
      "validates lists",
      { nodeName: "pve01", disks: [{ interface: "scsi0" }, { size: "40" }] },
      ["disks[1].interface: is missing (expected text)", "disks[1].size: must be a number"],
    ],
    [
      "rejects an object instead of a list",
      { nodeName: "pve01", disks: { interface: "scsi0" } },
      ["disks: must be a list"],
    ],
    ["treats null as missing", { nodeName: null }, ["nodeName: is missing (expected text)"]],
    ["accepts keys that the bridge adds", { nodeName: "pve01", __defaults: [], cpu: { __defaults: ["cores"] } }, []],
  ];
  for (const [title, inputs, expected] of cases) {
    it(title, () => assert.deepEqual(failures(vm, inputs), expected));
  }

  it("validates the values of maps", () => {
    const command = checkInputs("command:local:Command", { environment: { A: 1 } });
    assert.deepEqual(command, [{ property: "environment.A", reason: "must be text" }]);
  });

  it("never repeats a value, which can be secret", () => {
    const [failure] = checkInputs(vm, { nodeName: "pve01", vmId: "hunter2" });
    assert.doesNotMatch(failure?.reason ?? "", /hunter2/);
  });

  it("also validates functions", () => {
    assert.deepEqual(checkInputs("proxmoxve:index/getVmsLegacy:getVmsLegacy", { nodeName: 1 }), [
      { property: "nodeName", reason: "must be text" },
    ]);
  });

  it("reports an unsupported resource type", () => {
    assert.match(checkInputs("proxmoxve:index/vm:Vm", {})[0]?.reason ?? "", /no resource type/);
  });
});
