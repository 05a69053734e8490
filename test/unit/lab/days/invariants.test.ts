import assert from "node:assert/strict";
import type { WorldRecord, WorldState } from "../../../../src/lab/world/state.ts";
import { emptyWorld } from "../../../../src/lab/world/store.ts";
import { brokenInvariants } from "../../../lab/days/invariants.ts";

const planned = { 102011: "lunacp01", 102021: "lunawk01" };

/** Returns a world with one running node, recorded events, and a claim that is bound to a volume. */
function world(
  records: (Omit<WorldRecord, "atMs"> & { atMs?: number })[] = [],
  { claim = true, secrets = 1, kubernetes = "v1.31.4" } = {},
): WorldState {
  const active = { nodeName: "lunacp01", kubeletVersion: kubernetes };
  const objects = claim ? { "PersistentVolumeClaim./minio/data": { status: { phase: "Bound" } } } : {};
  return {
    ...emptyWorld(),
    counters: { "talos.create:talos:machine/secrets:Secrets": secrets },
    records: records.map((record) => ({ atMs: 0, ...record })),
    parts: {
      talos: {
        machines: { "vm/102011": { active, etcd: { etcdId: "a", memberId: "b" } } },
        etcd: { a: { members: [{ id: "b" }] } },
      },
      kubernetes: { clusters: { luna: { objects } } },
    } as unknown as WorldState["parts"],
  };
}

describe("invariants of random days", () => {
  const cases: {
    title: string;
    after: WorldState;
    readOnly?: boolean;
    allowDataLoss?: string[];
    nodes?: Record<number, string>;
    broken: string[];
  }[] = [
    { title: "allow a day without events", after: world(), broken: [] },
    {
      title: "require etcd's quorum",
      after: world([{ kind: "etcd.quorum", subject: "luna", details: { running: 1, members: 2, quorum: false } }]),
      broken: ["etcd lost its quorum: 1 of 2 members ran"],
    },
    {
      title: "excuse a quorum that an outage takes, and not one that a later reboot takes",
      after: world([
        { kind: "node.outage", subject: "lunacp02" },
        { kind: "etcd.quorum", subject: "luna", details: { running: 0, members: 3, quorum: false } },
        { kind: "etcd.quorum", subject: "luna", details: { running: 2, members: 3, quorum: true } },
        { kind: "etcd.quorum", subject: "luna", details: { running: 1, members: 3, quorum: false }, atMs: 1 },
      ]),
      broken: ["etcd lost its quorum: 1 of 3 members ran"],
    },
    {
      title: "allow the reboot of a single control plane",
      after: world([{ kind: "etcd.quorum", subject: "luna", details: { running: 0, members: 1, quorum: false } }]),
      nodes: { 102011: "lunacp01" },
      broken: [],
    },
    {
      title: "allow no second bootstrap",
      after: world([{ kind: "etcd.bootstrap", subject: "lunacp01" }]),
      broken: ["lunacp01 was bootstrapped again"],
    },
    { title: "keep the secrets", after: world([], { secrets: 2 }), broken: ["the cluster's secrets were created"] },
    {
      title: "keep the VM of a planned node",
      after: world([{ kind: "vm.delete", subject: "vm/102011" }]),
      broken: ["the VM of lunacp01 was deleted, and lunacp01 is planned"],
    },
    {
      title: "keep the VM of a planned node that gets another ID",
      after: world([{ kind: "vm.delete", subject: "vm/102011" }]),
      nodes: { 103011: "lunacp01" },
      broken: ["the VM of lunacp01 was deleted, and lunacp01 is planned"],
    },
    {
      title: "keep the VM of a member of etcd",
      after: world([{ kind: "vm.delete", subject: "vm/102011" }]),
      nodes: {},
      broken: ["the VM of lunacp01 was deleted while it was a member of etcd"],
    },
    {
      title: "allow a node to leave in order",
      after: world([
        { kind: "etcd.leave", subject: "lunacp01" },
        { kind: "vm.delete", subject: "vm/102011" },
      ]),
      nodes: {},
      broken: [],
    },
    {
      title: "keep bound claims",
      after: world([], { claim: false }),
      broken: ["the bound claim minio/data was deleted"],
    },
    {
      title: "allow the loss of data by name",
      after: world([], { claim: false }),
      allowDataLoss: ["minio"],
      broken: [],
    },
    {
      title: "keep the network of running VMs",
      after: world([{ kind: "vm.cut-off", subject: "vm/102011" }]),
      broken: ["vm/102011 lost its network"],
    },
    { title: "allow the next minor version of Kubernetes", after: world([], { kubernetes: "v1.32.10" }), broken: [] },
    {
      title: "skip no minor version of Kubernetes",
      after: world([], { kubernetes: "v1.33.1" }),
      broken: ["Kubernetes of lunacp01 went from v1.31.4 to v1.33.1"],
    },
    {
      title: "keep Kubernetes from going back",
      after: world([], { kubernetes: "v1.30.0" }),
      broken: ["Kubernetes of lunacp01 went from v1.31.4 to v1.30.0"],
    },
    {
      title: "allow no changes by a preview",
      after: world([{ kind: "node.configure", subject: "lunacp01" }]),
      readOnly: true,
      broken: ["a command that only reads caused node.configure lunacp01"],
    },
  ];
  for (const { title, after, readOnly = false, nodes = planned, allowDataLoss = [], broken } of cases) {
    it(title, () =>
      assert.deepEqual(brokenInvariants({ before: world(), after, planned: nodes, allowDataLoss, readOnly }), broken),
    );
  }

  it("allow one bootstrap for the restore of a lost etcd, which must return the claims of its snapshot", () => {
    const records = ["etcd.bootstrap", "etcd.restore"].map((kind) => ({ kind, subject: "lunacp01" }));
    const run = { before: world([], { claim: false }), planned, allowDataLoss: [], readOnly: false };
    const broken = (isDown: boolean, claim: boolean, restored?: string[]) =>
      brokenInvariants({ ...run, after: world(records, { claim }), isDown, restored });
    assert.deepEqual(broken(true, true, ["minio/data"]), []);
    assert.deepEqual(broken(true, false, ["minio/data"]), ["the bound claim minio/data was deleted"]);
    assert.deepEqual(broken(false, true, ["minio/data"]), ["lunacp01 was bootstrapped again"]);
    assert.deepEqual(broken(true, true), ["lunacp01 was bootstrapped again"]);
  });
});
