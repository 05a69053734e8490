/** Each next step that `status` prints for a silent node is run as printed. */
import assert from "node:assert/strict";
import type { Cause } from "../../../src/operations/observed/platform/types.ts";
import { projectFolder } from "../../../src/setup/places.js";
import { run } from "../../../src/util/run-tool.ts";
import { runCommand } from "../support/command-line.ts";
import { stopVms, withLab } from "../support/outside-pulumi.ts";
import { deployShop, readShop, writeShop } from "../support/shop-site.ts";
import { TestSite } from "../support/site.ts";
import { expecting } from "../support/unexpected-output.ts";

async function causesOf(site: TestSite): Promise<Cause[]> {
  const { summary } = (await site.succeed("status luna")).luna ?? {};
  return (summary?.kind === "cluster" && summary.platform?.causes) || [];
}

/** Asserts the first cause, and runs the first Orrery command in its next step. */
async function follow(site: TestSite, expected: RegExp): Promise<void> {
  const [{ object, reason, next } = assert.fail("no cause")] = await causesOf(site);
  assert.match(`${object}: ${reason}`, expected);
  const [, command = ""] = /`[^`]*orrery ([^`]+?)( --lab[^`]*)?`/.exec(next) ?? assert.fail(next);
  await runCommand(site, 0, ...command.split(" "), "--yes");
}

const change = (site: TestSite, key: string, fields: object) =>
  site.changeWorld(({ parts }) => void Object.assign(parts.talos?.machines[key] ?? assert.fail(), fields));

describe("status of a worker that does not answer", function () {
  this.timeout(900_000);
  const site = new TestSite();
  const worker = "vm/102021";
  before(async () => {
    await deployShop(site, { wk: { count: 1 } });
    await writeShop(site, "saved");
    await runCommand(site, 0, "backup", "luna");
  });
  after(() => site.remove());
  afterEach(async () => assert.deepEqual(await causesOf(site), []));

  it("starts a stopped VM", async () => {
    await withLab(site, ({ env }) => stopVms(env, ["lunawk01"]));
    await site.pass(120);
    await follow(site, /^Node lunawk01: its VM 102021 on \w+ is stopped$/);
  });

  it("only warns while Kubernetes reaches the node", async () => {
    change(site, worker, { apiFault: "unreachable" });
    const { luna } = await expecting(/cannot check that the volumes/, () => site.succeed("status luna"));
    const [warning = "", ...others] = luna?.warnings.filter((text) => text.includes("lunawk01")) ?? [];
    assert.match(warning, /^Talos does not answer on lunawk01 \(dial tcp .*route to host\), although Kubernetes/);
    assert.deepEqual(others, []);
    change(site, worker, { apiFault: undefined });
  });

  it("restarts a VM that hangs", async () => {
    change(site, worker, { phase: "booting", phaseSinceMs: Number.MAX_SAFE_INTEGER, ready: false });
    await site.pass(120);
    await follow(site, /^Node lunawk01: its VM 102021 on \w+ runs, but Talos does not answer/);
  });

  it("leads from a deleted VM to the restored data", async () => {
    await withLab(site, ({ env }) => stopVms(env, ["lunawk01"], "delete"));
    await follow(site, /^Node lunawk01: its VM 102021 no longer exists$/);
    await follow(site, /^PersistentVolumeClaim shop\/files/);
    await follow(site, /^PersistentVolumeClaim shop\/orders-1/);
    assert.deepEqual(await readShop(site), { volume: "saved", database: "saved" });
  });
});

describe("status without two of three control plane nodes", function () {
  this.timeout(900_000);
  const site = new TestSite();
  const gone = ["lunacp02", "lunacp03"];
  before(async () => {
    site.edit("luna", (config) => Object.assign(config, { workers: {}, addons: {}, overrides: {} }));
    await site.deploy("luna");
  });
  after(() => site.remove());

  it("reports the lost quorum, and starts the stopped VMs", async () => {
    await withLab(site, ({ env }) => stopVms(env, gone));
    await site.pass(60);
    const [quorum, node] = await causesOf(site);
    assert.match(`${quorum?.reason}; ${quorum?.next}`, /lost its quorum.* bring back lunacp02, lunacp03; /);
    assert.match(node?.next ?? "", /power-on luna/);
    await runCommand(site, 0, "power-on", "luna");
    assert.deepEqual(await causesOf(site), []);
  });

  it("installs a node that is in maintenance mode", async () => {
    const reset = "talosctl -n 10.102.0.13 reset --graceful=false --reboot --wait=false".split(" ");
    const wipe = ["--system-labels-to-wipe", "STATE,EPHEMERAL"];
    const exec = ["src/cli/main.ts", "exec", "--lab", "--folder", site.folder, "--stack", "luna"];
    const { code, stderr } = await run(process.execPath, [...exec, ...reset, ...wipe], { cwd: projectFolder });
    assert.equal(code, 0, stderr);
    await site.pass(180);
    await follow(site, /^Node lunacp03: it is in maintenance mode/);
    assert.deepEqual(await causesOf(site), []);
  });

  it("names the runbook if the VMs are deleted", async () => {
    await withLab(site, ({ env }) => stopVms(env, gone, "delete"));
    const causes = (await causesOf(site)).slice(0, 3).map(({ object, next }) => `${object}: ${next}`);
    assert.deepEqual(causes, [
      "etcd: restore etcd: follow docs/recovery.md#etcd-has-no-quorum",
      ...gone.map((name) => `Node ${name}: restore the etcd quorum first`),
    ]);
  });
});
