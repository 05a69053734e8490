import assert from "node:assert/strict";
import { pendingUuidProblem, sentUuidProblem } from "../../../../src/proxmox/vms/vm-uuid.ts";

const uuid = "7d3a01ca-1d21-4a74-b2c4-6acf5985d315";
const other = "84c06299-4ce0-4c98-ac3f-5612a0ec54c3";

describe("the UUID of a VM", () => {
  for (const [situation, stored, sent, isRefused] of [
    ["has no SMBIOS settings", undefined, undefined, false],
    ["repeats it", undefined, { uuid: uuid.toUpperCase() }, false],
    ["has another one", undefined, { uuid: other }, true],
    ["has another one than the state", { uuid }, { uuid: other }, true],
    ["has a serial number, for which the provider invents one", undefined, { serial: "a" }, true],
    ["has a serial number, to which the provider adds the stored one", { uuid }, { serial: "a" }, false],
    ["has the same outdated one as the state", { uuid: other }, { uuid: other }, false],
  ]) {
    it(`${isRefused ? "stops" : "permits"} an update that ${situation}`, () => {
      const problem = sentUuidProblem({ smbios: stored }, { smbios: sent }, { smbios1: `uuid=${uuid}` });
      assert.equal(problem?.includes(`to ${uuid}`) ?? false, isRefused);
    });
  }

  for (const [situation, setting, isRefused] of [
    ["nothing is pending", { value: `uuid=${uuid}` }, false],
    ["a serial number is pending", { value: `uuid=${uuid}`, pending: `base64=1,serial=YQ==,uuid=${uuid}` }, false],
    ["its deletion is pending", { value: `uuid=${uuid}`, delete: 1 }, true],
    ["another one is pending", { value: `uuid=${uuid}`, pending: `uuid=${other}` }, true],
    ["settings without it are pending", { value: `uuid=${uuid}`, pending: "serial=a" }, true],
    ["a first one is pending", { pending: `uuid=${uuid}` }, false],
  ]) {
    it(`${isRefused ? "stops" : "permits"} a power cycle if ${situation}`, () => {
      const settings = [
        { key: "cores", value: 1, delete: 1 },
        { key: "smbios1", ...setting },
      ];
      const problem = pendingUuidProblem({ vmId: 7, host: "a" }, settings);
      assert.equal(problem?.includes("`qm set 7 --revert smbios1` on a") ?? false, isRefused);
    });
  }
});
