import assert from "node:assert/strict";
import childProcess from "node:child_process";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { mock } from "node:test";
import { inspect } from "node:util";
import * as pulumi from "@pulumi/pulumi";
import topLevel from "../../../index.ts";
import { entryText } from "../../../src/cli/init/templates.ts";
import { DeployedStack } from "../../../src/operations/guards/deployed-stack.ts";
import { outputNames } from "../../../src/program/cluster/record.ts";
import {
  Cluster,
  Network,
  PlatformAddons,
  program,
  SiteMocks,
  TalosCluster,
  TalosImage,
} from "../../../src/program/public.ts";
import { exampleFolder, projectFolder } from "../../../src/setup/places.js";
import { run as runTool } from "../../../src/util/run-tool.ts";
import { waitUntil } from "../../../src/util/wait.ts";
import { resolved, runMocked } from "../../support/mocks.ts";
import { caseFolder } from "./plan/cases.ts";

const read = (file) => readFileSync(join(projectFolder, file), "utf8");

function nodesOf(plan, opts?) {
  const network = new Network(plan.name, { plan });
  const image = new TalosImage(plan.name, { plan });
  return new TalosCluster(plan.name, { plan, image, network }, opts);
}

const all = (plan) => new PlatformAddons(plan.name, { plan, cluster: nodesOf(plan) });

describe("a program that composes the four components, with mocks", () => {
  let folder: string;
  let mocks: SiteMocks;
  before(() => {
    folder = mkdtempSync(join(tmpdir(), "orrery-compose-"));
    cpSync(exampleFolder, folder, { recursive: true });
  });
  after(() => rmSync(folder, { recursive: true }));

  async function run(compose?, stack = "luna", shared = {}) {
    mocks = Object.assign(new SiteMocks(), { shared });
    await pulumi.runtime.setMocks(mocks, "orrery", stack);
    return program({ folder, compose });
  }

  it("gets the resources and options of `program`, also with mocks that only repeat their inputs", async () => {
    const resourcesOf = async (compose?) => {
      const { resources } = await runMocked(() => program({ folder, compose }), {}, "luna");
      return Object.fromEntries(resources.map((each) => [`${each.type} ${each.name}`, each]));
    };
    const composed = await resourcesOf(all);
    assert.ok("kubernetes:helm.sh/v3:Release luna-cilium" in composed);
    assert.deepEqual(composed, await resourcesOf());
  });

  it("is the repository's index.ts, which gets the resources and outputs of `program`", async () => {
    const resultOf = async (main) => {
      const { result, resources } = await runMocked(main, {}, "luna");
      return [Object.keys(result), Object.fromEntries(resources.map((each) => [`${each.type} ${each.name}`, each]))];
    };
    assert.deepEqual(await resultOf(topLevel), await resultOf(() => program({ folder: projectFolder })));
  });

  it("is what `init` writes, apart from the imports", () => {
    const body = (text) => text.replace(/^import .*\n/gm, "");
    assert.equal(body(entryText), body(read("index.ts")));
  });

  it("gives every node the settings that the add-ons need", async () => {
    await run(all);
    const texts = mocks.ofType("ConfigurationApply").map(({ inputs }) => inputs.machineConfigurationInputWo);
    assert.equal(texts.filter((text) => /rotate-server-certificates|serverTLSBootstrap/.test(text)).length, 6);
  });

  it("takes the versions from the stack reference, and adds its outputs to those of the cluster", async () => {
    const shared = structuredClone(await resolved(await run(assert.fail, "shared")));
    shared.releases.stable.kubernetes = "1.35.1";
    const compose = (plan) => {
      const cluster = nodesOf(plan);
      new PlatformAddons(plan.name, { plan, cluster });
      return { seen: [plan.versions.kubernetes, cluster.versions.kubernetes, cluster.nodes.length] };
    };
    const { seen, endpoint, kubeconfig } = await run(compose, "luna", shared);
    assert.deepEqual([seen, endpoint], [["1.35.1", "1.35.1", 6], "https://[fd00:102::10]:6443"]);
    assert.ok(await pulumi.isSecret(kubeconfig));
  });

  it("sends no request and writes no file, even with credentials and downstream clusters", async () => {
    const requests = [];
    const note = (_, channel) => requests.push(channel);
    const channels = ["http.client.request.created", "undici:request:create"];
    const saved = { ...process.env };
    const credentials = { PROXMOX_VE_ENDPOINT: "https://127.0.0.1:1", PROXMOX_VE_API_TOKEN: "a@pve!b=c" };
    Object.assign(process.env, credentials);
    for (const channel of channels) subscribe(channel, note);
    try {
      await run(all, "shared");
      await run(all, "sol");
    } finally {
      for (const channel of channels) unsubscribe(channel, note);
      for (const name of Object.keys(credentials)) delete process.env[name];
      Object.assign(process.env, saved);
    }
    assert.equal(mocks.ofType("DownstreamClusters").length, 1);
    assert.deepEqual(requests, []);
    assert.deepEqual(readdirSync(folder), readdirSync(exampleFolder));
  });

  it("starts no tool and returns, even with patches, and with backups in a downstream cluster", async () => {
    const site = mkdtempSync(join(tmpdir(), "orrery-compose-"));
    cpSync(caseFolder("unit-test-waits-for-downstream-cluster"), site, { recursive: true });
    const started = ["spawn", "spawnSync", "execFileSync"].map((name) => mock.method(childProcess, name));
    syncBuiltinESMExports();
    try {
      mocks = new SiteMocks();
      await pulumi.runtime.setMocks(mocks, "orrery", "x");
      await program({ folder: site });
    } finally {
      mock.restoreAll();
      syncBuiltinESMExports();
      rmSync(site, { recursive: true });
    }
    assert.deepEqual(
      started.flatMap(({ mock }) => mock.calls.map((call) => call.arguments[0])),
      [],
    );
    assert.ok(mocks.resources.some(({ name }) => name === "x-demo-keys"));
  });

  it("fails immediately in any other code that starts a tool or waits", async () => {
    const attempts = [];
    await run((plan) => {
      attempts.push(runTool("true", []).catch(String), waitUntil(async () => ["unmet"], 600).catch(String));
      all(plan);
    });
    assert.deepEqual(await Promise.all(attempts), [
      "ToolError: true is not started under mocks",
      "Error: mocks have no running system to wait for",
    ]);
  });

  it("lets the machines and the add-ons wait for its own resources", async () => {
    const compose = (plan) => {
      const [first, second] = ["first", "second"].map((name) => new pulumi.CustomResource("test:index:Own", name));
      new PlatformAddons(plan.name, { plan, cluster: nodesOf(plan, { dependsOn: first }) }, { dependsOn: [second] });
    };
    const { resources } = await runMocked(() => program({ folder, compose }), {}, "luna");
    const waiting = (own) => resources.filter(({ dependsOn }) => dependsOn.includes(own)).map(({ name }) => name);
    assert.ok(waiting("first").includes("lunacp01"));
    assert.ok(waiting("second").includes("luna-kubernetes"));
  });

  it("does not reveal the state, which has the credentials, if it returns components as outputs", async () => {
    const { cluster, platform } = await run((plan) => {
      const cluster = nodesOf(plan);
      return { cluster, platform: new PlatformAddons(plan.name, { plan, cluster }) };
    });
    // Like the SDK when it stores the outputs of a stack.
    const stored = new Set([cluster, platform]);
    for (const each of stored) {
      for (const [key, value] of Object.entries(each))
        if (!key.startsWith("__") && value instanceof Object && !pulumi.Output.isInstance(value)) stored.add(value);
    }
    assert.ok(stored.has(cluster.nodes));
    assert.ok(![...stored].some((each) => each instanceof DeployedStack));
  });

  it("sees only a summary in its plan, so it can print it", async () => {
    let seen = { shared: undefined };
    await run((plan) => {
      seen = plan;
      all(plan);
    });
    const summary = ["addons", "endpoint", "name", "nodes", "settings", "shared", "versions"];
    assert.deepEqual(Reflect.ownKeys(seen).sort(), summary);
    assert.deepEqual(Reflect.ownKeys(Object.getPrototypeOf(seen)), ["constructor"]);
    assert.doesNotMatch(inspect(seen, { showHidden: true, depth: 1 }), /wiring/i);
    assert.ok(Object.isFrozen(seen));
  });

  it("works inside Cluster, which has typed outputs", async () => {
    await pulumi.runtime.setMocks(new SiteMocks(), "orrery", "mars");
    const compose = (plan) => ({ first: all(plan).addons.map(({ name }) => name) });
    const mars = new Cluster("mars", { id: 110, release: "stable", network: { mode: "vlan" } }, { folder, compose });
    assert.ok((await mars.outputs).first.includes("cilium"));
    const values = await resolved([mars.endpoint, mars.nodes[0].name, mars.versions.release]);
    assert.deepEqual(values, ["https://[fd00:110::10]:6443", "marscp01", "stable"]);
  });

  for (const [message, compose] of Object.entries({
    "must create PlatformAddons from its plan before it returns": (plan) => nodesOf(plan),
    "must create TalosImage from its plan before TalosCluster": (plan) => new TalosCluster(plan.name, { plan }),
    "must pass its TalosImage to TalosCluster, as the argument image": (plan) => {
      const [image, network] = [new TalosImage(plan.name, { plan }), new Network(plan.name, { plan })];
      new TalosCluster(plan.name, { plan, image: image.image, network });
    },
    "must pass its Network to TalosCluster, as the argument network": (plan) => {
      const [image] = [new TalosImage(plan.name, { plan }), new Network(plan.name, { plan })];
      new TalosCluster(plan.name, { plan, image, network: image });
    },
    "must pass its TalosCluster to PlatformAddons, as the argument cluster": (plan) =>
      nodesOf(plan) && new PlatformAddons(plan.name, { plan }),
    "creates Network twice": (plan) => all(plan) && all(plan),
    'gives Network the name "net"; use plan.name': (plan) => new Network("net", { plan }),
    "passes the option retainOnDelete to TalosCluster": (plan) => nodesOf(plan, { retainOnDelete: true }),
    "must pass resources in dependsOn": (plan) => nodesOf(plan, { dependsOn: "dns" }),
    "firewall is not an argument": (plan) => new Network(plan.name, { plan, firewall: false }),
    "plan must be the unchanged argument": (plan) => all({ ...plan }),
    'TalosImage "luna": plan must be the unchanged argument': (plan) => new TalosImage(plan.name, { plan: null }),
    "must not be async": async (plan) => all(plan),
    "must return an object": (plan) => all(plan) && "done",
    "outputs that Orrery sets itself: nodes": (plan) => all(plan) && { nodes: 3 },
    "read only property 'protect'": (plan) => Object.assign(plan.settings, { protect: false }),
  })) {
    it(`creates no machine if it fails with: ${message}`, async () => {
      await assert.rejects(run(compose), (error) => error.message.includes(message));
      assert.deepEqual([...mocks.ofType("Secrets"), ...mocks.ofType("VmLegacy")], []);
    });
  }

  it("cannot replace any output that the manual lists", () => {
    const table = read("docs/reference/general.md").match(/^## Outputs\n.*?^The `shared` stack/ms)[0];
    const names = table.match(/^\| `[^|]+/gm).flatMap((cell) => cell.match(/\w+/g));
    assert.deepEqual([...names, "nodeChanges"].sort(), outputNames.toSorted());
  });

  for (const stack of ["sol", "luna"]) {
    it(`knows the name of each output that the core and the features give ${stack}`, async () => {
      const names = Object.keys(await run(all, stack));
      assert.ok(names.includes("routerConfiguration"), "a feature adds this output");
      const unknown = names.filter((name) => !outputNames.includes(name));
      assert.deepEqual(unknown, [], "add these outputs to src/program/cluster/record.ts");
    });
  }

  it("is in the manual as in the example", () => {
    for (const file of ["index.ts", "test/luna.test.ts"]) {
      assert.ok(read("docs/pulumi.md").includes(read(`examples/components/${file}`)), file);
    }
  });
});
