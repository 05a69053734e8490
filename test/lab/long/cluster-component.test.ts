import assert from "node:assert/strict";
import { readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Namespace } from "@pulumi/kubernetes/core/v1/namespace.js";
import { Provider } from "@pulumi/kubernetes/provider.js";
import { output } from "@pulumi/pulumi";
import { stringify } from "yaml";
import { foldersOf } from "../../../src/cli/project/folders.ts";
import { Cluster } from "../../../src/program/public.ts";
import { withPulumi } from "../support/automation.ts";
import { fewestMembers, rebootOrder } from "../support/judge.ts";
import { pulumiCli } from "../support/pulumi-cli.ts";
import { TestSite } from "../support/site.ts";

const root = join(import.meta.dirname, "../../..");
const example = readFileSync(join(root, "examples/own-program/index.ts"), "utf8");
const runnable = (text) =>
  text
    .replace('"orrery"', JSON.stringify(join(root, "src/program/public.ts")))
    .replace('"@pulumi/pulumi"', JSON.stringify(import.meta.resolve("@pulumi/pulumi")));

describe("Cluster in a user's own program", () => {
  const site = new TestSite(["shared"]);
  const folder = foldersOf(site.folder, true).work;
  const files = [{ path: "/var/etc/motd", op: "create", permissions: 0o644, content: "hello" }];
  const machine = { patches: [{ machine: { files } }] };
  const args = { id: 102, release: "stable", network: { mode: "vlan" }, workers: { wk: { count: 2 } }, machine };
  const vms = () => Object.keys(site.world().parts.proxmox?.vms ?? {}).length;
  const up = (program, more = {}) =>
    withPulumi(site, "luna", (stack, options) => stack.up({ ...options, program, ...more }));
  /** Returns no outputs, and awaits nothing. */
  const plain = (given) => async () => void new Cluster("luna", given, { folder });

  let versions = 0;
  async function upExample(text) {
    const file = join(folder, `example-${versions++}.mjs`);
    writeFileSync(file, runnable(text));
    return up((await import(file)).default);
  }

  before(async () => {
    // A stack has this file after `pulumi config set`.
    writeFileSync(join(site.folder, "Pulumi.luna.yaml"), "config:\n  shop:size: large\n");
    await site.deploy("shared");
    assert.deepEqual(await upExample(example), []);
    await site.pass(300);
  });
  after(() => site.remove());

  it("is the ten lines of the manual", () => {
    assert.equal(vms(), 5);
    assert.equal(example.trimEnd().split("\n").length, 10);
    assert.ok(readFileSync(join(root, "docs/pulumi.md"), "utf8").includes(example));
  });

  it("reboots one node at a time", async () => {
    const mark = site.mark();
    assert.deepEqual(
      await upExample(example.replace("workers }", `workers, machine: ${JSON.stringify(machine)} }`)),
      [],
    );
    const records = site.recordsSince(mark);
    assert.equal(rebootOrder(records).length, 5);
    assert.equal(fewestMembers(records), 2);
  });

  it("deletes nothing if the program does not wait for it, and gives its credentials to other resources", async () => {
    const mark = site.mark();
    const errors = await up(async () => {
      const luna = new Cluster("luna", args, { folder });
      const provider = new Provider("apps", {
        kubeconfig: luna.kubeconfig,
        // The lab only simulates the provider with these settings.
        enableConfigMapMutable: true,
        enablePatchForce: true,
        enableSecretMutable: true,
        upsertExistingObjects: true,
      });
      new Namespace("shop", { metadata: { name: "shop" } }, { provider, dependsOn: luna.ready });
    });
    assert.deepEqual(errors, []);
    assert.equal(vms(), 5);
    assert.deepEqual(site.recordsSince(mark, "node.reboot"), []);
    assert.match(JSON.stringify(site.world().parts.kubernetes), /"name":"shop"/);
  });

  it("refuses what the stack file refuses, and only reports that", async () => {
    const errors = await up(plain({ ...args, id: 103, purpse: "x" }));
    assert.match(
      errors[0] ?? "",
      /^1 problem in the configuration:\n {2}.*cluster-component.test.ts:\d+:\d+: arguments of Cluster: purpse: unknown key/,
    );
    assert.doesNotMatch(errors.join("\n"), /hook/);
    assert.match((await up(plain({ ...args, id: 103 }))).join(), /arguments of Cluster: id: cannot change/);
    assert.match((await up(plain({ ...args, id: output(103) }))).join(), /arguments of Cluster: id: cannot change/);
    assert.equal(vms(), 5);
  });

  it("fails with the Pulumi CLI too, if the program does not wait for it", async () => {
    const call = `new Cluster("luna", ${JSON.stringify({ ...args, id: 103 })}, { folder: import.meta.dirname });`;
    const entry = runnable(`import { Cluster } from "orrery";\n${call}`);
    const { code, diagnostics } = await pulumiCli(site, ["up", "-s", "luna", "--yes", "--skip-preview"], {
      entry,
      env: (lab) => lab,
    });
    assert.notEqual(code, 0);
    assert.match(diagnostics, /arguments of Cluster: id: cannot change/);
    assert.doesNotMatch(diagnostics, /hook|\n\s+at /);
    assert.equal(vms(), 5);
  });

  it("changes no node if the program has a second cluster", async () => {
    const mark = site.mark();
    const call = (name) =>
      `new Cluster("${name}", ${JSON.stringify({ ...args, machine: {} })}, { folder: import.meta.dirname });`;
    const entry = runnable(`import { Cluster } from "orrery";\n${call("luna")}${call("sol")}console.log("continued");`);
    const { code, output } = await pulumiCli(site, ["up", "-s", "luna", "--yes", "--skip-preview"], {
      entry,
      env: (lab) => lab,
    });
    assert.notEqual(code, 0);
    assert.match(output, /Cluster "sol": the stack "luna" already has a cluster/);
    assert.doesNotMatch(output, /continued|hook|\n\s+at /);
    const errors = await up(async () => {
      new Cluster("luna", { ...args, machine: {} }, { folder });
      new Cluster("sol", args, { folder });
    });
    assert.match(errors.join(), /already has a cluster/);
    assert.deepEqual(site.recordsSince(mark, "node.reboot"), []);
  });

  for (const calls of ["cluster(); return program(site);", "const all = program(site); cluster(); return all;"]) {
    it(`changes no node if the program also calls program: ${calls}`, async () => {
      const [mark, file] = [site.mark(), join(site.folder, "Pulumi.luna.yaml")];
      const before = readFileSync(file, "utf8");
      writeFileSync(file, stringify({ config: { "orrery:cluster": { ...args, machine: {} } } }));
      const entry = runnable(`import { Cluster, program } from "orrery";
        const site = { folder: import.meta.dirname };
        const cluster = () => new Cluster("luna", undefined, site);
        export default async () => { ${calls} };`);
      const { code, output } = await pulumiCli(site, ["up", "-s", "luna", "--yes", "--skip-preview"], {
        entry,
        env: (lab) => lab,
      }).finally(() => writeFileSync(file, before));
      assert.notEqual(code, 0);
      assert.match(output, /the stack "luna" already has a cluster/);
      assert.deepEqual([site.recordsSince(mark, "node.reboot"), vms()], [[], 5]);
    });
  }

  it("knows the deployed release without outputs of the stack", async () => {
    site.edit("shared", ({ releases }) => Object.assign(releases.stable, { kubernetes: "1.36.3" }));
    await site.succeed("up shared");
    const mark = site.mark();
    assert.deepEqual(await up(plain(args)), []);
    const kinds = site.recordsSince(mark).map(({ kind }) => kind);
    const steps = [...new Set(kinds.filter((kind) => /snapshot|^kubernetes\.upgrade/.test(kind)))];
    assert.deepEqual(steps, ["etcd.snapshot", "kubernetes.upgrade"]);
    const ipv4 = { mode: "vlan", primaryFamily: "ipv4" };
    assert.match((await up(plain({ ...args, network: ipv4 }))).join(), /network\.primaryFamily: cannot change/);
  });

  it("keeps the stack shared from being destroyed", async () => {
    await assert.rejects(site.succeed("destroy shared --yes"), /is used by clusters without a stack file/);
  });

  it("is shown by status, and skipped by the commands that run the program", async () => {
    writeFileSync(join(site.folder, "Pulumi.shop.yaml"), "config: {}\n");
    const { shared, luna, ...others } = await site.succeed("status");
    assert.deepEqual([luna?.summary?.kind, luna?.warnings.length, others], ["cluster", 1, {}]);
    // It was refused for another address family.
    assert.match(luna?.warnings[0] ?? "", /^the last `up` has failed; to continue, run .* up luna/);
    assert.equal(
      shared?.warnings.at(-1),
      "skipped stack shop, because Pulumi.shop.yaml has no orrery:cluster; restore it, or use pulumi for this stack if your program defines its cluster",
    );
    await assert.rejects(site.run("status shop"), /orrery:cluster is missing .*run pulumi up -s shop/);
    rmSync(join(site.folder, "Pulumi.shop.yaml"));
    await assert.rejects(site.run("up luna"), /if your program defines the cluster, see docs\/pulumi\.md/);
    assert.doesNotMatch((await site.succeed("status shared")).shared?.warnings.join() ?? "", /skipped/);
  });

  it("keeps the stack shared from being created again in another backend", async () => {
    const { state } = foldersOf(site.folder, true);
    renameSync(state, `${state}.right`);
    try {
      await assert.rejects(site.succeed("up shared"), /VMs of clusters exist \(lunacp01, .*lunawk02\).*wrong backend/);
    } finally {
      rmSync(state, { recursive: true });
      renameSync(`${state}.right`, state);
    }
  });

  it("has the same resources as the same cluster in a stack file", async () => {
    writeFileSync(join(site.folder, "Pulumi.luna.yaml"), stringify({ config: { "orrery:cluster": args } }));
    const { luna } = await site.succeed("up luna --only");
    // The text of its refusal names the stack file again.
    assert.deepEqual(
      luna?.changes.map(({ operation, urn }) => `${operation} ${urn.split("::").at(-1)}`),
      ["update whole-stack"],
    );
    assert.equal(luna?.summary?.kind, "cluster");
  });
});
