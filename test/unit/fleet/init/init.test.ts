import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse } from "yaml";
import { readStackFiles } from "../../../../config/load.ts";
import { completeAnswers } from "../../../../fleet/init/answers.ts";
import { amendedFiles, projectFiles, stackFilesFor } from "../../../../fleet/init/new-site.ts";
import { firstRelease } from "../../../../fleet/init/templates.ts";
import { exampleFolder, projectFolder } from "../../../../tools/setup/places.js";

const filesFor = async (given) => stackFilesFor(await completeAnswers(given));

describe("fleet/init", function () {
  this.timeout(60_000);
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "orrery-init-test-"));
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  it("uses the versions of the example", () => {
    const { talos, kubernetes, cilium, gatewayApi } = readStackFiles(exampleFolder).shared.releases.stable;
    assert.deepEqual(firstRelease, { talos, kubernetes, cilium, gatewayApi });
  });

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
    assert.equal(parse(projectFiles("/home/My Clusters", undefined, false)["Pulumi.yaml"]).name, "My-Clusters");
    assert.equal(parse(projectFiles("/home/My Clusters", undefined, true)["Pulumi.yaml"]).name, "orrery");
  });

  it("adds to package.json and .gitignore, but does not change the module type of existing code", () => {
    writeFileSync(join(folder, "package.json"), '{"type":"commonjs","dependencies":{"orrery":"1"}}');
    writeFileSync(join(folder, ".gitignore"), "node_modules/\r\nnotes");
    const files = amendedFiles(folder);
    assert.deepEqual(JSON.parse(files["package.json"]), {
      private: true,
      type: "module",
      dependencies: { orrery: "1" },
    });
    assert.equal(
      files[".gitignore"],
      "node_modules/\r\nnotes\n.orrery/\n*.kubeconfig\n*.talosconfig\nbackup-key.txt\n",
    );
    writeFileSync(join(folder, "server.js"), "");
    assert.throws(() => amendedFiles(folder), /can break server\.js/);
  });

  it("installs no tools for init, help and wrong arguments, and overwrites nothing", () => {
    const env = { ...process.env, ORRERY_TOOLS: join(folder, "tools"), INIT_CWD: folder, PATH: "" };
    const fleet = (...args: string[]) =>
      spawnSync(process.execPath, [join(projectFolder, "tools/run.js"), "fleet/main.ts", ...args], { env }).status;
    writeFileSync(join(folder, "Pulumi.yaml"), "name: mine\n");
    assert.deepEqual([fleet("--help"), fleet("up", "--labs"), fleet("init", "--id", "0")], [0, 2, 2]);
    assert.deepEqual(readdirSync(folder), ["Pulumi.yaml"]);
    assert.equal(fleet("init", "--cluster", "home"), 0);
    assert.deepEqual(Object.keys(readStackFiles(folder).clusters), ["home"]);
    assert.equal(readFileSync(join(folder, "Pulumi.yaml"), "utf8"), "name: mine\n");
    assert.equal(existsSync(env.ORRERY_TOOLS), false);
  });

  it("reports workflows that differ from those of this version", () => {
    const args = [join(projectFolder, "fleet/main.ts"), "init", "--ci", "github", "--folder", folder];
    const init = () => spawnSync(process.execPath, args, { encoding: "utf8" }).stdout;
    assert.doesNotMatch(init(), /differ/);
    writeFileSync(join(folder, ".github/workflows/orrery-deploy.yml"), "name: older\n");
    assert.match(
      init(),
      /^kept +\S+deploy\.yml\n[\s\S]*differ from those of this version: \S+#update-the-workflows\n$/m,
    );
  });
});
