/** Each destructive step of `up`, with the observation failing that its guard needs. Each row is allowed otherwise. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { silent, TestSite } from "../support/site.ts";

const fails = (provider, more = {}) => ({ provider, kind: "error", message: "no answer", ...more });
const volumes = fails("kubectl", { argument: "persistentvolume" });
const vmConfig = (vmId) => fails("proxmox-api", { operation: "GET /config", subject: String(vmId) });

function afterDrain(rule) {
  const later = { ...rule, times: 0 };
  return [later, { provider: "kubectl", operation: "drain", kind: "meanwhile", happens: () => delete later.times }];
}

const addons = { openebs: { settings: { defaultClass: true } }, seaweedfs: true };
const oneWorker = { workers: { wk: { count: 1 } } };

const rows = [
  {
    step: "delete an add-on, without its volumes",
    edit: { addons: { openebs: addons.openebs }, allowDataLoss: ["seaweedfs"] },
    faults: [volumes],
    error: /cannot check which data would be lost.*no answer/,
  },
  {
    step: "install an add-on, without the objects that it could take over",
    edit: { addons: { ...addons, "cert-manager": true } },
    faults: [fails("kubectl", { operation: "get" })],
    error: /cannot check whether another tool has installed/,
  },
  { step: "remove a node, without its volumes", edit: oneWorker, faults: [volumes], error: /its volumes are unknown/ },
  {
    step: "remove a node, without its volumes after the drain",
    edit: oneWorker,
    faults: afterDrain(volumes),
    error: /its volumes are unknown/,
    isDrained: true,
  },
  {
    step: "remove a node, without the members of etcd",
    edit: oneWorker,
    faults: [fails("talosctl", { argument: "etcd members" })],
    error: /xwk02 was not removed.*no answer/,
  },
  {
    step: "delete a VM, without its disks",
    edit: oneWorker,
    faults: [vmConfig(50022)],
    error: /cannot read which disks/,
  },
  {
    step: "empty a node, without its volumes",
    replacedNode: "xwk02",
    faults: [volumes],
    error: /xwk02 was not replaced, because its volumes are unknown/,
  },
  {
    step: "change the disks of a VM, without its configuration",
    edit: { overrides: { xwk02: { diskGiB: 300 } } },
    faults: [vmConfig(50022)],
    error: /xwk02 was not changed.*no answer/,
  },
  {
    step: "restart a node, without the health of the others after the drain",
    edit: { overrides: { xwk02: { memoryMiB: 6144 } } },
    faults: afterDrain(fails("kubectl", { argument: "get nodes" })),
    error: /xwk02 was not changed.*no answer/,
    isDrained: true,
  },
  {
    step: "configure a node, without its running configuration",
    edit: { overrides: { xwk02: { sysctls: { "vm.max_map_count": "262145" } } } },
    faults: [fails("talosctl", { argument: "machineconfig" })],
    error: /xwk02 was not changed.*no answer/,
  },
];

describe("a guard without an answer, in the lab", () => {
  const site = new TestSite(["shared", "x"], "../test/lab/cases/local-volume");
  const edit = (settings) => site.edit("x", (config) => Object.assign(config, settings));
  let file = "";
  before(async () => {
    // The volume stays on the first worker.
    await site.deploy("x");
    edit({ workers: { wk: { count: 2 } }, rollout: { healthTimeoutSeconds: 300 } });
    await site.succeed("up x --only");
    file = site.read("Pulumi.x.yaml");
    await site.pass(600);
  });
  afterEach(() => writeFileSync(join(site.folder, "Pulumi.x.yaml"), file));
  after(() => site.remove());

  for (const { step, edit: settings, faults, replacedNode, error, isDrained = false } of rows) {
    it(`does not ${step}`, async () => {
      edit(settings);
      const mark = site.mark();
      const [{ failure, changes }] = (await site.run("up x --only", silent, { faults, replacedNode })).stacks;
      assert.match(failure?.causes.map(({ message }) => message).join() ?? "", error);
      assert.deepEqual(changes, []);
      const events = site.recordsSince(mark).flatMap(({ kind }) => (/^(vm|node|helm|etcd)\./.test(kind) ? kind : []));
      assert.deepEqual([...new Set(events)], isDrained ? ["node.cordon", "node.drain", "node.uncordon"] : []);
    });
  }

  it("takes the steps when it gets its answers", async () => {
    edit({ ...oneWorker, addons: { openebs: addons.openebs, "cert-manager": true }, allowDataLoss: ["seaweedfs"] });
    await site.succeed("up x --only");
    assert.deepEqual(Object.keys(site.world().parts.proxmox.vms), ["50011", "50021"]);
  });
});
