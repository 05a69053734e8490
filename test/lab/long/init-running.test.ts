import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse, stringify } from "yaml";
import { enterLab } from "../../../src/cli/lab/enter-lab.ts";
import { foldersOf } from "../../../src/cli/project/folders.ts";
import { readStackFiles } from "../../../src/config/load.ts";
import { interviewCluster } from "../../../src/features/import/cli/init/interview.ts";
import { fakeHost, fingerprint, token } from "../../unit/cli/init/fake-host.ts";
import { linkOrrery, typeCommands } from "../support/follow-page.ts";
import { foreign, startForeignCluster } from "../support/foreign-cluster.ts";
import { changesOf, events, importOf } from "../support/import.ts";
import { runInLab } from "../support/lab-command.ts";
import { TestSite } from "../support/site.ts";

const disruption = /etcd\.bootstrap|node\.(install|reset|reboot|upgrade)|vm\.(create|delete|stop|shutdown)/;

describe("init from a running cluster", function () {
  this.timeout(600_000);

  it("prints the commands that import bare metal, up to a preview without changes", async () => {
    const folder = mkdtempSync(join(tmpdir(), "orrery-running-"));
    const read = (file: string) => readFileSync(join(folder, file), "utf8");
    try {
      linkOrrery(folder);
      const output = await typeCommands(folder, ["npx orrery init --lab --talosconfig talosconfig"]);
      assert.match(output, /ctrl-1 {2}192\.168\.1\.50 {2}control plane, bare metal\n {2}work-1 /);
      assert.equal(parse(read("Pulumi.shared.yaml")).config["orrery:shared"].proxmox, undefined);
      assert.match(read(".gitignore"), /^\/talosconfig$/m);
      const steps = output.match(/(?<=^ {2})npx orrery .*/gm) ?? [];
      assert.deepEqual(
        steps.map((step) => step.split(" ").slice(2, 4).join(" ")),
        ["up shared", "import home", "preview home", "up home"],
      );

      const transcript = await typeCommands(folder, [...steps, "npx orrery preview home --lab --json > preview.json"]);
      assert.match(transcript, /home: 2 to update.*update {2}nodes ctrl-1, work-1: only its format\n/s);
      const { stacks } = JSON.parse(read("preview.json"));
      assert.deepEqual([stacks.at(-1).stack, stacks.flatMap(({ changes }) => changes)], ["home", []]);
      const { key, ca } = parse(read("talosconfig")).contexts.home;
      for (const file of readdirSync(folder).filter((name) => /\.(yaml|ts|json)$/.test(name))) {
        assert.ok(![key, ca].some((secret) => read(file).includes(secret)), `${file} contains a secret`);
      }
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  });

  it("reads the current context of an untidy talosconfig, and keeps the file out of Git", async () => {
    const root = mkdtempSync(join(tmpdir(), "orrery-contexts-"));
    const [folder, link] = [join(root, "site"), join(root, "link")];
    const file = join(link, "talosconfig");
    const init = () => runInLab(folder, ["init", "--talosconfig", file]);
    function initWith(config: object) {
      rmSync(join(folder, "Pulumi.shared.yaml"), { force: true });
      writeFileSync(file, `\ufeff${stringify(config).replaceAll("\n", "\r\n")}`);
      return init();
    }
    try {
      mkdirSync(folder);
      symlinkSync(folder, link);
      await init();
      assert.match(readFileSync(join(folder, ".gitignore"), "utf8"), /^\/talosconfig$/m);
      const { home } = parse(readFileSync(file, "utf8")).contexts;
      const contexts = { "admin@home": home, home: { ...home, endpoints: ["192.168.1.77"] } };

      assert.match((await initWith({ context: "admin@home", contexts })).stdout, /orrery import home-2 /);
      const untidy = await initWith({ context: 2024, contexts: { 2024: { ...home, endpoints: "192.168.1.50" } } });
      assert.match(untidy.stdout, /orrery import home /);
      const { stderr } = await initWith({ contexts });
      assert.match(stderr, /has no current context; select one of admin@home, home with: .* config context <name>/);
    } finally {
      rmSync(root, { recursive: true, force: true });
    }
  });

  it("finds the VMs on their host, and writes a shared stack with which they are imported", async () => {
    const site = new TestSite(["shared"]);
    const host = await fakeHost("pve02");
    host.replies["/nodes/pve02/storage"] = Object.entries({ resources: "iso", "rbd-vm": "images", nas: "images" }).map(
      ([storage, content], index) => ({ storage, content, enabled: 1, active: 1, shared: 1, avail: 2 ** (40 + index) }),
    );
    try {
      await site.deploy("shared");
      const talosconfig = await startForeignCluster(site);
      const [files, folders, mark] = [readStackFiles(site.folder), foldersOf(site.folder, true), site.mark()];
      const init = (more: object) => {
        const access = { endpoint: [], fingerprint: [], insecure: false, "create-token": false, ...more };
        const options = { talosconfig, node: ["192.168.1.50"], lab: false, ...access };
        return interviewCluster(site.folder, options, { tell() {} }, { PROXMOX_VE_API_TOKEN: token });
      };
      const connected = { endpoint: [host.url], fingerprint: [fingerprint] };
      // The nodes are those of the lab, but the host has the real login.
      const lab = await enterLab(folders, files, {});
      const made = await (async () => {
        await assert.rejects(init({ node: [] }), /no endpoints; name a control plane with --node/);
        await assert.rejects(init({}), /ctrl-00 is installed for the platform nocloud.*with --endpoint/);
        await assert.rejects(init(connected), /no VM at https:\S+ has its MAC address/);
        host.replies["/cluster/resources"] = [{ type: "qemu", vmid: foreign.vmId, node: "pve02", status: "running" }];
        host.replies[`/nodes/pve02/qemu/${foreign.vmId}/config`] = {
          net0: "virtio=BC:24:11:AA:BB:01,bridge=vmbr0",
          virtio0: "rbd-vm:vm-800-disk-0,size=20G",
          virtio1: "nas:800/vm-800-disk-1.raw,size=20G",
        };
        assert.deepEqual((await init(connected)).steps, []);
        assert.deepEqual(
          host.requests.filter((request) => !request.startsWith("GET")),
          [],
        );
        return init({ ...connected, "create-token": true, pool: "orrery" });
      })().finally(() => lab.close());

      assert.deepEqual(events(site, mark), []);
      assert.equal(made.steps.at(-1), "ssh root@127.0.0.1 pveum pool modify orrery --vms 800");
      const granted = host.requests.join().match(/(?<=acl path=)[\w/-]+/g);
      for (const path of ["/pool/orrery", "/storage/rbd-vm", "/storage/nas", "/sdn"])
        assert.ok(granted.includes(path), path);
      assert.match(made.summary.join("\n"), /ctrl-00 .* VM 800 on pve02\n.*nuc .* bare metal/);
      assert.match(made.toImport.flags.join(" "), /^--talosconfig \S*talos\/talosconfig --node 192\.168\.1\.50$/);

      writeFileSync(join(site.folder, "Pulumi.shared.yaml"), made.files["Pulumi.shared.yaml"]);
      rmSync(folders.state, { recursive: true });
      await site.succeed("up shared");
      await importOf(site, "home", { talosconfig, nodes: ["192.168.1.50"] });
      assert.equal(readStackFiles(site.folder).clusters.home.overrides.homecp01.vmId, foreign.vmId);
      await site.succeed("up home --only");
      assert.doesNotMatch(events(site, mark).join("\n"), disruption);
      assert.deepEqual(changesOf((await site.succeed("preview home --only")).home), []);
    } finally {
      host.close();
      site.remove();
    }
  });
});
