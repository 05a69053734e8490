import assert from "node:assert/strict";
import { isLostClaim, readLostClaims } from "../../../../../../src/features/backups/operations/data/lost-claims.ts";
import { toolReplies } from "../../../../../support/guards.ts";

describe("a PVC with two replicas", () => {
  const replies = toolReplies();
  type Replica = "there" | "gone" | "unmounted" | "silent" | "down" | "left" | "device";
  const claim = { metadata: { name: "db", namespace: "shop", uid: "1" }, spec: { volumeName: "pv" } };

  /** Sets up the nodes b and a, each with one replica in such a state. */
  function clusterWith(states: readonly Replica[], annotations = {}) {
    const all = states.map((state, index) => ({ state, name: "ba"[index], address: `10.0.0.2${index}` }));
    const present = all.filter(({ state }) => state !== "left");
    const objects = {
      persistentvolumeclaims: [{ ...claim, metadata: { ...claim.metadata, annotations } }],
      persistentvolumes: [{ metadata: { name: "pv" }, spec: { csi: { driver: "driver.longhorn.io" } } }],
      nodes: present.map(({ name, state }) => ({
        metadata: { name },
        status: { conditions: [{ type: "Ready", status: state === "down" ? "Unknown" : "True" }] },
      })),
      "replicas.longhorn.io": all.map(({ name, state }) => ({
        metadata: {},
        spec: {
          ...{ volumeName: "pv", nodeID: name, diskPath: "/var/mnt/data", dataDirectoryName: "pv-1" },
          ...{ active: true, healthyAt: "1", dataEngine: state === "device" ? "v2" : "v1" },
        },
      })),
    };
    for (const { state, address } of present.filter(({ state }) => state !== "silent")) {
      replies.set(new RegExp(`^(?=.*${address}).*\\blist `), state === "there" ? ".\npv-1" : ".");
      const volume = { metadata: { id: "u-data" }, spec: { phase: state === "unmounted" ? "waiting" : "ready" } };
      replies.set(new RegExp(`^(?=.*${address}).*(volume|mount)status`), volume);
    }
    const kubectl = async (_: string, type: string) => JSON.stringify({ items: objects[type] ?? [] });
    return [{ name: "x", talos: "v1.13.9", nodes: present, talosconfig: async () => "" }, kubectl] as const;
  }

  const rows: [states: Replica[], expected: string][] = [
    [["gone", "gone"], "lost on a, b"],
    [["gone", "left"], "lost on a, b"],
    [["left", "left"], "lost on a, b, which have left"],
    [["gone", "there"], "kept"],
    [["left", "there"], "kept"],
    [["gone", "down"], "kept"],
    [["gone", "device"], "kept"],
    [["silent", "device"], "kept"],
    [["gone", "silent"], "kept; a is unread"],
    [["unmounted", "there"], "kept"],
    [["unmounted", "gone"], "unmounted: /var/mnt/data on b"],
    [["unmounted", "unmounted"], "unmounted: /var/mnt/data on a, /var/mnt/data on b"],
  ];
  for (const [states, expected] of rows) {
    it(`is "${expected}" if they are ${states.join(" and ")}`, async () => {
      const { lost, unmounted, unread } = await readLostClaims(...clusterWith(states));
      const findings = [
        ...lost.map(({ nodes, hasLeft }) => `lost on ${nodes.join(", ")}${hasLeft ? ", which have left" : ""}`),
        ...unmounted.map(({ places }) => `unmounted: ${places.join(", ")}`),
      ];
      const silent = [...unread.keys()].map((node) => `${node} is unread`);
      assert.equal([findings.join() || "kept", ...silent].join("; "), expected);
    });
  }

  it("is the only one that a restore replaces after their loss", async () => {
    const [cluster, other] = [clusterWith(["gone", "gone"]), { metadata: { ...claim.metadata, uid: "2" } }];
    assert.deepEqual([await isLostClaim(claim, ...cluster), await isLostClaim(other, ...cluster)], [true, false]);
  });

  describe("and a mark", () => {
    const marked = { "orrery/data-lost": "1" };

    it("is listed once if its folders are gone", async () => {
      assert.equal((await readLostClaims(...clusterWith(["gone", "gone"], marked))).lost.length, 1);
    });

    it("is not lost while its files can be on a disk that is not mounted", async () => {
      const { lost, unmounted } = await readLostClaims(...clusterWith(["unmounted", "gone"], marked));
      assert.deepEqual([lost.length, unmounted.length], [0, 1]);
    });

    it("is lost on both nodes, even if they show its folders", async () => {
      const [{ nodes }] = (await readLostClaims(...clusterWith(["there", "there"], marked))).lost;
      assert.deepEqual(nodes.toSorted(), ["a", "b"]);
    });
  });
});
