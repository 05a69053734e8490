import assert from "node:assert/strict";
import { parse } from "yaml";
import { swapNames } from "../../../src/lab/talos/disks.ts";
import { TestSite } from "../support/site.ts";

describe("two disks of bare metal that swap their names", () => {
  const site = TestSite.onBareMetal();
  after(() => site.remove());

  const key = "metal/02:00:00:00:00:21";
  const set = (keys: object) => site.edit("home", ({ metal }) => Object.assign(metal[1], keys));
  const volumes = (diskMatch: string) => [{ name: "data", diskMatch, minSizeGiB: 100 }];
  const warningsOf = async (line: string) => (await site.succeed(line)).home?.warnings.join("\n") ?? "";

  it("get a warning from `up`", async () => {
    site.edit("home", (config) => {
      const common = { releaseExtensions: false, installDisk: "/dev/nvme0n1" };
      config.addons = {};
      config.metal = [
        { ...common, name: "plane", role: "controlplane", suffix: 11 },
        { ...common, name: "worker", role: "worker", suffix: 21, macAddress: key.slice(6) },
      ];
    });
    set({ maintenanceAddress: "10.0.60.21", userVolumes: volumes("disk.dev_path == '/dev/nvme1n1'") });
    await site.succeed("up shared");
    await site.pass(60);
    const data = { name: "nvme1n1", sizeGiB: 2000, properties: { serial: "DATA" } };
    site.changeWorld(({ parts }) => parts.talos.machines[key].hardware.disks.push(data));
    assert.match(
      await warningsOf("up home"),
      /metal\[1\]\.userVolumes\[0\]\.diskMatch.*names can change between boots/,
    );
  });

  it("lead to no advice that erases one, and keep their data with the printed selectors", async () => {
    site.changeWorld(({ parts }) => swapNames(parts.talos.machines[key], ...parts.talos.machines[key].hardware.disks));
    const { partitions } = site.world().parts.talos.machines[key];
    const mark = site.mark();
    const warnings = await warningsOf("status home");
    assert.match(warnings, /`installDisk` is \/dev\/nvme0n1, but Talos is now on \/dev\/nvme1n1/);
    assert.doesNotMatch(warnings, /erase|replace|wipe|volume again|on plane/);
    await assert.rejects(site.replace("home", "worker"), /^(?!.*(erase|wipe)).*names can change.*serial: .+LAB1/s);
    assert.deepEqual(site.recordsSince(mark, "node.reset"), []);

    const [, diskMatch] = /on this node with `(.*?)`/.exec(warnings) ?? assert.fail(warnings);
    const [, installDisk] = /set `(installDisk: .*?)`/.exec(warnings) ?? assert.fail(warnings);
    set({ ...parse(installDisk), userVolumes: volumes(diskMatch) });
    assert.doesNotMatch(await warningsOf("up home --only"), /disk/);
    await site.replace("home", "worker");
    const after = site.world().parts.talos.machines[key];
    assert.deepEqual([after.systemDisk, after.partitions.nvme0n1], ["nvme1n1", partitions.nvme0n1]);
    assert.deepEqual(site.recordsSince(mark, "disk.overwritten"), []);
  });
});
