/**
 * Previews the sites of the tests that no CI run can deploy: those of the nightly workflow, and that of `npm run test:host`.
 * A new rule for stack files therefore fails here, and not weeks later on a real system. Everything runs in the lab.
 */
import assert from "node:assert/strict";
import { EventEmitter } from "node:events";
import { copyFileSync, globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import init from "../../../src/cli/commands/init.ts";
import { parseCall } from "../../../src/cli/dispatch/parser.ts";
import { interview } from "../../../src/cli/init/interview.ts";
import type { InitOptions } from "../../../src/cli/init/options.ts";
import { firstRelease } from "../../../src/cli/init/templates.ts";
import { projectFolder } from "../../../src/setup/places.js";
import { TestSite } from "../../lab/support/site.ts";
import { prepareForAll, selectAll } from "../../lab/support/whole-catalogue.ts";
import { realFiles } from "../../tools/suites/files.ts";
import { fingerprint } from "../../unit/cli/init/fake-host.ts";
import { password, spareHost } from "../../unit/tools/spare-host/spare-host.ts";
import type { RunOrrery } from "../spare-host/commands.ts";
import { testHost } from "../spare-host/run.ts";
import { newNightlyCluster, nightlySites } from "../talos/support/nightly-sites.ts";

/** The preview of a cluster needs the outputs of `shared`. */
async function assertPreviews(site: TestSite, cluster: string): Promise<void> {
  try {
    await site.succeed("up shared");
    const { changes } = (await site.succeed(`preview ${cluster} --only`))[cluster];
    const created = changes.flatMap(({ operation, urn }) => (operation === "create" ? urn : []));
    assert.match(created.join("\n"), /:ConfigurationApply::/);
  } finally {
    site.remove();
  }
}

/** Reads the versions from the driver's script, which only runs on a machine with Docker or QEMU. */
function descriptionOf(driver: string) {
  const script = readFileSync(join(projectFolder, "test/real/talos", `${driver}.sh`), "utf8");
  const [, ...kubernetes] = /kubernetes\b.*?(1\.\d+\.\d+)\W+(1\.\d+\.\d+)/.exec(script) ?? assert.fail(driver);
  return { kubernetes, slowdown: 1, machine: {}, ...(driver === "qemu" && { factory: "https://factory.talos.dev" }) };
}

describe("the site of a nightly test on Talos", () => {
  const files = realFiles(projectFolder).filter(({ name, command }) => command === "nightly" && /^talos\//.test(name));
  const sites = nightlySites("127.0.0.1");

  it("exists for each of those files, and for no other", () => {
    assert.deepEqual(Object.keys(sites).sort(), files.map(({ name }) => basename(name)).sort());
  });

  for (const { name, driver = "qemu" } of files) {
    it(`passes a preview: ${name}`, async () => {
      const { site } = newNightlyCluster(sites[basename(name)], descriptionOf(driver));
      // A test with backups starts a bucket, and adds it like this.
      const publicKey = "age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p";
      const backup = { endpoint: "https://s3.example.net", bucket: "backups", accessKeyId: "orrery", publicKey };
      if ("backup" in sites[basename(name)].settings)
        site.edit("shared", (config) => Object.assign(config, { backup }));
      await assertPreviews(site, "luna");
    });
  }
});

// Its other sites are unchanged examples, which the long tests deploy.
describe("the site of the nightly test kubernetes/catalogue", () => {
  it("passes a preview, with all add-ons", async () => {
    const site = new TestSite();
    prepareForAll(site, "luna");
    selectAll(site, "luna", () => "direct");
    await assertPreviews(site, "luna");
  });
});

describe("the site of `npm run test:host`", () => {
  it("passes a preview, with encrypted disks", async () => {
    const [host, home, site] = [await spareHost(), mkdtempSync(join(tmpdir(), "orrery-host-")), new TestSite([])];
    const probe = async () => false;
    let cluster = "";
    /** Runs the real interview of `init`, and ends the test at its first `up`. */
    const runOrrery: RunOrrery = async ({ args: [command, ...words], cwd, env }) => {
      if (words.includes("--install-only")) mkdirSync(words[0]);
      else if (command === "init") {
        const options = parseCall("init", init, words).options as InitOptions;
        const { files } = await interview(options, options, { tell() {} }, env, probe);
        for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text);
        cluster = String(options.cluster);
      } else if (command === "up") {
        for (const file of globSync("Pulumi.*.yaml", { cwd })) copyFileSync(join(cwd, file), join(site.folder, file));
        return 1;
      }
      return 0;
    };
    // An earlier patch of Talos would need its own talosctl.
    const { talos, kubernetes } = firstRelease;
    const published = {
      talos: async () => [talos],
      kubernetes: async () => [kubernetes.replace(/\d+$/, "0"), kubernetes],
    };
    let screen = "";
    const print = (text: string) => {
      screen += text;
    };
    await testHost(
      { address: host.url, fingerprint: [fingerprint], report: join(home, "report.txt"), yes: true, "move-to": "nas" },
      {
        env: { HOME: home, PROXMOX_VE_USERNAME: "root@pam", PROXMOX_VE_PASSWORD: password },
        withDialog: (work) => work({ tell: print }),
        ...{ print, signals: new EventEmitter(), probe, published, runOrrery },
      },
    ).finally(() => {
      host.close();
      rmSync(home, { recursive: true });
    });
    assert.match(screen, /\$ npx orrery up --yes/);
    assert.match(site.read(`Pulumi.${cluster}.yaml`), /diskEncryption: nodeID/);
    await assertPreviews(site, cluster);
  });
});
