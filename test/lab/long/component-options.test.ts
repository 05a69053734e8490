import assert from "node:assert/strict";
import { readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Command } from "@pulumi/command/local/command.js";
import { Namespace } from "@pulumi/kubernetes/core/v1/namespace.js";
import { output, StackReference, secret } from "@pulumi/pulumi";
import { parse } from "yaml";
import { finding } from "../../../src/model/findings.ts";
import { types } from "../../../src/model/resource-types.ts";
import { nameOf } from "../../../src/model/urn.ts";
import { commandRun } from "../../../src/program/command-run.ts";
import { Cluster, Network, PlatformAddons, program, TalosCluster, TalosImage } from "../../../src/program/public.ts";
import { projectFolder } from "../../../src/setup/places.js";
import { withPulumi } from "../support/automation.ts";
import { ProgramSite } from "../support/program-site.ts";

const settings = {
  id: 102,
  release: "stable",
  network: { mode: "vlan" },
  controlPlanes: { count: 1 },
  workers: { wk: { count: 2 } },
};

/** Runs an operation of the engine with a program whose result are the stack's outputs, and returns the errors. */
async function engine(site: ProgramSite, verb: string, main: () => unknown, more = {}): Promise<string> {
  const errors = await withPulumi(site, "luna", (stack, options) => {
    stack.workspace.program = async () => main();
    return stack[verb]({ ...options, ...more, ...(verb === "destroy" && { runProgram: true }) });
  });
  return errors.join("\n");
}

describe("the resource options of the four components", () => {
  const site = new ProgramSite();
  const configure = (more = {}) => site.setConfig({ "orrery:cluster": { ...settings, ...more } });
  const find = (type: string) => site.resources().find((each) => each.type === type) ?? assert.fail(type);
  const composed =
    (optsOf = () => ({})) =>
    () =>
      program({
        folder: site.work,
        compose: (plan) => {
          const opts = optsOf();
          const image = new TalosImage(plan.name, { plan }, opts.image);
          const network = new Network(plan.name, { plan }, opts.network);
          const cluster = new TalosCluster(plan.name, { plan, image, network }, opts.cluster);
          new PlatformAddons(plan.name, { plan, cluster }, opts.platform);
        },
      });

  before(async () => {
    configure();
    await site.deploy("shared");
  });
  after(() => site.remove());

  it("create nothing before a resource in dependsOn exists", async () => {
    const failing = (name) => new Command(name, { create: "exit 1", addPreviousOutputInEnv: false });
    const up = (optsOf) => engine(site, "up", composed(optsOf), { continueOnError: true });
    assert.match(await up(() => ({ image: { dependsOn: Promise.resolve([failing("registry")]) } })), /exit 1/);
    assert.equal(site.vmCount(), 0);
    assert.match(await up(() => ({ platform: { dependsOn: output(failing("vault")) } })), /exit 1/);
    assert.equal(site.vmCount(), 3);
    assert.ok(!site.resources().some(({ type }) => type === types.helmRelease));
    assert.equal(await engine(site, "up", () => program({ folder: site.work })), "");
  });

  it("are absent in the repository's index.ts, which changes nothing and lets `up` skip the stack", async () => {
    const entry = readFileSync(join(projectFolder, "index.ts"), "utf8").replaceAll('"./', `"${projectFolder}/`);
    // Node.js loads the file once, so the next test changes this object.
    const edited = entry.replace("image, network }", "$&, opts").replace(/new PlatformAddons\(.*\)/, "own.add($&)");
    const withOptions = `export const opts = {};\nexport const own = { add: (platform) => platform };\n${edited}`;
    writeFileSync(join(site.folder, "index.ts"), withOptions);
    symlinkSync(join(projectFolder, "package.json"), join(site.folder, "package.json"));
    const up = async () => (await site.run("up luna --only", undefined, { skipUpToDate: true })).stacks[0];
    const [first, second] = [await up(), await up()];
    assert.deepEqual([first.result, first.changes], ["unchanged", []]);
    assert.deepEqual([first.upToDate, second.upToDate], [undefined, true]);
  });

  it("are stored by `orrery up` if only protect has changed", async () => {
    const { opts } = await import(join(site.folder, "index.ts"));
    const up = async (protect: boolean) => {
      opts.protect = protect;
      await site.succeed("up luna --only");
      return find(types.deletionGuard).outputs.protectedByComponent;
    };
    assert.deepEqual([await up(true), await up(false)], [true, undefined]);
  });

  it("are stored by `orrery up` if only retainOnDelete of the user's resource has changed", async () => {
    const { own } = await import(join(site.folder, "index.ts"));
    const { add } = own;
    for (const retainOnDelete of [false, true]) {
      own.add = (platform) => {
        new Namespace("kept", { metadata: { name: "kept" } }, { provider: platform.kubernetes, retainOnDelete });
        return platform;
      };
      await site.succeed("up luna --only");
    }
    own.add = add;
    await site.succeed("up luna --only");
    assert.ok(!site.resources().some(({ urn }) => nameOf(urn) === "kept"));
    const [{ objects }] = Object.values(site.world().parts.kubernetes.clusters);
    assert.ok(Object.values(objects).some(({ metadata }) => metadata.name === "kept" && !metadata.deletionTimestamp));
  });

  it("show in a preview what a transform changes in a VM", async () => {
    const { opts } = await import(join(site.folder, "index.ts"));
    opts.transforms = [({ type }) => (type === types.vm ? { props: { keyboardLayout: "de" } } : undefined)];
    const { luna } = await site.succeed("preview luna --only").finally(() => delete opts.transforms);
    assert.deepEqual(
      luna.changes.filter(({ urn }) => urn.includes(types.vm)).map(({ values }) => values),
      Array(3).fill(['keyboardLayout: "en-us" -> "de"']),
    );
  });

  it("drain a node before a transform restarts its VM", async () => {
    const keyboard = ({ type, name }) =>
      type === types.vm && name === "lunawk01" ? { props: { keyboardLayout: "de" } } : undefined;
    const mark = site.mark();
    assert.equal(
      await engine(
        site,
        "up",
        composed(() => ({ platform: { transforms: [keyboard] } })),
      ),
      "",
    );
    assert.deepEqual(site.recordsSince(mark, "node.drain"), []);
    assert.equal(
      await engine(
        site,
        "up",
        composed(() => ({ cluster: { transforms: [keyboard] } })),
      ),
      "",
    );
    const kinds = site.recordsSince(mark).map(({ kind }) => kind);
    assert.deepEqual(
      kinds.filter((kind) => /^(node\.drain|vm\.config)$/.test(kind)),
      ["node.drain", "vm.config"],
    );
    assert.equal(await engine(site, "up", composed()), "");
  });

  it("do not let a transform replace a VM", async () => {
    const otherId = ({ type, name }) =>
      type === types.vm && name === "lunacp01" ? { props: { vmId: 999 } } : undefined;
    const errors = await engine(
      site,
      "up",
      composed(() => ({ cluster: { transforms: [otherId] } })),
    );
    assert.match(errors, /lunacp01 cannot be replaced in place/);
    assert.equal(site.vmCount(), 3);
  });

  it("refuse a chart that the cluster objects to, unless compose adds a resource that could help", async () => {
    // The lab has no API server that could object.
    const objections = [{ refusal: finding.refusal("the cluster lacks the kind"), doubt: "doubt", reads: "kinds" }];
    const changes = { addon: "cilium", namespace: "kube-system", version: "1", objects: [], images: [], restarts: [] };
    const check = { findings: [], isComplete: true, objections, changes: { ...changes, hooks: [], unchecked: [] } };
    const chartChecks = { checked: async () => check, clear() {} };
    const options = { folder: site.work, mode: { kind: "up" }, caller: { chartChecks } };
    const up = (main) =>
      engine(site, "up", () => commandRun.run({ project: site.work, options, isStarted: false }, main));
    configure({ addons: { cilium: { values: { debug: { enabled: true } } } } });
    const isUpdated = () =>
      site.resources().some(({ inputs }) => JSON.stringify(inputs?.values ?? "").includes("debug"));
    assert.match(await up(composed()), /the cluster lacks the kind/);
    assert.equal(isUpdated(), false);
    assert.equal(await up(composed(() => void new Command("kinds", { addPreviousOutputInEnv: false }) ?? {})), "");
    assert.equal(isUpdated(), true);
  });

  it("refuse a destroy as soon as one component has protect, and delete nothing", async () => {
    const urns = () =>
      site
        .resources()
        .map(({ urn }) => urn)
        .sort();
    assert.equal(await engine(site, "up", composed()), "");
    const before = urns();
    for (const [kind, name] of [
      ["network", "Network"],
      ["platform", "PlatformAddons"],
    ]) {
      const errors = await engine(
        site,
        "destroy",
        composed(() => ({ [kind]: { protect: true } })),
      );
      assert.ok(
        errors.includes(
          `luna is protected and was not destroyed; to destroy it, set \`protect: false\` in the options of ${name} first`,
        ),
        errors,
      );
      assert.deepEqual([site.vmCount(), urns()], [3, before]);
    }
  });

  it("remove a node of a protected cluster, which can be destroyed once protect is gone", async () => {
    const guarded = composed(() => ({ cluster: { protect: true } }));
    configure({ workers: { wk: { count: 1 } } });
    assert.equal(await engine(site, "up", guarded), "");
    assert.deepEqual([site.vmCount(), find(types.secrets).protect, find(types.deletionGuard).protect], [2, true, true]);
    const count = site.resources().length;
    assert.match(await engine(site, "destroy", guarded), /protected/);
    await engine(site, "destroy", guarded, { excludeProtected: true });
    assert.deepEqual([site.vmCount(), site.resources().length], [2, count]);
    assert.equal(await engine(site, "destroy", composed()), "");
    assert.deepEqual([site.vmCount(), site.resources()], [0, []]);
  });
});

describe("protect on the last component, after a first `up` that has failed", () => {
  const site = new ProgramSite();
  const main = (protect: boolean) => () =>
    program({
      folder: site.work,
      compose: (plan) => {
        const image = new TalosImage(plan.name, { plan });
        const network = new Network(plan.name, { plan });
        const cluster = new TalosCluster(plan.name, { plan, image, network });
        const platform = new PlatformAddons(plan.name, { plan, cluster }, { protect });
        new Command("seed", { create: "exit 1", addPreviousOutputInEnv: false }, { dependsOn: platform });
      },
    });

  after(() => site.remove());

  it("keeps the machines, although the state has no deletion guard yet", async () => {
    site.setConfig({ "orrery:cluster": { ...settings, workers: {} } });
    await site.deploy("shared");
    assert.match(await engine(site, "up", main(true)), /exit 1/);
    assert.ok(!site.resources().some(({ type }) => type === types.deletionGuard));
    assert.match(await engine(site, "destroy", main(true)), /is protected/);
    assert.equal(site.vmCount(), 1);
    assert.equal(await engine(site, "destroy", main(false)), "");
    assert.equal(site.vmCount(), 0);
  });
});

describe("a Cluster with inputs", () => {
  const site = new ProgramSite();
  const luna = (more) => new Cluster("luna", { ...settings, workers: {}, ...more }, { folder: site.work });
  const vlan = () => new Command("vlan", { create: "echo 20", addPreviousOutputInEnv: false }).stdout.apply(Number);
  const main = () => {
    const release = new StackReference("shared").getOutput("releases").apply((all) => Object.keys(all)[0]);
    const cluster = luna({ release, network: { mode: "vlan", vlanId: vlan() } });
    new Namespace("shop", { metadata: { name: "shop" } }, { provider: cluster.kubernetes, deletedWith: cluster });
    return { cluster, provider: cluster.kubernetes, kubeconfig: cluster.kubeconfig };
  };

  before(() => site.deploy("shared"));
  after(() => site.remove());

  it("names a value that is unknown in the preview, and one that is secret", async () => {
    assert.match(await engine(site, "preview", main), /arguments of Cluster: network\.vlanId: is not known yet/);
    assert.match(await engine(site, "up", () => void luna({ id: secret(102) })), /arguments of Cluster: id: is secret/);
    assert.equal(site.vmCount(), 0);
  });

  it("is deployed once they are known, with the user's objects, and reveals no credential", async () => {
    assert.equal(await engine(site, "up", main), "");
    assert.match(JSON.stringify(site.world().parts.proxmox.vms), /"vlanId":20\b/);
    const shop = site.resources().find(({ urn }) => nameOf(urn) === "shop");
    assert.match(shop.provider, /::luna-kubernetes::/);
    await withPulumi(site, "luna", async (stack) => {
      const { user } = parse((await stack.outputs()).kubeconfig.value).users[0];
      const { deployment } = await stack.exportStack();
      const inClear = JSON.stringify(deployment, (key, value) => (key === "plaintext" ? undefined : value));
      assert.ok(!inClear.includes(user["client-key-data"]));
    });
    assert.equal(await engine(site, "preview", main, { expectNoChanges: true }), "");
    assert.equal(await engine(site, "destroy", main), "");
    assert.deepEqual([site.vmCount(), site.resources()], [0, []]);
  });
});
