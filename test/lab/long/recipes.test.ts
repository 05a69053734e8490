/** Deploys the manual's recipes to a running cluster. The lab carries no traffic, and replaces Alloy's chart with an empty release. */
import assert from "node:assert/strict";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { rootCertificates } from "node:tls";
import { parse } from "yaml";
import { volumeFiles } from "../../../src/lab/kubernetes/volsync.ts";
import { projectFolder } from "../../../src/setup/places.js";
import { blockWith } from "../../support/page-blocks.ts";
import { commandsIn, sectionOf } from "../../support/page-commands.ts";
import { byHand } from "../support/by-hand.ts";
import { runCommand } from "../support/command-line.ts";
import { twoNodeSite } from "../support/common-sites.ts";
import { runInLab } from "../support/lab-command.ts";
import { addBucket } from "../support/recovery-site.ts";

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

describe("the manual's application with a database", function () {
  this.timeout(600_000);
  const site = twoNodeSite();
  const block = (text: string) => parse(blockWith("database.md", text));
  const edit = (change: (config) => void) => site.edit("luna", change);

  function writeChart(file: string, content: object): void {
    mkdirSync(join(site.folder, "charts/shop/templates"), { recursive: true });
    writeFileSync(join(site.folder, "charts/shop", file), JSON.stringify(content));
  }

  /** Runs the commands of a section, and returns the output of each. */
  async function follow(anchor: string): Promise<string[]> {
    const outputs: string[] = [];
    for (const command of commandsIn(sectionOf(`docs/database.md#${anchor}`))) {
      const { code, stdout, stderr } = await runInLab(site.folder, command.split(" ").slice(2));
      assert.equal(code, 0, stdout + stderr);
      outputs.push(stdout);
    }
    return outputs;
  }

  async function backups(): Promise<Record<string, string>> {
    const { items } = (await runCommand(site, 0, "status", "luna")).stacks.at(-1).summary.data;
    // The PVCs of a database have its state.
    const listed = items.filter(({ name }) => !/-\d$/.test(name));
    return Object.fromEntries(listed.map(({ namespace, name, backup }) => [`${namespace}/${name}`, backup]));
  }

  before(async () => {
    await addBucket(site);
    edit((config) => Object.assign(config, block("kind: Cluster")));
  });
  after(() => site.remove());

  it("gets its database, and starts with the generated password", async () => {
    await follow("create-the-database");
    const [metadata, labels] = [{ name: "uploads" }, { app: "shop" }];
    const claim = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
    const volumeMounts = [{ name: "uploads", mountPath: "/uploads" }];
    const pod = {
      containers: [{ name: "shop", image: "shop:1", volumeMounts, ...block("PGPASSWORD") }],
      volumes: [{ name: "uploads", persistentVolumeClaim: { claimName: "uploads" } }],
    };
    const spec = { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: pod } };
    writeChart("Chart.yaml", { apiVersion: "v2", name: "shop", version: "1.0.0" });
    writeChart("templates/claim.yaml", { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata, spec: claim });
    writeChart("templates/web.yaml", { apiVersion: "apps/v1", kind: "Deployment", metadata: { name: "web" }, spec });
    edit((config) => Object.assign(config.addons, block("charts/shop").addons));
    await site.succeed("up luna");
    // An empty volume gets no backup.
    await byHand(site, "luna", async ({ api, settle }) => {
      await settle();
      const { volumeName } = api.get("v1", "PersistentVolumeClaim", "uploads", "shop").spec;
      volumeFiles(api.world)[volumeName] = { photo: "beach" };
      api.world.touch();
    });
  });

  it("has backups of the database, but not of the unlisted PVC", async () => {
    await runCommand(site, 0, "backup", "luna");
    assert.deepEqual(await backups(), { "shop/orders": "found", "shop/uploads": "none" });
  });

  it("has backups of both once the PVC is listed, which restore finds", async () => {
    edit((config) => Object.assign(config, block("volumes: [")));
    await follow("back-up-the-database-and-the-files");
    assert.deepEqual(await backups(), { "shop/orders": "found", "shop/uploads": "found" });
    for (const list of await follow("restore-them")) assert.match(list, /\d{4}-\d\d-\d\d/);
  });

  it("needs an entry for a database in its chart", async () => {
    const [database] = block("kind: Cluster").addons["shop-db"].manifests;
    writeChart("templates/database.yaml", { ...database, metadata: { name: "stock" } });
    writeChart("templates/unlisted.yaml", { ...database, metadata: { name: "unlisted" } });
    const databases = block("databases: [").backup.databases.map((name) => name.replace("orders", "stock"));
    edit((config) => Object.assign(config.backup, { databases }));
    await site.succeed("up luna");
    await runCommand(site, 0, "backup", "luna");
    const found = await backups();
    assert.deepEqual([found["shop/stock"], found["shop/unlisted"]], ["found", "none"]);
  });
});
