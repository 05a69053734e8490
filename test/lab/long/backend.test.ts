import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { hostname, tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { backendFolder } from "../../../src/cli/backend/cli.ts";
import { isStale } from "../../../src/cli/state-repair/locks.ts";
import { withPlainStack } from "../support/plain-stack.ts";
import { silent, TestSite } from "../support/site.ts";
import { checkOutput } from "../support/unexpected-output.ts";

describe("a backend, through the Pulumi CLI", () => {
  const site = new TestSite(["shared"]);
  const backend = join(site.folder, ".orrery/lab/state/.pulumi");
  const locks = join(backend, "locks/organization/orrery/shared");
  const lock = (pid: number, host: string, folder = locks) => {
    mkdirSync(folder, { recursive: true });
    const content = { pid, username: "kim@example.net", hostname: host, timestamp: new Date() };
    writeFileSync(join(folder, "a.json"), JSON.stringify(content));
  };
  const up = async () => (await site.run("up shared", silent, { skipUpToDate: true })).stacks[0];

  before(async () => {
    // Only the CLI can read this state.
    process.env.PULUMI_DIY_BACKEND_ZSTD = "true";
    assert.equal((await up())?.result, "changed");
  });
  after(() => {
    delete process.env.PULUMI_DIY_BACKEND_ZSTD;
    site.remove();
  });

  it("has the record of the last `up`, and loses the lock of an ended process", async () => {
    assert.ok(!readdirSync(join(backend, "stacks/orrery")).includes("shared.json"));
    lock(2 ** 22 + 1, hostname());
    assert.equal((await up())?.upToDate, true);
    assert.deepEqual(readdirSync(locks), []);
  });

  it("has the machine of each update in its history, which is all that Pulumi Cloud tells about a lock", async () => {
    await site.withEngine("shared", async (stack) => {
      const [{ environment }] = JSON.parse(await stack.run(["stack", "history", "--json"]));
      assert.equal(environment["exec.agent"], `orrery/${hostname()}/${process.pid}`);
    });
  });

  it("keeps the lock of another machine", async () => {
    lock(4711, "elsewhere");
    assert.deepEqual((await up())?.failure?.causes, [
      {
        message:
          'stack "shared" is locked by process 4711 of kim@example.net on elsewhere; wait for it, or if it has ended, run: pulumi cancel --stack shared',
      },
    ]);
    assert.deepEqual(readdirSync(locks), ["a.json"]);
  });

  it("has the locks of a stack that the same run has created", async () => {
    await withPlainStack(site.folder, "new", {}, async (stack) => {
      assert.deepEqual(await stack.locks(), []);
      lock(4711, "elsewhere", join(locks, "../new"));
      assert.deepEqual(await stack.locks(), [{ pid: 4711, username: "kim@example.net", hostname: "elsewhere" }]);
    });
  });

  it("tells a user who is not logged in how to do that", () => {
    const env = {
      ...process.env,
      PULUMI_HOME: join(site.folder, "home"),
      PULUMI_BACKEND_URL: "http://127.0.0.1:1",
      PULUMI_ACCESS_TOKEN: "",
      ORRERY_TOOLS: join(site.folder, "no-tools"),
    };
    const args = ["tools/run.js", "src/cli/main.ts", "import", "luna", "--folder", site.folder];
    const { status, stderr } = spawnSync(process.execPath, args, {
      cwd: join(import.meta.dirname, "../../.."),
      env,
      encoding: "utf8",
    });
    checkOutput(stderr);
    assert.equal(status, 1);
    assert.match(stderr, /\nnext: log in to a backend .*, then run the command again\n$/);
  });

  it("treats a process as ended if another program has its ID", () => {
    assert.equal(isStale({ pid: process.pid, username: "kim", hostname: hostname() }), true);
  });

  it("treats a killed engine as ended before it is reaped", async () => {
    const engine = join(site.folder, "pulumi");
    symlinkSync("/bin/sleep", engine);
    // `sleep` replaces the shell, and never reaps the shell's child.
    const parent = spawn("sh", ["-c", '"$0" 60 & echo $!; exec sleep 60', engine]);
    try {
      const pid = Number(String(await once(parent.stdout, "data")));
      const until = async (of: number | undefined, status: RegExp) => {
        while (!status.test(readFileSync(`/proc/${of}/status`, "utf8"))) await setTimeout(10);
      };
      const held = { pid, username: "kim", hostname: hostname() };
      await until(pid, /^Name:\tpulumi$/m);
      await until(parent.pid, /^Name:\tsleep$/m);
      assert.equal(isStale(held), false);
      process.kill(pid, "SIGKILL");
      await until(pid, /^State:\tZ/m);
      assert.equal(isStale(held), true);
    } finally {
      parent.kill();
    }
  });

  it("is reported with the folder that the project file names", async () => {
    const project = mkdtempSync(join(tmpdir(), "orrery-backend-"));
    const usual = { ...process.env };
    try {
      Object.assign(process.env, { PULUMI_HOME: join(project, "home"), PULUMI_BACKEND_URL: "" });
      writeFileSync(
        join(project, "Pulumi.yaml"),
        `name: site\nruntime: nodejs\nbackend: { url: "file://${project}?metadata=skip" }`,
      );
      assert.equal(await backendFolder(project), project);
    } finally {
      for (const name of ["PULUMI_HOME", "PULUMI_BACKEND_URL"]) delete process.env[name];
      Object.assign(process.env, usual);
      rmSync(project, { recursive: true });
    }
  });
});
