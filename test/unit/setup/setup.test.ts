import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import {
  chmodSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import os from "node:os";
import path from "node:path";
import { mock } from "node:test";
import { dependenciesTask } from "../../../src/setup/dependencies.ts";
import { buildFromModule } from "../../../src/setup/go.ts";
import {
  exampleFolder,
  frrFolder,
  oldestPulumi,
  pinnedPulumi,
  projectFolder,
  toolModule,
} from "../../../src/setup/places.js";
import { findOnPath, versionOf } from "../../../src/setup/programs.ts";
import { duration, runTasks, statusLine } from "../../../src/setup/progress.ts";
import { planPulumi } from "../../../src/setup/pulumi.ts";
import { downloadAsset } from "../../../src/setup/release.ts";
import { planTalosctl, requiredVersions } from "../../../src/setup/talosctl.ts";
import { talosctlPath } from "../../../src/util/required-tools.ts";

const never = new AbortController().signal;

describe("set-up", () => {
  let folder: string;
  let bin: string;
  let env: NodeJS.ProcessEnv;

  beforeEach(() => {
    folder = mkdtempSync(path.join(os.tmpdir(), "setup-"));
    bin = path.join(folder, "bin");
    mkdirSync(bin);
    env = { PATH: `${bin}:/usr/bin:/bin`, HOME: folder };
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  function program(file: string, script: string): string {
    const whole = path.resolve(bin, file);
    mkdirSync(path.dirname(whole), { recursive: true });
    writeFileSync(whole, `#!/bin/sh\n${script}\n`);
    chmodSync(whole, 0o755);
    return whole;
  }

  describe("programs", () => {
    it("are found on the PATH if they are executable", () => {
      writeFileSync(path.join(bin, "plain"), "text");
      writeFileSync(path.join(bin, "empty"), "", { mode: 0o755 });
      const tool = program("tool", "exit 0");
      assert.equal(findOnPath("tool", env), tool);
      assert.equal(findOnPath("plain", env), undefined);
      assert.equal(findOnPath("empty", env), undefined);
    });

    it("are started for their version once, until they change", async () => {
      const tool = program("tool", `echo x >>'${folder}/asked'; echo v1.2.3; exit\n${"#".repeat(2 ** 20)}`);
      assert.equal(await versionOf(tool, [], env), "1.2.3");
      assert.equal(await versionOf(tool, [], env), "1.2.3");
      assert.equal(readFileSync(`${folder}/asked`, "utf8"), "x\n");
      program("tool", `echo v1.2.40; exit\n${"#".repeat(2 ** 20)}`);
      assert.equal(await versionOf(tool, [], env), "1.2.40");
    });

    it("have no version when they fail", async () => {
      assert.equal(await versionOf(program("tool", "echo v1.2.3; exit 1"), [], env), undefined);
    });
  });

  describe("npm packages", () => {
    const lock = () => path.join(folder, "package-lock.json");
    const installed = () => path.join(folder, "node_modules", ".package-lock.json");

    it("include those for the build, whatever the user's npm omits", async () => {
      program("npm", 'echo "$@" >arguments');
      await dependenciesTask(folder, env)?.run(() => {}, never);
      assert.match(readFileSync(path.join(folder, "arguments"), "utf8"), /--include=dev --include=optional/);
    });

    it("are installed if they are missing or outdated", () => {
      writeFileSync(lock(), '{"packages":{"node_modules/a":{"version":"1.0.0"}}}');
      assert.equal(dependenciesTask(folder, env)?.title, "npm packages");
      mkdirSync(path.dirname(installed()));
      writeFileSync(installed(), '{"packages":{"node_modules/a":{"version":"1.0.0"}}}');
      assert.equal(dependenciesTask(folder, env), undefined);
      utimesSync(lock(), new Date(), new Date(Date.now() + 60_000));
      assert.equal(dependenciesTask(folder, env), undefined);
      writeFileSync(lock(), '{"packages":{"node_modules/a":{"version":"2.0.0"}}}');
      utimesSync(lock(), new Date(), new Date(Date.now() + 60_000));
      assert.equal(dependenciesTask(folder, env)?.title, "npm packages");
    });
  });

  describe("Pulumi CLI", () => {
    const version = pinnedPulumi();

    it("is the one on the PATH if that is new enough", async () => {
      program("pulumi", `echo v${version}`);
      assert.deepEqual(await planPulumi(env), {});
    });

    it("is the installed one if that on the PATH is too old", async () => {
      program("pulumi", "echo v3.1.0");
      const kept = path.join(folder, ".pulumi/versions", version, "bin");
      program(path.join(kept, "pulumi"), "exit 0");
      assert.deepEqual(await planPulumi(env), { folder: kept });
      const elsewhere = await planPulumi({ ...env, PULUMI_HOME: path.join(folder, "other") });
      assert.equal(elsewhere.task?.title, `Pulumi CLI ${version}`);
    });
  });

  describe("talosctl", () => {
    it("is required in the versions of all stack files that are used", () => {
      writeFileSync(path.join(folder, "Pulumi.shared.yaml"), "releases:\n  new:\n    talos: v1.13.9\n");
      assert.deepEqual(requiredVersions([folder]), ["v1.13.9"]);
      assert.deepEqual(requiredVersions([exampleFolder]), ["v1.14.1"]);
      assert.deepEqual(requiredVersions([folder, frrFolder, folder]), ["v1.11.5", "v1.13.9"]);
      assert.deepEqual(requiredVersions([path.join(folder, "none")]), []);
      mkdirSync(path.join(folder, "unreadable", "Pulumi.shared.yaml"), { recursive: true });
      assert.deepEqual(requiredVersions([path.join(folder, "unreadable")]), []);
    });

    it("is copied from the PATH if it has exactly the version", async () => {
      const [version = ""] = requiredVersions([exampleFolder]);
      program("talosctl", `echo "Client ${version}"`);
      const task = planTalosctl(env, [exampleFolder]).find(({ title }) => title === `talosctl ${version}`);
      await task?.run(() => {}, never);
      assert.ok(existsSync(path.join(folder, ".orrery/tools/talosctl", version, "talosctl")));
      assert.equal(planTalosctl(env, [exampleFolder]).length, requiredVersions([exampleFolder]).length - 1);
    });
  });

  describe("talosctl for the lab", () => {
    beforeEach(() => {
      env.ORRERY_GITHUB = "http://127.0.0.1:1";
      program(
        "go",
        `[ "$1" = version ] && echo go version go1.27.1 linux/amd64
        [ "$1" = build ] || exit 0
        while [ "$1" != -o ]; do shift; done
        echo "$3" >"$2"`,
      );
    });

    it("is built in the version of the examples if the site's own has no module", async () => {
      writeFileSync(path.join(folder, "Pulumi.shared.yaml"), "talos: v1.99.0\n");
      assert.match(await planTalosctl(env, [folder], true)[0]?.run(() => {}, never), /another version is used/);
      assert.deepEqual(readdirSync(path.join(folder, ".orrery/tools/talosctl")), ["v1.14.1-lab"]);
    });

    it("is also built if only an earlier form of the configuration could be generated", async () => {
      const installed = path.join(folder, ".orrery/tools/talosctl");
      mkdirSync(path.join(installed, "v1.13.9"), { recursive: true });
      writeFileSync(path.join(installed, "v1.13.9/talosctl"), "");
      const afterSetUp = async (talos: string) => {
        writeFileSync(path.join(folder, "Pulumi.shared.yaml"), `talos: ${talos}\n`);
        await planTalosctl(env, [folder], true)[0]?.run(() => {}, never);
        return readdirSync(installed);
      };
      assert.deepEqual(await afterSetUp("v1.13.99"), ["v1.13.9"]);
      assert.deepEqual(await afterSetUp("v1.99.0"), ["v1.13.9", "v1.14.1-lab"]);
    });

    it("has only a part of the commands if it must be built, and is not used for real nodes", async () => {
      await planTalosctl(env, [exampleFolder], true)[0]?.run(() => {}, never);
      const built = path.join(folder, ".orrery/tools/talosctl/v1.14.1-lab/talosctl");
      assert.equal(readFileSync(built, "utf8"), `${toolModule("talosctl-lab.go")}\n`);
      assert.deepEqual(planTalosctl(env, [exampleFolder], true), []);
      assert.equal(planTalosctl(env, [exampleFolder]).length, 1);

      const tools = process.env.ORRERY_TOOLS;
      process.env.ORRERY_TOOLS = path.join(folder, ".orrery/tools");
      assert.deepEqual([talosctlPath("v1.14.1"), talosctlPath("v1.14.1", true)], [built, "talosctl"]);
      if (tools === undefined) delete process.env.ORRERY_TOOLS;
      else process.env.ORRERY_TOOLS = tools;
    });
  });

  describe("talosctl that is not available", () => {
    const install = async () => {
      env.ORRERY_GITHUB = "http://127.0.0.1:1";
      writeFileSync(path.join(folder, "Pulumi.shared.yaml"), "talos: v1.99.0\n");
      return planTalosctl(env, [folder])[0]?.run(() => {}, never);
    };
    const remedy = 'put it on the PATH, or run "npm run pin -- talosctl v1.99.0" to build it';

    it("is an error if no other version is installed", async () => {
      await assert.rejects(install, { message: `cannot download talosctl v1.99.0: ${remedy}` });
    });

    it("is searched for in the version of the folder on the command line", () => {
      writeFileSync(path.join(folder, "Pulumi.shared.yaml"), "talos: v1.99.0\n");
      program("pulumi", `echo v${oldestPulumi()}`);
      const args = [path.join(projectFolder, "tools/run.js"), "src/cli/main.ts", "status", "--folder", "."];
      const npm = { INIT_CWD: folder, ORRERY_GITHUB: "http://127.0.0.1:1" };
      const { stderr } = spawnSync(process.execPath, args, { env: { ...env, ...npm } });
      assert.match(stderr.toString(), new RegExp(`set-up: cannot download talosctl v1.99.0: ${remedy}`));
    });

    it("is replaced by another version", async () => {
      mkdirSync(path.join(folder, ".orrery/tools/talosctl/v1.13.9"), { recursive: true });
      assert.equal(await install(), `is not available, so another version is used; to install it, ${remedy}`);
    });

    it("is replaced by the newest pinned version in the lab of a package, which has no example to name it", async () => {
      cpSync(path.join(projectFolder, "src/setup"), path.join(folder, "package/src/setup"), { recursive: true });
      cpSync(path.join(projectFolder, "package.json"), path.join(folder, "package/package.json"));
      symlinkSync(path.join(projectFolder, "node_modules"), path.join(folder, "package/node_modules"));
      const installed = await import(path.join(folder, "package/src/setup/talosctl.ts"));
      mkdirSync(path.join(folder, ".orrery/tools/talosctl/v1.98.0"), { recursive: true });
      writeFileSync(path.join(folder, ".orrery/tools/talosctl/v1.98.0/talosctl"), "");
      writeFileSync(path.join(folder, "Pulumi.shared.yaml"), "talos: v1.99.0\n");
      const [task] = installed.planTalosctl({ ...env, ORRERY_GITHUB: "http://127.0.0.1:1" }, [folder], true);
      assert.match(await task.run(() => {}, never), /^is not available, so another version is used/);
    });
  });

  describe("downloads", () => {
    const asset = { repository: "example/tool", tag: "v1.0.0", name: "tool-linux", checksums: "sums.txt" };
    const sha256 = (text: string) => createHash("sha256").update(text).digest("hex");
    const files = new Map<string, string>();
    let server: Server;
    let target: string;

    beforeEach(async () => {
      files.clear();
      server = createServer(({ url = "" }, response) => {
        const content = files.get(url.replace("/example/tool/releases/download/v1.0.0/", ""));
        response.writeHead(content === undefined ? 404 : 200).end(content);
      });
      await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
      env.ORRERY_GITHUB = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
      target = path.join(folder, "kept", "tool");
    });
    afterEach(() => server.close());

    it("are kept if they have the checksum of the release", async () => {
      files
        .set("tool-linux", "binary")
        .set("sums.txt", `${sha256("other")}  tool-darwin\n${sha256("binary")}  tool-linux\n`);
      assert.deepEqual(await downloadAsset(asset, target, env, never), {});
      assert.equal(readFileSync(target, "utf8"), "binary");
    });

    it("are rejected and deleted if they do not", async () => {
      files.set("tool-linux", "changed").set("sums.txt", `${sha256("binary")}  tool-linux\n`);
      await assert.rejects(downloadAsset(asset, target, env, never), {
        message:
          `${env.ORRERY_GITHUB}/example/tool/releases/download/v1.0.0/tool-linux has the checksum ${sha256("changed")}, ` +
          `but the published one is ${sha256("binary")}; the file was deleted: run the command again`,
      });
      assert.deepEqual(readdirSync(path.dirname(target)), []);
    });

    it("are not available without a checksum", async () => {
      files.set("tool-linux", "binary").set("sums.txt", "");
      assert.deepEqual(await downloadAsset(asset, target, env, never), {
        failure: `cannot download ${env.ORRERY_GITHUB}/example/tool/releases/download/v1.0.0/sums.txt: it has no checksum for tool-linux`,
        lacksChecksum: true,
      });
      assert.equal(existsSync(target), false);
    });
  });

  describe("builds", () => {
    const build = () => ({
      module: folder,
      package: "example.net/tool",
      ldflags: "-X version=1",
      target: path.join(folder, "kept", "tool"),
      alternative: "put tool on the PATH",
    });

    function go(then: string) {
      program(
        "go",
        `[ "$1" = version ] && { echo go version go1.27.1 linux/amd64; exit; }
        echo "$* CGO_ENABLED=$CGO_ENABLED GOWORK=$GOWORK" >>'${folder}/called'
        [ "$1" = build ] || exit 0
        while [ "$1" != -o ]; do shift; done
        ${then}`,
      );
    }

    it("are moved to their path when they are complete", async () => {
      go('echo built >"$2"');
      await buildFromModule(build(), env, never);
      assert.equal(readFileSync(build().target, "utf8"), "built\n");
      const called = readFileSync(`${folder}/called`, "utf8").replace(/tool\.\d+\.tmp/, "TEMPORARY");
      assert.equal(
        called,
        "list -deps example.net/tool CGO_ENABLED=0 GOWORK=off\n" +
          "list -deps -trimpath -f {{if and .Stale .DepOnly}}{{.ImportPath}}{{end}} example.net/tool CGO_ENABLED=0 GOWORK=off\n" +
          `build -v -trimpath -ldflags -s -w -X version=1 -o ${folder}/kept/TEMPORARY example.net/tool CGO_ENABLED=0 GOWORK=off\n`,
      );
    });

    it("report their downloads, and count the packages that are not in the cache", async () => {
      program(
        "go",
        `case "$*" in
          version) echo go version go1.27.1 linux/amd64 ;;
          *Stale*) echo "go: warning: a setting"; echo fmt; echo example.net/a ;;
          list*) echo "go: downloading example.net/a v1.0.0" >&2; echo io; echo fmt; echo example.net/a ;;
          *) printf 'fmt\\nexample.net/a\\nexample.net/tool\\n' >&2; echo built >"$7" ;;
        esac`,
      );
      const steps: string[] = [];
      await buildFromModule(build(), env, never, (step) => steps.push(step));
      assert.deepEqual(
        steps.filter((step) => /\d|linking/.test(step)),
        ["downloading Go module 1", "compiling 0 of 2 packages", "compiling 1 of 2 packages", "linking"],
      );
    });

    it("leave no files if they fail, and show the end of the output", async () => {
      go('echo half >"$2"; echo net/http >&2; echo "cannot find module" >&2; exit 1');
      await assert.rejects(buildFromModule(build(), env, never), {
        message: "building example.net/tool failed:\ncannot find module",
      });
      assert.deepEqual(readdirSync(path.join(folder, "kept")), []);
    });

    it("leave no files if they are interrupted", async () => {
      go('echo half >"$2"; exec sleep 60');
      const stop = new AbortController();
      const running = buildFromModule(build(), env, stop.signal);
      setTimeout(() => stop.abort(), 300);
      await assert.rejects(running, /aborted/);
      assert.deepEqual(readdirSync(path.join(folder, "kept")), []);
    });

    it("explain what to do without Go", async () => {
      await assert.rejects(buildFromModule(build(), { ...env, PATH: bin }, never), {
        message: "Go is not on the PATH: install Go 1.27 or newer, or put tool on the PATH",
      });
    });

    it("explain what to do with an old version of Go", async () => {
      const old = program("go", "echo go version go1.22.3 linux/amd64");
      await assert.rejects(buildFromModule(build(), env, never), {
        message: `${old} is version 1.22.3, which is too old: install Go 1.27 or newer, or put tool on the PATH`,
      });
    });
  });

  describe("progress", () => {
    it("reports its start and its end if there is no terminal", async () => {
      const written: string[] = [];
      const output = { isTTY: false, columns: 80, write: (text: string) => written.push(text) > 0 };
      const tasks = [
        { title: "one", expected: "4 minutes", run: async () => {} },
        { title: "two", run: async () => {} },
      ];
      await runTasks(tasks, output, never);
      assert.equal(
        written.join(""),
        "one-time set-up:\n  one (4 minutes)\n  two\n  one ready after 0s\n  two ready after 0s\n",
      );
    });

    it("shows the current step in a log and on a terminal", () => {
      const shown = (isTTY: boolean, ms: number) => {
        mock.timers.enable({ apis: ["setInterval", "Date"] });
        const written: string[] = [];
        const output = { isTTY, columns: 20, write: (text: string) => written.push(text) > 0 };
        const { stop } = statusLine(output, () => `step ${written.length + 1} of a build`);
        mock.timers.tick(ms);
        mock.timers.tick(ms);
        stop();
        mock.timers.tick(ms);
        mock.timers.reset();
        return written;
      };
      assert.deepEqual(shown(false, 30_000), ["  30s  step 1 of a build\n", "  1m 00s  step 2 of a build\n"]);
      assert.deepEqual(shown(true, 500), ["\r\x1b[K  1s  step 1 of a b", "\r\x1b[K  1s  step 2 of a b", "\r\x1b[K"]);
    });

    it("stops the others if one fails", async () => {
      let stopped = false;
      const tasks = [
        { title: "bad", run: async () => Promise.reject(new Error("no")) },
        {
          title: "long",
          run: (_: unknown, signal: AbortSignal) =>
            new Promise<void>((resolve) => {
              signal.addEventListener("abort", () => {
                stopped = true;
                resolve();
              });
            }),
        },
      ];
      await assert.rejects(runTasks(tasks, { isTTY: false, columns: 80, write: () => true }, never), /no/);
      assert.equal(stopped, true);
    });

    for (const { ms, text } of [
      { ms: 900, text: "1s" },
      { ms: 59_000, text: "59s" },
      { ms: 247_000, text: "4m 07s" },
    ]) {
      it(`formats ${ms} ms as ${text}`, () => assert.equal(duration(ms), text));
    }
  });
});
