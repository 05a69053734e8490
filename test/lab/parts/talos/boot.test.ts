import assert from "node:assert/strict";
import { addNode, hardware, openTestLab, type TestLab } from "./helpers.ts";

describe("what Talos detects on the machine", () => {
  let lab: TestLab;
  beforeEach(() => {
    lab = openTestLab();
  });
  afterEach(() => lab.remove());

  async function phaseAfter(machine: object, more = {}) {
    await addNode(lab, 11, "controlplane", { patch: JSON.stringify({ machine }), hardware: more });
    await lab.world.clock.sleep(200_000);
    return lab.talos.api.machines.get(hardware(11).key)?.phase;
  }

  const file = (path: string, op = "create") => ({ path, op, content: "", permissions: 0o600 });
  const containerd = file("/etc/cri/conf.d/20-customization.part");
  const failures: [files: object[], reason: RegExp][] = [
    [[containerd, containerd], /already exists/],
    [[file("/etc/motd")], /create operation not allowed outside of \/var/],
    [[file("/var/a", "append")], /file must exist/],
  ];
  for (const [files, reason] of failures) {
    it(`fails the boot with ${reason.source}`, async () => {
      assert.equal(await phaseAfter({ files }), "booting");
      assert.match(String(lab.records("node.files-failed")[0]?.details?.reason), reason);
    });
  }

  it("boots with files that it can write", async () => {
    assert.equal(await phaseAfter({ files: [containerd, file("/var/a"), file("/var/a", "append")] }), "running");
  });

  const virtio = "/pci0000:00/0000:00:05.0/0000:01:01.0/virtio2/host2/target2:0:0/2:0:0";
  const disks = [
    {
      name: "sda",
      sizeGiB: 900,
      busPath: "/pci0000:00/0000:00:1d.7/usb2/2-1/2-1:1.0/host0/target0:0:0/0:0:0:0",
      isData: true,
    },
    { name: "sdb", sizeGiB: 500, busPath: `${virtio}:10`, isData: true },
    { name: "sdc", sizeGiB: 40, busPath: `${virtio}:0` },
  ];
  for (const [install, phase] of [
    [{ disk: "/dev/sda" }, "maintenance"],
    [{ diskSelector: { busPath: "*:0:0:0" } }, "maintenance"],
    [{ diskSelector: { busPath: "*/virtio*:0:0:0" } }, "running"],
  ] as const) {
    it(`ends in the phase ${phase} after an installation to ${JSON.stringify(install)}`, async () => {
      assert.equal(await phaseAfter({ install }, { disks }), phase);
    });
  }
});
