import assert from "node:assert/strict";
import { join } from "node:path";
import { Backup } from "../../../../src/features/backups/operations/backup.ts";
import { Restore } from "../../../../src/features/backups/operations/restore/restore.ts";
import { LiveCluster } from "../../../../src/operations/clients/live-cluster.ts";
import { NodeChanges } from "../../../../src/operations/gate/node-changes.ts";
import { describeAbsence, noWait, readMembership, remedyFor } from "../../../../src/operations/health/absence.ts";
import { openRig, type Rig } from "./operations-rig.ts";

const partition = (name: string) =>
  `---\napiVersion: v1alpha1\nkind: VolumeConfig\nname: ${name}\nprovisioning: { minSize: 1GB, maxSize: 2GB }\n`;

describe("control planes with etcd on its own partition", () => {
  let rig: Rig;
  beforeEach(async () => {
    rig = await openRig("v1.14.1", [11, 12, 13]);
    for (const { name } of rig.options.cluster.nodes) rig.installedWith(name, partition("ETCD"));
  });
  afterEach(() => rig.close());

  const last = () => rig.options.cluster.nodes[2] ?? assert.fail();
  const tools = () => new LiveCluster(rig.options.cluster);
  const wiped = () => rig.calls.flatMap((call) => call.match(/(?<=--system-labels-to-wipe )\w+/g) ?? []);

  it("are restored without wiping EPHEMERAL", async () => {
    const base = { ...rig.options, folder: join(rig.lab.folder, "snapshots"), healthTimeoutSeconds: 3000 };
    const snapshot = { name: "first", file: await new Backup(base).run() };
    for (const name of ["node12", "node13"]) rig.lab.talos.api.machines.wipe(rig.machineOf(name), true);
    await rig.lab.world.clock.sleep(60_000);
    const record = join(rig.lab.folder, "restoring");
    const restore = (wipe: string[]) => new Restore({ ...base, snapshot, identities: () => [], wipe, record }).run();
    await assert.rejects(restore([]), {
      message:
        "cannot restore cluster luna: old etcd data is on node11; the restore deletes it; to allow this, add --wipe node11",
    });
    await restore(["node11"]);
    assert.deepEqual([wiped(), rig.events("etcd.restore")], [["ETCD"], ["etcd.restore node11"]]);
  });

  it("keep no data when they are reset", async () => {
    rig.installedWith("node13", partition("LOG"));
    const machine = rig.machineOf("node13");
    await tools()
      .connect()
      .then(({ talosctl }) => talosctl.reset(last()));
    assert.deepEqual([wiped(), machine.etcd], [["STATE", "EPHEMERAL", "ETCD", "LOG"], undefined]);
  });

  it("get the command that wipes it when they cannot join with their old data", async () => {
    const { etcd } = rig.lab.talos.api;
    const machine = rig.machineOf("node13");
    etcd.remove(etcd.at(machine) ?? assert.fail(), machine.etcd?.memberId ?? "");
    const created = { machines: new Set<string>(), configurations: new Set<string>() };
    const remedy = await tools()
      .connect()
      .then(async (all) =>
        remedyFor(last(), await readMembership(rig.options.cluster.nodes, all), created, all, noWait),
      );
    const text = describeAbsence({ node: last(), remedy: remedy ?? assert.fail() }, "luna");
    assert.match(text, /--system-labels-to-wipe ETCD` deletes it; then run `up` again$/);
  });

  it("neither lose it nor get another one, of which Talos only rejects the second", async () => {
    const plain = await rig.options.machineConfiguration("node13");
    const more = plain + partition("ETCD") + partition("CRI");
    const change = (next: string) =>
      new NodeChanges({ ...rig.options, machineConfiguration: async () => next }).before("node13");
    const refusal = (move: string) => ({
      message: `node13 was not changed: Talos cannot move the volume ${move} its own partition; revert the patch with its VolumeConfig, or replace the node`,
    });
    await assert.rejects(change(plain), refusal("ETCD of an installed node from"));
    await assert.rejects(change(more), refusal("CRI of an installed node to"));
    const dryRun = (next: string) => rig.lab.talos.api.apply(rig.machineOf("node13"), next, true);
    await dryRun(plain);
    await assert.rejects(dryRun(more), /the backing of the "CRI" system volume cannot be changed after creation/);
  });
});
