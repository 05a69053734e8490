import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { withToolAccess } from "../../../src/cli/access/exec-variables.ts";
import { projectFolder } from "../../../src/setup/places.js";
import { checkOutput } from "../support/unexpected-output.ts";

describe("exec in a site that has deployed nothing", function () {
  this.timeout(180_000);
  let home: string;
  let site: string;

  const orrery = (line: string, ...words: string[]): string => orreryWith({}, line, ...words);

  function orreryWith(variables: NodeJS.ProcessEnv, line: string, ...words: string[]): string {
    const { PATH, ORRERY_TOOLS, ORRERY_IN_TESTS, GOGC, GOMEMLIMIT } = process.env;
    const own = { HOME: home, KUBECONFIG: join(home, "kubeconfig"), TALOSCONFIG: join(home, ".talos/config") };
    const env = {
      PATH,
      ORRERY_TOOLS,
      ORRERY_IN_TESTS,
      GOGC,
      GOMEMLIMIT,
      ORRERY_LAB: "",
      PULUMI_HOME: join(home, ".pulumi"),
      ...own,
      ...variables,
    };
    const args = [join(projectFolder, "src/cli/main.ts"), "--folder", site, ...line.split(" "), ...words];
    const { status, stdout, stderr } = spawnSync(process.execPath, args, { env, encoding: "utf8" });
    checkOutput(stdout + stderr);
    return `${status} ${stdout}${stderr}`;
  }

  before(() => {
    home = mkdtempSync(join(tmpdir(), "orrery-home-"));
    site = join(home, "site");
    assert.match(orrery("init --backend local"), /^0 /);
  });
  after(() => rmSync(home, { recursive: true }));

  it("keeps the lab away from the site's backend", () => {
    assert.equal(orrery("exec --stack luna pulumi config set --secret orrery:key value"), "0 ");
    assert.equal(orrery("exec --lab pulumi stack ls --json"), "0 []\n");
  });

  it("creates a stack in the lab, and keeps what `config set` changes", () => {
    const read = () => readFileSync(join(site, "Pulumi.luna.yaml"), "utf8");
    const before = read();
    assert.match(orrery("exec --lab pulumi stack init luna"), /^0 /);
    assert.match(
      orrery("exec --lab pulumi config set --path orrery:cluster.owner shop"),
      /^0 note: changed Pulumi.luna/,
    );
    assert.equal(orrery("exec --lab pulumi config get --path orrery:cluster.owner"), "0 shop\n");
    assert.match(orrery("exec --lab pulumi config rm --path orrery:cluster.owner"), /^0 /);
    assert.match(orrery("exec --lab pulumi stack rename mars"), /^2 error: .* does not work in the lab, because/);
    assert.match(orrery("exec --lab pulumi stack rm luna --yes"), /^0 /);
    assert.equal(read(), before);
  });

  it("keeps the lab away from the user's credentials", () => {
    const lab = join(site, ".orrery/lab");
    assert.equal(
      orrery("exec --lab sh -c", "echo $KUBECONFIG $TALOSCONFIG"),
      `0 ${lab}/kubeconfig ${lab}/talosconfig\n`,
    );
  });

  it("installs the talosctl of a new Talos version before it runs pulumi", () => {
    const file = join(site, "Pulumi.shared.yaml");
    const before = readFileSync(file, "utf8");
    writeFileSync(file, before.replace(/talos: v[\d.]+/, "talos: v1.14.99"));
    // Set-up refuses to install anything in a test, and names the tool.
    const text = orreryWith({ ORRERY_LAB: undefined }, "exec pulumi version");
    writeFileSync(file, before);
    assert.match(text, /^1 .*talosctl v1\.14\.99/s);
  });

  it("reads the site's backend before pulumi refreshes", () => {
    assert.match(orrery("exec pulumi refresh -s luna --yes --skip-preview"), /^0 /);
  });

  it("names a stack file with another spelling", () => {
    writeFileSync(join(site, "Pulumi.mars.yml"), "");
    const text = orrery("exec --stack mars true");
    rmSync(join(site, "Pulumi.mars.yml"));
    assert.match(text, /^2 error: unknown stack "mars".*; rename Pulumi.mars.yml to Pulumi.mars.yaml\n/);
  });

  it("says that a cluster is not deployed, and names --lab if the lab has it", () => {
    const line = "exec --stack luna kubectl get nodes";
    assert.match(
      orrery(line),
      /^1 error: cluster "luna" is not deployed \(searched the backend file:.*, from Pulumi.yaml\); run .* up luna --folder \S+\n$/,
    );
    const stacks = join(site, ".orrery/lab/state/.pulumi/stacks/site");
    mkdirSync(stacks, { recursive: true });
    writeFileSync(join(stacks, "luna.json"), JSON.stringify({ checkpoint: { latest: { resources: [{}] } } }));
    const text = orrery(line);
    rmSync(join(stacks, "luna.json"));
    assert.equal(text, '1 error: cluster "luna" is only deployed in the lab; put --lab before the word kubectl\n');
  });

  it("does not let pulumi quote a password that YAML reads as an alias, and skips that file for other clusters", () => {
    const file = join(site, "Pulumi.mars.yaml");
    writeFileSync(file, "config: {}\n");
    orrery("exec --stack luna kubectl get nodes");
    writeFileSync(file, "config:\n  orrery:registryPassword: *Hunter2\n");
    const texts = [orrery("exec pulumi config -s mars"), orrery("exec --stack luna kubectl get nodes")];
    rmSync(file);
    assert.match(texts[0], /^2 error: .*Pulumi.mars.yaml:2:28: YAML reads a value that starts with \*/s);
    assert.doesNotMatch(texts[0], /Hunter2/);
    assert.match(texts[1], /^1 error: cluster "luna" is not deployed/);
  });

  it("gives talosctl a file without contexts, because it would otherwise use that of the user", async () => {
    const engine = { folders: { root: home }, open: async () => undefined } as never;
    await withToolAccess(engine, "luna", "talosctl", async ({ TALOSCONFIG = "" }) => {
      assert.equal(readFileSync(TALOSCONFIG, "utf8"), "contexts: {}\n");
      return 0;
    });
  });

  it("points to the steps for an outage if it cannot read the credentials from the backend", async () => {
    const engine = { open: () => Promise.reject(new Error("pulumi stack export failed: 503")) } as never;
    await assert.rejects(
      withToolAccess(engine, "luna", "kubectl", async () => 0),
      /failed: 503\n.* credentials for luna; .* docs\/state.md#the-backend-is-down$/,
    );
  });

  it("does not touch the files of a running command if the credentials are saved", () => {
    mkdirSync(join(site, ".orrery/luna"));
    const copy = join(site, ".orrery/work/Pulumi.luna.yaml");
    for (const name of ["kubeconfig", "talosconfig"]) writeFileSync(join(site, ".orrery/luna", name), name);
    mkdirSync(join(site, ".orrery/work"), { recursive: true });
    writeFileSync(copy, "config: {}\n");
    assert.equal(orrery("exec --stack luna sh -c", 'cat "$KUBECONFIG"'), "0 kubeconfig");
    assert.equal(readFileSync(copy, "utf8"), "config: {}\n");
  });

  it("is only suggested with --lab by a command in the lab", () => {
    const config = { "orrery:cluster": { id: 102, release: "stable" }, "orrery:routerKey": "in plain text" };
    writeFileSync(join(site, "Pulumi.luna.yaml"), JSON.stringify({ config }));
    assert.match(orrery("machine-config luna lunawk01"), / exec --stack luna --folder \S+ pulumi config set/);
    assert.match(orrery("start"), / exec --stack luna --lab --folder \S+ pulumi config set/);
  });
});
