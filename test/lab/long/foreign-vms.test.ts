import assert from "node:assert/strict";
import { withPulumi } from "../support/automation.ts";
import { asAdministrator } from "../support/other-guests.ts";
import { runPulumi } from "../support/plain-pulumi.ts";
import { TestSite } from "../support/site.ts";

const worker = 102_021;
const refusal =
  'the VM ID of lunawk01 is now used by the VM "lunawk01" on host pve01, so the node\'s own VM is lost; to leave that ' +
  "guest alone, set `overrides.lunawk01.vmId` to an unused ID, or remove the node from the stack file";

describe("a guest that has taken the ID of a lost node, with its name, tags and MAC address", () => {
  let site: TestSite;
  let foreign: object;
  const seen = () => {
    const { vms, firewall, ha } = site.world().parts.proxmox;
    return { vm: vms[worker], firewall: firewall[`vm/${worker}`], ha: ha?.resources[`vm:${worker}`] };
  };
  const setWorkers = (count: number) => site.edit("luna", ({ workers }) => Object.assign(workers.wk, { count }));

  beforeEach(async () => {
    site = new TestSite();
    site.edit("luna", (config) =>
      Object.assign(config, { addons: {}, controlPlanes: { count: 1 }, workers: { wk: { count: 1, ha: true } } }),
    );
    await site.deploy("luna");
    await asAdministrator(site, async (admin) => {
      const { tags, networkDevices } = admin.vm(worker).config;
      await admin.delete(worker);
      await admin.create(worker, "lunawk01", { tags, networkDevices });
      admin.state.firewall[`vm/${worker}`] = { options: { enabled: true }, rules: [{ dport: "445" }], ipsets: {} };
      admin.state.ha.resources[`vm:${worker}`] = { resourceId: `vm:${worker}`, state: "started" };
    });
    foreign = seen();
  });
  afterEach(() => {
    try {
      assert.deepEqual(seen(), foreign);
    } finally {
      site.remove();
    }
  });

  it("stops `up` until the node has another ID, also after a refresh", async () => {
    const failureOf = async (line: string) => (await site.run(line)).stacks.at(-1).failure.causes[0].message;
    assert.equal(await failureOf("up luna --only --refresh"), refusal);
    await site.refresh("luna");
    assert.ok((await runPulumi(site.folder, "luna", "up")).failure.includes(refusal));
    assert.ok((await site.succeed("status luna")).luna.warnings.includes(refusal));

    site.edit("luna", (config) => Object.assign(config, { overrides: { lunawk01: { vmId: 900 } } }));
    const { luna } = await site.succeed("up luna");
    assert.deepEqual(
      luna.summary.nodes.map(({ name, state }) => `${name} ${state}`),
      ["lunacp01 ready", "lunawk01 ready"],
    );
    assert.equal(site.world().parts.proxmox.vms[900].config.name, "lunawk01");
  });

  it("survives the removal of the node", async () => {
    await site.refresh("luna");
    setWorkers(0);
    assert.match((await runPulumi(site.folder, "luna", "up")).failure, /which corrects the state/);
    const { luna } = await site.succeed("up luna --only");
    assert.deepEqual(
      luna.summary.nodes.map(({ name }) => name),
      ["lunacp01"],
    );
    assert.ok(luna.warnings.some((text) => text.endsWith("the state no longer refers to that ID")));
  });

  it("survives a destroy", async () => {
    const errors = await withPulumi(site, "luna", (stack, options) =>
      stack.destroy({ ...options, runProgram: true, refresh: true }),
    );
    assert.match(errors.join(), /the VM ID of lunawk01 is now used by .*; to delete the cluster, run .*destroy luna/);
    await site.succeed("destroy luna --yes");
    assert.deepEqual(Object.keys(site.world().parts.proxmox.vms), [String(worker)]);
  });
});

describe("a guest that has taken the ID of a lost template", () => {
  const site = new TestSite();
  const templates = () => Object.values(site.world().parts.proxmox.vms).filter(({ config }) => config.template);
  const setTalos = (talos: string) => site.edit("shared", ({ releases }) => Object.assign(releases.stable, { talos }));
  const replaceTemplate = (name: string) =>
    asAdministrator(site, async (admin) => {
      const [{ vmId }] = templates();
      await admin.delete(vmId);
      return structuredClone(await admin.create(vmId, name));
    });
  const assertIntact = (vm) =>
    assert.deepEqual(site.world().parts.proxmox.vms[vm.vmId], JSON.parse(JSON.stringify(vm)));

  before(async () => {
    setTalos("v1.14.1");
    site.edit("luna", (config) =>
      Object.assign(config, {
        controlPlanes: { count: 1 },
        workers: {},
        addons: { "cert-manager": true, "cluster-api-operator": true, "external-secrets": true, sveltos: true },
        downstream: {
          domain: "example.net",
          proxmox: { url: "https://pve.example.net:8006", pool: "downstream" },
          clusters: { demo: { id: 3, workers: 1, bootTimeoutSeconds: 120 } },
        },
      }),
    );
    await site.deploy("luna");
  });
  after(() => site.remove());

  it("is not there if the template was restored under another ID, which `up` adopts", async () => {
    await asAdministrator(site, (admin) => admin.restore(templates()[0].vmId, 700));
    await site.succeed("up luna --only --refresh");
    assert.deepEqual(
      templates().map(({ vmId }) => vmId),
      [700],
    );
  });

  it("survives an upgrade", async () => {
    const nas = await replaceTemplate("nas");
    setTalos("v1.14.2");
    await site.succeed("up shared");
    assert.match((await runPulumi(site.folder, "luna", "up")).failure, /is now used by the VM "nas"/);
    await site.succeed("up luna --only");
    assertIntact(nas);
    assert.equal(templates().length, 1);
  });

  it("survives a destroy", async () => {
    const desktop = await replaceTemplate("desktop");
    await site.succeed("destroy luna --yes");
    assertIntact(desktop);
  });
});
