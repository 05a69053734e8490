import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { appendFileSync, existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { asSecret } from "../../../src/cli/state/secrets.ts";
import { types } from "../../../src/model/resource-types.ts";
import { projectFolder } from "../../../src/setup/places.js";
import { TestSite } from "../support/site.ts";
import { checkOutput } from "../support/unexpected-output.ts";

describe("a backend in a relative folder", () => {
  let site: TestSite;
  let project: string;
  let env: NodeJS.ProcessEnv;

  beforeEach(() => {
    site = new TestSite(["shared"]);
    // A URL gives some of these characters a meaning.
    project = join(site.folder, "site #1");
    mkdirSync(join(project, "state"), { recursive: true });
    for (const name of ["Pulumi.yaml", "Pulumi.shared.yaml"]) renameSync(join(site.folder, name), join(project, name));
    // With ORRERY_LAB, the lab's talosctl is enough.
    env = { ...process.env, PULUMI_HOME: join(site.folder, "home"), PULUMI_CONFIG_PASSPHRASE: "test", ORRERY_LAB: "" };
    delete env.PULUMI_BACKEND_URL;
  });
  afterEach(() => site.remove());

  /** Writes a state of `shared`, with a resource unless it is empty. */
  function writeState(folder: string, isEmpty = false): void {
    const stacks = join(project, folder, ".pulumi/stacks/orrery");
    mkdirSync(stacks, { recursive: true });
    writeFileSync(join(stacks, "../../meta.yaml"), "version: 1\n");
    const resource = {
      urn: "urn:pulumi:shared::orrery::pulumi:pulumi:Stack::orrery-shared",
      type: "pulumi:pulumi:Stack",
    };
    const latest = { manifest: { time: new Date(), magic: "", version: "" }, resources: isEmpty ? [] : [resource] };
    writeFileSync(join(stacks, "shared.json"), JSON.stringify({ version: 3, checkpoint: { stack: "shared", latest } }));
  }

  function status(): { code: number | null; stderr: string; state?: string } {
    const args = [join(projectFolder, "src/cli/main.ts"), "status", "--json", "--folder", project];
    const { status, stdout, stderr } = spawnSync(process.execPath, args, { env, encoding: "utf8" });
    checkOutput(stderr);
    return { code: status, stderr, state: JSON.parse(stdout || "{}").state };
  }

  it("is in the project after `pulumi login file://.`", () => {
    renameSync(project, join(site.folder, "site"));
    project = join(site.folder, "site");
    assert.equal(spawnSync("pulumi", ["login", "file://."], { cwd: project, env }).status, 0);
    assert.equal(status().state, project);
    assert.equal(existsSync(join(project, ".orrery/work/.pulumi")), false);
  });

  it("is the same for the commands for backups, which need no valid stack file", () => {
    renameSync(project, join(site.folder, "site"));
    project = join(site.folder, "site");
    env.PULUMI_BACKEND_URL = "file://state";
    const options = { cwd: project, env, encoding: "utf8" } as const;
    const pulumi = (args: string[], input = "") => execFileSync("pulumi", ["stack", ...args], { ...options, input });
    pulumi(["init", "luna"]);
    const state = JSON.parse(pulumi(["export"]));
    const release = { name: "stable", talos: "v1.13.9", kubernetes: "1.36.4" };
    const outputs = { endpoint: "", nodes: [], release, talosconfig: asSecret("access") };
    const urn = "urn:pulumi:luna::orrery::pulumi:pulumi:Stack::orrery-luna";
    const { encryptionsalt: salt } = parse(readFileSync(join(project, "Pulumi.luna.yaml"), "utf8"));
    state.deployment.secrets_providers = { type: "passphrase", state: { salt } };
    state.deployment.resources = [
      { urn, type: "pulumi:pulumi:Stack", outputs },
      {
        urn: `urn:pulumi:luna::orrery::${types.talosCluster}::luna`,
        type: types.talosCluster,
        parent: urn,
        outputs: { release },
      },
    ];
    pulumi(["import"], JSON.stringify(state));
    for (const stack of ["shared", "luna"]) appendFileSync(join(project, `Pulumi.${stack}.yaml`), "typo: [\n");

    const args = [
      join(projectFolder, "src/cli/main.ts"),
      "drill",
      "luna",
      "--from",
      "Pulumi.yaml",
      "--folder",
      project,
    ];
    const { stdout, stderr } = spawnSync(process.execPath, args, options);
    checkOutput(stderr);
    assert.equal(stdout, "luna: failed: the state of stack luna has no cluster secret\n", stderr);
    assert.equal(readFileSync(join(project, ".orrery/luna/talosconfig"), "utf8"), "access");
  });

  it("is in the project if the environment or the project file names it", () => {
    appendFileSync(join(project, "Pulumi.yaml"), "backend: { url: 'file://state?metadata=skip' }\n");
    assert.equal(status().state, join(project, "state"));
    env.PULUMI_BACKEND_URL = "file://..";
    assert.equal(status().state, site.folder);
  });

  it("stays where an earlier version has deployed stacks, with a warning", () => {
    env.PULUMI_BACKEND_URL = "file://.";
    writeState(".orrery/work");
    writeState(".", true);
    const { state, stderr } = status();
    assert.equal(state, join(project, ".orrery/work"));
    assert.match(
      stderr,
      /^warning: the state of shared is in .*\.orrery\/work\/\.pulumi, where plain pulumi does not find it/,
    );

    env.PULUMI_BACKEND_URL = "file://state";
    assert.match(status().stderr, /^warning: .*\.orrery\/work\/\.pulumi has another state of shared/);
  });

  it("is refused if both places have deployed stacks", () => {
    env.PULUMI_BACKEND_URL = "file://../state";
    writeState(".orrery/state");
    writeState("../state");
    const { code, stderr } = status();
    assert.equal(code, 1);
    assert.match(
      stderr,
      /^error: the backend has two states: .* Orrery shared in .*\.orrery\/state\/\.pulumi; do not delete.*\n$/,
    );
  });
});
