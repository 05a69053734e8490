import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import {
  existsSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { exampleFolder, pinnedPulumi, projectFolder, toolModule } from "../../../src/setup/places.js";
import { planTalosctl, requiredVersions } from "../../../src/setup/talosctl.ts";
import { basicTools, needsOf, olderTalosFolders } from "../../../tools/test-tools.ts";

describe("the talosctl of the long tests", () => {
  it("includes Talos 1.13, the last version whose configurations the provider generates, and can be built", () => {
    const versions = requiredVersions(olderTalosFolders);
    assert.deepEqual(versions, ["v1.11.5", "v1.13.9"]);
    for (const version of versions) assert.ok(existsSync(toolModule(`talosctl-${version}`)), version);
  });
});

describe("tools while tests run", () => {
  let home: string;
  let env: NodeJS.ProcessEnv;
  beforeEach(() => {
    home = mkdtempSync(join(tmpdir(), "orrery-home-"));
    const { ORRERY_IN_TESTS, NODE_COMPILE_CACHE } = process.env;
    env = { PATH: home, HOME: home, ORRERY_IN_TESTS, NODE_COMPILE_CACHE };
  });
  afterEach(() => rmSync(home, { recursive: true }));

  const node = (...args: string[]) => spawnSync(process.execPath, args, { cwd: projectFolder, env, encoding: "utf8" });
  const orrery = (line: string) => node("src/cli/main.ts", ...line.split(" "), "--folder", home);
  const addStackFile = () =>
    writeFileSync(join(home, "Pulumi.shared.yaml"), readFileSync(join(exampleFolder, "Pulumi.shared.yaml")));

  it("are installed before each script starts", () => {
    const { scripts } = JSON.parse(readFileSync(join(projectFolder, "package.json"), "utf8"));
    const needs = (script: string) => needsOf(scripts[script].replaceAll('"', "").split(" ").slice(3));
    assert.deepEqual(needs("test:unit"), []);
    assert.deepEqual(
      [...needs("test"), ...needsOf(createRequire(import.meta.url)("../../short.mocharc.cjs").spec)],
      [],
    );
    const long = ["conda", "etcd", "helm", "Crossplane's functions", "older talosctl"];
    assert.deepEqual(
      needs("test:long").sort(),
      [...long, "age", "chromium", "rclone", "restic", "ssh", "talosctl for real nodes"].sort(),
    );
    assert.deepEqual(needsOf(["test/lab/long/ci.test.ts", "-g", "lock"]), long);
  });

  it("are installed for each test file that uses one", () => {
    const files = globSync(join(projectFolder, "test/**/*.test.ts")).filter((file) => file !== import.meta.filename);
    const uncovered = files.flatMap((file) =>
      [...readFileSync(file, "utf8").matchAll(/testTool\("(\w+)"\)/g)]
        .filter(
          ([, tool]) =>
            !needsOf([file]).includes(
              tool === "etcd" || tool === "helm" || tool === "rclone" || tool === "restic" ? tool : "conda",
            ),
        )
        .map(([, tool]) => `${file}: ${tool}`),
    );
    assert.deepEqual(uncovered, []);
  });

  it("are only those of npm start for the short tests", () => {
    const tools = join(home, ".orrery/tools");
    for (const name of ["talosctl/v1.13.9", "talosctl/v1.14.1-lab", "test/conda"]) {
      mkdirSync(join(tools, name), { recursive: true });
    }
    const folder = basicTools([exampleFolder], env);
    assert.equal(basicTools([exampleFolder], env), folder);
    const found = globSync("*/*", { cwd: folder }).filter((name) => existsSync(join(folder, name)));
    assert.deepEqual(found, ["talosctl/v1.14.1-lab"]);
  });

  it("are not installed by a command, a task or a test", async () => {
    const { status, stderr } = orrery("start");
    assert.equal(status, 1);
    assert.match(stderr, /^set-up: Pulumi CLI \S+ is not installed, and a test must not install it; .*\n$/);
    const [task] = planTalosctl(env, [exampleFolder]);
    await assert.rejects(task.run(assert.fail, AbortSignal.abort()), /talosctl v\S+ is not installed, and a test must/);
    const etcd = 'import("./tools/test-tools.ts").then(({ testTool }) => testTool("etcd"))';
    assert.match(node("--eval", etcd).stderr, /is not installed, and a test must not install it/);
    const query = 'import("./src/lab/kubernetes/crossplane/functions.ts").then(({ holds }) => holds("true", {}))';
    assert.match(
      node("--eval", query).stderr,
      /lacks its Go program; install Go 1.27 or newer, and run .* setup --lab/,
    );
    assert.deepEqual(readdirSync(home), []);
  });

  it("are not needed for the errors of a user who is not logged in", () => {
    assert.equal(orrery("up").status, 2);
    addStackFile();
    for (const line of ["status", "import luna"]) {
      const { status, stdout, stderr } = orrery(line);
      assert.equal(status, 1);
      assert.match(stdout + stderr, /not logged in to a backend of Pulumi.*\n(.*\n)? *next: +log in to a backend/);
    }
    assert.match(orrery("setup").stderr, /Pulumi CLI \S+ is not installed/);
    assert.equal(existsSync(join(home, ".pulumi")), false);
  });

  it("include talosctl only if the CLI accepts the login", () => {
    addStackFile();
    env.PULUMI_BACKEND_URL = "s3://state";
    const pulumi = (script: string) =>
      writeFileSync(
        join(home, "pulumi"),
        `#!/bin/sh\n[ "$1" = version ] && echo v${pinnedPulumi()} && exit\n${script}`,
        {
          mode: 0o755,
        },
      );
    pulumi("echo 'error: access denied' >&2; exit 1");
    assert.match(orrery("import luna").stderr, /^error: pulumi stack export failed: error: access denied\n$/);
    pulumi("echo kim");
    assert.match(orrery("import luna").stderr, /^set-up: talosctl v\S+ is not installed/);
  });
});
