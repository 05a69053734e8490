import assert from "node:assert/strict";
import { kindsToKeep, ownDevices } from "../../../../../machines/proxmox/vms/host-devices.ts";

describe("the devices of a VM", () => {
  const [zigbee, stick, socket] = [{ mapping: "zigbee" }, { host: "1-2" }, { device: "socket" }];
  const both = { usb0: "mapping=zigbee", usb1: "host=1-2" };
  const own = ["usb mapping=zigbee"];
  for (const [situation, config, stored, recorded, wanted, expected] of [
    ["one was added by hand", { usb0: "host=1-2" }, {}, [], {}, "usbs"],
    ["a refresh has read it", both, { usbs: [zigbee, stick] }, own, { usbs: [zigbee] }, "usbs"],
    ["it was removed by hand since", {}, { usbs: [stick] }, [], {}, "usbs"],
    [
      "it is like one of ours",
      { serial0: "socket", serial1: "socket" },
      { serialDevices: [socket] },
      ["serial device=socket"],
      { serialDevices: [socket] },
      "serialDevices",
    ],
    ["it is a watchdog", { watchdog: "ib700" }, { watchdog: { enabled: true, model: "ib700" } }, [], {}, "watchdog"],
    ["all are ours", { usb0: "mapping=zigbee" }, { usbs: [zigbee] }, own, { usbs: [zigbee] }, ""],
    ["ours leaves the stack file", { usb0: "mapping=zigbee" }, { usbs: [zigbee] }, own, {}, ""],
    ["ours leaves beside one that was added by hand", both, { usbs: [zigbee, stick] }, own, {}, ""],
    ["the stack file adds one beside it", { usb0: "host=1-2" }, { usbs: [stick] }, own, { usbs: [zigbee] }, ""],
    [
      "the stack file changes an option beside it",
      both,
      { usbs: [zigbee] },
      own,
      { usbs: [{ ...zigbee, usb3: true }] },
      "",
    ],
  ]) {
    it(`${expected ? "are left alone" : "follow the inputs"} if ${situation}`, () =>
      assert.equal(
        kindsToKeep(config, stored, recorded, wanted)
          .map(({ input }) => input)
          .join(),
        expected,
      ));
  }

  it("stay in the record until they have left the VM, and one that was added by hand never enters it", () => {
    assert.deepEqual(ownDevices(both, [...own, "usb mapping=gone"], ["hostpci mapping=gpu"]), [
      "hostpci mapping=gpu",
      ...own,
    ]);
    assert.deepEqual(ownDevices(both, own, own), own);
  });
});
