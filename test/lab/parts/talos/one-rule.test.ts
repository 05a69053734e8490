import assert from "node:assert/strict";
import { timestamp } from "../../../../src/lab/world/clock.ts";
import { LiveCluster, type Tools } from "../../../../src/operations/clients/live-cluster.ts";
import { NodeChanges } from "../../../../src/operations/gate/node-changes.ts";
import { NodeMetadata } from "../../../../src/operations/nodes/node-metadata.ts";
import { findRemaining } from "../../../../src/operations/pending-settings/find-pending.ts";
import { describeRemaining } from "../../../../src/operations/pending-settings/finding.ts";
import { nodeMetadataPatch } from "../../../../src/talos/config/kubelet.ts";
import { addNode, address, configuration } from "./helpers.ts";
import { installerOf, openRig, type Rig } from "./operations-rig.ts";

/** Older versions reject some of these settings, such as sizes in percent. */
const talos = "v1.14.1";

/** The settings of a worker, with its disks in GiB. */
interface File {
  labels?: Record<string, string>;
  taints?: { key: string; value?: string; effect: "NoSchedule" | "NoExecute" }[];
  machine?: object;
  documents?: object[];
  disks?: number[];
}

const taint = (value: string, effect: "NoSchedule" | "NoExecute" = "NoSchedule") => ({
  key: "dedicated",
  value,
  effect,
});
const role = (name: string) => ({ [`node-role.kubernetes.io/${name}`]: "" });
const ephemeral = (provisioning: object) => ({
  apiVersion: "v1alpha1",
  kind: "VolumeConfig",
  name: "EPHEMERAL",
  provisioning,
});
const volume = (more: object, match = "!system_disk") => ({
  ...{ apiVersion: "v1alpha1", kind: "UserVolumeConfig", name: "data" },
  provisioning: { diskSelector: { match }, minSize: "1GiB", ...more },
});

describe("a worker that was edited", () => {
  let rig: Rig;
  const worker = { name: "node21", role: "worker", address: address(21) } as const;
  const cluster = () => ({ ...rig.options.cluster, nodes: [...rig.options.cluster.nodes, worker] });
  const withTools = <T>(work: (tools: Tools) => Promise<T>) => new LiveCluster(cluster()).connect().then(work);
  const kubectl = (...args: string[]) => new LiveCluster(cluster()).kubectl(...args);
  const remaining = async () => (await findRemaining({ stack: "luna", cluster: cluster() })).map(describeRemaining);
  const disksOf = ({ disks = [40] }: File) =>
    disks.map((sizeGiB, index) => ({
      name: `sd${"abc"[index]}`,
      sizeGiB,
      ...(index > 0 && { busPath: `/${index}`, isData: true }),
    }));

  beforeEach(async () => {
    rig = await openRig(talos, [11]);
  });
  afterEach(() => rig.close());

  function patchOf(file: File): string {
    const { machine } = nodeMetadataPatch({ role: "worker", settings: file }, file.labels ?? {}, {});
    const main = { machine: { ...machine, ...file.machine, install: { image: installerOf(talos) } } };
    return [main, ...(file.documents ?? [])].map((each) => JSON.stringify(each)).join("\n---\n");
  }

  function metadataOf(
    file: File,
    { name = worker.name, isRefreshed = false }: { name?: string; isRefreshed?: boolean } = {},
  ) {
    const node = { ...worker, name, address: address(Number(name.slice(4))) };
    return new NodeMetadata({
      ...{ ...rig.options, isRefreshed },
      cluster: { ...rig.options.cluster, nodes: [...rig.options.cluster.nodes, node] },
      planned: [{ ...node, settings: file }],
    });
  }
  const seen = () => new LiveCluster(cluster()).kubernetes.nodes();

  async function create(file: File, suffix = 21): Promise<void> {
    const hardware = { disks: disksOf(file), bootImage: { talosVersion: talos, schematic: "0", platform: "nocloud" } };
    await addNode(rig.lab, suffix, "worker", { patch: patchOf(file), hardware });
    await rig.lab.world.clock.sleep(120_000);
    await metadataOf(file, { name: `node${suffix}` }).finish(await seen());
  }

  async function configurationOf(file: File): Promise<string> {
    return configuration(rig.lab, 21, "worker", patchOf(file));
  }

  /** Does what `up` does. @param until the step after which the run is interrupted */
  async function edit(file: File, until?: "gate" | "configuration"): Promise<void> {
    const [text, machine, metadata] = [await configurationOf(file), rig.machineOf(worker.name), metadataOf(file)];
    rig.lab.talos.power.changeDisks?.({ ...machine.hardware, disks: disksOf(file) });
    const options = { ...rig.options, cluster: cluster(), machineConfiguration: async () => text };
    const changes = new NodeChanges({ ...options, prepare: (...change) => metadata.prepare(...change) });
    await changes.before(worker.name);
    if (until === "gate") return;
    await rig.lab.world.clock.hold(rig.lab.talos.api.apply(machine, text));
    await changes.after(worker.name);
    if (!until) await metadata.finish(await seen());
  }

  /** Returns what the lab has made of a node. */
  async function stateOf(name: string) {
    await seen();
    const { metadata, spec } = rig.kubernetes().get("v1", "Node", name) ?? assert.fail(name);
    const { "kubernetes.io/hostname": _, ...labels } = metadata.labels ?? {};
    const partitions = Object.entries(rig.machineOf(name).partitions ?? {}).filter(([, all]) => all.length > 0);
    return { labels, taints: spec.taints, partitions };
  }

  async function reboot(): Promise<void> {
    rig.lab.talos.api.machines.reboot(rig.machineOf(worker.name), "test");
    await rig.lab.world.clock.sleep(120_000);
  }

  const flags = (value: string) => ({
    kubelet: { extraArgs: { "node-labels": `a=${value}`, "register-with-taints": `b=${value}:NoSchedule` } },
  });
  const data = (sizes: number[], ...given: Parameters<typeof volume>): File => ({
    disks: [40, ...sizes],
    documents: [volume(...given)],
  });
  const equal: [string, File, File][] = [
    ["a new taint", {}, { taints: [taint("ai")] }],
    ["another value and effect of a taint", { taints: [taint("ai")] }, { taints: [taint("db", "NoExecute")] }],
    ["a removed taint", { taints: [taint("ai")] }, {}],
    [
      "labels of both kinds",
      { labels: { a: "1", c: "1", ...role("a") } },
      { labels: { a: "2", b: "1", ...role("b") } },
    ],
    ["a removed restricted label", { labels: role("a") }, {}],
    ["flags of the kubelet", { machine: flags("1") }, { machine: flags("2") }],
    [
      "a higher limit",
      { documents: [ephemeral({ maxSize: "20GiB" })] },
      { documents: [ephemeral({ maxSize: "30GiB" })] },
    ],
    [
      "a larger disk behind a limit",
      { documents: [ephemeral({ maxSize: "20GiB" })] },
      { documents: [ephemeral({ maxSize: "20GiB" })], disks: [80] },
    ],
    ["no change of a negative limit", data([50], { maxSize: "-10GiB" }), data([50], { maxSize: "-10GiB" })],
    ["a new volume", {}, { disks: [40, 9], documents: [volume({})] }],
    [
      "another selector of the same disk",
      { disks: [40, 9], documents: [volume({})] },
      { disks: [40, 9], documents: [volume({}, "disk.size < 10u * GiB")] },
    ],
  ];
  for (const [name, from, to] of equal) {
    it(`equals a new one after ${name}`, async () => {
      await create(from);
      await edit(to);
      await create(to, 22);
      assert.deepEqual(await stateOf("node21"), await stateOf("node22"));
      assert.deepEqual(await remaining(), []);
    });
  }

  const named: [string, File, File, RegExp, "grows"?][] = [
    [
      "a larger system disk",
      {},
      { disks: [100] },
      /EPHEMERAL has 40 GiB instead of 100 GiB; .*reboot luna node21`$/,
      "grows",
    ],
    [
      "a larger data disk",
      data([9], { grow: true }),
      data([20], { grow: true }),
      /data has 9 GiB instead of 20 GiB; .*reboot/,
      "grows",
    ],
    [
      "a larger disk of a fixed volume",
      data([9], {}),
      data([20], {}),
      /data has 9 GiB instead of 20 GiB; raise its `minSizeGiB`/,
    ],
    [
      "a lower limit",
      data([50], { maxSize: "30GiB" }),
      data([50], { maxSize: "20GiB" }),
      /more than its limit of 20 GiB.*volumes.md/,
    ],
    [
      "a first limit of EPHEMERAL",
      {},
      { documents: [ephemeral({ maxSize: "20GiB" })] },
      /more than its limit.*replace luna <node>/,
    ],
    [
      "a lower share of EPHEMERAL",
      { documents: [ephemeral({ maxSize: "80%" })] },
      { documents: [ephemeral({ maxSize: "50%" })] },
      /EPHEMERAL has 32 GiB instead of 20 GiB; .* set it in GiB, or remove it$/,
    ],
    [
      "a larger disk behind a negative limit",
      { documents: [ephemeral({ maxSize: "-10GiB" })] },
      { documents: [ephemeral({ maxSize: "-10GiB" })], disks: [100] },
      /EPHEMERAL has 30 GiB instead of 90 GiB; .* set it in GiB/,
    ],
    [
      "a larger disk with a limit of 100%",
      { documents: [ephemeral({ maxSize: "100%" })] },
      { documents: [ephemeral({ maxSize: "100%" })], disks: [100] },
      /EPHEMERAL has 40 GiB instead of 100 GiB; it grows with/,
      "grows",
    ],
    [
      "another disk",
      data([9, 50], {}),
      data([9, 50], {}, "disk.size > 45u * GiB"),
      /data is on \/dev\/sdb, which its selector does not match/,
    ],
    [
      "another disk of EPHEMERAL",
      { disks: [40, 50] },
      { disks: [40, 50], documents: [ephemeral({ diskSelector: { match: "!system_disk" } })] },
      /EPHEMERAL is on \/dev\/sda/,
    ],
  ];
  for (const [name, from, to, says, grows] of named) {
    it(`names its difference from a new one after ${name}`, async () => {
      await create(from);
      await edit(to);
      await create(to, 22);
      assert.deepEqual(rig.events("node.reboot"), []);
      assert.notDeepEqual(await stateOf("node21"), await stateOf("node22"));
      assert.match((await remaining()).join("\n"), says);
      await reboot();
      assert.equal((await remaining()).length, grows ? 0 : 1);
      if (grows) assert.deepEqual(await stateOf("node21"), await stateOf("node22"));
    });
  }

  it("equals a new one after the manual's steps for a volume that must move", async () => {
    const to = data([9, 50], { maxSize: "20GiB" }, "disk.size > 45u * GiB");
    await create(data([9, 50], {}));
    await edit(to);
    await create(to, 22);
    const reset = "reset --system-labels-to-wipe u-data --graceful=false --reboot".split(" ");
    await withTools(({ talosctl }) => talosctl.call(worker, reset));
    await rig.lab.world.clock.sleep(120_000);
    assert.deepEqual(await remaining(), []);
    assert.deepEqual(await stateOf("node21"), await stateOf("node22"));
  });

  it("only reports a taint that an earlier release has not set, until a refresh or an edit", async () => {
    const file = { taints: [taint("ai")] };
    await create({});
    await rig.lab.world.clock.hold(rig.lab.talos.api.apply(rig.machineOf(worker.name), await configurationOf(file)));
    await reboot();
    await metadataOf(file).finish(await seen());
    const lacking = [
      "not in effect on node21: the node lacks the taint dedicated=ai:NoSchedule; run `orrery up luna --refresh`",
    ];
    assert.deepEqual(
      (await remaining()).map((text) => text.replace(/`.* up/, "`orrery up")),
      lacking,
    );
    await metadataOf(file, { isRefreshed: true }).finish(await seen());
    assert.deepEqual((await stateOf("node21")).taints, file.taints);
    await kubectl("patch", "node", "node21", "--type", "merge", "--patch", '{"spec":{"taints":[]}}');
    await metadataOf(file).finish(await seen());
    assert.equal((await remaining()).length, 1);
    await edit({ ...file, labels: { a: "1" } });
    assert.deepEqual((await stateOf("node21")).taints, file.taints);
  });

  it("keeps the taints and labels of others, and gets no startup taint again", async () => {
    const [foreign, startup] = [
      { key: "broken", effect: "NoSchedule" },
      { key: "node.cilium.io/agent-not-ready", effect: "NoExecute" } as const,
    ];
    await create({ taints: [taint("ai"), startup], labels: role("a") });
    const patch = { metadata: { labels: role("other") }, spec: { taints: [taint("ai"), foreign] } };
    await kubectl("patch", "node", "node21", "--type", "merge", "--patch", JSON.stringify(patch));
    await edit({ taints: [startup] });
    const { taints, labels } = await stateOf("node21");
    assert.deepEqual(
      [taints, Object.keys(labels).filter((key) => key.includes("role"))],
      [[foreign], Object.keys(role("other"))],
    );
    assert.deepEqual(await remaining(), []);
  });

  it("is finished by the next run after an interruption, even if the edit was reverted", async () => {
    const file = { taints: [taint("ai")] };
    await create(file);
    await edit({}, "gate");
    await metadataOf(file).finish(await seen());
    assert.deepEqual((await stateOf("node21")).taints, file.taints);
    await edit({}, "configuration");
    assert.match((await remaining()).join(), /still has the taint dedicated=ai:NoSchedule/);
    assert.deepEqual(await metadataOf({}).describeDue(await seen()), ["node21"]);
    await metadataOf({}).finish(await seen());
    assert.deepEqual((await stateOf("node21")).taints, []);
    assert.deepEqual(await metadataOf({}).describeDue(await seen()), []);
  });

  function addPod(name: string, spec: object, more: object = {}): void {
    const metadata = { name, namespace: "kube-system", labels: { "k8s-app": name } };
    rig.kubernetes().apply({ apiVersion: "v1", kind: "Pod", metadata, spec: { nodeName: "node21", ...spec }, ...more });
  }

  it("has its evictions named in a preview", async () => {
    await create({});
    addPod("web", {});
    addPod("agent", { tolerations: [{ operator: "Exists" }] });
    addPod("later", { tolerations: [{ key: "dedicated", value: "ai", tolerationSeconds: 60 }] });
    const [running, next] = [await configurationOf({}), await configurationOf({ taints: [taint("ai", "NoExecute")] })];
    await withTools((tools) => metadataOf({}).describeEdit(worker, running, next, tools));
    assert.deepEqual(rig.logged, [
      "on node21, `up` sets the taint dedicated=ai:NoExecute; Kubernetes then evicts kube-system/later, kube-system/web, and ignores disruption budgets",
    ]);
  });

  it("names a label that Talos leaves to another client, and one that a worker must not set", async () => {
    await create({});
    await kubectl("label", "node", "node21", "rack=mine");
    await edit({ labels: { rack: "a1" } });
    const [, command = ""] = /lacks the label rack=a1; run `.*kubectl (.*)`/.exec((await remaining()).join()) ?? [];
    await kubectl(...command.replaceAll("'", "").split(" "));
    assert.deepEqual(await remaining(), []);
    await edit({ machine: { nodeLabels: { rack: "a2", ...role("a") } } });
    assert.match((await remaining()).join(), /lacks the labels .*rack=a2/);
  });

  for (const kind of ["RawVolumeConfig", "SwapVolumeConfig"]) {
    it(`names a ${kind} until the partition of a removed volume has made room for it`, async () => {
      const to = { disks: [40, 9], documents: [{ ...volume({}), kind, name: "new" }] };
      await create(data([9], {}));
      await assert.rejects(edit(to), /talosctl -n \S+ edit machineconfig`, and then its partition/);
      const withoutVolume = await configurationOf({});
      await rig.lab.world.clock.hold(rig.lab.talos.api.apply(rig.machineOf(worker.name), withoutVolume));
      await edit(to);
      assert.match((await remaining()).join(), /the volume new has failed: .*1 have not enough space.*volumes.md/);
      await withTools(({ talosctl }) => talosctl.call(worker, ["wipe", "disk", "sdb"]));
      await create(to, 22);
      assert.deepEqual(await remaining(), []);
      assert.deepEqual(await stateOf("node21"), await stateOf("node22"));
    });
  }

  it("names a domain that it cannot get", async () => {
    await create({});
    const planned = [{ name: "node21", hostName: "node21.example.net" }];
    assert.deepEqual((await findRemaining({ stack: "luna", cluster: cluster(), planned })).map(describeRemaining), [
      "not in effect on node21: the host name lacks the domain example.net; remove it from `name`, or remove the node, deploy the cluster, then add it again",
    ]);
    await edit({ machine: { network: { hostname: "node21.example.net" } } });
    assert.deepEqual(await findRemaining({ stack: "luna", cluster: cluster(), planned }), []);
  });

  it("names CoreDNS until it has started with the new name servers", async () => {
    const startDns = () => {
      const startedAt = timestamp(rig.lab.world.clock.nowMs);
      addPod(
        "kube-dns",
        { dnsPolicy: "Default" },
        { status: { containerStatuses: [{ state: { running: { startedAt } } }] } },
      );
      return rig.lab.world.clock.sleep(5000);
    };
    const features = { hostDNS: { enabled: true, forwardKubeDNSToHost: false } };
    await create({ machine: { features } });
    await startDns();
    assert.deepEqual(await remaining(), []);
    await edit({ machine: { features, network: { nameservers: ["fd00::53"] } } });
    assert.match((await remaining()).join(), /CoreDNS has started before .* rollout restart deployment coredns`$/);
    await startDns();
    assert.deepEqual(await remaining(), []);
  });

  it("is unknown while its Talos API does not answer", async () => {
    await create({});
    rig.machineOf("node21").apiFault = "refused";
    assert.match((await remaining()).join(), /^cannot check whether all settings are in effect on node21: /);
  });
});
