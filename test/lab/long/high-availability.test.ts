import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { join } from "node:path";
import { powerOn, shutDown } from "../../../src/features/hosts/cli/power.ts";
import { neverStopped, silent, TestSite } from "../support/site.ts";

describe("a cluster with high availability in the lab", () => {
  const site = new TestSite([]);
  const context = { options: { display: () => silent, stop: neverStopped }, log: () => {} };
  const place = { lab: true, folder: site.folder };
  before(async () => {
    cpSync(join(import.meta.dirname, "../cases/ha"), site.folder, { recursive: true });
    await site.deploy("x");
  });
  after(() => site.remove());

  const proxmox = () => site.world().parts.proxmox ?? assert.fail();
  const edit = (settings: object) => site.edit("x", (config) => Object.assign(config, settings));
  const pin = (...hosts: string[]) =>
    edit({ overrides: Object.fromEntries(hosts.map((host, index) => [`xcp0${index + 1}`, { host }])) });
  const up = () => site.succeed("up x --only", silent, true);
  const powerEvents = (mark: number) =>
    site.recordsSince(mark).filter(({ kind }) => /^vm\.(start|stop|shut)/.test(kind));
  const resources = () =>
    Object.values(proxmox().ha?.resources ?? {}).map((each) => `${each.state} ${each.maxRestart}`);
  /** Returns the hosts of the control planes, and the suffixes of those that are kept apart. */
  function placement(): string {
    const { vms, ha } = proxmox();
    const { resources = [], disable } = ha?.rules["orrery-x_apart"] ?? {};
    const apart = disable ? "disabled" : resources.map((id: string) => id.slice(-2)).sort();
    return `${[50_011, 50_012, 50_013].map((vmId) => vms[vmId]?.host)} ${apart}`.trim();
  }

  it("stays off for a change of `ha`, although the state has its VMs as started", async () => {
    await shutDown(place, context);
    const mark = site.mark();
    edit({ nodes: { ha: { maxRestart: 2 } } });
    await site.withEngine("x", async (stack, options) => void (await stack.up(options).catch(() => {})));
    assert.deepEqual(powerEvents(mark), []);
    for (const each of resources()) assert.match(each, /^stopped/);
  });

  it("keeps running for a change of `ha`, although a refresh has stored its VMs as stopped", async () => {
    await site.withEngine("x", async (stack, options) => {
      const own = (stack.opened.deployment?.resources ?? []).filter(({ type }) => type.startsWith("proxmoxve:"));
      await stack.refresh(
        own.map(({ urn }) => urn),
        options,
      );
    });
    await powerOn(place, context);
    const mark = site.mark();
    edit({ nodes: { ha: { maxRestart: 3 } } });
    await up();
    assert.deepEqual([resources(), powerEvents(mark)], [Array(4).fill("started 3"), []]);
    assert.equal((await up()).x?.result, "unchanged");
  });

  const moves: [hosts: string[], placement: string][] = [
    [["pve2", "pve3"], "pve2,pve2,pve3 11,13"],
    [["pve3"], "pve3,pve3,pve3"],
    [["pve2", "pve3"], "pve3,pve3,pve2 11,13"],
    [["pve1", "pve2", "pve3"], "pve3,pve1,pve2 11,12,13"],
  ];
  for (const [hosts, expected] of moves) {
    it(`moves its control planes to ${hosts.join(", ")}`, async () => {
      const mark = site.mark();
      edit({ controlPlanes: { count: 3, hosts } });
      await up();
      assert.deepEqual([placement(), powerEvents(mark)], [expected, []]);
    });
  }

  it("swaps two control planes", async () => {
    pin("pve2", "pve1", "pve3");
    await up();
    assert.equal(placement(), "pve2,pve1,pve3 11,12,13");
  });

  it("enforces the rule again if a failed move is taken back", async () => {
    pin("pve2", "pve3", "pve3");
    const faults = [
      { provider: "proxmox", operation: "POST /nodes/{node}/qemu/{vmid}/migrate", kind: "error" as const },
    ];
    assert.equal((await site.run("up x --only", silent, { faults })).ok, false);
    assert.equal(placement(), "pve2,pve1,pve3 disabled");
    pin("pve2", "pve1", "pve3");
    await up();
    assert.equal(placement(), "pve2,pve1,pve3 11,12,13");
  });

  it("keeps the rule of a VM that moves while it is off", async () => {
    const settings = () => {
      const { rules = {}, resources = {} } = proxmox().ha ?? {};
      const ofRules = Object.values(rules).map(({ rule, resources, nodes }) => [rule, resources.toSorted(), nodes]);
      return [ofRules.sort(), Object.values(resources).map(({ failback }) => failback)];
    };
    const before = settings();
    site.changeWorld(({ parts }) => {
      Object.assign(parts.proxmox?.vms[50_021] ?? assert.fail(), { status: "stopped" });
      Object.assign(parts.talos?.machines["vm/50021"] ?? assert.fail(), { phase: "off", ready: false });
    });
    await site.refresh("x");
    const host = proxmox().vms[50_021]?.host === "pve1" ? "pve2" : "pve1";
    site.edit("x", ({ overrides }) => Object.assign(overrides, { xwk01: { host } }));
    await up();
    assert.deepEqual([proxmox().vms[50_021]?.host, settings()], [host, before]);
  });

  it("asks for a refresh before a larger disk would lose a speed limit", async () => {
    site.changeWorld(({ parts }) =>
      Object.assign(parts.proxmox?.vms[50_021]?.config.disks[0], { speed: { read: 50 } }),
    );
    edit({ workers: { wk: { count: 1, diskGiB: 200 } } });
    const { stacks } = await site.run("up x --only", silent, { previewFirst: false });
    assert.match(JSON.stringify(stacks[0]?.failure), /would revert .* \(mbps_rd of scsi0\); run `pulumi refresh -s x`/);
    await site.succeed("up x --only --refresh");
    const { size, speed } = proxmox().vms[50_021]?.config.disks[0] ?? {};
    assert.deepEqual([size, speed.read], [200, 50]);
  });
});
