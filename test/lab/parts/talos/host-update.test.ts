import assert from "node:assert/strict";
import {
  HostUpdate,
  type UpdateJournal,
  type UpdateOptions,
} from "../../../../src/features/hosts/operations/host-update.ts";
import { eachWithHostsRig, type HostsRig } from "./hosts-rig.ts";

describe("the update of a host", () => {
  let rig: HostsRig;
  let journal: UpdateJournal;
  let commands: string[];
  eachWithHostsRig((opened) => {
    [rig, journal, commands] = [opened, { save() {} }, []];
  });

  const reboot = (host: string) => rig.vms.api.call("POST", `/nodes/${host}/status`, { command: "reboot" });
  const rebooting = (code: number, effect = () => {}) => ({
    async command(host: string, address: string) {
      commands.push(`${host} ${address}`);
      effect();
      await reboot(host);
      return code;
    },
  });
  const staying = (code: number) => ({ command: async (host: string) => commands.push(host) && code });
  const update = (options: Partial<UpdateOptions> = {}) =>
    new HostUpdate(
      {
        ...{ clusters: [rig.hosted], vms: rig.vms, journal, migrates: true, isRebootOptional: false },
        ...{ timeoutSeconds: 200, signal: new AbortController().signal, log() {}, ...rebooting(0), ...options },
      },
      "pve01",
    );
  const withoutNodes = (options: Partial<UpdateOptions> = {}) => {
    rig.state.vms = {};
    return update({ clusters: [], ...options });
  };
  const actions = () => rig.events("vm.halt", "vm.migrate", "vm.start", "host.reboot");
  const problems = async () => (await withoutNodes().plan()).problems.join("\n");

  it("returns the nodes only after a late reboot of the endpoint, and sets noout meanwhile", async () => {
    rig.vmOf("node11").plugged = { scsi1: "local:vm-9999-pvc-1" };
    rig.state.ceph = { checks: { RECENT_CRASH: "HEALTH_WARN" } };
    const stopped = await update(rebooting(255, () => assert.equal(rig.state.ceph?.noout, true))).run();
    assert.deepEqual(actions(), [
      ...["vm.migrate vm/102021", "vm.halt vm/102011", "host.reboot pve01"],
      ...["vm.start vm/102011", "vm.migrate vm/102021"],
    ]);
    assert.deepEqual([commands, stopped, rig.state.ceph.noout], [["pve01 192.0.2.1"], [], false]);
    assert.deepEqual([rig.vmStates(), rig.cordoned()], [rig.initial, []]);
  });

  it("keeps the nodes away while a storage is missing, and continues without the command", async () => {
    rig.state.boots = { pve01: { brokenStorages: ["rbd-vm"] } };
    await assert.rejects(update().run(), /pve01 is not healthy after 200 seconds: the storage rbd-vm is not active$/);
    assert.equal(actions().at(-1), "host.reboot pve01");
    await assert.rejects(update().run(), /the storage rbd-vm is not active$/);
    rig.state.boots.pve01.brokenStorages = [];
    await update().run();
    assert.deepEqual([commands.length, rig.vmStates()], [1, rig.initial]);
  });

  it("repeats a command that has failed, or after which the host has stayed up", async () => {
    await assert.rejects(withoutNodes(staying(100)).run(), /the command for pve01 has exited with 100$/);
    await assert.rejects(withoutNodes(staying(0)).run(), /has not rebooted; if that is correct, add --optional-reboot/);
    const unreachable = withoutNodes({ ...staying(255), isRebootOptional: true });
    await assert.rejects(unreachable.run(), /exited with 255, and the host has not rebooted$/);
    await withoutNodes({ ...staying(0), isRebootOptional: true }).run();
    assert.equal(commands.length, 4);
  });

  it("repeats a command that the user has interrupted", async () => {
    const stop = new AbortController();
    const command = async () => {
      stop.abort(new Error("interrupted"));
      return 255;
    };
    await assert.rejects(withoutNodes({ command, signal: stop.signal }).run(), /interrupted$/);
    await withoutNodes().run();
    assert.equal(commands.length, 1);
  });

  it("waits for a cluster that its hosts have started after a shutdown", async () => {
    for (const vm of Object.values(rig.state.vms)) vm.config.tags.push("orrery-shutdown");
    const { hosted, lab } = rig;
    const log = (line: string) => line === "migrating node21 back to pve01" && lab.talos.power.powerOff("vm/102013");
    const impatient = { ...hosted, healthTimeoutSeconds: 30, log };
    await assert.rejects(update({ clusters: [impatient] }).run(), /cluster luna is not healthy after 30 seconds/);
  });

  it("waits for an optional reboot that has begun", async () => {
    await withoutNodes({ isRebootOptional: true }).run();
    assert.deepEqual([actions(), rig.state.boots?.pve01?.stage], [["host.reboot pve01"], undefined]);
  });

  it("waits for new warnings of Ceph and for OSDs that are out, and leaves the user's noout", async () => {
    const ceph: NonNullable<typeof rig.state.ceph> = { noout: true };
    rig.state.ceph = ceph;
    const damage = () => Object.assign(ceph, { lostOsds: ["pve01"], checks: { RECENT_CRASH: "HEALTH_WARN" } });
    await assert.rejects(
      withoutNodes(rebooting(0, damage)).run(),
      /seconds: 2 of 3 OSDs of Ceph are up; Ceph reports RECENT_CRASH: recent crash$/,
    );
    Object.assign(ceph, { lostOsds: [], muted: ["RECENT_CRASH"] });
    await withoutNodes().run();
    assert.equal(ceph.noout, true);
  });

  it("continues if Ceph only reports old key types, which the update itself can cause", async () => {
    const errors = ["SERVICE_KEY_TYPE", "SERVICE_TICKETS"];
    const names = [...errors, "CLIENT_KEY_TYPE", "ROTATING_SERVICE_KEY_TYPE", "KEYS_ALLOWED", "KEYS_CREATABLE"];
    const checks = Object.fromEntries(
      names.map((name) => [`AUTH_INSECURE_${name}`, errors.includes(name) ? "HEALTH_ERR" : "HEALTH_WARN"]),
    );
    const ceph: NonNullable<typeof rig.state.ceph> = {};
    rig.state.ceph = ceph;
    await withoutNodes(rebooting(0, () => Object.assign(ceph, { checks }))).run();
    const plan = await withoutNodes().plan();
    assert.deepEqual(plan.problems, []);
    assert.match(JSON.stringify(plan), /old key types .* run `pveceph auth status`/);
    Object.assign(checks, { AUTH_BAD_CAPS: "HEALTH_ERR" });
    assert.match(await problems(), /^Ceph reports AUTH_BAD_CAPS: [^\n]*$/);
  });

  it("refuses if Ceph or high availability cannot lose the host", async () => {
    rig.state.ceph = { checks: { PG_DEGRADED: "HEALTH_WARN", OSD_NEARFULL: "HEALTH_WARN", OSD_FULL: "HEALTH_ERR" } };
    assert.match(await problems(), /^Ceph reports OSD_FULL: .*\nCeph reports PG_DEGRADED: [^\n]*$/);
    rig.state.ceph = { needed: ["mon.pve01", "osd.0", "osd.1"] };
    assert.match(await problems(), /^Ceph would stop without mon.pve01, osd.0 on pve01/);
    Object.assign(rig.state, { ceph: undefined, offlineHosts: ["pve03"] });
    const { notes } = await withoutNodes().plan();
    assert.deepEqual(notes, ["Proxmox VE has no quorum without pve01: no guest can start until it is back"]);
    rig.state.ha = { resources: { "vm:100": { state: "started" } }, rules: {} };
    assert.match(await problems(), /high availability would reset the other hosts; start pve03$/);
    await assert.rejects(withoutNodes().run(), /pve01 cannot reboot after 200 seconds/);
    rig.state.offlineHosts = [];
    assert.deepEqual([await problems(), commands], ["", []]);
  });

  it("works without the privilege for noout, and says so", async () => {
    Object.assign(rig.state, { ceph: {}, tokenPool: "orrery" });
    assert.match((await withoutNodes().plan()).notes.join(), /^the token lacks Sys.Modify/);
    await withoutNodes().run();
    assert.equal(rig.state.ceph?.noout, undefined);
  });

  it("waits for a backup, and reports other guests that stay off", async () => {
    const { node11, node21 } = { node11: rig.vmOf("node11"), node21: rig.vmOf("node21") };
    node21.config.onBoot = false;
    node11.lock = "backup";
    await assert.rejects(update({ clusters: [] }).run(), /cannot reboot after 200 seconds: the task vzdump is running/);
    delete node11.lock;
    assert.deepEqual(await update({ clusters: [] }).run(), [{ vmId: 102_021, name: "node21", host: "pve01" }]);
  });
});
