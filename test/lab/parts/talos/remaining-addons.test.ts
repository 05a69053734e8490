import assert from "node:assert/strict";
import { entryOf } from "../../../../src/addons/versions/upgrade-rules.ts";
import { timestamp } from "../../../../src/lab/world/clock.ts";
import { LiveCluster } from "../../../../src/operations/clients/live-cluster.ts";
import { findRemaining } from "../../../../src/operations/pending-settings/find-pending.ts";
import { describeRemaining } from "../../../../src/operations/pending-settings/finding.ts";
import { installByHand, unplannedAddon } from "../../support/other-tools.ts";
import { openRig, type Rig } from "./operations-rig.ts";

describe("steps that are left in a cluster", () => {
  let rig: Rig;
  beforeEach(async () => {
    rig = await openRig("v1.13.9", [11, 21]);
  });
  afterEach(() => rig.close());

  const remaining = async (options: object = {}) => {
    await rig.lab.world.clock.sleep(120_000);
    return (await findRemaining({ stack: "luna", cluster: rig.options.cluster, ...options })).map(describeRemaining);
  };
  /** Runs the command of kubectl in a text. */
  const follow = (text = "") => {
    const words = /`kubectl ([^`]*)`/.exec(text)?.[1]?.replaceAll("'", "").split(" ") ?? assert.fail(text);
    return new LiveCluster(rig.options.cluster).kubectl(...words);
  };

  describe("with Longhorn", () => {
    const addons = [{ name: "longhorn", namespace: "storage", checks: entryOf("longhorn").remaining }];
    const install = async (defaultSettings: object) => {
      const chart = { repository: "https://helm.cilium.io", name: "cilium", version: "1.18.4" };
      installByHand(rig.kubernetes(), { chart, values: {} }, { release: "cilium", namespace: "kube-system" });
      installByHand(rig.kubernetes(), unplannedAddon("longhorn", { defaultSettings }), {
        release: "longhorn",
        namespace: "storage",
      });
      // The lab's controllers run when a client sends a request.
      for (let round = 0; round < 3; round += 1) await remaining();
      assert.equal(rig.kubernetes().all("settings.longhorn.io").length, 4);
      return remaining({ addons });
    };
    const single = {
      nodeDrainPolicy: "allow-if-replica-is-stopped",
      kubernetesClusterAutoscalerEnabled: true,
      taintToleration: "a:NoSchedule",
    };

    it("include each setting that has left the values, until its command has run", async () => {
      assert.deepEqual(await install(single), []);
      const left = await install({});
      assert.equal(left.length, 3);
      for (const text of left) await follow(text);
      assert.deepEqual(await remaining({ addons }), []);
    });

    it("include a setting that differs from the values", async () => {
      await install(single);
      await follow(
        '`kubectl patch settings.longhorn.io node-drain-policy --namespace storage --type merge --patch {"value":"always-allow"}`',
      );
      const [text] = await remaining({ addons });
      assert.match(text, /it is always-allow, although the chart has allow-if-replica-is-stopped/);
      await follow(text);
      assert.deepEqual(await remaining({ addons }), []);
    });

    it("include none with the values of the next defaults", async () => {
      await install(single);
      const facts = { nodes: [], release: { defaults: "next" }, clusterApi: {} };
      await install(entryOf("longhorn").values(facts, { copies: 3, dataPath: "/var/lib/longhorn" }).defaultSettings);
      const values = rig
        .kubernetes()
        .all("settings.longhorn.io")
        .map(({ value }) => value);
      assert.deepEqual(values, ["/var/lib/longhorn", "false", "block-if-contains-last-replica", ""]);
    });

    it("include new tolerations while a volume is attached", async () => {
      await install({});
      const metadata = { name: "data", namespace: "default" };
      rig.kubernetes().apply({ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata, spec: {} });
      const user = rig.kubernetes().apply({ apiVersion: "apps/v1", kind: "Deployment", metadata, spec: {} });
      await remaining();
      assert.match(
        (await install({ taintToleration: "a:NoSchedule" })).join(),
        /only changes the tolerations .* no volume is attached/,
      );
      rig.kubernetes().deleteObject(user);
      await remaining();
      await follow((await remaining({ addons }))[0]);
      assert.deepEqual(await remaining({ addons }), []);
    });
  });

  it("include an add-on whose check fails, and still those of other checks", async () => {
    const checks = [
      () => Promise.reject(new Error("forbidden")),
      async () => [{ kind: "own", subject: "queue a", reason: "is old", next: () => "drop it" }],
    ];
    assert.deepEqual(await remaining({ addons: [{ name: "own", namespace: "own", checks }] }), [
      "cannot check whether all settings are in effect for the add-on own: forbidden; check the access with `kubectl get pods --namespace own`",
      "not in effect for queue a: is old; drop it",
    ]);
  });

  it("include the previous network plugin and its pods, until each is gone", async () => {
    const create = (kind: string, name: string, more: object = {}) =>
      rig.kubernetes().apply({
        apiVersion: kind === "Pod" ? "v1" : "apps/v1",
        kind,
        metadata: { name, namespace: "kube-system" },
        spec: {},
        ...more,
      });
    const startPod = (name: string, spec: object) => {
      const containerStatuses = [{ state: { running: { startedAt: timestamp(rig.lab.world.clock.nowMs) } } }];
      create("Pod", name, { spec, status: { containerStatuses } });
    };
    const allowed = { allowsPluginChange: true };
    create("DaemonSet", "kube-flannel");
    startPod("app", { nodeName: "node21" });
    startPod("agent", { nodeName: "node11", hostNetwork: true });
    assert.deepEqual(await remaining(allowed), []);
    create("DaemonSet", "cilium");
    const [plugin, pods] = await remaining();
    assert.match(
      pods,
      /^not in effect on node21: pods have started before cilium.* after you have removed .*reboot luna node21`$/,
    );
    await follow(plugin);
    assert.match((await remaining(allowed)).join("\n"), /^not in effect on node21: [^;]*; run .*reboot luna node21`$/);
    startPod("app", { nodeName: "node21" });
    assert.deepEqual(await remaining(allowed), []);
  });

  it("include the nodes whose pods have Cilium's previous datapath mode, until these are recreated", async () => {
    const namespace = "kube-system";
    rig
      .kubernetes()
      .apply({ apiVersion: "apps/v1", kind: "DaemonSet", metadata: { name: "cilium", namespace }, spec: {} });
    const left = (data: object, allowsPluginChange = true) => {
      rig
        .kubernetes()
        .apply({ apiVersion: "v1", kind: "ConfigMap", metadata: { name: "cilium-config", namespace }, data });
      return remaining({ allowsPluginChange });
    };
    rig.machineOf("node11").podLinks = { lxc1b14086930ee: "netkit", lxc_health: "veth" };
    rig.machineOf("node21").podLinks = { lxc5c22a53285f3: "netkit", lxc6210f1ddecee: "veth" };
    assert.deepEqual(await left({ "datapath-mode": "netkit" }), [
      "not in effect on node21: Cilium's datapath mode is netkit, but some pods still have veth devices; recreate them on one node at a time: docs/enable-add-ons.md#change-ciliums-datapath-mode",
    ]);
    assert.deepEqual(await left({ "datapath-mode": "netkit" }, false), []);
    assert.match(
      (await left({ "datapath-mode": "auto", "enable-bpf-tproxy": "true" })).join(),
      /^not in effect on node11, node21: .* is veth, but some pods still have netkit devices/,
    );
    rig.machineOf("node21").podLinks = { lxc7572665ce266: "netkit" };
    assert.deepEqual(await left({ "datapath-mode": "netkit-l2" }), []);
  });

  it("include a kube-proxy that was disabled, and a node without a range of a pod subnet", async () => {
    const metadata = { name: "kube-proxy", namespace: "kube-system", labels: { tier: "node" } };
    rig.kubernetes().apply({ apiVersion: "apps/v1", kind: "DaemonSet", metadata, spec: {} });
    const { api } = rig.lab.talos;
    const setProxy = async (disabled: boolean) => {
      const { machineConfiguration } = rig.optionsWith({ cluster: { proxy: { disabled } } });
      await rig.lab.world.clock.hold(api.apply(rig.machineOf("node11"), await machineConfiguration("node11")));
    };
    await setProxy(false);
    assert.deepEqual(await remaining(), []);
    await setProxy(true);
    await follow((await remaining())[0]);
    assert.deepEqual(await remaining(), []);

    const { machineConfiguration } = rig.optionsWith({
      cluster: { network: { podSubnets: ["10.244.0.0/16", "fd00:244::/56"] } },
    });
    await rig.lab.world.clock.hold(api.apply(rig.machineOf("node21"), await machineConfiguration("node21")));
    assert.match((await remaining()).join(), /^not in effect on node21: the node has no pod range from /);
  });
});
