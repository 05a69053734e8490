import assert from "node:assert/strict";
import { Removal } from "../../../../src/operations/nodes/removal.ts";
import { address } from "./helpers.ts";
import { openRig, type Rig } from "./operations-rig.ts";

describe("a claim on a user volume of a replaced node", () => {
  let rig: Rig;
  beforeEach(async () => {
    rig = await openRig("v1.11.5", [11, 21]);
    const matchExpressions = [{ key: "kubernetes.io/hostname", operator: "In", values: ["node21"] }];
    const spec = {
      local: { path: "/var/mnt/data/db" },
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } },
    };
    const object = { apiVersion: "v1", metadata: { name: "db" } };
    rig.kubernetes().create({ ...object, kind: "PersistentVolume", spec });
    rig.kubernetes().create({ ...object, kind: "PersistentVolumeClaim", spec: { volumeName: "db" } });
  });
  afterEach(() => rig.close());

  function replace(match: string, diskMatch: string, encryption?: object): Promise<void> {
    const provisioning = { diskSelector: { match }, minSize: "1GiB" };
    const document = { apiVersion: "v1alpha1", kind: "UserVolumeConfig", name: "data", provisioning, encryption };
    rig.installedWith("node21", `---\n${JSON.stringify(document)}\n`);
    const cluster = { ...rig.options.cluster, nodes: rig.options.cluster.nodes.slice(0, 1) };
    const keepsDataDisks = { settings: { userVolumes: [{ name: "data", diskMatch }] } } as never;
    const node = { name: "node21", address: address(21), keepsRunning: false, keepsDataDisks };
    return new Removal({ ...rig.options, cluster }).leave({ ...node, isReplaced: true });
  }

  it("is protected on the system disk, although the stack file selects another one by now", () =>
    assert.rejects(replace("system_disk", "!system_disk"), /its system disk has the only copy .* default\/db/));

  it("is protected on a data disk whose key needs the system disk", () => {
    const encryption = { provider: "luks2", keys: [{ slot: 0, nodeID: {}, lockToState: true }] };
    return assert.rejects(replace("!system_disk", "!system_disk", encryption), /lockToState.* default\/db/);
  });

  it("is no obstacle on a data disk, which only the node knows", async () => {
    await replace("disk.rotational", "disk.rotational");
    assert.deepEqual(rig.events("node.delete"), ["node.delete node21"]);
  });
});
