import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import { otherChangedVmValues } from "../../../../src/proxmox/vms/vm-values.ts";

const disk = (name, more = {}) => ({ interface: name, size: 20, discard: "on", fileFormat: "raw", ...more });
const given = { cpu: { cores: 4 }, disks: [disk("scsi0"), disk("scsi1")], bootOrders: ["scsi0", "ide0"] };
const state = { ...given, keyboardLayout: "en-us", acpi: true, ipv4Addresses: [["10.0.0.1"]] };
const defaults = { keyboardLayout: "en-us", acpi: true, __defaults: ["acpi"] };
const linesFor = (change, stored = {}) =>
  otherChangedVmValues({ ...state, ...stored }, { ...given, ...defaults, ...change }, given);

describe("the properties of a VM that have no key in the stack file", () => {
  for (const [title, change, lines] of [
    ["no change", {}, []],
    ["a default of the provider", { keyboardLayout: "de" }, ['keyboardLayout: "en-us" -> "de"']],
    ["a nested one, beside a setting", { cpu: { cores: 1, limit: 2 } }, ["cpu.limit: nothing -> 2"]],
    ["a list", { bootOrders: ["scsi0"] }, ['bootOrders: ["scsi0","ide0"] -> ["scsi0"]']],
    ["a removed disk, which moves the next one up", { disks: [disk("scsi1")] }, []],
    ["a new disk, which the settings show", { disks: [...given.disks, disk("scsi2")] }, []],
    [
      "an option of a disk",
      { disks: [disk("scsi0"), disk("scsi1", { cache: "writeback" })] },
      ['disks[scsi1].cache: nothing -> "writeback"'],
    ],
    [
      "a device that no setting shows",
      { rngs: [{ source: "/dev/hwrng" }] },
      ['rngs[0].source: nothing -> "/dev/hwrng"'],
    ],
    ["options of the provider", { timeoutCreate: 5, rebootAfterUpdate: true }, []],
    ["an unknown value", { keyboardLayout: pulumi.unknown }, ['keyboardLayout: "en-us" -> [unknown]']],
    ["a secret", { kvmArguments: pulumi.secret("-x hunter2") }, ["kvmArguments: nothing -> [hidden]"]],
    [
      "a password that is not marked as secret",
      { initialization: { userAccount: { password: "hunter2" } } },
      ["initialization.userAccount.password: nothing -> [hidden]"],
    ],
  ]) {
    it(`lists ${lines.length} for ${title}`, () => assert.deepEqual(linesFor(change), lines));
  }

  it("lists a manual change that the provider reverts with a restart", () => {
    assert.deepEqual(linesFor({}, { keyboardLayout: "fr" }), ['keyboardLayout: "fr" -> "en-us"']);
  });

  it("lists a change again after a failed update has stored it", () => {
    const change = { bootOrders: ["scsi0"] };
    assert.deepEqual(linesFor(change, change), ['bootOrders: ["scsi0","ide0"] -> ["scsi0"]']);
  });
});
