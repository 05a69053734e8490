import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { once } from "node:events";
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { parse } from "yaml";
import { completeAnswers } from "../../../../../../src/cli/init/answers.ts";
import { missingIgnores, moduleManifest, requireNodeProject } from "../../../../../../src/cli/init/existing-project.ts";
import { projectName, stackFilesFor } from "../../../../../../src/cli/init/new-site.ts";
import { installTestedSdk, missingNpmSettings, withPinnedSdk } from "../../../../../../src/cli/init/npm-settings.ts";
import { renovateFiles } from "../../../../../../src/cli/init/renovate.ts";
import { localPackageProblem } from "../../../../../../src/cli/project/local-package.ts";
import { readStackFiles } from "../../../../../../src/config/load.ts";
import { pinnedPulumi, projectFolder } from "../../../../../../src/setup/places.js";

/** With an endpoint, `init` would contact the developer's own hosts. */
const offline = { ...process.env, PROXMOX_VE_ENDPOINT: "" };
const filesFor = async (given) => stackFilesFor(await completeAnswers(given));

describe("src/cli/init", function () {
  this.timeout(60_000);
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "orrery-init-test-"));
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  it("asks again after a wrong answer, and not for given or unnecessary values", async () => {
    const typed = ["", "ceph", "cehp", "ceph", "", "home", "7", "", ""];
    const asked: string[] = [];
    const answers = await completeAnswers({ hosts: "a b" }, async (text) => {
      asked.push(text);
      return typed.shift() ?? assert.fail(text);
    });
    assert.equal(asked[3], "  must be none, or some of local, ceph [none]: ");
    const { proxmox } = parse(stackFilesFor(answers)["Pulumi.shared.yaml"]).config["orrery:shared"];
    assert.deepEqual(proxmox.hosts, { a: {}, b: {} });
    assert.deepEqual(proxmox.storages.ceph, { shared: true, content: ["images"] });
  });

  for (const network of ["192.168.4.0/24", "10.96.0.0/16", "172.20.5.0/24"]) {
    it(`writes a cluster that can be planned in ${network}`, async () => {
      const files = await filesFor({
        network,
        hosts: "pve",
        "image-storage": "zfs",
        "disk-storage": "zfs",
        pool: "none",
      });
      assert.equal(
        parse(files["Pulumi.luna.yaml"]).config["orrery:cluster"].network.vip,
        network.replace(/0\/\d+/, "10"),
      );
    });
  }

  it("enables the questions before reboots and deletions", async () => {
    assert.equal(parse((await filesFor({}))["Pulumi.shared.yaml"]).config["orrery:shared"].confirm, true);
  });

  it("keeps names as text", async () => {
    const { proxmox } = parse((await filesFor({ hosts: "no,1e3", pool: "true" }))["Pulumi.shared.yaml"], {
      version: "1.1",
    }).config["orrery:shared"];
    assert.deepEqual([...Object.keys(proxmox.hosts), proxmox.pool], ["no", "1e3", "true"]);
  });

  for (const [given, message] of [
    [{ id: "300" }, /^--id must be a number from 1 to 254, got "300"$/],
    [{ cluster: "../x" }, /^--cluster must be a name of lower-case letters/],
    [{ vip: "10.0.0.1" }, /^--vip requires --network <range>$/],
    [{ network: "10.0.0.0/24", gateway: "10.9.0.1" }, /network\.gateways/],
    [{ bridge: "a: b" }, /network\.bridge/],
  ]) {
    it(`refuses ${JSON.stringify(given)}`, () => assert.rejects(filesFor(given), { message }));
  }

  it("names the project after its folder, unless the stacks come from a fork", () => {
    assert.equal(projectName("/home/My Clusters", undefined, false), "My-Clusters");
    assert.equal(projectName("/home/My Clusters", undefined, true), "orrery");
  });

  function write(file: string, text = ""): void {
    mkdirSync(dirname(join(folder, file)), { recursive: true });
    writeFileSync(join(folder, file), text);
  }

  it("sets the module type, unless that would affect existing code", () => {
    write("package.json", '{"type":"commonjs","dependencies":{"orrery":"1"}}');
    for (const file of ["node_modules/a/a.js", "addons/a.ts", "app/package.json", "app/a.js", "a.cjs"]) write(file);
    assert.deepEqual(JSON.parse(moduleManifest(folder)), {
      private: true,
      type: "module",
      dependencies: { orrery: "1" },
    });
    for (const file of ["server.js", "src/deep/index.ts"]) {
      write(file);
      assert.throws(() => moduleManifest(folder), new RegExp(`can break ${file}; set it`));
      rmSync(join(folder, file));
    }
    write("package.json", "null");
    assert.throws(() => moduleManifest(folder), { message: "package.json cannot be read: expected an object" });
  });

  for (const [spec, setting] of Object.entries({
    "git+ssh://git@example.net/orrery.git#v1": "allow-git=all",
    "github:example/orrery": "allow-git=all",
    "https://example.net/v1/orrery.tgz": "allow-remote=all",
    "file:../orrery.tgz": undefined,
    "^1.1.0": undefined,
  })) {
    it(`gives npm 12 ${setting ?? "no setting"} for ${spec}`, () => {
      write("package.json", JSON.stringify({ devDependencies: { orrery: spec } }));
      assert.equal(missingNpmSettings(folder).split("\n")[1], setting);
      write(".npmrc", "allow-git = root\nallow-remote=none");
      assert.equal(missingNpmSettings(folder), "");
    });
  }

  it("warns about a source of Orrery that only this machine has", () => {
    const local = ["git+file:///home/a/orrery", "file:../orrery.tgz", "file:/tmp/orrery.tgz", "~/orrery", "../orrery"];
    for (const orrery of [...local, "file:vendor/orrery-1.4.0.tgz", "https://example.net/orrery.tgz", "~1.4.0"]) {
      write("package.json", JSON.stringify({ dependencies: { orrery } }));
      assert.equal(localPackageProblem(folder) !== undefined, local.includes(orrery), orrery);
    }
  });

  it("adds the setting for npm, and pins the installed SDK unless the project names one", () => {
    const orrery = "https://example.net/orrery.tgz";
    write("package.json", JSON.stringify({ type: "module", dependencies: { orrery } }));
    write("node_modules/@pulumi/pulumi/package.json", '{"version":"3.280.0"}');
    write(".npmrc", "fund=false");
    spawnSync(process.execPath, [join(projectFolder, "src/cli/main.ts"), "init", "--folder", folder], { env: offline });
    const read = (file: string) => readFileSync(join(folder, file), "utf8");
    assert.deepEqual(JSON.parse(read("package.json")).dependencies, { "@pulumi/pulumi": "3.280.0", orrery });
    assert.match(read(".npmrc"), /^fund=false\n#.*\nallow-remote=all\n$/);
    write("package.json", '{"devDependencies":{"@pulumi/pulumi":"^3"}}');
    assert.equal(withPinnedSdk(folder, undefined), undefined);
  });

  describe("if npm has installed a newer SDK", () => {
    const spec = `@pulumi/pulumi@${pinnedPulumi()}`;
    const warning = `warning: Orrery was tested with ${spec}, and can refuse the installed 3.999.0`;
    beforeEach(() => {
      write("package.json", "{}");
      write("package-lock.json", "{}");
      write("node_modules/@pulumi/pulumi/package.json", '{"version":"3.999.0"}');
    });

    /** Runs `init` with a stand-in for npm. test/real/npm has the real one. */
    function init(npmCode = 0): { stdout: string; call: string } {
      const npm = "node_modules/npm-cli.cjs";
      write(npm, `require("fs").writeFileSync("call", process.argv.slice(2, 5).join(" ")); process.exit(${npmCode});`);
      write("call", "");
      const args = [join(projectFolder, "src/cli/main.ts"), "init", "--folder", folder];
      const env = { ...offline, npm_execpath: join(folder, npm) };
      const { status, stdout, stderr } = spawnSync(process.execPath, args, { env, encoding: "utf8" });
      assert.equal(status, 0, stderr);
      return { stdout, call: readFileSync(join(folder, "call"), "utf8") };
    }

    it("installs the tested one in a new site", () => {
      assert.equal(init().call, `install --save-exact ${spec}`);
    });

    it("keeps the version of the lock file if npm fails, and prints the command", () => {
      assert.ok(init(1).stdout.includes(`\n${warning}; run: npm install --save-exact ${spec}\n`));
      assert.match(readFileSync(join(folder, "package.json"), "utf8"), /"3\.999\.0"/);
    });

    it("does not let the real npm repeat a request to a silent registry", async () => {
      const sockets = [];
      const registry = createServer((socket) => sockets.push(socket.on("error", () => {})));
      await once(registry.listen(0, "127.0.0.1"), "listening");
      const npm_config_registry = `http://127.0.0.1:${registry.address().port}`;
      const lines = await installTestedSdk(folder, { PATH: process.env.PATH, HOME: folder, npm_config_registry });
      registry.close();
      assert.match(lines.join("\n"), /timeout.*run: npm install --save-exact/is);
      assert.ok(sockets.length <= 2, `${sockets.length} requests`);
    });

    it("does not run npm in the project of another package manager", () => {
      rmSync(join(folder, "package-lock.json"));
      const { stdout, call } = init();
      assert.equal(call, "");
      assert.ok(stdout.includes(`\n${warning}; install the tested version with your package manager\n`));
    });

    it("keeps it in an existing site", () => {
      write("Pulumi.yaml", "{ name: site, runtime: nodejs }");
      assert.equal(init().call, "");
    });

    it("keeps it if the user has selected it", () => {
      write("package.json", '{"dependencies":{"@pulumi/pulumi":"^3"}}');
      assert.equal(init().call, "");
    });
  });

  it("refuses a Pulumi project in another language", () => {
    for (const runtime of ["python", "{ name: python }"]) {
      write("Pulumi.yaml", `runtime: ${runtime}`);
      assert.throws(() => requireNodeProject(folder), {
        message: 'Pulumi.yaml has the runtime "python", but Orrery needs nodejs; use an empty folder',
      });
    }
  });

  it("appends to .gitignore, even if that is a link or has another encoding", () => {
    const before = Buffer.from("node_modules/\r\ncaf\xe9", "latin1");
    writeFileSync(join(folder, "ignored"), before);
    symlinkSync("ignored", join(folder, ".gitignore"));
    spawnSync(process.execPath, [join(projectFolder, "src/cli/main.ts"), "init", "--folder", folder], { env: offline });
    const added = "\n.orrery/\n*.kubeconfig\n*.talosconfig\nbackup-key.txt\n";
    assert.deepEqual(readFileSync(join(folder, "ignored")), Buffer.concat([before, Buffer.from(added)]));
    assert.equal(missingIgnores(folder), "");
  });

  it("writes rules for Renovate, unless they would hide other rules", () => {
    assert.deepEqual(Object.keys(renovateFiles(folder)), ["renovate.json"]);
    write(".github/renovate.json5");
    assert.deepEqual(renovateFiles(folder), {});
  });

  it("installs no tools for init, help and wrong arguments, and overwrites nothing", () => {
    const env = { ...offline, ORRERY_TOOLS: join(folder, "tools"), INIT_CWD: folder, PATH: "" };
    const orrery = (...args: string[]) =>
      spawnSync(process.execPath, [join(projectFolder, "tools/run.js"), "src/cli/main.ts", ...args], { env }).status;
    writeFileSync(join(folder, "Pulumi.yaml"), "name: mine\n");
    assert.deepEqual([orrery("--help"), orrery("up", "--labs"), orrery("init", "--id", "0")], [0, 2, 2]);
    assert.deepEqual(readdirSync(folder), ["Pulumi.yaml"]);
    assert.equal(orrery("init", "--cluster", "home"), 0);
    assert.deepEqual(Object.keys(readStackFiles(folder).clusters), ["home"]);
    assert.equal(readFileSync(join(folder, "Pulumi.yaml"), "utf8"), "name: mine\n");
    assert.equal(existsSync(env.ORRERY_TOOLS), false);
  });

  it("writes the workflows of a site in a subfolder to the root, and keeps all files of the user", () => {
    spawnSync("git", ["init", folder]);
    const kept = ["infra/.github/workflows/orrery-deploy.yml", ".github/workflows/orrery-review.yml"];
    for (const file of kept) {
      mkdirSync(dirname(join(folder, file)), { recursive: true });
      writeFileSync(join(folder, file), "name: own\n");
    }
    const args = [join(projectFolder, "src/cli/main.ts"), "init", "--ci", "github", "--folder", join(folder, "infra")];
    const { stdout } = spawnSync(process.execPath, args, { env: offline, encoding: "utf8" });
    const read = (file: string): string => readFileSync(join(folder, file), "utf8");
    assert.equal(parse(read(".github/workflows/orrery-deploy.yml")).defaults.run["working-directory"], "infra");
    assert.deepEqual(kept.map(read), ["name: own\n", "name: own\n"]);
    assert.match(stdout, /GitHub never runs .*orrery-deploy\.yml\nThe kept workflows differ/);
  });

  it("reports workflows that differ from those of this version", () => {
    const args = [join(projectFolder, "src/cli/main.ts"), "init", "--ci", "github", "--folder", folder];
    const init = () => spawnSync(process.execPath, args, { env: offline, encoding: "utf8" }).stdout;
    assert.doesNotMatch(init(), /differ/);
    const deploy = join(folder, ".github/workflows/orrery-deploy.yml");
    const pinned = readFileSync(deploy, "utf8").replace(/(uses: \S+)@(\S+)/g, `$1@${"0a".repeat(20)} # $2`);
    assert.match(pinned, /checkout@\w{40} # v/);
    writeFileSync(deploy, pinned);
    assert.doesNotMatch(init(), /differ/);
    writeFileSync(deploy, "name: older\n");
    assert.match(
      init(),
      /^kept +\S+deploy\.yml\n[\s\S]*differ from those of this version: \S+#update-the-workflows\n$/m,
    );
  });
});
