import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import {
  cpSync,
  existsSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse } from "yaml";
import { localBackendOf } from "../../../src/cli/backend/local-backend.ts";
import { entryText, projectText } from "../../../src/cli/init/templates.ts";
import { shellWord } from "../../../src/model/shell-word.ts";
import { pinnedPulumi, projectFolder } from "../../../src/setup/places.js";
import { copyToRepository, userShell as env, installArguments, npmLine } from "../../support/package.ts";
import { TestSite } from "../support/site.ts";
import { checkOutput } from "../support/unexpected-output.ts";

function run(cwd: string, line: string | string[]): string {
  const [file = "", ...args] = typeof line === "string" ? line.split(" ") : line;
  const { status, stdout, stderr } = spawnSync(file, args, { cwd, env, encoding: "utf8" });
  assert.equal(status, 0, `${line} failed:\n${stdout}\n${stderr}`);
  checkOutput(stdout + stderr);
  return stdout;
}

const orrery = (cwd: string, line: string) => run(cwd, `npx --no-install orrery ${line}`);
const results = (cwd: string, line: string) =>
  JSON.parse(orrery(cwd, `${line} --lab --json`)).stacks.map(({ stack, result }) => `${stack} ${result}`);

describe("the installed package", function () {
  this.timeout(900_000);
  let root: string;
  const site = (name: string) => join(root, name);

  function install(name: string, spec: string): string {
    mkdirSync(site(name));
    writeFileSync(join(site(name), "package.json"), "{}");
    run(site(name), npmLine(root, [...installArguments(spec), `@pulumi/pulumi@${pinnedPulumi()}`]));
    return site(name);
  }

  before(() => {
    root = mkdtempSync(join(tmpdir(), "orrery-package-"));
  });
  after(() => rmSync(root, { recursive: true, force: true }));

  describe("from a tarball", () => {
    let folder: string;
    let tarball: string;
    before(() => {
      const readme = readFileSync(join(projectFolder, "README.md"), "utf8");
      const [line] = /^npx orrery init ~\/clusters$/m.exec(readme);
      // By default, npm installs into the nearest folder with this file, which can be the home folder.
      writeFileSync(join(root, "package.json"), "{}");
      const answers = "--hosts a,b --cluster home --network 192.168.4.0/24";
      const output = run(projectFolder, ["sh", "-c", `${line.replace("~", shellWord(root))} ${answers}`]);
      assert.match(output, /^Installed Orrery .*created {2}Pulumi.home.yaml.*\n {2}cd .*clusters'?\n/s);
      rmSync(join(root, "package.json"));
      // A colleague has the site at another path.
      folder = site("home lab");
      renameSync(site("clusters"), folder);
      run(folder, npmLine(root, ["ci"]));
      [tarball] = globSync("home lab/vendor/*.tgz", { cwd: root });
    });

    it("has a valid tree of dependencies, and help without tools", () => {
      run(folder, "npm ls --all");
      const tools = join(root, "tools");
      const help = run(folder, ["env", `ORRERY_TOOLS=${tools}`, "npx", "--no-install", "orrery", "up", "--help"]);
      assert.match(help, /^Usage: npx orrery up /m);
      assert.equal(existsSync(tools), false);
    });

    it("deploys the platform in the lab after the first two steps of its page", () => {
      const own = install("platform", join(root, tarball));
      const page = readFileSync(join(own, "node_modules/orrery/docs/platform.md"), "utf8");
      const lines = page.split("\n").filter((line) => /^(cp -r node_modules|npx orrery init)/.test(line));
      assert.equal(lines.length, 2);
      for (const line of lines) run(own, ["sh", "-c", line]);
      const backend = localBackendOf(own) ?? assert.fail("the site has no local backend");
      try {
        orrery(own, "start sol");
        assert.match(orrery(own, "status sol --lab"), /dev: add-ons delivered:[^:]*capsule-proxy/);
      } finally {
        rmSync(backend, { recursive: true });
      }
    });

    it("runs the manual's test on the site of the first guide, without any tool", () => {
      const own = install("components", join(root, tarball));
      const guide = readFileSync(join(projectFolder, "docs/first-cluster.md"), "utf8").replaceAll("\\\n", "");
      const [, options] = /orrery init .*?(--yes --endpoint none .*)/.exec(guide) ?? assert.fail();
      orrery(own, `init ${options.replace(/ +/g, " ")}`);
      cpSync(join(own, "node_modules/orrery/examples/components/test"), join(own, "test"), { recursive: true });
      run(own, npmLine(root, ["install", "--save-dev", "mocha@12.0.3"]));
      const tools = join(root, "no-tools");
      const { stdout, stderr } = spawnSync(
        "npx",
        "--no-install orrery exec --without-setup npx mocha test/luna.test.ts".split(" "),
        {
          cwd: own,
          env: { ...env, ORRERY_TOOLS: tools },
          encoding: "utf8",
        },
      );
      assert.match(stdout, /1 passing/, stderr);
      assert.deepEqual(globSync("**/talosctl", { cwd: tools }), []);
    });

    it("enables a compile cache for a site's program", () => {
      const code = 'require("orrery"); require("node:module").getCompileCacheDir()';
      assert.match(run(folder, [process.execPath, "--print", code]), /home lab\/node_modules\/orrery\//);
    });

    it("enables that cache before the first module, with the arguments in a new site's Pulumi.yaml", () => {
      const args = parse(projectText("home")).runtime.options.nodeargs.split(" ");
      const code = 'require("node:module").getCompileCacheDir()';
      assert.match(run(folder, [process.execPath, ...args, "--print", code]), /home lab\/node_modules\/orrery\//);
    });

    it("contains the scripts for pods", () => {
      const scripts = (cwd: string) => globSync("src/{catalogue,features}/**/*.sh", { cwd }).sort();
      assert.deepEqual(scripts(join(folder, "node_modules/orrery/dist")), scripts(projectFolder));
    });

    it("deploys a cluster with own add-ons and a transform", () => {
      run(folder, "git init --quiet");
      cpSync(join(projectFolder, "examples", "site"), folder, { recursive: true });
      const file = join(folder, "Pulumi.home.yaml");
      writeFileSync(file, `${readFileSync(file, "utf8")}      podinfo: { settings: { message: hello } }\n`);

      assert.match(orrery(folder, "start"), /npx orrery preview home --lab/);
      const kubectl = "node_modules/orrery/dist/src/lab/bin/kubectl --kubeconfig .orrery/lab/home/kubeconfig";
      assert.equal(run(folder, `${kubectl} get nodes`).match(/ Ready /g)?.length, 3);
      assert.match(run(folder, `${kubectl} get pods -n podinfo`), /podinfo.* Running/);
      const state = readFileSync(join(folder, ".orrery/lab/state/.pulumi/stacks/clusters/home.json"), "utf8");
      assert.match(state, /"keyboardLayout": ?"de"/);
      assert.deepEqual(results(join(folder, "addons"), "preview --refresh"), ["shared unchanged", "home unchanged"]);
      assert.deepEqual(run(folder, "git ls-files --others --exclude-standard").trim().split("\n"), [
        ...[".gitignore", "Pulumi.home.yaml", "Pulumi.shared.yaml", "Pulumi.yaml"],
        ...["addons/podinfo.ts", "index.ts", "package-lock.json", "package.json", "renovate.json", "tsconfig.json"],
        tarball.replace("home lab/", ""),
      ]);
    });

    it("runs that site's index.ts with plain pulumi", () => {
      assert.match(orrery(folder, "exec --lab pulumi preview -s home --expect-no-changes"), /\d+ unchanged/);
    });

    it("has types for a site's code", () => {
      const wrong = `import { Cluster, program, TalosCluster } from "orrery";
program({ folder: 1 });
new TalosCluster("a", {});
new Cluster("a", { id: 1, release: "stable", network: { mode: "lan" } });
new Cluster("a", { id: 1, release: "stable", network: { mode: "vlan" } });
`;
      writeFileSync(join(folder, "wrong.ts"), wrong);
      writeFileSync(join(folder, "written-by-init.ts"), entryText);
      // Without arguments, it reads the site's tsconfig.json.
      const args = [join(projectFolder, "node_modules/typescript/bin/tsc")];
      const { stdout } = spawnSync(process.execPath, args, { cwd: folder, encoding: "utf8" });
      assert.deepEqual(stdout.match(/^[^ (]+\(\d+/gm), ["wrong.ts(2", "wrong.ts(3", "wrong.ts(4"], stdout);
    });

    it("takes over the stacks of a fork without a change", async () => {
      const fork = new TestSite(["shared", "luna"]);
      try {
        await fork.deploy("luna");
        for (const name of ["node_modules", "package.json"]) renameSync(join(folder, name), join(fork.folder, name));
        rmSync(join(fork.folder, "Pulumi.yaml"));
        orrery(fork.folder, "init");
        assert.deepEqual(results(fork.folder, "preview"), ["shared unchanged", "luna unchanged"]);

        // Another timeout updates the stored command, which then runs.
        const mark = fork.mark();
        fork.edit("luna", (config) => Object.assign(config, { rollout: { healthTimeoutSeconds: 600 } }));
        assert.deepEqual(results(fork.folder, "up luna"), ["shared unchanged", "luna changed"]);
        assert.equal(fork.recordsSince(mark, "command.update").length, 1);
      } finally {
        fork.remove();
      }
    });
  });

  it("deploys a cluster after an installation from Git", () => {
    const folder = install("from-git", copyToRepository(site("repository")));
    orrery(folder, "init");
    assert.deepEqual(results(folder, "start"), ["shared changed", "luna changed"]);
    assert.match(orrery(folder, "status luna --lab"), /lunawk03/);
    orrery(folder, "report --lab --to page");
    assert.match(readFileSync(join(folder, "page", "index.html"), "utf8"), /lunawk03/);
  });
});
