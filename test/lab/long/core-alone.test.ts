import assert from "node:assert/strict";
import { cpSync, mkdtempSync, realpathSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";
import { projectFolder } from "../../../src/setup/places.js";
import { run } from "../../../src/util/run-tool.ts";
import { userShell } from "../../support/package.ts";
import { fewestMembers, rebootOrder } from "../support/judge.ts";
import { TestSite } from "../support/site.ts";

const sources = ["index.ts", "components", "src", "tools"];
/** The website has its own packages, and is not part of the type check. */
const omitted = ["src/features", "components/downstream-clusters", "tools/website"];

const older = { talos: "v1.13.9", kubernetes: "1.35.12" };
const newer = { talos: "v1.14.1", kubernetes: "1.36.8" };
const nodes = ["lunacp01", "lunacp02", "lunacp03", "lunawk01"];

describe("a copy of the repository without features", function () {
  this.timeout(600_000);
  // The copy is also the site, as in any clone. The launcher compares its real path with the working directory.
  const site = new TestSite(["shared", "luna"], "fleet", realpathSync(mkdtempSync(join(tmpdir(), "orrery-core-"))));
  const inCopy = (path: string) => join(site.folder, path);

  function start(...args: string[]) {
    // The repository's cache would keep the compiled code of each copy.
    const env = { ...userShell, NODE_COMPILE_CACHE: inCopy(".cache") };
    return run(process.execPath, args, { cwd: site.folder, env, timeoutSeconds: 540 });
  }

  async function node(...args: string[]): Promise<string> {
    const { code, stdout, stderr } = await start(...args);
    assert.equal(code, 0, stdout + stderr);
    return stdout;
  }

  /** Runs the copy's own command, and returns the result for each stack. */
  async function orrery(verb: string): Promise<string[]> {
    const { stacks } = JSON.parse(await node("tools/orrery.js", verb, "luna", "--lab", "--yes", "--json"));
    return stacks.map(({ stack, result }: { stack: string; result: string }) => `${stack} ${result}`);
  }

  const useRelease = (versions: typeof older) =>
    site.edit("shared", (config) => Object.assign((config.releases as { stable: object }).stable, versions));
  const subjects = (kind: string, mark = 0) => site.recordsSince(mark, kind).map(({ subject }) => subject);
  const vmIds = () => Object.keys(site.world().parts.proxmox?.vms ?? {});

  before(() => {
    const filter = (path: string) => !omitted.includes(relative(projectFolder, path));
    for (const name of [...sources, "package.json"]) {
      cpSync(join(projectFolder, name), inCopy(name), { recursive: true, filter });
    }
    symlinkSync(join(projectFolder, "node_modules"), inCopy("node_modules"));
    cpSync(join(projectFolder, "tsconfig.json"), inCopy("tsconfig.base.json"));
    const config = { extends: "./tsconfig.base.json", include: sources };
    writeFileSync(inCopy("tsconfig.json"), JSON.stringify(config));

    const list = /(?<=const featureNames\b[^=]*= )\[[^\]]+\]/;
    assert.match(site.read("src/features.ts"), list);
    writeFileSync(inCopy("src/features.ts"), site.read("src/features.ts").replace(list, "[]"));

    useRelease(older);
    site.edit("luna", (config) => Object.assign(config, { workers: { wk: { count: 1 } } }));
  });
  after(() => site.remove());

  it("compiles", () => node("node_modules/typescript7/bin/tsc", "--noEmit", "--incremental", "false"));

  it("refuses a delivery and a push that no feature would carry out", async () => {
    const pushed = await start("tools/orrery.js", "up", "luna", "--lab", "--yes", "--push");
    assert.notEqual(pushed.code, 0);
    assert.match(pushed.stderr, /--push requires the feature gitops/);

    const written = site.read("Pulumi.luna.yaml");
    site.edit("luna", (config) => Object.assign(config, { addons: { "cert-manager": { delivery: "argocd" } } }));
    const delivered = await start("tools/orrery.js", "validate", "luna");
    writeFileSync(inCopy("Pulumi.luna.yaml"), written);
    assert.notEqual(delivered.code, 0);
    assert.match(delivered.stdout + delivered.stderr, /uses the delivery argocd, which no feature/);
  });

  it("deploys luna with its add-ons", async () => {
    assert.deepEqual(await orrery("up"), ["shared changed", "luna changed"]);
    assert.deepEqual(vmIds(), ["102011", "102012", "102013", "102021"]);
    assert.deepEqual(subjects("node.install").sort(), nodes);
    assert.equal(subjects("etcd.bootstrap").length, 1);
    for (const addon of [/cilium/, /cert-manager/]) assert.match(subjects("helm.install").join(), addon);
  });

  it("upgrades Talos on one node at a time, and then Kubernetes", async () => {
    const mark = site.mark();
    useRelease(newer);
    assert.deepEqual(await orrery("up"), ["shared changed", "luna changed"]);
    const records = site.recordsSince(mark);
    const order = rebootOrder(records);
    assert.deepEqual(order.toSorted(), nodes, "each node reboots once");
    assert.equal(fewestMembers(records), 2);
    assert.deepEqual(
      records
        .filter(({ kind }) => /^(node|kubernetes)\.upgrade$/.test(kind))
        .map(({ subject, details }) => [subject, details?.from, details?.to]),
      [...order.map((name) => [name, older.talos, newer.talos]), ["luna", older.kubernetes, newer.kubernetes]],
    );
    assert.ok(subjects("etcd.snapshot", mark).length > 0, "the snapshot before an upgrade needs no feature");
  });

  it("destroys luna", async () => {
    assert.deepEqual(await orrery("destroy"), ["luna destroyed"]);
    assert.deepEqual(vmIds(), []);
  });
});
