import assert from "node:assert/strict";
import { hardware, kindsToKeep, ownDevices, undeletedDevices } from "../../../../src/proxmox/vms/host-devices.ts";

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

describe("more USB devices than the provider reads", () => {
  const inputs = (names: string) => ({ usbs: [...names].map((mapping) => ({ mapping })) });
  const configOf = (names: string) => Object.fromEntries([...names].map((name, at) => [`usb${at}`, `mapping=${name}`]));
  const entries = (names: string) => [...names].map((name) => `usb mapping=${name}`);

  for (const [situation, attached, wanted, isKept] of [
    ["the VM has them all", "abcde", "abcde", true],
    ["the VM was not read", undefined, "abcde", true],
    ["the last of six has left the stack file", "abcdef", "abcde", true],
    ["the fifth is new", "abcd", "abcde", false],
    ["the sixth is new", "abcde", "abcdef", false],
    ["the fifth has changed", "abcde", "abcdx", false],
    ["the last two have changed places", "abcdef", "abcdfe", false],
    ["the fourth has changed", "abcde", "abcxe", false],
  ])
    it(`are ${isKept ? "left alone" : "written"} if ${situation}`, () => {
      const kinds = kindsToKeep(attached && configOf(attached), inputs("abcd"), entries("abcd"), inputs(wanted));
      assert.equal(kinds.length, Number(isKept));
    });

  it("are named until they have left the VM, unless they were added by hand", () => {
    const left = (attached: string, recorded: string, wanted: string) => {
      const own = ownDevices(configOf(attached), entries(recorded), entries(wanted));
      const devices = hardware.flatMap((kind) => undeletedDevices(kind, configOf(attached), own, inputs(wanted)));
      return devices.map(({ slot }) => slot).join();
    };
    assert.equal(left("abcdef", "abcdef", "abcdef"), "");
    assert.equal(left("abcdef", "abcdef", "abcde"), "usb5");
    assert.equal(left("abcdef", "abcdef", "ab"), "usb4,usb5");
    assert.equal(left("abcdex", "abcde", "abcde"), "");
  });
});
