/** Runs `init <folder>` with the real npm, and a tiny package in place of Orrery. `package.test.ts` packs the real one. */
import assert from "node:assert/strict";
import { execFile, execFileSync, spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { text } from "node:stream/consumers";
import { promisify } from "node:util";
import { createSync } from "tar";
import { listenOnLoopback } from "../../../../../../src/lab/loopback.ts";
import { pinnedPulumi, projectFolder } from "../../../../../../src/setup/places.js";
import { nodeFlags } from "../../../../../../tools/node-flags.ts";
import { userShell } from "../../../../../support/package.ts";

const sdk = "@pulumi/pulumi";
const driver = `
  const { initFromClone } = await import(${JSON.stringify(join(projectFolder, "src/cli/init/from-clone.ts"))});
  const [site, tarball, options] = JSON.parse(process.argv[1]);
  process.exitCode = await initFromClone(site, options, async () => tarball).catch(({ message }) => (console.log(message), 1));`;

describe("init with a folder, in a clone", function () {
  this.timeout(300_000);
  let root: string;
  let site: string;
  let env: NodeJS.ProcessEnv;
  let registry: Awaited<ReturnType<typeof listenOnLoopback>>;
  /** Called when npm asks for the package `slow`, which never arrives. */
  let onSlow: () => void;

  const read = (file: string) => readFileSync(join(site, file), "utf8");
  const vendor = () => readdirSync(join(site, "vendor")).join(" ");
  const npm = (cwd: string, ...args: string[]) => promisify(execFile)("npm", args, { cwd, env });
  const build = (cwd = site) => execFileSync(join(cwd, "node_modules/.bin/orrery"), { encoding: "utf8" }).split(" ")[0];

  function write(file: string, content: string | Buffer): void {
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, content);
  }

  function tarballOf(manifest: object, code = ""): string {
    const cwd = mkdtempSync(join(root, "pack-"));
    write(join(cwd, "package/package.json"), JSON.stringify(manifest));
    write(join(cwd, "package/tools/orrery.js"), `#!/usr/bin/env node\n${code}`);
    createSync({ cwd, file: join(cwd, "a.tgz"), gzip: true }, ["package"]);
    return join(cwd, "a.tgz");
  }

  function orrery(version: string, name: string, more = {}, code = "") {
    const manifest = { name: "orrery", version, bin: { orrery: "tools/orrery.js" }, ...more };
    const print = `console.log("${name}", "runs:", ...process.argv.slice(2));`;
    return { version, file: tarballOf(manifest, code + print) };
  }

  function start(tarball: object, options = {}) {
    const args = [...nodeFlags, "--input-type=module", "--eval", driver, JSON.stringify([site, tarball, options])];
    const child = spawn(process.execPath, args, { env, stdio: ["ignore", "pipe", "ignore"], detached: true });
    const output = Promise.all([once(child, "close"), text(child.stdout)]).then(([[code], out]) => `${code} ${out}`);
    return { pid: child.pid, output };
  }

  const init = (tarball: object, options = {}) => start(tarball, options).output;

  /** Creates a site as the manual of 1.6 did. */
  async function oldSite(...others: string[]): Promise<void> {
    write(join(site, "package.json"), '{\n\t"type": "module"\n}\n');
    write(join(site, "vendor/orrery-1.6.0.tgz"), readFileSync(orrery("1.6.0", "old").file));
    for (const file of ["Pulumi.yaml", "Pulumi.luna.yaml"]) write(join(site, file), "name: site\n");
    await npm(site, "install", "--save-exact", "./vendor/orrery-1.6.0.tgz", ...others);
  }

  before(async () => {
    root = realpathSync(mkdtempSync(join(tmpdir(), "orrery-from-clone-")));
    const sdks = ["3.0.0", pinnedPulumi(), "3.999.0"].map((version) => ({
      version,
      content: readFileSync(tarballOf({ name: sdk, version })),
    }));
    registry = await listenOnLoopback(
      createServer(({ url }, response) => {
        if (url === "/slow") return onSlow();
        const wanted = sdks.find(({ version }) => url === `/${version}.tgz`);
        if (wanted) return response.end(wanted.content);
        if (decodeURIComponent(url) !== `/${sdk}`) return response.writeHead(404).end("{}");
        const versions = sdks.map(({ version, content }) => {
          const integrity = `sha512-${createHash("sha512").update(content).digest("base64")}`;
          return [version, { name: sdk, version, dist: { tarball: `${registry.url}/${version}.tgz`, integrity } }];
        });
        response.end(JSON.stringify({ name: sdk, versions: Object.fromEntries(versions) }));
      }),
    );
    env = {
      ...userShell,
      npm_config_registry: registry.url,
      npm_config_cache: join(root, "cache"),
      npm_config_userconfig: join(root, "npmrc"),
      npm_config_audit: "false",
      npm_config_update_notifier: "false",
    };
  });
  beforeEach(() => {
    site = join(mkdtempSync(join(root, "home-")), "my clusters");
  });
  after(() => {
    registry.close();
    rmSync(root, { recursive: true, force: true });
  });

  it("creates a site with the tested SDK, passes its options on, and does no more work the second time", async () => {
    const tarball = orrery("1.7.0", "new", { peerDependencies: { [sdk]: "^3" } });
    const options = { yes: true, insecure: false, endpoint: ["a", "b"], name: "x" };
    const output = await init(tarball, options);
    assert.match(
      output,
      /^0 Installed Orrery 1.7.0 in .*\nnew runs: init --yes --endpoint=a --endpoint=b --name=x\n$/s,
    );
    assert.deepEqual(JSON.parse(read("package.json")), {
      private: true,
      type: "module",
      dependencies: { [sdk]: pinnedPulumi(), orrery: `file:vendor/${vendor()}` },
    });
    assert.deepEqual(readdirSync(site), ["node_modules", "package-lock.json", "package.json", "vendor"]);

    write(join(site, "node_modules/mark"), "");
    assert.match(await init(tarball), /^0 .* already has this build of Orrery 1.7.0.\nnew runs: init\n$/);
    assert.ok(existsSync(join(site, "node_modules/mark")));
  });

  it("replaces another build of the same version, and keeps the user's packages, also for a colleague", async () => {
    const library = { version: "1.0.0", scripts: { postinstall: "true" } };
    write(join(site, "sdks/own/package.json"), JSON.stringify({ name: "own", ...library }));
    write(join(site, "../library/package.json"), JSON.stringify({ name: "library", version: "1.0.0" }));
    await oldSite("./sdks/own", "../library", `${sdk}@3.999.0`);
    write(join(site, "vendor/orrery-1.5.0.tgz"), "the user's copy");
    write(join(site, ".gitignore"), "*.tgz\n");
    execFileSync("git", ["init", "--quiet"], { cwd: site });

    const output = await init(orrery("1.6.0", "new"), { yes: true, endpoint: ["none"], backend: "local" });
    assert.match(
      output,
      /^0 Updated Orrery in .* to another build of 1.6.0.\n.*deleted {2}vendor\/orrery-1.6.0.tgz\n/s,
    );
    assert.match(output, /scripts of sdks\/own were not run.*ignored {2}--endpoint.*--backend.*Git ignores vendor/s);
    assert.match(output, /new runs: init --yes\n.*cd '.*my clusters'\n {2}npx orrery preview\n$/s);
    assert.doesNotMatch(output, /CHANGELOG/);
    assert.match(vendor(), /^orrery-1.5.0.tgz orrery-1.6.0-\w{8}.tgz$/);
    assert.match(read("package.json"), /^{\n\t"type".*"3.999.0"/s);
    assert.equal(realpathSync(join(site, "node_modules/own")), join(site, "sdks/own"));
    assert.equal(realpathSync(join(site, "node_modules/library")), join(site, "../library"));

    rmSync(join(site, "node_modules"), { recursive: true });
    await npm(site, "ci", "--cache", join(site, "../empty-cache"));
    await npm(site, "ls", "--all");
    assert.equal(build(), "new");
  });

  it("keeps the old package after a failure, an interrupt and a kill, and then finishes", async () => {
    await oldSite(`${sdk}@3.0.0`);
    const state = () => [build(), vendor(), read("package.json"), read("package-lock.json")];
    const before = state();

    const missing = orrery("1.7.0", "new", { dependencies: { missing: "1" } });
    assert.match(await init(missing), /^1 npm install failed:.*E404.*\nthe site keeps its Orrery; fix the cause/s);
    assert.match(await init(orrery("1.7.0", "new", {}, "process.exit(1);")), /^1 starting the new package failed/);
    assert.deepEqual(state(), before);

    for (const [signal, expected] of [
      ["SIGINT", "1 interrupted; the site keeps its Orrery\n"],
      ["SIGHUP", "1 interrupted; the site keeps its Orrery\n"],
      ["SIGKILL", "null "],
    ]) {
      const { pid, output } = start(orrery("1.7.0", "new", { dependencies: { slow: "1" } }));
      onSlow = () => process.kill(-pid, signal);
      assert.equal(await output, expected);
      assert.deepEqual(state(), before);
    }

    const output = await init(orrery("1.7.0", "new", { peerDependencies: { [sdk]: `^${pinnedPulumi()}` } }));
    assert.match(output, /^0 Updated Orrery in .* from 1.6.0 to 1.7.0.\n.*which this version of Orrery needs/s);
    assert.match(output, /steps for an update from 1.6.0: node_modules\/orrery\/CHANGELOG.md\n.*orrery preview\n$/s);
    assert.equal(build(), "new");
    assert.equal(existsSync(join(site, ".orrery-install")), false);
  });

  it("only installs with --install-only", async () => {
    assert.match(await init(orrery("1.7.0", "new"), { "install-only": true }), /package.json\n\n.*\n {2}cd .*'\n$/);
    assert.equal(build(), "new");
  });

  it("finishes after a kill between its last renames", async () => {
    await oldSite(`${sdk}@${pinnedPulumi()}`);
    const [tarball, manifest] = [orrery("1.7.0", "new"), read("package.json")];
    await init(tarball);
    write(join(site, "package.json"), manifest);
    rmSync(join(site, "node_modules"), { recursive: true });
    assert.match(await init(tarball), /^0 /);
    await npm(site, "ci");
    assert.equal(build(), "new");
  });

  for (const [file, content, message] of [
    ["pnpm-lock.yaml", "", /has pnpm-lock.yaml, but init only updates package-lock.json/],
    ["package-lock.json", "<<<<<<< HEAD", /package-lock.json cannot be read/],
    ["server.js", "", /which can break server.js/],
  ] as const) {
    it(`refuses a folder with ${file} before it installs anything`, async () => {
      write(join(site, file), content);
      assert.match(await init({}), message);
      assert.deepEqual(readdirSync(site), [file]);
    });
  }

  it("takes a tilde in quotes for the home folder", async () => {
    write(join(site, "yarn.lock"), "");
    const args = [...nodeFlags, join(projectFolder, "src/cli/main.ts"), "init", "~/my clusters"];
    const run = promisify(execFile)(process.execPath, args, { cwd: root, env: { ...env, HOME: dirname(site) } });
    await assert.rejects(run, ({ stderr }) => stderr.includes(`${site} has yarn.lock`));
  });

  for (const name of ["site #1", "100% up", "a%20b", "why?"]) {
    it(`installs in a folder named ${name}`, async () => {
      site = join(dirname(site), name);
      assert.match(await init(orrery("1.7.0", "new")), /^0 Installed/);
      assert.match(read("package.json"), /"file:vendor\/orrery-/);
      await npm(site, "ci");
      assert.equal(build(), "new");
    });
  }

  it("refuses a folder that it would pack into itself", async () => {
    site = join(projectFolder, "examples/home");
    assert.match(await init({}), /^1 .* is in examples\/, which is part of Orrery's package; copy it out/);
  });

  it("refuses the clone itself", async () => {
    site = projectFolder;
    assert.match(await init({}), /^1 .* is a clone of Orrery; give the site its own folder/);
  });
});
