import assert from "node:assert/strict";
import { observe } from "../../../../src/model/observation.ts";
import { canUse } from "../../../../src/operations/observed/storage/volume-affinity.ts";
import { readVolumeCopies } from "../../../../src/operations/observed/storage/volume-copies.ts";
import type { ClusterView } from "../../../../src/operations/pending-settings/cluster-view.ts";
import { strandedFindings } from "../../../../src/operations/pending-settings/stranded-claims.ts";
import { checkStorageFit } from "../../../../src/program/guards/storage/node-requirements.ts";
import { linesOf } from "../../../support/findings.ts";
import { check, deploy } from "../../program/plan/images/site.ts";

type Values = Record<string, unknown>;

const [region, zone] = ["topology.kubernetes.io/region", "topology.kubernetes.io/zone"];
const driver = "csi.proxmox.sinextra.dev";
const requiring = (...terms: Record<string, string>[]) => ({
  required: {
    nodeSelectorTerms: terms.map((term) => ({
      matchExpressions: Object.entries(term).map(([key, value]) => ({ key, operator: "In", values: [value] })),
    })),
  },
});
const onHost = { csi: { driver }, nodeAffinity: requiring({ [region]: "proxmox", [zone]: "pve2" }) };
const volume = (spec: object) => ({
  metadata: { name: "pv" },
  spec: { ...spec, claimRef: { namespace: "photos", name: "library" } },
  status: { phase: "Bound" },
});

describe("the node affinity of a volume", () => {
  const node = { name: "a", labels: { rack: "2" } };
  for (const [key, operator, values, expected] of [
    ["rack", "In", ["1", "2"], true],
    ["rack", "In", ["1"], false],
    ["rack", "NotIn", ["2"], false],
    ["row", "NotIn", ["2"], true],
    ["row", "In", ["2"], false],
    ["rack", "Exists", [], true],
    ["rack", "DoesNotExist", [], false],
    ["rack", "Gt", ["1"], true],
    ["rack", "Lt", ["2"], false],
  ] as const) {
    it(`${expected ? "matches" : "rejects"} rack=2 with ${key} ${operator} ${values}`, () => {
      const matchExpressions = [{ key, operator, values: [...values] }];
      assert.equal(canUse(node, { nodeSelectorTerms: [{}, { matchExpressions }] }), expected);
    });
  }

  it("ignores the fields of a term, as Kubernetes does for volumes", () => {
    const matchFields = [{ key: "metadata.name", operator: "In", values: ["b"] }];
    assert.equal(canUse(node, { nodeSelectorTerms: [{ matchFields }] }), true);
  });
});

describe("a volume that only some nodes can use", () => {
  const site = (pools: Record<string, string | Values>, more: Values = {}): Values => ({
    controlPlanes: { count: 1, hosts: ["pve"] },
    workers: Object.fromEntries(
      Object.entries(pools).map(([name, pool]) => [
        name,
        {
          count: 1,
          firstSuffix: 20 + 10 * "abc".indexOf(name) + 1,
          ...(typeof pool === "string" ? { hosts: [pool] } : pool),
        },
      ]),
    ),
    ...more,
  });

  async function findings(
    before: Values,
    after: Values,
    spec: object,
    down = "",
    others: object[] = [],
  ): Promise<string> {
    const { facts } = check(before).plan;
    const nodes = facts.nodes.map(({ name, role, vm, settings }) => ({
      metadata: { name, labels: { [region]: "proxmox", [zone]: vm?.host, ...(before.addons ? {} : settings.labels) } },
      spec: {
        taints:
          role === "worker" || facts.podsOnControlPlanes
            ? settings.taints
            : [{ key: "node-role.kubernetes.io/control-plane", effect: "NoSchedule" }],
      },
      status: { conditions: [{ type: "Ready", status: name === down ? "Unknown" : "True" }] },
    }));
    const objects: Record<string, object[]> = {
      nodes: [...nodes, ...others],
      persistentvolumes: [volume(spec)],
      persistentvolumeclaims: [{ metadata: { name: "library", namespace: "photos" }, spec: { volumeName: "pv" } }],
    };
    const kubectl = async (_: string, type = "") => JSON.stringify({ items: objects[type] ?? [] });
    const { plan, problems } = check(after);
    assert.deepEqual(problems, []);
    const findings = await checkStorageFit(plan, deploy(before), undefined, {
      volumeCopies: (offline) => observe(() => readVolumeCopies(kubectl, offline)),
    });
    return linesOf(findings);
  }

  const [both, one] = [site({ a: "pve", b: "pve2" }), site({ a: "pve" })];
  const refusal =
    /^refused: no node could use the volumes of photos\/library; they require a node in the zone pve2, such as xb01, so keep one there/;
  const planeThere = { controlPlanes: { count: 1, hosts: ["pve2"] } };
  const tainted = { hosts: ["pve2"], taints: [{ key: "gpu", effect: "NoSchedule" }] };
  const rack = { hosts: ["pve2"], labels: { rack: "2" } };
  const inRack = { csi: { driver: "csi.example.net" }, nodeAffinity: requiring({ rack: "2" }) };
  const patched = (nodeLabels: Values) => ({ hosts: ["pve2"], patches: [{ machine: { nodeLabels } }] });
  const inRoom = site({ a: "pve", b: { hosts: ["pve2"], labels: { [zone]: "cellar" } } });
  const withPlugin = {
    ...inRoom,
    machine: { scheduleOnControlPlanes: false },
    addons: {
      "proxmox-csi": {
        settings: { url: "https://pve.example.net:8006", storageClasses: [{ name: "fast", storage: "lvm" }] },
      },
    },
  };
  const none = /^$/;
  const table: [what: string, before: Values, after: Values, expected: RegExp, spec?: object, down?: string][] = [
    ["the last node of its host is removed", both, one, refusal],
    ["that node moves to another host", both, site({ a: "pve", b: "pve" }), refusal],
    ["its successor is on another host", both, site({ a: "pve", c: "pve" }), refusal],
    ["its successor is on the same host", both, site({ a: "pve", c: "pve2" }), none],
    ["another node moves to its host", both, site({ a: "pve2" }), none],
    ["another node stays there", site({ a: "pve", b: "pve2", c: "pve2" }), both, none],
    ["a node of another host is removed", both, site({ b: "pve2" }), none],
    ["its storage is shared", both, one, none, { csi: { driver }, nodeAffinity: requiring({ [region]: "proxmox" }) }],
    [
      "it is replicated",
      both,
      one,
      none,
      { csi: { driver }, nodeAffinity: requiring({ [zone]: "pve2" }, { [zone]: "pve" }) },
    ],
    [
      "only a control plane node stays there",
      { ...both, ...planeThere },
      { ...one, ...planeThere },
      /^refused: only nodes with taints/,
    ],
    [
      "only a tainted worker stays there",
      site({ a: "pve", b: "pve2", c: tainted }),
      site({ a: "pve", c: tainted }),
      /^only nodes with taints/,
    ],
    [
      "the first worker is on another host",
      site({}, planeThere),
      { ...one, ...planeThere },
      /^refused: .*scheduleOnControlPlanes: true/,
    ],
    [
      "the user confirms that",
      site({}, planeThere),
      { ...one, ...planeThere, machine: { scheduleOnControlPlanes: false } },
      /^only nodes/,
    ],
    ["its driver is trusted", both, { ...one, rollout: { trustedVolumeDrivers: [driver] } }, /^no node could use/],
    [
      "its node is offline",
      both,
      { ...both, overrides: { xb01: { offline: true } } },
      /^without xb01, no node can use/,
    ],
    [
      "its node has failed and is removed",
      both,
      one,
      /^no node can use .* keep the PVCs, and add a node in the zone pve2/,
      onHost,
      "xb01",
    ],
    [
      "another driver needs a label",
      site({ a: "pve", b: rack }),
      site({ a: "pve", c: "pve2" }),
      /^refused: .* with rack=2/,
      inRack,
    ],
    ["a new node has that label", site({ a: "pve", b: rack }), site({ a: "pve", c: rack }), none, inRack],
    [
      "a patch sets that label",
      site({ a: "pve", b: rack }),
      site({ a: "pve", c: patched({ rack: "2" }) }),
      none,
      inRack,
    ],
    ["only the zone label changes", both, inRoom, refusal],
    ["a patch changes it", both, site({ a: "pve", b: patched({ [zone]: "cellar" }) }), refusal],
    ["proxmox-csi overrides the zone label of the pool", withPlugin, withPlugin, none],
  ];
  for (const [what, before, after, expected, spec = onHost, down] of table) {
    it(`gets ${expected === none ? "no" : "a"} finding if ${what}`, async () => {
      assert.match(await findings(before, after, spec, down), expected);
    });
  }

  it("keeps a node that another tool has added to the cluster", async () => {
    const other = {
      metadata: { name: "edge", labels: { rack: "2" } },
      status: { conditions: [{ type: "Ready", status: "True" }] },
    };
    assert.equal(await findings(both, one, inRack, "", [other]), "");
  });

  it("is reported by `status` if no node matches, unless its data was on a node", async () => {
    const subjects = async (spec: object, host: string) => {
      const nodes = [{ metadata: { name: "a", labels: { [region]: "proxmox", [zone]: host } } }];
      const list = async (type: string) => (type === "nodes" ? nodes : [volume(spec)]);
      return (await strandedFindings({ list, nodes: [] } as unknown as ClusterView)).map(({ subject }) => subject);
    };
    assert.deepEqual(await subjects(onHost, "pve"), ["PVC photos/library"]);
    assert.deepEqual(await subjects(onHost, "pve2"), []);
    assert.deepEqual(await subjects({ local: {}, nodeAffinity: onHost.nodeAffinity }, "pve"), []);
  });
});
