import assert from "node:assert/strict";
import { changesOf } from "../../lab/support/import.ts";
import { silentBackend } from "../../lab/support/silent-backend.ts";
import { siteOfSuite, target } from "./support/suite.ts";

const { hosts, api } = target;

(hosts.length < 3 ? describe.skip : describe)("the maintenance and the power of hosts", () => {
  const site = siteOfSuite();
  const [first = ""] = hosts;
  const suffixes = [11, 12, 13];
  const options = { sockets: 2, numa: true, ballooning: true, iothread: true, backup: false, tags: ["prod"] };
  const edit = (settings: object) => site.edit("luna", ({ controlPlanes }) => Object.assign(controlPlanes, settings));
  /** Returns the VMs as `<host> <status> <start at boot> <tags of commands>`. */
  async function states(): Promise<string[]> {
    const vms = await Promise.all(suffixes.map((suffix) => site.vm(suffix)));
    return vms.map(({ host, status, config }) =>
      [host, status.status, config.onboot, ...(config.tags.match(/orrery-[^;]+/g) ?? [])].join(" "),
    );
  }
  const usual = hosts.map((host) => `${host} running 1`);
  const shutDown = hosts.map((host) => `${host} stopped 1 orrery-shutdown`);

  before(async () => {
    edit({ count: 3, ...options, startup: { order: 2, downSeconds: 90 } });
    await site.succeed("up luna");
  });

  it("start with VMs that have their options", async () => {
    const { config } = await site.vm(11);
    const { cores, sockets, numa, balloon, scsihw, startup } = config;
    assert.deepEqual([cores, sockets, numa, balloon, scsihw], [1, 2, 1, 2048, "virtio-scsi-single"]);
    assert.match(`${config.scsi0} ${startup} ${config.tags}`, /backup=0.*iothread=1.* order=2,down=90 .*prod/);
    assert.deepEqual(changesOf(await site.succeed("preview luna --only --refresh")), []);
  });

  it("migrate a VM and return it, with a refresh and an `up` in between", async function () {
    if (!target.imageStorage.shared) this.skip();
    const { output } = await site.run(`maintain ${first} --yes`);
    const [{ target: other } = assert.fail(JSON.stringify(output))] = output.done;
    const emptied = [`${other} running 1 orrery-maintenance-${first}`, ...usual.slice(1)];
    assert.deepEqual(await states(), emptied);
    await site.succeed("up luna --only --refresh");
    assert.deepEqual(await states(), emptied);
    await site.succeed(`resume ${first}`);
    await site.succeed("up luna --only --refresh");
    assert.deepEqual(await states(), usual);
  });

  it("shut a VM down and start it, with a refresh and an `up` in between", async () => {
    await site.succeed(`maintain ${first} --yes --no-migration`);
    await site.succeed("up luna --only --refresh");
    const stopped = `${first} stopped 0 orrery-maintenance-${first} orrery-start-at-boot`;
    assert.deepEqual(await states(), [stopped, ...usual.slice(1)]);
    await site.succeed(`resume ${first}`);
    assert.deepEqual(await states(), usual);
  });

  it("stop and start the cluster", async () => {
    await site.succeed("shutdown --yes");
    assert.deepEqual(await states(), shutDown);
    await site.succeed("power-on");
    assert.deepEqual(await states(), usual);
  });

  it("stop the cluster while the backend does not answer", async () => {
    const backend = await silentBackend();
    const { code, stderr } = await site.run("shutdown --yes --force --timeout 20", backend.env).finally(backend.close);
    assert.equal(code, 0, stderr);
    assert.match(stderr, /using the stack file of luna, because its state cannot be read: no answer in 20 seconds/);
    assert.deepEqual(await states(), shutDown);
    await site.succeed("power-on luna");
  });

  it("apply a change that an interrupted `up` has left pending", async () => {
    const { path } = await site.vm(12);
    site.edit("luna", (config) => Object.assign(config, { overrides: { lunacp02: { memoryMiB: 2304 } } }));
    await api.change("PUT", `${path}/config`, { memory: 2304, balloon: 2304 });
    const { warnings } = await site.succeed("up luna --only --refresh");
    assert.match(
      warnings.join("\n"),
      /the VM of lunacp02 has pending changes \(.*memory\): `up` drains and restarts it/,
    );
    const { status, pending } = await site.vm(12);
    assert.deepEqual([status.maxmem, pending], [2304 * 2 ** 20, []]);
  });

  it("keep control planes with high availability apart", async function () {
    const granted = (await api.get("/access/permissions?path=/"))["/"] ?? {};
    if (!("Sys.Console" in granted) || !target.diskStorage.shared) this.skip();
    // The manager acts every ten seconds, and the lab counts polls.
    const patiently = async (line: string) => {
      const { code, output, stderr } = await site.run(line, { ORRERY_POLL_INTERVAL_MS: "1500" });
      assert.equal(code, 0, `${JSON.stringify(output)}\n${stderr.slice(-2000)}`);
      return output;
    };
    edit({ ha: true });
    await patiently("up luna --only");
    const { affinity, resources, errors } = await api.get("/cluster/ha/rules/orrery-luna_apart");
    assert.deepEqual([affinity, resources.split(",").length, errors], ["negative", 3, undefined]);
    const { done } = await patiently(`maintain ${first} --yes`);
    assert.match(done[0].reason, /excluded by a rule for high availability|CD drive/);
    await patiently("up luna --only --refresh");
    assert.match((await states())[0] ?? "", / stopped 0 /);
    await patiently(`resume ${first}`);
    assert.deepEqual(await states(), usual);
    edit({ ha: false });
    await patiently("up luna --only --refresh");
  });
});
