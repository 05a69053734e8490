import assert from "node:assert/strict";
import { installerOf, openRig, type Rig } from "./operations-rig.ts";

describe("an upgrade that checks what the nodes run", () => {
  let rig: Rig;
  afterEach(() => rig.close());

  it("lets no node skip a minor version", async () => {
    rig = await openRig("v1.11.5", [11]);
    await assert.rejects(
      rig.upgrade({ to: "v1.13.9" }).run(),
      /node11 runs Talos v1.11.5, which is upgraded one minor/,
    );
  });

  it("reports no success while a written system is unknown", async () => {
    rig = await openRig("v1.13.9", [11]);
    rig.lab.world.faults.add({ provider: "kubectl", operation: "get", kind: "error", message: "error: no", times: 1 });
    await assert.rejects(rig.upgrade({}).run(), /cannot check whether a node starts another system/);
    await rig.upgrade({}).run();
  });

  it("writes no unsigned system to a machine with Secure Boot", async () => {
    rig = await openRig("v1.13.8", [11]);
    const signed = (talos: string) => installerOf(talos).replace("-installer", "-installer-secureboot");
    Object.assign(rig.options.cluster.nodes[0] ?? {}, { macAddresses: [] });
    Object.assign(rig.machineOf("node11").installed ?? {}, { image: signed("v1.13.8") });
    await assert.rejects(rig.upgrade({ to: "v1.13.9" }).run(), /node11 uses Secure Boot/);
    await rig.upgrade({ to: "v1.13.9", installer: signed("v1.13.9") }).run();
  });
});
