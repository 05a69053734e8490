/** The Pulumi CLI is real. The mirror has scripts instead of plugins. */
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { createHash } from "node:crypto";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { createSync } from "tar";
import { checkDownloads } from "../../../../../src/cli/doctor/workstation.ts";
import { listenOnLoopback } from "../../../../../src/lab/loopback.ts";
import { projectFolder } from "../../../../../src/setup/places.js";
import { assetOf, missingPlugins, planPlugins } from "../../../../../src/setup/plugins.ts";

describe("the plugins of the providers", () => {
  let home: string;
  let env: NodeJS.ProcessEnv;
  let requests: string[];
  let contentOf: (name: string) => Buffer | string;
  let missing: string;
  let listStatus: Record<string, number>;
  let mirror: Awaited<ReturnType<typeof listenOnLoopback>>;

  const run = (file: string, ...args: string[]) => promisify(execFile)(file, args, { cwd: home, env });
  const setup = (...args: string[]) =>
    run(process.execPath, join(projectFolder, "src/cli/main.ts"), "setup", "--folder", ".", ...args);

  function archiveOf(name: string): Buffer {
    const [program, file] = [`pulumi-resource-${name}`, join(home, "archive")];
    writeFileSync(join(home, program), "#!/bin/sh\n", { mode: 0o755 });
    createSync({ gzip: true, portable: true, noMtime: true, cwd: home, file }, [program]);
    return readFileSync(file);
  }

  /** Has the format of each publisher. */
  function checksumsOf(name: string, version: string): string {
    const [algorithm, folder] = name === "talos" ? ["sha1", "./"] : ["sha256", ""];
    const sum = createHash(algorithm).update(archiveOf(name)).digest("hex");
    return `${sum}  ${folder}${assetOf({ name, version, repository: "" }).name}\n`;
  }

  beforeEach(async () => {
    home = mkdtempSync(join(tmpdir(), "orrery-plugins-"));
    requests = [];
    contentOf = archiveOf;
    missing = "talos";
    listStatus = {};
    const server = createServer(({ url = "" }, response) => {
      const [, listed = "", version = ""] = /pulumi-(\w+)_([\d.]+)_checksums\.txt$/.exec(url) ?? [];
      if (listed) return void response.writeHead(listStatus[listed] ?? 200).end(checksumsOf(listed, version));
      requests.push(url);
      const [, name = ""] = /pulumi-resource-(\w+)/.exec(url) ?? [];
      if (name === missing) response.writeHead(404).end();
      else response.end(contentOf(name));
    });
    mirror = await listenOnLoopback(server);
    env = {
      PATH: process.env.PATH,
      HOME: home,
      PULUMI_HOME: join(home, ".pulumi"),
      PULUMI_BACKEND_URL: `file://${home}`,
      PULUMI_SKIP_UPDATE_CHECK: "true",
      PULUMI_IGNORE_AMBIENT_PLUGINS: "true",
      ORRERY_GITHUB: mirror.url,
      ORRERY_HELM: "none",
    };
  });
  afterEach(() => {
    mirror.close();
    rmSync(home, { recursive: true });
  });

  it("come from the mirror once, and the doctor has a way to install one that it lacks", async () => {
    const { stdout, stderr } = await setup();
    const path = requests.find((url) => url.includes("talos")) ?? "";
    assert.match(
      path,
      /^\/pulumiverse\/pulumi-talos\/releases\/download\/(v[\d.]+)\/pulumi-resource-talos-\1-\w+-a..64\.tar\.gz$/,
    );
    assert.ok(stderr.includes(`is not available: cannot download ${mirror.url}${path}: HTTP status 404\n`), stderr);
    assert.equal(stdout, `set-up: complete except for these plugins: talos; the tools are in ${home}/.orrery/tools\n`);

    const findings = await checkDownloads(home, { ...env, PATH: "" });
    assert.equal(findings.length, 1);
    const hint = findings[0]?.fix.split("`").at(-2)?.split(" ") ?? [];
    writeFileSync(join(home, hint.at(-1) ?? ""), archiveOf("talos"));
    await run("pulumi", ...hint.slice(hint.indexOf("plugin")));

    const listed: { name: string }[] = JSON.parse((await run("pulumi", "plugin", "ls", "--json")).stdout);
    assert.deepEqual(listed.map(({ name }) => name).sort(), ["command", "kubernetes", "proxmoxve", "talos"]);
    assert.equal((await setup()).stdout, `set-up: complete; the tools are in ${home}/.orrery/tools\n`);
    assert.equal(requests.length, 4);
  });

  it("stay missing, and stop no command, if the mirror sends a web page or a damaged archive", async () => {
    listStatus = { command: 404, kubernetes: 404 };
    contentOf = (name) => (name === "command" ? archiveOf(name).subarray(0, 20) : "<html>Please log in</html>");
    const { stdout } = await setup();
    assert.match(stdout, /except for these plugins: proxmoxve, command, kubernetes, talos;/);
  });

  it("are only installed if they have the published checksum", async () => {
    missing = "";
    contentOf = (name) => archiveOf(name === "command" ? "kubernetes" : name);
    const { stdout, stderr } = await setup();
    assert.match(stdout, /except for these plugins: command;/);
    assert.match(stderr, /pulumi-resource-command-\S+ has the checksum \w{64}, but the published one is \w{64}/);
  });

  it("come with a warning from a mirror without checksums, but not if the request for those fails", async () => {
    missing = "";
    listStatus = { proxmoxve: 404, kubernetes: 403, talos: 503 };
    const { stdout, stderr } = await setup();
    assert.match(stdout, /except for these plugins: talos;/);
    const unverified = [...stderr.matchAll(/plugin (\w+) \S+: warning: not verified: .*_checksums\.txt: HTTP/g)];
    assert.deepEqual(unverified.map(([, name]) => name).sort(), ["kubernetes", "proxmoxve"]);
  });

  it("do not delay a command that runs no provider", async () => {
    const exec = (...args: string[]) =>
      run(process.execPath, join(projectFolder, "src/cli/main.ts"), "exec", "--folder", ".", ...args);
    await exec("true");
    assert.equal(requests.length, 0);
    await exec("pulumi", "up", "--help");
    assert.equal(requests.length, 4);
  });

  it("are not downloaded for the lab, in tests, or against the settings of Pulumi", async () => {
    await setup("--lab");
    assert.deepEqual(requests, []);
    assert.equal(planPlugins(env, home).length, 4);
    for (const name of [
      "ORRERY_IN_TESTS",
      "PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION",
      "PULUMI_PLUGIN_DOWNLOAD_URL_OVERRIDES",
    ]) {
      assert.deepEqual(planPlugins({ ...env, [name]: "true" }, home), [], name);
    }
  });

  it("can be on the PATH or running, but not half installed", () => {
    archiveOf("proxmoxve");
    const own = { HOME: home, PATH: home, PULUMI_DEBUG_PROVIDERS: "talos:1,command:2" };
    const [plugin, ...others] = missingPlugins(own);
    assert.deepEqual([plugin?.name, others], ["kubernetes", []]);
    const folder = join(home, `.pulumi/plugins/resource-kubernetes-v${plugin?.version}`);
    mkdirSync(folder, { recursive: true });
    assert.deepEqual(missingPlugins(own), []);
    writeFileSync(`${folder}.partial`, "");
    assert.deepEqual(missingPlugins(own), [plugin]);
  });
});
