import assert from "node:assert/strict";
import { TestSite } from "../support/site.ts";

describe("machines that still have Talos on their disks", () => {
  const site = TestSite.onBareMetal();
  after(() => site.remove());

  const machine = (name: string, role: string, suffix: number) => ({
    ...{ name, role, suffix, macAddress: `02:00:00:00:00:${suffix}`, maintenanceAddress: `10.0.60.${suffix}` },
    ...{ installDisk: "/dev/sda", releaseExtensions: false },
  });
  const [plane, worker] = [machine("plane", "controlplane", 11), machine("worker", "worker", 21)];
  const extensions = ["siderolabs/iscsi-tools"];
  const setMetal = (...metal: object[]) => site.edit("home", (config) => Object.assign(config, { addons: {}, metal }));
  const setTalos = (talos: string) =>
    site.edit("shared", ({ releases }) => Object.assign(releases.stable, { talos, kubernetes: "1.35.12" }));

  /** Returns the version and the extensions on the disk of each machine. */
  function systems(): string[] {
    const { machines = {}, schematics = {} } = site.world().parts.talos ?? {};
    return Object.values(machines).map(({ installed: { talosVersion, image } }) => {
      const schematic = schematics[/[0-9a-f]{64}/.exec(image)?.[0]] ?? "";
      return [talosVersion, ...extensions.filter((name) => schematic.includes(name))].join(" ");
    });
  }

  async function eventsOf(run: () => Promise<unknown>): Promise<string[]> {
    const mark = site.mark();
    await run();
    const events = site
      .recordsSince(mark)
      .filter(({ kind }) => /^(node\.(install|upgrade)|etcd\.bootstrap)$/.test(kind));
    return events.map(({ kind, subject }) => (kind.startsWith("node") ? `${kind} ${subject}` : kind));
  }

  async function assertSettled(): Promise<void> {
    const { home } = await site.succeed("preview home --only --refresh");
    assert.deepEqual([home?.changes, home?.warnings.filter((text) => /leaves it|upgrades it/.test(text))], [[], []]);
  }

  const up = (mishaps = {}) => site.run("up home", undefined, { previewFirst: false, ...mishaps });
  const failedPull = { faults: [{ provider: "talosctl", operation: "image", kind: "error", message: "no such host" }] };

  async function destroy(): Promise<void> {
    await site.succeed("destroy home --yes");
    await site.pass(120);
  }

  it("gets a new extension when a worker is added again, even if the first run fails", async () => {
    setTalos("v1.14.1");
    setMetal(plane, worker);
    await site.succeed("up home");
    setMetal(plane);
    await site.succeed("up home");
    await site.pass(120);
    setMetal(plane, { ...worker, extensions });
    assert.match(
      JSON.stringify(await site.succeed("preview home")),
      /it lacks the extension siderolabs\/iscsi-tools, so `up` then installs the planned system, with a reboot/,
    );
    assert.equal((await up(failedPull)).ok, false);
    assert.deepEqual(await eventsOf(() => site.succeed("up home")), ["node.upgrade worker"]);
    assert.deepEqual(systems(), ["v1.14.1", "v1.14.1 siderolabs/iscsi-tools"]);
    await assertSettled();
  });

  it("leaves a newer Talos on a node alone, until `replace` has reset it", async () => {
    site.changeWorld(({ parts }) => {
      parts.talos.machines[`metal/${worker.macAddress}`].installed.talosVersion = "v1.14.5";
    });
    assert.deepEqual(await eventsOf(() => site.succeed("up home --only")), []);
    await assert.rejects(site.replace("home", "worker", failedPull), /no such host/);
    assert.deepEqual(await eventsOf(() => site.succeed("up home --only")), ["node.upgrade worker"]);
    assert.deepEqual(systems(), ["v1.14.1", "v1.14.1 siderolabs/iscsi-tools"]);
    await assertSettled();
  });

  it("goes back a minor version after `destroy`, on the control plane before the bootstrap", async () => {
    await destroy();
    setTalos("v1.13.9");
    setMetal({ ...plane, extensions }, worker);
    const events = await eventsOf(() => site.succeed("up home"));
    assert.deepEqual(events, ["node.upgrade plane", "etcd.bootstrap", "node.upgrade worker"]);
    assert.deepEqual(systems(), ["v1.13.9 siderolabs/iscsi-tools", "v1.13.9"]);
    await assertSettled();
  });

  it("refuses a Talos that cannot read the configuration, before it changes a machine", async () => {
    await destroy();
    setTalos("v1.14.1");
    await assert.rejects(
      site.succeed("up home"),
      /Talos v1.13.9 is still on its disk, and it cannot read a configuration/,
    );
    const phases = Object.values(site.world().parts.talos?.machines ?? {}).map(({ phase }) => phase);
    assert.deepEqual(phases, ["maintenance", "maintenance"]);
  });
});
