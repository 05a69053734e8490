import assert from "node:assert/strict";
import { execFile, execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { parse, stringify } from "yaml";
import { readStackFiles } from "../../../src/config/load.ts";
import { openLab, siteOf } from "../../../src/lab/lab.ts";
import { issueCertificate } from "../../../src/operations/certificates/client-certificate.ts";
import { talosctlPath } from "../../../src/util/required-tools.ts";
import { startForeignMetal } from "../support/foreign-metal.ts";
import { changesOf, events, importOf } from "../support/import.ts";
import { previewedUp } from "../support/previewed-up.ts";
import { TestSite } from "../support/site.ts";

const machine = (role, suffix, more = {}) => ({ role, address: `192.168.1.${suffix}`, patches: [], ...more });
const nodes = ["192.168.1.50"];
const remove = (site, address) =>
  site.edit("home", ({ metal, kept }) => {
    const index = metal.findIndex(({ addresses }) => addresses.includes(address));
    delete kept.nodes[metal.splice(index, 1)[0].name];
  });

describe("import of four control planes and a worker with older versions", function () {
  this.timeout(600_000);
  const site = new TestSite(["shared"]);
  after(() => site.remove());
  const cwd = join(site.folder, "talos");
  const rebooted = (mark) => [...new Set(events(site, mark).filter((event) => event.startsWith("node.running")))];

  before(async () => {
    await site.deploy("shared");
    await startForeignMetal(site, [
      ...[50, 51, 52, 53].map((suffix) => machine("controlplane", suffix)),
      machine("worker", 60, { talos: "v1.13.9", kubernetes: "1.34.3" }),
    ]);
  });

  it("says when the talosconfig has expired, and how to issue a new one", async () => {
    const file = parse(site.read("talos/talosconfig"));
    const client = { user: "admin", group: "os:admin", fromMs: Date.UTC(2024, 1, 3), untilMs: Date.UTC(2025, 1, 3) };
    Object.assign(file.contexts.home, issueCertificate(parse(site.read("talos/secrets.yaml")).certs.os, client));
    const talosconfig = join(cwd, "talosconfig");
    writeFileSync(talosconfig, stringify(file));
    const { message } = await importOf(site, "home", { talosconfig, nodes }).catch((error) => error);
    assert.match(message, /expired on 2025-02-03/);
    const { talos } = readStackFiles(site.folder).shared.releases.stable;
    execFileSync(talosctlPath(talos), message.match(/gen config .*/)[0].split(" "), { cwd, stdio: "pipe" });
  });

  it("changes nothing, and warns of both", async () => {
    const mark = site.mark();
    const { warnings } = await importOf(site, "home", { talosconfig: join(cwd, "new.talosconfig"), nodes });
    assert.match(warnings.join("\n"), /4 control plane nodes tolerate no more failures than 3.*; add or remove one/);
    assert.match(warnings.join("\n"), /Talos v1\.13\.9 runs on \S+, and v1\.14\.\d+ on other nodes; `.*up home/);
    assert.match(warnings.join("\n"), /Kubernetes 1\.34\.3 runs on/);
    assert.deepEqual(events(site, mark), []);
  });

  it("only reboots the worker in the first up", async () => {
    const mark = site.mark();
    await previewedUp(site, "home");
    const { metal } = readStackFiles(site.folder).clusters.home;
    assert.deepEqual(rebooted(mark), [`node.running ${metal.at(-1).name}`]);
  });

  it("is an ordinary cluster without its fourth control plane", async () => {
    site.edit("home", ({ controlPlanes }) => delete controlPlanes.allowEvenCount);
    const text = site.read("Pulumi.home.yaml");
    remove(site, "192.168.1.50");
    assert.match(
      JSON.stringify(await site.run("preview home --only")),
      /endpoint: is the address of \S+, which would leave/,
    );
    writeFileSync(join(site.folder, "Pulumi.home.yaml"), text);
    remove(site, "192.168.1.53");
    site.edit("home", (config) => Object.assign(config.machine as object, { bootTimeoutSeconds: 120 }));
    await site.succeed("up home --only");
    const { home } = await site.succeed("preview home --only --refresh");
    assert.deepEqual([changesOf(home), home.warnings], [[], []]);
  });
});

describe("import of two control planes, and a worker that is two minor versions older and has the older keys", function () {
  this.timeout(600_000);
  const site = new TestSite(["shared"]);
  after(() => site.remove());

  it("names the worker that no upgrade of the cluster can reach", async () => {
    await site.deploy("shared");
    const talosconfig = await startForeignMetal(site, [
      ...[50, 51].map((suffix) => machine("controlplane", suffix, { format: "v1.14" })),
      machine("worker", 60, { talos: "v1.12.0" }),
    ]);
    const { warnings } = await importOf(site, "home", { talosconfig, nodes });
    assert.match(warnings.join("\n"), /2 control plane nodes .* reboots and upgrades neither/);
    assert.doesNotMatch(warnings.join("\n"), /the first `up` changes (?!machine\.install\.image)/);
    assert.match(JSON.stringify(await site.run("preview home --only")), /first upgrade only \S+ with .*talosctl/);
  });

  it("upgrades the worker after that hint, and removes a control plane in the first up", async () => {
    const lab = await openLab({ folder: join(site.folder, ".orrery/lab"), site: siteOf(readStackFiles(site.folder)) });
    try {
      const line = "upgrade --nodes 192.168.1.60 --image ghcr.io/siderolabs/installer:v1.13.9";
      const args = ["--talosconfig", join(site.folder, ".orrery/lab/home/talosconfig"), ...line.split(" ")];
      await promisify(execFile)("talosctl", args, { env: { ...process.env, ...lab.env } });
      await lab.world.clock.sleep(300_000);
    } finally {
      await lab.close();
    }
    remove(site, "192.168.1.51");
    assert.equal((await site.succeed("up home --only")).home.summary.nodes.length, 2);
  });
});
