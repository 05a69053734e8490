import assert from "node:assert/strict";
import { openRig, type Rig, schematic } from "./operations-rig.ts";

describe("an upgrade to Talos 1.14 of nodes with multipath-tools", () => {
  const names = ["node11", "node21"];
  const service = "---\napiVersion: v1alpha1\nkind: ExtensionServiceConfig\nname: multipathd\nenvironment: [A=b]\n";
  const file =
    "---\napiVersion: v1alpha1\nkind: EtcFileConfig\nname: multipath.conf\nmode: 0o644\ncontents: defaults {}\n";
  let rig: Rig;
  beforeEach(async () => {
    rig = await openRig("v1.13.9", [11, 21]);
    rig.lab.talos.api.part.schematics[schematic] =
      "customization: { systemExtensions: { officialExtensions: [siderolabs/multipath-tools] } }";
    await rig.upgrade({ kubernetes: "1.32.10" }).run();
    for (const name of names) rig.installedWith(name, service);
  });
  afterEach(() => rig.close());

  const upgrade = (documents: string) => rig.upgrade({ to: "v1.14.1", kubernetes: "1.32.10", documents }).run();

  function assertUpgraded(): void {
    for (const { installed, bootFinished, active } of names.map(rig.machineOf)) {
      assert.deepEqual([installed?.talosVersion, bootFinished, active?.extensionServices], ["v1.14.1", true, []]);
    }
    assert.deepEqual(rig.events("node.reboot"), ["node.reboot node11", "node.reboot node21"]);
  }

  it("replaces the service's configuration with the file during the only reboot", async () => {
    await upgrade(file);
    assertUpgraded();
  });

  it("continues with a node that waits for the file", async () => {
    await assert.rejects(upgrade(""), /node11 was upgraded.*booting/);
    await upgrade(file);
    assertUpgraded();
  });
});
