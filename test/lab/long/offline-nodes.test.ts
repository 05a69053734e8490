import assert from "node:assert/strict";
import { versionsIn } from "../../../src/operations/observed/configured-versions.ts";
import type { Open } from "../../support/foreign.ts";
import { byHand } from "../support/by-hand.ts";
import { runCommand } from "../support/command-line.ts";
import { hooksEnded, keepCheckpoints } from "../support/kill-engine.ts";
import { stopVms, withLab } from "../support/outside-pulumi.ts";
import { previewedUp } from "../support/previewed-up.ts";
import { silent, TestSite } from "../support/site.ts";

describe("workers that wait for repair, in the lab", () => {
  const site = new TestSite(["shared", "x"], "../test/lab/cases/longhorn-last-replica");
  const [vm, metal, spare] = ["xwk01", "metal", "xwk02"];
  const macAddress = "02:00:00:00:00:31";
  const machine = {
    name: metal,
    role: "worker",
    suffix: 31,
    macAddress,
    installDisk: "/dev/sda",
    releaseExtensions: false,
  };
  const setOffline = (...names: string[]) =>
    site.edit("x", (config) => {
      config.overrides = Object.fromEntries(
        names.filter((name) => name !== metal).map((name) => [name, { offline: true }]),
      );
      config.metal = [{ ...machine, maintenanceAddress: "10.50.0.31", offline: names.includes(metal) }];
    });
  const setRelease = (versions: object) =>
    site.edit("shared", ({ releases }: Open) => Object.assign(releases.stable, versions));
  const setOfflineHosts = (...offlineHosts: string[]) =>
    site.changeWorld(({ parts }) => Object.assign(parts.proxmox ?? {}, { offlineHosts }));
  const powerMetal = (isOn: boolean) =>
    withLab(site, async ({ world: { clock } }) => {
      const key = `metal/${macAddress}`;
      if (isOn) clock.schedule(0, "talos.outage-ends", key);
      else clock.schedule(0, "talos.outage", JSON.stringify(["crash", key, 1e12]));
      await clock.sleep(300_000);
    });
  const eventsOf = (mark: number, ...subjects: string[]) =>
    site.recordsSince(mark).flatMap(({ kind, subject }) => (subjects.includes(subject) ? kind : []));

  async function systemOf(name: string): Promise<string> {
    let node: Open;
    await byHand(site, "x", async ({ shell }) => {
      node = JSON.parse(((await shell(`kubectl get node ${name} -o json`)) as Open).stdout);
    });
    const { osImage, kubeletVersion } = node.status.nodeInfo;
    return `${osImage} ${kubeletVersion}${node.spec.unschedulable ? " cordoned" : ""}`;
  }

  async function status(): Promise<[string[], string[]]> {
    const { summary, warnings }: Open = (await site.succeed("status x")).x;
    return [summary.nodes.map(({ name, state }: Open) => `${name}: ${state}`), warnings];
  }

  keepCheckpoints();
  before(async () => {
    setRelease({ talos: "v1.14.0", kubernetes: "1.34.3", cilium: "1.18.4", gatewayApi: "1.3.0" });
    const workers = { wk: { count: 1, hosts: ["pve2"] } };
    site.edit("x", (config) => Object.assign(config, { addons: {}, workers, rollout: { healthTimeoutSeconds: 240 } }));
    setOffline();
    await site.succeed("up x");
    await byHand(site, "x", ({ shell }) => shell(`kubectl cordon ${vm}`));
    await withLab(site, ({ env }) => stopVms(env, [vm]));
    await powerMetal(false);
    setOfflineHosts("pve2");
  });
  after(() => site.remove());

  it("stop an upgrade, whose error names the mark", async () => {
    setRelease({ talos: "v1.14.1" });
    await assert.rejects(site.succeed("up x"), /HTTP 595.*set its `offline: true` in proxmox.hosts/);
    site.edit("shared", ({ proxmox }: Open) => Object.assign(proxmox.hosts.pve2, { offline: true }));
    await assert.rejects(site.succeed("up x"), /xwk01 does not answer.*set its `offline: true`/);
  });

  it("are only cordoned by the upgrade once they are marked, and a new one is not created", async () => {
    site.edit("x", ({ workers }: Open) => Object.assign(workers.wk, { count: 2, cores: 6, dataDisksGiB: [10] }));
    setOffline(vm, metal, spare);
    // This Cilium is upgraded before the nodes.
    setRelease({ kubernetes: "1.35.12", cilium: "1.19.11", gatewayApi: "1.4.1" });
    await site.succeed("up shared");
    const mark = site.mark();
    await previewedUp(site, "x");
    assert.equal(await systemOf("xcp01"), "Talos (v1.14.1) v1.35.12");
    assert.deepEqual(eventsOf(mark, vm, metal, spare, "vm/50021", "vm/50022", "kube-system/cilium"), [
      "node.cordon",
      "node.cordon",
      "helm.upgrade",
    ]);
    assert.equal((await site.succeed("preview x --only --refresh")).x?.result, "unchanged");
  });

  it("are shown by `status`, and left out by other commands", async () => {
    assert.deepEqual(await status(), [["xcp01: ready", "xwk01: offline", "metal: offline", "xwk02: offline"], []]);
    setOfflineHosts();
    site.edit("shared", ({ proxmox }: Open) => delete proxmox.hosts.pve2.offline);
    const mark = site.mark();
    assert.deepEqual((await runCommand(site, 0, "shutdown", "--yes")).done, ["xcp01"]);
    assert.deepEqual((await runCommand(site, 0, "power-on")).done, ["xcp01"]);
    await assert.rejects(site.replace("x", vm), /cannot replace xwk01: it is offline/);
    await site.refresh("x");
    const { shared } = await site.succeed("up x --refresh");
    assert.match(shared?.changes.map(({ urn }) => urn).join() ?? "", /talos-v1\.14\.1-\w+-local-pve2/);
    assert.deepEqual(eventsOf(mark, vm, metal, "vm/50021"), []);
  });

  it("do not return while they are silent", async () => {
    setOffline(vm, spare);
    await assert.rejects(site.succeed("up x --only"), /metal cannot return: it does not answer at \S+; power it on/);
    await powerMetal(true);
    assert.ok((await status())[0].includes("metal: offline, but running"));
  });

  it("stay cordoned if their return is killed, and are uncordoned last", async () => {
    const faults = [
      { provider: "talosctl", operation: "upgrade-k8s", subject: metal, kind: "kill" as const, times: 1 },
    ];
    assert.equal((await site.run("up x --only", silent, { faults })).ok, false);
    await hooksEnded();
    assert.equal(await systemOf(metal), "Talos (v1.14.1) v1.35.12 cordoned");
    const mark = site.mark();
    await site.succeed("up x --only");
    assert.equal(await systemOf(metal), "Talos (v1.14.1) v1.35.12");
    assert.equal(eventsOf(mark, metal).at(-1), "node.uncordon");
  });

  it("get the changes of their VMs when they return, and keep a user's cordon", async () => {
    setOffline(spare);
    await site.succeed("up x --only --refresh");
    assert.equal(await systemOf(vm), "Talos (v1.14.1) v1.35.12 cordoned");
    assert.equal(site.world().parts.proxmox?.vms[50021]?.config.cpu.cores, 6);
  });

  it("must be replaced after a rotation", async () => {
    await powerMetal(false);
    setOffline(metal, spare);
    await site.succeed("up x --only", silent, true);
    assert.deepEqual((await runCommand(site, 0, "rotate", "x", "--kubernetes", "--no-reboot")).leftOut, [metal]);
    await powerMetal(true);
    setOffline(spare);
    await assert.rejects(site.succeed("up x --only"), /another Kubernetes certificate authority.*replace x metal/);
    await site.replace("x", metal);
    assert.ok((await status())[0].includes("metal: ready"));
  });
});

describe("workers that have missed two minor versions of Talos, in the lab", () => {
  const site = new TestSite(["shared", "x"], "../test/lab/cases/longhorn-last-replica");
  const macAddress = "02:00:00:00:00:31";
  const machine = { name: "metal", role: "worker", suffix: 31, macAddress, installDisk: "/dev/sda" };
  const setOffline = (...names: string[]) =>
    site.edit("x", (config) => {
      config.addons = {};
      config.workers = { wk: { count: 2 } };
      config.overrides = Object.fromEntries(
        ["xwk01", "xwk02"].map((name) => [name, { offline: names.includes(name) }]),
      );
      const offline = names.includes("metal");
      config.metal = [{ ...machine, releaseExtensions: false, maintenanceAddress: "10.50.0.31", offline }];
    });
  const talosctl = `talosctl --talosconfig ${site.folder}/.orrery/lab/x/talosconfig`;
  const deploy = (talos: string) => {
    site.edit("shared", ({ releases }: Open) => Object.assign(releases.stable, { talos }));
    return site.succeed("up x");
  };
  const requireReturned = (name: string) =>
    byHand(site, "x", async ({ shell }) => {
      const { spec, status } = JSON.parse(((await shell(`kubectl get node ${name} -o json`)) as Open).stdout);
      assert.deepEqual([status.nodeInfo.osImage, Boolean(spec.unschedulable)], ["Talos (v1.14.1)", false]);
    });

  before(async () => {
    setOffline();
    await deploy("v1.12.11");
    setOffline("xwk01", "xwk02", "metal");
    await deploy("v1.13.9");
    await deploy("v1.14.1");
  });
  after(() => site.remove());

  it("return with the commands of the hints", async () => {
    setOffline("xwk02");
    await assert.rejects(site.succeed("up x --only"), /one upgrade cannot get .*replace x xwk01.*replace x metal/);
    await assert.rejects(site.replace("x", "xwk01"), /metal runs Talos v1.12.11.*or replace it/);
    const erase = "-n fd00:50::31 -e fd00:50::31 reset --wipe-mode system-disk --reboot --wait=false";
    await assert.rejects(site.replace("x", "metal"), new RegExp(`a reset keeps Talos v1.12.11.*${erase}`));
    await byHand(site, "x", ({ shell }) => shell(`${talosctl} ${erase}`));
    await site.pass(300);
    await site.replace("x", "metal");
    for (const name of ["xwk01", "metal"]) await requireReturned(name);
  });

  it("keep the system disk after an upgrade by hand", async () => {
    await byHand(site, "x", async ({ shell }) => {
      const { stdout } = (await shell(`${talosctl} -n 10.50.0.22 get machineconfig v1alpha1 -o json`)) as Open;
      const image = versionsIn(JSON.parse(stdout).spec).installer.replace(/:v1.*/, ":v1.13.9");
      await shell(`${talosctl} -n 10.50.0.22 upgrade --image ${image} --drain=false`);
    });
    setOffline();
    await site.succeed("up x --only");
    await requireReturned("xwk02");
    assert.equal((await site.succeed("preview x --only")).x?.result, "unchanged");
  });
});

describe("a standalone host that waits for repair, in the lab", () => {
  const site = new TestSite(["shared", "x"], "../test/lab/cases/standalone-hosts");
  after(() => site.remove());

  it("is left out of a refresh", async () => {
    site.edit("shared", (config) =>
      Object.assign(config, { firewall: { enabled: true, managementRanges: ["192.168.0.0/16"] } }),
    );
    site.edit("x", ({ workers }: Open) => Object.assign(workers.wk, { hosts: ["pve2"] }));
    await site.succeed("up");
    site.changeWorld(({ parts }) => Object.assign(parts.proxmox ?? {}, { offlineHosts: ["pve2"] }));
    site.edit("shared", ({ proxmox }: Open) => Object.assign(proxmox.hosts.pve2, { offline: true }));
    site.edit("x", (config) => Object.assign(config, { overrides: { xwk01: { offline: true } } }));
    await site.succeed("up --refresh");
    const { shared, x } = await site.succeed("preview --refresh");
    assert.deepEqual([shared?.result, x?.result], ["unchanged", "unchanged"]);
  });
});
