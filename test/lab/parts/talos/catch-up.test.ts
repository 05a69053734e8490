import assert from "node:assert/strict";
import { aboutStack } from "../../../../src/config/hint-context.ts";
import { LiveCluster } from "../../../../src/operations/clients/live-cluster.ts";
import { CatchUp } from "../../../../src/operations/upgrade/catch-up.ts";
import { Upgrade } from "../../../../src/operations/upgrade/upgrade.ts";
import { installerOf, openRig, type Rig } from "./operations-rig.ts";

describe("the search for nodes that are behind their release", () => {
  let rig: Rig;
  before(async () => {
    rig = await openRig("v1.12.4", [11, 21]);
  });
  after(() => rig.close());

  let effects: string[];

  async function find(
    talos: string,
    more = {},
    marks = {},
    isInUpgrade = false,
  ): Promise<{ behind: string[]; calls: number; text: string }> {
    const seen = await new LiveCluster(rig.options.cluster).kubernetes.nodes();
    const nodes = new Map([
      ["node21", { talos, kubernetes: "1.31.4", installer: installerOf(talos), isDeployed: true }],
    ]);
    const systems = { nodes, isRefreshed: false, ...more };
    rig.calls.length = 0;
    effects = [];
    const behind = await new CatchUp({
      ...rig.options,
      systems,
      stack: "luna",
      upgrade: assert.fail,
      report: assert.fail,
      isCovered: () => isInUpgrade,
      log(text, meaning) {
        rig.logged.push(text);
        effects.push(...(meaning?.effects ?? []));
      },
    }).find(seen.map((node) => ({ ...node, ...marks })));
    return { behind: behind.map(({ name }) => name), calls: rig.calls.length, text: rig.logged.splice(0).join() };
  }

  it("makes no request while the kubelets report the release", async () => {
    assert.deepEqual(await find("v1.12.4"), { behind: [], calls: 0, text: "" });
  });

  for (const [reason, more, marks] of [
    ["with --refresh", { isRefreshed: true }, {}],
    ["after an interruption", {}, { isCatchingUp: true }],
    ["that was offline", {}, { beforeOffline: "schedulable" }],
  ] as const) {
    it(`announces the reboot of a node ${reason}`, async () => {
      assert.deepEqual([(await find("v1.12.5", more, marks)).behind, effects], [["node21"], ["drain", "reboot"]]);
    });
  }

  it("leaves a node to an upgrade that the preview has reported", async () => {
    assert.deepEqual(await find("v1.12.5", {}, {}, true), { behind: [], calls: 0, text: "" });
  });

  it("names the annotation for a cluster that only Pulumi can deploy", async () => {
    const { text } = await aboutStack({ name: "luna", hasArguments: true }, () => find("v1.12.5"));
    assert.match(text, /kubectl annotate node node21 orrery\/catching-up=true`, then .*pulumi up -s luna`$/);
  });

  const left: [string, string, object, RegExp][] = [
    ["was rolled back", "v1.12.5", {}, /`up` leaves it unchanged: .* up luna --refresh/],
    ["is ahead", "v1.12.3", {}, /runs Talos v1.12.4 instead of v1.12.3; `up` leaves it/],
    ["would skip a minor version", "v1.14.1", {}, /replace luna node21/],
    ["must wait for a maintenance", "v1.12.5", { obstacle: "pve01 is in maintenance" }, /pve01 is in maintenance/],
  ];
  for (const [reason, talos, more, message] of left) {
    it(`only reports a node that ${reason}`, async () => {
      const { behind, text } = await find(talos, more);
      assert.deepEqual([behind, effects], [[], []]);
      assert.match(text, message);
    });
  }

  it("does not act on the kubelet's report alone", async () => {
    rig.lab.world.faults.add({ provider: "talosctl", operation: "version", kind: "error", message: "no", times: 1 });
    const { behind, text } = await find("v1.12.5", { isRefreshed: true });
    assert.deepEqual([behind, effects], [[], ["unknown"]]);
    assert.match(text, /cannot check which system node21 runs/);
  });
});

describe("a control plane that was rolled back", () => {
  let rig: Rig;
  afterEach(() => rig.close());
  const talos = "v1.13.9";
  const configuration = () => rig.lab.talos.api.activeConfiguration(rig.machineOf("node11")) ?? "";

  /** Returns the nodes that have caught up. */
  async function up(kubernetes: string, afterUpgrade = () => {}, isRefreshed = true): Promise<string[]> {
    const { options } = rig.upgrade({ to: talos, kubernetes });
    const nodes = new Map([["node11", { talos, kubernetes, installer: installerOf(talos), isDeployed: true }]]);
    const isNew = (name: string) => name !== "node11";
    const catchUp = new CatchUp({
      ...options,
      systems: { nodes, isRefreshed },
      stack: "luna",
      upgrade: (_, { skipsKubernetes }) => new Upgrade({ ...options, isNew, skipsKubernetes }).run().then(afterUpgrade),
      report: () => {},
    });
    const seen = await new LiveCluster(options.cluster).kubernetes.nodes();
    const behind = await catchUp.find(seen);
    if (behind.length > 0) await catchUp.run(behind);
    return behind.map(({ name }) => name);
  }

  it("gets its Kubernetes version without the bootstrap manifests", async () => {
    rig = await openRig("v1.13.8", [11, 12, 13]);
    await up("1.31.5");
    assert.deepEqual(rig.events("node.upgrade", "kubernetes.upgrade"), ["node.upgrade node11"]);
    assert.match(configuration(), /kube-apiserver:v1.31.5/);
  });

  it("also gets the manifests if it is the only one, with a warning", async () => {
    rig = await openRig("v1.13.8", [11]);
    await up("1.31.5");
    assert.equal(rig.events("kubernetes.upgrade").length, 1);
    assert.match(rig.logged.join(), /applies the bootstrap manifests again/);
  });

  it("gets its configuration from the next run after an interruption", async () => {
    rig = await openRig("v1.13.8", [11]);
    await assert.rejects(
      up("1.31.4", () => assert.fail("interrupted")),
      /interrupted/,
    );
    assert.deepEqual([await up("1.31.4", undefined, false), await up("1.31.4")], [["node11"], []]);
    assert.ok(configuration().includes(installerOf(talos)));
    assert.equal(rig.events("node.upgrade").length, 1);
  });

  it("is only reported while its etcd is down", async () => {
    rig = await openRig("v1.13.8", [11, 12, 13]);
    await assert.rejects(rig.change("node11", { cluster: { etcd: { extraArgs: { "election-timout": "1" } } } }));
    assert.deepEqual(await up("1.31.4"), []);
    assert.match(rig.logged.join(), /its etcd is not healthy.*replace luna node11/);
  });
});
