import assert from "node:assert/strict";
import { execSync } from "node:child_process";
import { globSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { oneNodeSite } from "../support/common-sites.ts";
import { runInLab } from "../support/lab-command.ts";
import { pulumiCli } from "../support/pulumi-cli.ts";
import { addBucket } from "../support/recovery-site.ts";
import { silent } from "../support/site.ts";

describe("a damaged state", () => {
  const site = oneNodeSite();
  const backend = join(site.folder, ".orrery/lab/state");
  const stateOf = (stack) => join(backend, `.pulumi/stacks/orrery/${stack}.json`);
  const kept = () => globSync("damaged-*", { cwd: backend }).map((name) => readFileSync(join(backend, name), "utf8"));
  const label = (team) => site.edit("luna", (config) => Object.assign(config, { nodes: { labels: { team } } }));
  const follow = (text) => execSync(/`(mv .*?)`/.exec(text)?.[1] ?? assert.fail(text));
  let key: string;
  let mark: number;

  function damage(stack, text = "") {
    for (const ending of ["", ".bak"]) writeFileSync(stateOf(stack) + ending, text);
  }

  async function orrery(expected, line, ...words) {
    const { code, stdout, stderr } = await runInLab(site.folder, [...line.split(" "), ...words]);
    assert.equal(code, expected, stdout + stderr);
    return stdout + stderr;
  }

  before(async () => {
    key = await addBucket(site);
    await site.deploy("luna");
    mark = site.mark();
  });
  afterEach(() => {
    for (const kind of ["vm.create", "vm.delete", "etcd.bootstrap"])
      assert.deepEqual(site.recordsSince(mark, kind), []);
  });
  after(() => site.remove());

  it("is named by each command, with a step that works", async () => {
    damage("luna");
    for (const line of ["doctor", "status", "preview luna", "destroy luna", "import luna", "backup"]) {
      assert.match(await orrery(1, line), /the state of stack luna is damaged.*`mv .* && cp /s, line);
    }
    label("one");
    follow(await orrery(1, "up luna"));
    assert.match(await orrery(0, "up luna"), /luna: 1 updated/);
    assert.deepEqual(kept(), [""]);
  });

  it("is reported by the run in which it happens", async () => {
    label("two");
    const phase = (_, name) => name === "deploying" && damage("luna");
    const [{ failure, changes }] = (await site.run("up luna --only", { ...silent, phase })).stacks;
    assert.match(failure.state, /^the state of stack luna is damaged/);
    assert.deepEqual(changes, []);
    follow(failure.next);
  });

  it("can come with empty tags, an empty lock and an empty entry of the history", async () => {
    const files = [
      "stacks/orrery/luna.pulumi-tags",
      "locks/organization/orrery/luna/a.json",
      "history/orrery/luna/luna-9.history.json",
    ];
    for (const file of files) writeFileSync(join(backend, ".pulumi", file), "");
    assert.match(await orrery(0, "up luna --only"), /luna: 1 updated/);
    await orrery(0, "exec pulumi stack history -s luna");
  });

  it("is replaced by `recover`, which keeps it", async () => {
    for (const stack of ["shared", "luna"]) damage(stack, `{"${stack}`);
    assert.match(await orrery(0, "recover --dry-run --key", key), /state of luna: restore.*luna is damaged/s);
    assert.equal(readFileSync(stateOf("luna"), "utf8"), '{"luna');
    await orrery(0, "recover --state-only --yes --key", key);
    assert.deepEqual(kept().filter(Boolean).sort(), ['{"luna', '{"shared']);
    assert.match(await orrery(0, "preview luna"), /luna: no changes/);
  });

  it("has a copy with the keys of a rotation, which Pulumi's history lacks", async () => {
    const outdated = readFileSync(stateOf("luna"));
    await orrery(0, "rotate luna --talos --yes");
    const talosconfig = site.read(".orrery/lab/luna/talosconfig");
    writeFileSync(stateOf("luna"), outdated);
    await orrery(0, "kubeconfig luna");
    assert.equal(site.read(".orrery/lab/luna/talosconfig.previous"), talosconfig);
    damage("luna");
    follow(await orrery(1, "status luna"));
    await orrery(0, "status luna --strict");
    assert.equal(site.read(".orrery/lab/luna/talosconfig"), talosconfig);
  });

  it("gets the rotated keys from `recover`, although the recovery file is older", async () => {
    const file = join(site.folder, "old.tar.age");
    await orrery(0, "backup --to", file);
    await orrery(0, "rotate luna --talos --yes");
    damage("luna", "{rotated");
    assert.match(await orrery(1, "status luna"), /--key <key file>.*`--from <recovery file>`/);
    const output = await orrery(0, "recover --yes --key", key, "--from", file);
    assert.match(output, /state of luna: restore a copy.*restored the state of luna$/ms);
    assert.ok(kept().includes("{rotated"));
    await orrery(0, "status luna --strict");
  });

  it("keeps Pulumi's advice for resources in a wrong order", async () => {
    const state = JSON.parse(readFileSync(stateOf("luna"), "utf8"));
    state.checkpoint.latest.resources.push(state.checkpoint.latest.resources.shift());
    writeFileSync(stateOf("luna"), JSON.stringify(state));
    label("three");
    assert.match(
      await orrery(1, "up luna --only"),
      /comes after it.*next: .*exec --stack luna .* pulumi state repair/s,
    );
    await orrery(0, "exec --stack luna pulumi state repair --yes");
    assert.equal((await pulumiCli(site, ["up", "--yes", "--skip-preview", "-s", "luna"])).code, 0);
  });

  it("has a newer copy than the recovery file after plain Pulumi, which `recover` chooses", async () => {
    damage("luna");
    assert.match(await orrery(0, "recover --dry-run --state-only --key", key), /state of luna: restore a copy/);
  });

  it("does not stop `recover` if the recovery file lacks that stack", async () => {
    damage("mars");
    assert.match(
      await orrery(0, "recover --dry-run --state-only --key", key),
      /lacks this stack, so run `mv .*delete its VMs/,
    );
    for (const ending of ["", ".bak"]) rmSync(stateOf("mars") + ending);
  });

  it("is imported if there is no copy", async () => {
    for (const name of ["history", "backups"]) rmSync(join(backend, ".pulumi", name), { recursive: true, force: true });
    const output = await orrery(1, "up luna");
    assert.match(output, /without a recovery file, run `mv [^&]*` and `.* import luna /);
    follow(output);
    await orrery(0, "import luna");
    await orrery(0, "up luna");
  });
});
