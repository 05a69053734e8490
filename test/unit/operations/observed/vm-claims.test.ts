import assert from "node:assert/strict";
import { types } from "../../../../src/model/resource-types.ts";
import { StoredResources } from "../../../../src/model/stored-resources.ts";
import { urnOf } from "../../../../src/model/urn.ts";
import {
  claimOf,
  nodeClaims,
  plannedClaim,
  stackClaims,
  vmIdIn,
  wantedVms,
} from "../../../../src/operations/observed/vm-claims.ts";
import { parseCluster } from "../../../support/parse.ts";

const resource = (type: string, outputs: object, { name = "wk", parent = types.talosCluster as string } = {}) => ({
  urn: urnOf({ project: "p", stack: "x" }, [parent, type], name),
  ...{ type, name, outputs },
});
const state = ({ nodes = {}, resources = [], ...more }: Record<string, unknown> = {}) =>
  ({
    nodes: new Map(Object.entries(nodes)),
    clusterNames: [],
    resources: StoredResources.of(resources),
    ...more,
  }) as never;
const derivedMac = "bc:24:11:05:00:21";

describe("the VM ID that a resource acts on", () => {
  const ofTemplates = { parent: types.downstreamClusters };
  for (const [what, each, expected] of [
    ["a node's VM", resource(types.vm, { vmId: 7 }), 7],
    ["its HA resource", resource(types.haResource, { resourceId: "vm:7" }), 7],
    ["a template", resource(types.vm, { vmId: 7 }, ofTemplates), 7],
    ["the firewall of a template", resource(types.firewallRules, { vmId: 7 }, ofTemplates), undefined],
    ["a VM of the user's program", resource(types.vm, { vmId: 7 }, { parent: "my:app:Nas" }), undefined],
  ] as const)
    it(`is ${expected} for ${what}`, () => assert.equal(vmIdIn(each), expected));
});

describe("the VMs that a stack file wants", () => {
  it("are those of its nodes, without bare metal", () => {
    const metal = [{ name: "box", role: "worker", suffix: 51, installDisk: "/dev/sda" }];
    const file = { id: 50, release: "a", controlPlanes: { count: 1 }, workers: {}, metal };
    const config = parseCluster(file, "Pulumi.x.yaml", "x");
    assert.deepEqual(wantedVms(config, "x", undefined, "pool"), [
      {
        name: "xcp01",
        role: "controlplane",
        key: "xcp01",
        vmId: 50_011,
        macAddress: "bc:24:11:05:00:11",
        pool: "pool",
      },
    ]);
    assert.deepEqual(wantedVms(undefined, "x"), []);
  });
});

describe("the claim of a VM", () => {
  const vm = { name: "wk", vmId: 50_021 };
  const record = { macAddress: "02:00:00:00:00:02" };

  it("has the MAC addresses of the stack file, of its record and of its suffix", () => {
    const nodes = { wk: { number: { clusterId: 50, suffix: 21 } } };
    const deployed = state({ nodes, vmRecords: { vms: { wk: record } } });
    const { macAddresses } = claimOf(deployed, { ...vm, vmId: 100 }, "02:AA:00:00:00:01");
    assert.deepEqual(macAddresses, ["02:aa:00:00:00:01", record.macAddress, derivedMac]);
    assert.deepEqual(claimOf(undefined, vm).macAddresses, [derivedMac]);
  });

  const template = { name: "x-template-v1.14.1-abc", vmId: 100 };
  it("is that of a template, unless a node has such a name", () => {
    assert.equal(claimOf(state(), template).template, "v1.14.1-abc");
    assert.equal(claimOf(state(), template, derivedMac).template, undefined);
    assert.equal(claimOf(state({ nodes: { [template.name]: {} } }), template).template, undefined);
  });

  it("has the tags with which this cluster marks its templates", () => {
    const tagsWith = (...clusters: object[]) => {
      const nodes = { wk: { vmId: 50_021, role: "worker", address: "10.50.0.21" } };
      const downstream = new Map(clusters.entries());
      return claimOf(state({ nodes, clusterNames: ["x"], downstream }), template).ownerTags;
    };
    assert.deepEqual(tagsWith({}, { templateTag: "orrery-template-50" }), ["orrery-template-50"]);
    assert.deepEqual(tagsWith({}), ["orrery-template", "orrery-template-50"]);
    assert.equal(claimOf(undefined, template).ownerTags?.[0], "orrery-template");
  });

  it("exists for each planned or deployed node, except for bare metal", () => {
    const planned = [
      { name: "other", vm: {}, macAddress: "02:00:00:00:00:09" },
      { name: "lost", macAddress: "02:00:00:00:00:08" },
      { name: "wk", vm: { vmId: 100, host: "a" }, macAddress: "02:00:00:00:00:01" },
    ];
    const nodes = { wk: { vmId: 100, host: "a" }, lost: { formerVm: { vmId: 50_021, host: "b" } }, metal: {} };
    const claims = nodeClaims(state({ nodes }), planned as never);
    assert.deepEqual(
      claims.map(({ name, vmId, host, macAddresses }) => `${name} ${vmId} ${host} ${macAddresses?.[0]}`),
      ["wk 100 a 02:00:00:00:00:01", `lost 50021 b ${derivedMac}`],
    );
    const ofPlan = planned.slice(1).map((node) => plannedClaim(state({ nodes }), node as never));
    assert.deepEqual(ofPlan, [undefined, claims[0]]);
  });
});

describe("the claims of a stack", () => {
  const vm = resource(types.vm, { vmId: 100, nodeName: "a" });
  const firewall = resource(types.firewallRules, { vmId: 100, nodeName: "old" });
  const ha = resource(types.haResource, { resourceId: "vm:100" });
  const environment = { ORRERY_SETTINGS: JSON.stringify({ list: "wk", vmId: 100 }) };
  const command = (parent?: string) => resource("command:local:Command", { environment }, { name: "rules", parent });
  const wk = { name: "wk", vmId: 100, macAddress: derivedMac };
  const vmRecords = { vms: { wk: { host: "recorded" } } };
  const outputs = (name: string) => () => ({ nodes: [{ name: "cp" }, { name }] });

  const rows: [situation: string, deployed: object, wanted: object[], expected: string][] = [
    ["the node is deployed", { resources: [firewall, vm, ha] }, [wk], "wk 100 on a, stored, 3 resources"],
    ["it has left the stack file", { resources: [vm] }, [], "wk 100 on a, stored, 1 resources"],
    [
      "the stack file gives it another ID",
      { resources: [vm] },
      [{ ...wk, vmId: 200 }],
      "wk 100 on a, stored, 1 resources",
    ],
    ["it was never deployed", { outputs: outputs("other") }, [wk], "wk 100, new"],
    ["a removed node has left its record", { vmRecords }, [wk], "wk 100, new"],
    ["a refresh has removed its VM", { resources: [firewall] }, [wk], "wk 100 on old, 1 resources"],
    [
      "its new VM gets another ID",
      { resources: [ha], vmRecords },
      [{ ...wk, vmId: 200 }],
      "wk 100 on recorded, recorded, 1 resources; wk 200, new",
    ],
    [
      "only its configuration is left",
      { nodes: { wk: { formerVm: { host: "b" } } }, vmRecords },
      [wk],
      "wk 100 on b, recorded",
    ],
    ["only the outputs list it", { outputs: outputs("wk"), vmRecords: { vms: {} } }, [wk], "wk 100"],
    ["a command manages its rules", { resources: [command()] }, [], "wk 100, 1 resources"],
    ["that command is the user's", { resources: [command("my:app:Nas")] }, [], ""],
    [
      "another node is new",
      { resources: [vm] },
      [{ ...wk, name: "cp", vmId: 101 }, wk],
      "wk 100 on a, stored, 1 resources; cp 101, new",
    ],
    [
      "a firewall is at the ID of a lost VM",
      { resources: [firewall, resource(types.vm, { vmId: 200, nodeName: "a" })] },
      [wk],
      "wk 100 on old, 1 resources; wk 200 on a, stored, 1 resources",
    ],
  ];
  for (const [situation, deployed, wanted, expected] of rows) {
    it(`are "${expected}" if ${situation}`, () => {
      const claims = stackClaims(state({ ...deployed }), wanted as never);
      const texts = claims.map(({ name, vmId, host, isStored, isNew, record, urns }) =>
        [
          `${name} ${vmId}${host ? ` on ${host}` : ""}`,
          isStored && "stored",
          isNew && "new",
          record && "recorded",
          urns.length > 0 && `${urns.filter((urn) => urn.startsWith("urn:")).length} resources`,
        ]
          .filter(Boolean)
          .join(", "),
      );
      assert.equal(texts.join("; "), expected);
      for (const claim of claims) {
        const own = wanted.find(({ name }) => name === claim.name);
        assert.deepEqual([claim.wanted, claim.plannedId], [own, own?.vmId]);
      }
    });
  }
});
