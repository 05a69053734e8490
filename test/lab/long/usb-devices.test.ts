/** The provider writes all USB devices of a VM, but only reads and deletes the first four. */
import assert from "node:assert/strict";
import { runCommand } from "../support/command-line.ts";
import { TestSite } from "../support/site.ts";

describe("a node with five USB devices", function () {
  this.timeout(900_000);
  const site = new TestSite();
  const names = ["a0", "b0", "c0", "d0", "e0", "f0"];
  const attach = (usbDevices: string[]) =>
    site.edit("luna", (config) => Object.assign(config, { overrides: { lunawk01: { usbDevices } } }));
  const attached = () => site.world().parts.proxmox.vms[102_021].config.usbs.map(({ mapping }) => mapping);

  before(async () => {
    const usbMappings = Object.fromEntries(names.map((name) => [name, [{ host: "pve01", id: `10c4:ea${name}` }]]));
    site.edit("shared", ({ proxmox }) => Object.assign(proxmox, { usbMappings }));
    site.edit("luna", (config) =>
      Object.assign(config, { controlPlanes: { count: 1 }, workers: { wk: { count: 1 } }, addons: {} }),
    );
    attach(names.slice(0, 5));
    await site.succeed("up luna");
  });
  after(() => site.remove());

  it("has no drift, and a refresh changes nothing", async () => {
    assert.deepEqual(attached(), names.slice(0, 5));
    assert.deepEqual((await runCommand(site, 0, "drift", "luna", "--strict")).drift, []);
    assert.deepEqual((await site.succeed("up luna --only --refresh")).luna.changes, []);
  });

  it("gets a sixth, and the steps to remove it again", async () => {
    attach(names);
    await site.succeed("up luna --only");
    assert.deepEqual(attached(), names);
    attach(names.slice(0, 5));
    const { luna } = await site.succeed("preview luna --only");
    assert.match(
      luna.warnings.join("\n"),
      /keeps the USB device usb5 \(mapping=f0\), .* `qm set 102021 --delete usb5`/,
    );
  });

  it("passes the nightly check after a shutdown", async () => {
    await runCommand(site, 0, "shutdown", "luna", "--yes");
    const { health } = await runCommand(site, 0, "drift", "luna", "--strict");
    assert.equal(health[0].state, "shut down");
  });
});
