import assert from "node:assert/strict";
import { join } from "node:path";
import { Backup } from "../../../../src/features/backups/operations/backup.ts";
import { Restore } from "../../../../src/features/backups/operations/restore/restore.ts";
import { LiveCluster } from "../../../../src/operations/clients/live-cluster.ts";
import { smallerQuotaProblem } from "../../../../src/operations/etcd/smaller-quota.ts";
import { readEtcdSummary } from "../../../../src/operations/etcd/summary.ts";
import { Gate } from "../../../../src/operations/gate/gate.ts";
import { Defragment } from "../../../../src/operations/nodes/etcd/defragment.ts";
import { LargerQuota } from "../../../../src/operations/nodes/etcd/raise-quota.ts";
import { Removal } from "../../../../src/operations/nodes/removal.ts";
import { openRig, type Rig } from "./operations-rig.ts";

describe("the space and the alarms of etcd", () => {
  const names = ["node11", "node12", "node13"];
  let rig: Rig;
  beforeEach(async () => {
    rig = await openRig("v1.13.9", [11, 12, 13]);
  });
  afterEach(() => rig.close());

  const etcd = () => rig.lab.talos.api.etcdOf(rig.machineOf("node12"));
  const idOf = (name: string) => rig.machineOf(name).etcd?.memberId ?? assert.fail();
  const subjects = (...kinds: string[]) => rig.lab.records(...kinds).map(({ subject }) => subject);
  const summary = async () => (await readEtcdSummary(rig.options.cluster)) ?? assert.fail();
  const remedy = async () => (await summary()).advice?.remedy ?? "";
  const defragment = (progress?: (message: string) => void) => new Defragment({ ...rig.options, progress }).run();
  const powerOff = (name: string) => rig.lab.talos.api.machines.powerOff(rig.machineOf(name).hardware.key);
  const withQuota = (bytes: number, more = {}) => ({
    cluster: { etcd: { extraArgs: { "quota-backend-bytes": String(bytes), ...more } } },
  });
  const stopAt = (text: string) => (message: string) => assert.ok(!message.includes(text), "interrupted");
  const folder = () => join(rig.lab.folder, "snapshots");

  function fill(sizeBytes: number, usedBytes: number): void {
    etcd().usedBytes = usedBytes;
    for (const member of etcd().members) member.sizeBytes = sizeBytes;
  }

  function corrupt(name?: string): void {
    etcd().alarms = [...(etcd().alarms ?? []), { type: "CORRUPT", member: name && idOf(name) }];
  }

  function remove(name: string): Promise<void> {
    const { cluster } = rig.options;
    const node = cluster.nodes.find((each) => each.name === name) ?? assert.fail();
    const others = { ...cluster, nodes: cluster.nodes.filter((each) => each !== node) };
    return new Removal({ ...rig.options, cluster: others }).leave({ ...node, keepsRunning: false, isReplaced: true });
  }

  it("reports that it cannot list the members, among which a learner can be", async () => {
    rig.lab.world.faults.add({ provider: "talosctl", argument: "etcd members", kind: "error" });
    assert.match((await summary()).advice?.problem ?? "", /^cannot check whether etcd has a learner without a node: /);
  });

  it("warns before the quota, and defragments the leader last", async () => {
    fill(1.2e9, 3e8);
    assert.equal(await remedy(), "");
    fill(1.4e9, 1.4e9);
    assert.match(await remedy(), /^delete objects .* "4294967296"/);
    fill(1.4e9, 3e8);
    assert.match(await remedy(), /^run `.* defragment luna`$/);
    etcd().leader = idOf("node12");
    await defragment();
    assert.deepEqual(subjects("etcd.defragment", "etcd.disarm"), ["node11", "node13", "node12"]);
    assert.ok(rig.lab.records("etcd.defragment").every(({ details }) => details?.isLeader === false));
    assert.equal(await remedy(), "");
  });

  it("only defragments without a third member if etcd already refuses writes", async () => {
    powerOff("node13");
    await assert.rejects(defragment(), /node12 was not defragmented.*only 1 would be healthy/);
    assert.deepEqual(subjects("etcd.defragment"), []);
    fill(2 ** 31, 3e8);
    const { skipped, disarmed } = await defragment();
    assert.deepEqual([skipped, disarmed, (await summary()).alarms], [["node13"], true, []]);
  });

  it("names NOSPACE in refusals, and finishes an interrupted defragmentation", async () => {
    fill(2 ** 31, 3e8);
    const hint =
      /: etcd has the alarm NOSPACE .* 2.1 GB of 2.1 GB \(300 MB in use\); run `.* defragment luna`.* alarm$/;
    await assert.rejects(new Gate(rig.options).reboot("node11"), hint);
    await assert.rejects(remove("node13"), hint);
    await assert.rejects(new LargerQuota(rig.options).run(), hint);
    await assert.rejects(defragment(stopAt("etcd on node11")), /interrupted/);
    assert.deepEqual(subjects("etcd.disarm", "node.reboot", "etcd.leave"), []);
    await defragment();
    await new Gate(rig.options).reboot("node11");
  });

  it("gives live data a larger quota and no other change, with one reboot each despite an interruption", async () => {
    fill(2 ** 31, 2.1e9);
    await assert.rejects(defragment(), /was defragmented, but .*NOSPACE.* to "4294967296"/);
    etcd().leader = idOf("node11");
    const options = { ...rig.optionsWith(withQuota(2 ** 32, { "election-timout": "1" })), healthTimeoutSeconds: 600 };
    await assert.rejects(new LargerQuota({ ...options, log: stopAt("reboots node13") }).run(), /interrupted/);
    const earlier = rig.lab.records("etcd.quorum").length;
    await new LargerQuota(options).run();
    assert.deepEqual(subjects("node.reboot", "etcd.disarm"), ["node12", "node13", "node11", "luna"]);
    assert.ok(
      rig.lab
        .records("etcd.quorum")
        .slice(earlier)
        .every(({ details }) => details?.quorum),
    );
    assert.equal(await remedy(), "");
    await assert.rejects(rig.change("node12"), /a quota of 2.1 GB would raise the NOSPACE alarm/);
  });

  it("keeps the quota of a member that does not answer", async () => {
    const [node] = rig.options.cluster.nodes;
    const silent = { etcdStatus: () => Promise.reject(new Error("connection refused")) } as never;
    const text = (bytes: number) => JSON.stringify({ version: "v1alpha1", ...withQuota(bytes) });
    const problem = (bytes: number) => smallerQuotaProblem(node, text(2 ** 32), text(bytes), silent);
    assert.match((await problem(2 ** 31)) ?? "", /does not respond.* at "4294967296"/);
    assert.equal(await problem(2 ** 32), undefined);
    assert.match((await smallerQuotaProblem(node, text(-1), text(2 ** 31), silent)) ?? "", / at "-1"/);
  });

  it("does not give up the quorum for a larger quota", async () => {
    fill(2 ** 31, 2.1e9);
    powerOff("node13");
    await assert.rejects(new LargerQuota(rig.optionsWith(withQuota(2 ** 32))).run(), /only 1 would be healthy/);
    assert.deepEqual(subjects("node.reboot"), []);
  });

  it("never disarms CORRUPT together with NOSPACE", async () => {
    fill(2 ** 31, 3e8);
    await assert.rejects(
      defragment((text) => text.includes("etcd on node11") && corrupt("node13")),
      /CORRUPT for node13/,
    );
    await assert.rejects(new LargerQuota(rig.optionsWith(withQuota(2 ** 32))).run(), /CORRUPT/);
    assert.deepEqual((await summary()).alarms, ["CORRUPT", "NOSPACE"]);
  });

  it("removes only the corrupt member, and continues after its removal", async () => {
    corrupt("node13");
    await assert.rejects(remove("node11"), /CORRUPT for node13 .* replace luna node13/);
    rig.lab.talos.api.etcd.remove(etcd(), idOf("node13"));
    await assert.rejects(remove("node11"), /CORRUPT .* replace luna node13/);
    assert.deepEqual(subjects("etcd.disarm"), []);
    await remove("node13");
    assert.deepEqual((await summary()).alarms, []);
  });

  it("keeps the node if another alarm follows the removal of its corrupt member", async () => {
    corrupt("node13");
    rig.options.log = () => fill(2 ** 31, 3e8);
    await assert.rejects(remove("node13"), /node13 was not removed, .* etcd has the alarm NOSPACE/);
    assert.deepEqual(subjects("node.cordon"), []);
  });

  it("keeps a corrupt member that the quorum needs", async () => {
    corrupt("node13");
    powerOff("node11");
    await assert.rejects(remove("node13"), /start node11 and run .* replace luna node13/);
    assert.deepEqual(subjects("etcd.leave", "etcd.disarm"), []);
  });

  function withOffline(name: string) {
    powerOff(name);
    const { cluster } = rig.options;
    const offline = cluster.nodes.filter((node) => node.name === name);
    return { ...cluster, offline, nodes: cluster.nodes.filter((node) => node.name !== name) };
  }

  it("previews the refusal of a larger quota while a control plane is offline", async () => {
    fill(2 ** 31, 2.1e9);
    const lines: string[] = [];
    const options = { ...rig.optionsWith(withQuota(2 ** 32)), cluster: withOffline("node13") };
    await new LargerQuota({ ...options, log: (line) => lines.push(line) }).preview();
    assert.match(lines.join(), /^`up` will not change .*NOSPACE.*#raise-the-quota-by-hand/);
  });

  it("names an offline control plane that the repair of a corrupt member needs", async () => {
    corrupt("node12");
    const { advice } = (await readEtcdSummary(withOffline("node13"))) ?? {};
    assert.match(advice?.remedy ?? "", /^start node13 .* replace luna node12.* --wipe node11 --wipe node12`/);
  });

  it("needs no restore if the corrupt member is offline", async () => {
    corrupt("node13");
    const cluster = withOffline("node13");
    const { advice } = (await readEtcdSummary(cluster)) ?? {};
    await new LiveCluster(cluster).connect().then(async ({ talosctl }) => {
      for (const [, address = "", line = ""] of advice?.remedy.matchAll(/-e (\S+) (etcd [^`]+)/g) ?? [])
        await talosctl.call({ name: address, address }, line.split(" "));
    });
    assert.deepEqual([(await summary()).alarms, etcd().members.length], [[], 2]);
  });

  it("keeps snapshots of a corrupt etcd out of the store", async () => {
    corrupt("node11");
    const store = { upload: () => assert.fail("uploaded") } as never;
    await assert.rejects(
      new Backup({ ...rig.options, folder: folder(), store }).run(),
      /from node12 can be damaged, and is only saved as .+-corrupt.db.enc/,
    );
    await assert.rejects(rig.upgrade({ kubernetes: "1.32.1" }).run(), /the alarm CORRUPT/);
    assert.equal(subjects("etcd.snapshot").length, 1);
  });

  it("only restores over a quorum with the alarm CORRUPT and consent", async () => {
    const base = { ...rig.options, folder: folder(), healthTimeoutSeconds: 3000, identities: () => [] };
    const snapshot = { name: "first", file: await new Backup(base).run() };
    const restore = (discardsCorrupt: boolean, wipe = names) =>
      new Restore({ ...base, snapshot, wipe, discardsCorrupt, record: join(rig.lab.folder, "restoring") }).run();
    fill(2 ** 31, 3e8);
    await assert.rejects(restore(true), /has a quorum .*NOSPACE/);
    corrupt();
    await assert.rejects(remove("node13"), /CORRUPT for an unknown member .*--wipe node13/);
    await assert.rejects(restore(false), /--discard-corrupt --wipe node11 --wipe node12 --wipe node13/);
    await assert.rejects(restore(true, ["node11"]), /to allow this, add --wipe/);
    assert.deepEqual(subjects("node.reset", "etcd.leave"), []);
    await restore(true);
    assert.deepEqual([(await summary()).alarms, etcd().members.length], [[], 3]);
  });
});
