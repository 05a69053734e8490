import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import { types } from "../../../src/model/resource-types.ts";
import { Cluster, Network, PlatformAddons, program, TalosCluster, TalosImage } from "../../../src/program/public.ts";
import { exampleFolder as folder } from "../../../src/setup/places.js";
import { runMocked } from "../../support/mocks.ts";

const own = (name, opts?) => new pulumi.CustomResource("test:index:Own", name, {}, opts);

function fourWith(plan, opts) {
  const image = new TalosImage(plan.name, { plan }, opts.image);
  const network = new Network(plan.name, { plan }, opts.network);
  const cluster = new TalosCluster(plan.name, { plan, image, network }, opts.cluster);
  return { cluster, platform: new PlatformAddons(plan.name, { plan, cluster }, opts.platform) };
}

/** Returns the resources and the warnings of a run. */
async function run(main, stack = "luna", isPreview = false) {
  const [warnings, { warn }] = [[], console];
  console.warn = (text) => warnings.push(text);
  try {
    const { resources } = await runMocked(main, {}, stack, {}, isPreview);
    const find = (type, name?) => resources.find((each) => each.type === type && (!name || each.name === name));
    return { resources, find, warnings };
  } finally {
    console.warn = warn;
  }
}

const composed = (optsOf) => run(() => program({ folder, compose: (plan) => void fourWith(plan, optsOf()) }));

describe("the resource options of the four components, with mocks", () => {
  it("apply a transform to the resources of its component only", async () => {
    const seen = { network: new Set(), cluster: new Set(), platform: new Set() };
    const noting = (set) => ({ transforms: [({ type }) => void set.add(type)] });
    await composed(() => Object.fromEntries(Object.entries(seen).map(([kind, set]) => [kind, noting(set)])));
    const kindsWith = (type) => Object.keys(seen).filter((kind) => seen[kind].has(type));
    assert.deepEqual([types.network, types.vm, types.helmRelease].map(kindsWith), [
      ["network"],
      ["cluster"],
      ["platform"],
    ]);
  });

  it("take Pulumi's form of a transform, and keep the options that guard a VM", async () => {
    const transform = ({ custom, type, props, opts }) =>
      custom && type === types.vm
        ? {
            props: { ...props, cpu: { ...props.cpu, limit: 2 } },
            opts: pulumi.mergeOptions(opts, { ignoreChanges: ["tags"] }),
          }
        : undefined;
    const before = (await composed(() => ({}))).find(types.vm, "lunacp01");
    const { find, warnings } = await composed(() => ({ cluster: { transforms: [transform] } }));
    assert.deepEqual(find(types.vm, "lunacp01"), {
      ...before,
      inputs: { ...before.inputs, cpu: { ...before.inputs.cpu, limit: 2 } },
      ignoreChanges: [...before.ignoreChanges, "tags"],
    });
    assert.deepEqual(warnings, []);
  });

  it("warn once of a transform that is async or sets another option", async () => {
    const transforms = [async () => undefined, ({ props }) => ({ props, opts: { retainOnDelete: true } })];
    const { resources, warnings } = await composed(() => ({ cluster: { transforms } }));
    assert.deepEqual(warnings, [
      "warning: [runtime] a function in `transforms` has no effect, because it is async and the guards need its result immediately; remove `async`",
      "warning: [runtime] a function in `transforms` cannot set the option retainOnDelete, because the options guard the cluster; only ignoreChanges has an effect",
    ]);
    assert.ok(!resources.some(({ retainOnDelete, type }) => retainOnDelete && type === types.vm));
  });

  it("protect the cluster's secrets and the user's children, but no node or add-on", async () => {
    const compose = (plan) => {
      const { platform } = fourWith(plan, { cluster: { protect: true }, platform: { protect: true } });
      own("child", { parent: platform });
      own("exempt", { parent: platform, protect: false });
      own("sibling");
    };
    const { resources } = await run(() => program({ folder, compose }));
    assert.deepEqual(resources.flatMap(({ name, protect }) => (protect ? name : [])).sort(), ["child", "luna-secrets"]);
  });

  it("take resources, promises and outputs in dependsOn", async () => {
    const { find } = await composed(() => ({
      image: { dependsOn: own("registry") },
      network: { dependsOn: Promise.resolve([own("switch")]) },
      cluster: { dependsOn: [pulumi.output(own("dns")), own("ntp")] },
      platform: { dependsOn: pulumi.output([Promise.resolve(own("vault"))]) },
    }));
    const names = ["dns", "ntp", "registry", "switch", "vault"];
    const waitsOf = (type) => find(type).dependsOn.filter((name) => names.includes(name));
    assert.deepEqual([types.talosImage, types.network, types.vm, types.kubernetesProvider].map(waitsOf), [
      ["registry"],
      ["switch"],
      ["dns", "ntp", "registry"],
      ["vault"],
    ]);
  });

  it("pass a provider on, and warn of those that they cannot use", async () => {
    const provider = (name) => new pulumi.ProviderResource(name, `own-${name}`);
    const { find, warnings } = await composed(() => ({
      cluster: { providers: { talos: provider("talos") }, provider: provider("proxmoxve") },
      platform: { providers: [provider("kubernetes")] },
    }));
    assert.deepEqual(
      [types.secrets, types.vm, types.helmRelease].map((type) => find(type).provider.startsWith("own-")),
      [true, false, false],
    );
    assert.deepEqual(
      warnings.map((text) => /does not use the provider for (\w+)/.exec(text)?.[1]),
      ["proxmoxve", "kubernetes"],
    );
  });

  for (const [problem, optsOf] of Object.entries({
    "passes the option retainOnDelete to TalosCluster, which is not supported, because the VM of a removed node would keep running; remove it":
      () => ({ cluster: { retainOnDelete: true } }),
    "passes the option deletedWith to PlatformAddons, which is not supported, because the add-ons are already deleted with the cluster; remove it":
      () => ({ platform: { deletedWith: own("a") } }),
    "passes the option parent to Network, which is not supported, because the four components must share one parent, which the component Cluster takes; remove it":
      () => ({ network: { parent: own("a") } }),
    'passes the option protected to TalosImage, which has no such option; did you mean "protect"?': () => ({
      image: { protected: true },
    }),
    "must pass true or false in protect of TalosCluster": () => ({ cluster: { protect: pulumi.output(true) } }),
    "must pass a list of functions in transforms of Network": () => ({ network: { transforms: () => undefined } }),
    "must pass resources in dependsOn of Network": () => ({ network: { dependsOn: ["dns"] } }),
  })) {
    it(`fail if compose ${problem.split(",")[0]}`, async () => {
      await assert.rejects(composed(optsOf), {
        message: `the function compose ${problem} (docs/pulumi.md#compose-the-four-components)`,
      });
    });
  }

  it("refuse an image that could wait for the network, which waits for the image", async () => {
    const compose = (plan) => new TalosImage(plan.name, { plan }, { dependsOn: new Network(plan.name, { plan }) });
    await assert.rejects(
      run(() => program({ folder, compose })),
      /must create TalosImage before Network/,
    );
  });
});

describe("literal settings for one of the four components", () => {
  const settings = { id: 102, release: "stable", controlPlanes: { count: 1 }, addresses: "10.0.0.0/24" };
  for (const Component of [TalosImage, Network, TalosCluster, PlatformAddons]) {
    it(`point from ${Component.name} to Cluster`, async () => {
      const message = `${Component.name} "luna": takes { plan } from the function compose, not settings; to write the settings in code, use new Cluster("<name>", { id, release, ... }); see docs/pulumi.md#use-a-cluster-in-your-own-program`;
      const { resources } = await run(() => {
        for (const args of [settings, {}, undefined, null, "stable"]) {
          assert.throws(
            () => new Component("luna", args),
            (error) => pulumi.RunError.isInstance(error) && error.message === message,
          );
        }
      });
      assert.deepEqual(resources, []);
    });
  }
});

describe("inputs in the arguments of Cluster, with mocks", () => {
  const args = { id: 110, release: "stable", network: { mode: "vlan" } };
  const mars = (more) => new Cluster("mars", { ...args, ...more }, { folder });
  const runMars = (main, isPreview?) => run(main, "mars", isPreview);

  it("are resolved at any depth, and their resources become dependencies", async () => {
    const { find } = await runMars(() => {
      const vlanId = own("vlan").id.apply(() => 20);
      const workers = Promise.resolve({ wk: { count: pulumi.output(1), cores: pulumi.output(undefined) } });
      return mars({ network: { mode: "vlan", vlanId }, workers, contacts: [pulumi.output("a@example.net")] }).outputs;
    });
    const { networkDevices, description } = find(types.vm, "marswk01").inputs;
    assert.deepEqual([networkDevices[0].vlanId, description.endsWith("a@example.net")], [20, true]);
    assert.equal(find(types.vm, "marswk02"), undefined);
    assert.deepEqual(find(types.cluster).dependsOn, ["vlan"]);
  });

  it("are refused with their paths if they are secret or unknown", async () => {
    const main = () => {
      const [vlanId, contacts] = [pulumi.output(pulumi.unknown), ["a@example.net", pulumi.secret("hidden")]];
      return mars({ network: { mode: "vlan", vlanId }, contacts, owner: own("a") }).outputs;
    };
    const { message } = await runMars(main, true).then(assert.fail, (error) => error);
    assert.deepEqual(message.match(/arguments of Cluster: .*?(?= \()/g), [
      "arguments of Cluster: network.vlanId: is not known yet",
      "arguments of Cluster: contacts[1]: is secret",
      "arguments of Cluster: owner: is a resource",
    ]);
    assert.doesNotMatch(message, /hidden/);
  });

  it("gives the user's objects the provider of the add-ons", async () => {
    const { find, resources } = await runMars(async () => {
      const cluster = mars({});
      assert.equal(cluster.provider, cluster.kubernetes);
      new pulumi.CustomResource("kubernetes:core/v1:Namespace", "shop", {}, { provider: cluster.provider });
      await cluster.outputs;
    });
    assert.equal(find("kubernetes:core/v1:Namespace", "shop").provider, "mars-kubernetes");
    assert.equal(resources.filter(({ type }) => type === types.kubernetesProvider).length, 1);
  });
});
