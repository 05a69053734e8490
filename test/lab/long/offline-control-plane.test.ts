import assert from "node:assert/strict";
import { ProxmoxApi } from "../../../src/proxmox/api.ts";
import type { Open } from "../../support/foreign.ts";
import { byHand } from "../support/by-hand.ts";
import { runCommand } from "../support/command-line.ts";
import { stopVms, withLab } from "../support/outside-pulumi.ts";
import { TestSite } from "../support/site.ts";

describe("a control plane that waits for repair, in the lab", () => {
  const site = new TestSite();
  const set = (settings: object) => site.edit("luna", (config) => Object.assign(config, settings));
  const setTalos = (talos: string) =>
    site.edit("shared", ({ releases }: Open) => Object.assign(releases.stable, { talos }));
  const up = () => site.succeed("up luna --only");
  const states = async () =>
    ((await up()).luna as Open).summary.nodes.map(({ name, state }: Open) => `${name}: ${state}`);

  async function stopAndMark(): Promise<void> {
    await withLab(site, ({ env }) => stopVms(env, ["lunacp01"]));
    await site.pass(120);
    set({ overrides: { lunacp01: { offline: true } } });
    assert.deepEqual(await states(), ["lunacp01: offline", "lunacp02: ready", "lunacp03: ready"]);
  }

  async function startAndUnmark(): Promise<void> {
    await withLab(site, ({ env }) =>
      new ProxmoxApi({ insecure: false }, env).call("POST", "/nodes/pve01/qemu/102011/status/start"),
    );
    await site.pass(120);
    set({ overrides: {} });
  }

  before(async () => {
    setTalos("v1.14.0");
    set({ workers: {}, addons: {}, rollout: { healthTimeoutSeconds: 240 } });
    await site.deploy("luna");
    await stopAndMark();
  });
  after(() => site.remove());

  it("is left out of a restore, and returns once its old data is deleted", async () => {
    await withLab(site, ({ env }) => stopVms(env, ["lunacp02", "lunacp03"], "delete"));
    await assert.rejects(site.succeed("up luna --only --refresh"), /has lost its data/);
    await runCommand(site, 0, "restore", "luna", "--from", "none");
    await site.succeed("up luna --only --refresh");
    await startAndUnmark();
    const refusal = await up().then(() => "", String);
    const [reset] = /-n \S+ -e \S+ reset [^`]+/.exec(refusal) ?? assert.fail(refusal);
    await byHand(site, "luna", ({ shell }) =>
      shell(`talosctl --talosconfig ${site.folder}/.orrery/lab/luna/talosconfig ${reset}`),
    );
    await site.pass(300);
    assert.equal((await states())[0], "lunacp01: ready");
  });

  it("is replaced after a rotation that has locked it out", async () => {
    await stopAndMark();
    await runCommand(site, 0, "rotate", "luna", "--talos");
    await startAndUnmark();
    await assert.rejects(up(), /another Talos certificate authority.*replace luna lunacp01/);
    await site.replace("luna", "lunacp01");
  });

  it("prevents an upgrade until another one has taken its place", async () => {
    await stopAndMark();
    setTalos("v1.14.1");
    assert.match(
      (await site.succeed("preview luna")).luna?.refusals?.join() ?? "",
      /without lunacp01, etcd loses its quorum/,
    );
    setTalos("v1.14.0");
    set({ overrides: {}, controlPlanes: { suffixes: [12, 13, 14] } });
    assert.deepEqual(await states(), ["lunacp02: ready", "lunacp03: ready", "lunacp04: ready"]);
  });
});
