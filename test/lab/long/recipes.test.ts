/** Deploys the manual's recipes to a running cluster. The lab carries no traffic, and replaces Alloy's chart with an empty release. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { rootCertificates } from "node:tls";
import { parse } from "yaml";
import { projectFolder } from "../../../src/setup/places.js";
import { twoNodeSite } from "../support/common-sites.ts";

/** Returns the first YAML example on a page that contains the text. */
function example(page: string, text: string) {
  const blocks = readFileSync(join(projectFolder, "docs", page), "utf8").match(/(?<=```yaml\n)[^`]*/g);
  return parse(blocks?.find((block) => block.includes(text)) ?? assert.fail(`${page} has no example with ${text}`));
}

describe("the manual's recipes", function () {
  this.timeout(600_000);
  const site = twoNodeSite();
  const workerVm = () => site.world().parts.proxmox.vms[102021].config;

  /** Deploys the settings, and returns the nodes that rebooted. */
  async function deploy(settings: object): Promise<string[]> {
    site.edit("luna", (config) => Object.assign(config, settings));
    const mark = site.mark();
    const { luna } = await site.succeed("up luna");
    assert.notEqual(luna?.result, "unchanged");
    const restarts = ["node.reboot", "vm.shutdown"].flatMap((kind) => site.recordsSince(mark, kind));
    return restarts.map(({ subject }) => subject).sort();
  }

  before(() => {
    const { network } = example("first-cluster.md", "orrery:cluster").config["orrery:cluster"];
    site.edit("luna", (config) => Object.assign(config, { network }));
    return site.deploy("luna");
  });
  after(() => site.remove());

  it("add a second NIC without a reboot", async () => {
    const { wk } = example("networks.md", "networkDevices").workers;
    assert.deepEqual(await deploy({ workers: { wk: { ...wk, count: 1 } } }), []);
    const { bridge, vlanId, mtu } = workerVm().networkDevices[1];
    assert.deepEqual({ bridge, vlanId, mtu }, { bridge: "vmbr1", vlanId: 50, mtu: 9000 });
  });

  it("exclude the disks from VM backups without a reboot", async () => {
    const { nodes } = example("backups.md", "lunawk02: { backup");
    assert.deepEqual(await deploy({ nodes }), []);
    assert.equal(workerVm().disks[0].backup, false);
  });

  it("install Alloy without a reboot", async () => {
    assert.deepEqual(await deploy(example("shared-services.md", "loki.write")), []);
  });

  it("reboot each node once for a proxy and a private CA", async () => {
    const settings = example("patches.md", "https_proxy");
    settings.machine.patches[0].certificates = rootCertificates[0];
    assert.deepEqual(await deploy(settings), ["lunacp01", "lunawk01"]);
  });

  it("reboot only the control plane node for Tailscale", async () => {
    assert.deepEqual(await deploy(example("patches.md", "TS_AUTHKEY")), ["lunacp01"]);
  });

  it("leave nothing to deploy", async () => {
    assert.equal((await site.succeed("preview luna")).luna?.result, "unchanged");
  });
});
