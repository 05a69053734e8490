import assert from "node:assert/strict";
import { TestSite } from "../support/site.ts";

describe("bare metal with keys in its TPM", () => {
  const site = TestSite.onBareMetal();
  after(() => site.remove());

  const macAddress = "02:00:00:00:00:11";
  const setFirmware = (secureBoot?: boolean) =>
    site.changeWorld(({ parts }) => Object.assign(parts.talos.machines[`metal/${macAddress}`], { secureBoot }));

  it("is only installed with Secure Boot, and gets a warning if it runs without", async () => {
    site.edit("home", (config) => {
      const machine = { name: "plane", role: "controlplane", suffix: 11, macAddress, installDisk: { serial: "A" } };
      config.addons = {};
      config.machine = { ...config.machine, diskEncryption: "tpm" };
      config.metal = [{ ...machine, releaseExtensions: false, secureBoot: true }];
    });
    await site.succeed("up shared");
    await site.pass(60);
    setFirmware(false);
    await assert.rejects(site.succeed("up home --only"), /plane was not installed: its firmware does not enforce/);
    assert.deepEqual(site.recordsSince(0, "node.install"), []);

    setFirmware(undefined);
    assert.doesNotMatch((await site.succeed("up home --only")).home.warnings.join(), /firmware/);
    setFirmware(false);
    assert.match((await site.succeed("status home")).home.warnings.join(), /does not enforce it; turning it on locks/);
  });
});
