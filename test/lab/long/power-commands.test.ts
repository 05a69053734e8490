import assert from "node:assert/strict";
import { runCommand } from "../support/command-line.ts";
import { TestSite } from "../support/site.ts";

describe("the commands `shutdown` and `power-on` in the lab", () => {
  const site = new TestSite();
  const outcome = { ok: true, done: ["lunacp01", "lunawk01"], failed: [] };
  const states = () =>
    Object.values(site.world().parts.proxmox?.vms ?? {}).map(
      ({ status, config }) => `${status}${config.tags.includes("orrery-shutdown") ? ", marked" : ""}`,
    );
  const setOffline = (offlineHosts: string[]) =>
    site.changeWorld(({ parts }) => Object.assign(parts.proxmox ?? assert.fail(), { offlineHosts }));

  before(async () => {
    const workers = { wk: { count: 1, hosts: ["pve02"] } };
    site.edit("luna", (config) => Object.assign(config, { controlPlanes: { count: 1 }, workers, addons: {} }));
    await site.deploy("luna");
    site.addStack("terra");
  });
  after(() => site.remove());

  it("stop all deployed clusters, which an `up` does not undo", async () => {
    assert.deepEqual(await runCommand(site, 0, "shutdown", "--yes", "--force", "--timeout", "90"), outcome);
    await site.succeed("up luna --only");
    assert.deepEqual(states(), ["stopped, marked", "stopped, marked"]);
  });

  it("fail for a node whose host stays off, and start it in the next run", async () => {
    setOffline(["pve02"]);
    const { done, failed } = await runCommand(site, 1, "power-on", "luna");
    assert.deepEqual([done, failed.map(({ node }: { node: string }) => node)], [["lunacp01"], ["lunawk01"]]);
    setOffline([]);
    assert.deepEqual(await runCommand(site, 0, "power-on"), outcome);
    assert.deepEqual(states(), ["running", "running"]);
  });
});
