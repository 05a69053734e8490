import assert from "node:assert/strict";
import { aboutStack } from "../../../../src/config/hint-context.ts";
import type { Deployed } from "../../../../src/model/facts.ts";
import { StoredResources } from "../../../../src/model/stored-resources.ts";
import {
  type Guest,
  lostVmWarnings,
  movedVmWarnings,
  templateWarnings,
} from "../../../../src/program/plan/guards/proxmox/vm-id-conflicts.ts";
import { schedulingWarnings } from "../../../../src/program/plan/guards/settings/immutable-settings.ts";
import { releaseWarnings } from "../../../../src/program/plan/guards/upgrades/version-changes.ts";
import { planCluster } from "../../../../src/program/plan/plan.ts";
import { deployedIn } from "../../../../src/program/read/deployed.ts";
import { hiddenVms } from "../../../../src/program/read/guests.ts";
import { problemLines } from "../../../support/problem-lines.ts";
import { externalNetwork, testCluster, testShared } from "../../../support/site.ts";
import { stateOf } from "../../../support/stored-state.ts";

type State = Record<string, { type: string; outputs: Record<string, unknown> }>;

const prefix = "urn:pulumi:luna::orrery::";
const component = `${prefix}orrery:index:TalosCluster`;
const release = { name: "stable", talos: "v1.12.0", kubernetes: "1.32.10" };

describe("the objects that a disabled Cilium leaves", () => {
  it("are only those of its own kinds", () => {
    const entry = (type: string, name: string, outputs: State[string]["outputs"]): State => ({
      [`${prefix}orrery:index:PlatformAddons$${type}::luna-${name}`]: { type, outputs },
    });
    const pool = { apiVersion: "cilium.io/v2", kind: "CiliumLoadBalancerIPPool", metadata: { name: "a" } };
    const state = {
      ...entry("kubernetes:helm.sh/v3:Release", "cilium", { name: "cilium" }),
      ...entry(`kubernetes:cilium.io/v2:${pool.kind}`, "cilium-ciliumloadbalancerippool-a", pool),
      ...entry("kubernetes:core/v1:Service", "cilium-service-a", { ...pool, apiVersion: "v1", kind: "Service" }),
    };
    assert.deepEqual(deployedIn(stateOf(state)).ciliumObjects, [pool]);
  });
});

/** Returns the resources of a cluster with these nodes, by name and VM ID. */
function resourcesOf(vms: Record<string, number>, cluster = "luna"): State {
  const nodes = Object.entries(vms).flatMap(([name, vmId]): [string, State[string]][] => [
    [
      `${component}$proxmoxve:index/vmLegacy:VmLegacy::${name}`,
      { type: "proxmoxve:index/vmLegacy:VmLegacy", outputs: { vmId } },
    ],
    [
      `${component}$talos:machine/configurationApply:ConfigurationApply::${name}`,
      {
        type: "talos:machine/configurationApply:ConfigurationApply",
        outputs: { node: `fd00:${Math.floor(vmId / 1000)}::${vmId % 1000}` },
      },
    ],
  ]);
  return {
    [`${prefix}pulumi:pulumi:Stack::orrery-luna`]: { type: "pulumi:pulumi:Stack", outputs: { release } },
    [`${component}::${cluster}`]: { type: "orrery:index:TalosCluster", outputs: { talosconfig: "secret" } },
    [`${component}$talos:machine/secrets:Secrets::${cluster}-secrets`]: {
      type: "talos:machine/secrets:Secrets",
      outputs: {},
    },
    [`${prefix}orrery:index:DownstreamClusters$proxmoxve:index/vmLegacy:VmLegacy::template`]: {
      type: "proxmoxve:index/vmLegacy:VmLegacy",
      outputs: { vmId: 900 },
    },
    ...Object.fromEntries(nodes),
  };
}

const luna = { lunacp01: 102_011, lunacp02: 102_012, lunacp03: 102_013, lunawk01: 102_021, lunadb01: 102_041 };
const empty = deployedIn(StoredResources.none);

/** Returns the problems of a cluster file compared to the deployed cluster. */
function problems(config: Record<string, unknown>, deployed: Deployed, guests: Guest[] = []): string[] {
  const workers = { wk: { count: 1 }, db: { count: 1, firstSuffix: 41 } };
  const cluster = testCluster({ id: 102, workers, ...config }, "luna");
  const files = { shared: testShared(), clusters: { luna: cluster } };
  const found = problemLines(() => planCluster("luna", files, { deployed, guests }));
  return found.map((line) => line.replace("Pulumi.luna.yaml: orrery:cluster", ""));
}

describe("deployedIn", () => {
  it("returns nodes, secrets, release and credentials of the cluster, without VMs of other components", () => {
    const {
      resources: _resources,
      urns,
      talosconfig,
      ...facts
    } = deployedIn(stateOf(resourcesOf({ lunacp01: 102_011 })));
    assert.deepEqual(facts, {
      nodes: new Map([["lunacp01", { vmId: 102_011, address: "fd00:102::11" }]]),
      clusterNames: ["luna"],
      hasSecrets: true,
      release,
    });
    assert.equal(urns.length, 6);
    assert.equal(talosconfig?.(), "secret");
    assert.doesNotMatch(JSON.stringify({ talosconfig }), /secret/);
  });

  it("returns the release of an interrupted first up after it has configured a node", () => {
    const root = `${prefix}pulumi:pulumi:Stack::orrery-luna`;
    const interrupted = (nodes: Record<string, number>) => {
      const state = resourcesOf(nodes);
      const cluster = { type: "orrery:index:TalosCluster", outputs: { release } };
      return deployedIn(
        stateOf({
          ...state,
          [root]: { type: "pulumi:pulumi:Stack", outputs: {} },
          [`${component}::luna`]: cluster,
        }),
      );
    };
    assert.deepEqual(interrupted(luna).release, release);
    assert.equal(interrupted({}).release, undefined);
  });

  it("returns whether an upgrade was interrupted, and the durations of the last one", () => {
    const root = `${prefix}pulumi:pulumi:Stack::orrery-luna`;
    const started = (kubernetes: string) =>
      deployedIn(
        stateOf({
          ...resourcesOf(luna),
          [`${prefix}pulumi:pulumi:Stack::orrery-luna`]: {
            type: "pulumi:pulumi:Stack",
            outputs: { release, upgradeTimes: { talos: 180 } },
          },
          [`${component}::luna`]: {
            type: "orrery:index:TalosCluster",
            outputs: { release: { ...release, kubernetes } },
          },
        }),
      );
    assert.equal(started("1.32.10").upgradingTo, undefined);
    assert.deepEqual(started("1.33.4").upgradingTo, { talos: release.talos, kubernetes: "1.33.4" });
    assert.deepEqual(started("1.33.4").upgradeTimes, { talos: 180 });
    const extensions = (schematic: string) => {
      const published = { schematic: "old" };
      return deployedIn(
        stateOf({
          ...resourcesOf(luna),
          [root]: { type: "pulumi:pulumi:Stack", outputs: { release: { ...release, published } } },
          [`${component}::luna`]: {
            type: "orrery:index:TalosCluster",
            outputs: { release: { ...release, schematic } },
          },
        }),
      ).upgradingTo;
    };
    assert.equal(extensions("old"), undefined);
    assert.deepEqual(extensions("new"), { talos: release.talos, kubernetes: release.kubernetes, schematic: "new" });
  });

  it("returns whether the cluster was bootstrapped", () => {
    const state = resourcesOf({ lunacp01: 102_011 });
    assert.equal(deployedIn(stateOf(state)).isBootstrapped, undefined);
    const bootstrap = { type: "command:local:Command", outputs: {} };
    const after = deployedIn(stateOf({ ...state, [`${component}$command:local:Command::luna-bootstrap`]: bootstrap }));
    assert.equal(after.isBootstrapped, true);
    const rules = { ...bootstrap, outputs: { environment: { ORRERY_SETTINGS: "{}" } } };
    const withRules = deployedIn(stateOf({ ...state, [`${component}$command:local:Command::lunacp01-rules`]: rules }));
    assert.equal(withRules.isBootstrapped, undefined);
    const withUpgrade = deployedIn(
      stateOf({ ...state, [`${component}$command:local:Command::luna-upgrade`]: bootstrap }),
    );
    assert.equal(withUpgrade.isBootstrapped, undefined);
  });

  it("is empty before the first up", () => {
    const { resources, ...facts } = empty;
    assert.deepEqual(facts, { nodes: new Map(), clusterNames: [], hasSecrets: false, urns: [] });
    assert.ok(resources.isEmpty);
  });
});

describe("fixed settings of a deployed cluster", () => {
  const deployed = deployedIn(stateOf(resourcesOf(luna)));
  const anyway =
    "to change it anyway, restore the old value, destroy the cluster, change it, and deploy the cluster again";

  it("do not prevent nodes from being added or removed", () => {
    assert.deepEqual(problems({}, deployed), []);
    assert.deepEqual(problems({ workers: { wk: { count: 4 }, gpu: { firstSuffix: 51 } } }, deployed), []);
    assert.deepEqual(problems({ id: 103, name: "moon" }, empty), []);
  });

  it("include the ID", () => {
    assert.deepEqual(problems({ id: 103 }, deployed), [
      `.id: cannot change while the cluster is deployed, because its VM IDs and addresses are derived from it: all machines would be replaced (found 103, expected 102; ${anyway})`,
    ]);
  });

  it("include the name", () => {
    assert.deepEqual(problems({ name: "moon" }, deployed), [
      `.name: cannot change while the cluster is deployed, because the names of its nodes and their machines are derived from it: all machines would be replaced (found "moon", expected luna; if you have only renamed the stack, set name to luna; ${anyway})`,
    ]);
  });

  it("include the first suffix of a pool, configured or derived", () => {
    const workers = { wk: { count: 1 } };
    const message = (found: number) =>
      `.workers.db.firstSuffix: cannot change while the pool has nodes, because VM IDs and addresses are derived from it: lunadb01 would be replaced (found ${found}, expected 41; to use other suffixes, add a pool with another name, deploy it, then remove this one)`;
    assert.deepEqual(problems({ workers: { ...workers, db: { count: 1, firstSuffix: 42 } } }, deployed), [message(42)]);
    assert.deepEqual(problems({ workers: { ...workers, db: { suffixes: [51] } } }, deployed), [message(51)]);
  });

  it("include the bridge and the VLAN", () => {
    const state = resourcesOf({ lunacp01: 102_011 });
    const vm = state[`${component}$proxmoxve:index/vmLegacy:VmLegacy::lunacp01`];
    const initialization = { ipConfigs: [{ ipv4: { address: "10.102.0.11/24", gateway: "10.102.0.254" } }] };
    Object.assign(vm?.outputs ?? {}, { networkDevices: [{ bridge: "vmbr0", vlanId: 102 }], initialization });
    assert.ok([...deployedIn(stateOf(state)).nodes.values()].some(({ bootGateway }) => bootGateway === "10.102.0.254"));
    const inVlan = (network: object) => problems({ network: { mode: "vlan", ...network } }, deployedIn(stateOf(state)));
    assert.deepEqual(inVlan({}), []);
    const message = (found: string) =>
      `.network: the nodes cannot move to another bridge or VLAN while the cluster is deployed, because they would lose their connections (found "${found}", expected vmbr0 with VLAN 102; if both are the same network, change the network devices of all VMs in Proxmox VE, run \`pulumi refresh\`, then change this setting; otherwise see docs/networks.md#another-subnet)`;
    assert.deepEqual(inVlan({ vlanId: 7 }), [message("vlan: vmbr0 with VLAN 7")]);
    assert.deepEqual(inVlan({ bridge: "vmbr1" }), [message("vlan: vmbr1 with VLAN 102")]);
    assert.deepEqual(problems({ network: { mode: "sdn" } }, deployedIn(stateOf(state))), [message("sdn: vnet102")]);
  });

  it("include the role of a bare-metal machine", () => {
    const nodes = [{ name: "box1", role: "worker" }];
    const stack = { type: "pulumi:pulumi:Stack", outputs: { release, nodes } };
    const node = { type: "talos:machine/configurationApply:ConfigurationApply", outputs: { node: "192.168.1.50" } };
    const state = deployedIn(
      stateOf({
        ...resourcesOf({}),
        [`${prefix}pulumi:pulumi:Stack::orrery-luna`]: stack,
        [`${component}$talos:machine/configurationApply:ConfigurationApply::box1`]: node,
      }),
    );
    const machine = { name: "box1", addresses: ["192.168.1.50"], installDisk: "/dev/sda" };
    const config = { network: externalNetwork, controlPlanes: { count: 2 } };
    assert.deepEqual(problems({ ...config, metal: [{ ...machine, role: "controlplane", suffix: 13 }] }, state), [
      '.metal[0].role: box1 is deployed as a worker and cannot change its role in one step (found "controlplane", expected worker; to change it anyway, remove the node, deploy the cluster, then add it again)',
    ]);
    const others = { ...config, controlPlanes: { count: 3 } };
    assert.deepEqual(problems({ ...others, metal: [{ ...machine, role: "worker", suffix: 25 }] }, state), []);
  });

  it("include whether a node is a bare-metal machine, which keeps running with its address next to a new VM", () => {
    const state = resourcesOf(luna);
    const listed = (vm: object) => {
      const nodes = [{ name: "lunacp01", role: "controlplane", ...vm }];
      const stack = { type: "pulumi:pulumi:Stack", outputs: { release, nodes } };
      const { [`${component}$proxmoxve:index/vmLegacy:VmLegacy::lunacp01`]: _, ...others } = state;
      return deployedIn(stateOf({ ...others, [`${prefix}pulumi:pulumi:Stack::orrery-luna`]: stack }));
    };
    assert.deepEqual(problems({}, listed({ vmId: 102_011 })), [], "a lost VM is created again");
    assert.deepEqual(problems({}, listed({})), [
      ".controlPlanes.count: lunacp01 is deployed as a bare-metal machine and cannot become a VM in one step (to change it anyway, exchange the node for another control plane (docs/networks.md#exchange-a-control-plane), then add it again)",
    ]);
  });

  it("include the addresses of removed nodes, because new ones are created first", () => {
    const machine = { name: "box1", role: "worker", suffix: 21, interface: "enp1s0", installDisk: "/dev/sda" };
    const workers = { db: { count: 1, firstSuffix: 41 } };
    const taken = (path: string, node: string, owner: string) =>
      `${path}: ${node} would get the address of ${owner}, which still runs (found "fd00:102::21"; remove ${owner}, deploy the cluster, then add ${node})`;
    assert.deepEqual(problems({ workers, metal: [machine] }, deployed), [
      taken(".metal[0].suffix", "box1", "lunawk01"),
    ]);
    const { lunawk01: _, ...others } = luna;
    const urn = `${component}$talos:machine/configurationApply:ConfigurationApply::box1`;
    const withBox = (role: string, node: string) =>
      deployedIn(
        stateOf({
          ...resourcesOf(others),
          [`${prefix}pulumi:pulumi:Stack::orrery-luna`]: {
            type: "pulumi:pulumi:Stack",
            outputs: { release, nodes: [{ ...machine, role }] },
          },
          [urn]: { type: "talos:machine/configurationApply:ConfigurationApply", outputs: { node } },
        }),
      );
    const worker = withBox("worker", "fd00:102::21");
    assert.deepEqual(problems({}, worker), [taken(".workers.wk.count", "lunawk01", "box1")]);
    const renamed = (change: object) => ({ workers, metal: [{ ...machine, name: "box2", ...change }] });
    assert.deepEqual(problems(renamed({}), worker), [taken(".metal[0].suffix", "box2", "box1")], "without a drain");
    const controlPlane = { ...renamed({ role: "controlplane", suffix: 14 }), controlPlanes: { count: 2 } };
    assert.deepEqual(problems(controlPlane, withBox("controlplane", "fd00:102::14")), []);
    const moved = { ...machine, role: "controlplane", suffix: 15 };
    const both = { workers, controlPlanes: { count: 3 }, metal: [...controlPlane.metal, moved] };
    assert.deepEqual(problems(both, withBox("controlplane", "fd00:102::14")), [
      '.metal[0].suffix: box2 would get the address of box1, which still runs (found "fd00:102::14"; first deploy the new address of box1, then add box2)',
    ]);
    assert.deepEqual(problems({ ...controlPlane, metal: [moved] }, withBox("controlplane", "fd00:102::14")), []);
    assert.deepEqual(problems(both, withBox("controlplane", "fd00:102::15")), []);
  });

  it("include the name of a pool, because its nodes would get new names but keep their VM IDs", () => {
    const guests: Guest[] = [{ kind: "VM", vmId: 102_041, name: "lunadb01", host: "pve01" }];
    const workers = { wk: { count: 1 }, sql: { count: 1, firstSuffix: 41 } };
    assert.deepEqual(problems({ workers }, deployed, guests), [
      '.workers.sql: lunasql01 would take the place of lunadb01, but a deployed node cannot be renamed: its VM would be deleted (found "lunasql01"; keep it with overrides.lunasql01: { name: lunadb01 }, or remove lunadb01, deploy the cluster, then add lunasql01)',
    ]);
  });
});

describe("the VM ID of a deployed node", () => {
  const deployed = deployedIn(stateOf(resourcesOf(luna)));
  const web: Guest = { kind: "VM", vmId: 102_021, name: "web", host: "pve02" };

  it("must be unused after a refresh has removed the node's VM from the state", () => {
    const refreshed = { ...deployed, nodes: new Map(deployed.nodes).set("lunawk01", { address: "fd00:102::21" }) };
    assert.deepEqual(problems({}, refreshed), []);
    assert.match(problems({}, refreshed, [web]).join(), /the VM ID of lunawk01 is used by the VM "web"/);
  });
});

it("the first worker of a cluster causes a warning, because pods leave the control planes", () => {
  const warnings = (roles: string[], machine = {}) => {
    const nodes = new Map(roles.map((role, index) => [`node${index}`, { role: role as "worker" }]));
    const config = testCluster({ id: 102, machine }, "luna");
    const files = { shared: testShared(), clusters: { luna: config } };
    return schedulingWarnings({ ...empty, nodes }, config, planCluster("luna", files).facts.nodes);
  };
  assert.deepEqual(warnings(["controlplane"]), [
    "the cluster gets its first workers, so its control plane nodes no longer accept ordinary pods; those with volumes on a control plane could not start again: set `scheduleOnControlPlanes: true` under `machine` to keep them there",
  ]);
  assert.deepEqual(warnings(["controlplane"], { scheduleOnControlPlanes: true }), []);
  assert.deepEqual([...warnings(["controlplane", "worker"]), ...warnings([])], []);
});

describe("VMs of a cluster that are not in the state", () => {
  const guests = Object.entries(luna).map(
    ([name, vmId]): Guest => ({ kind: "VM", vmId, name, node: name, host: "pve01" }),
  );

  it("are rejected if the state is empty", () => {
    const wrongBackend = [
      ": the VMs of this cluster exist (lunacp01, lunacp02, lunacp03, lunawk01, lunadb01), but the state of its stack is empty: wrong backend? (`pulumi whoami --verbose` shows the backend in use; log in to the one that has the state, rebuild a lost state with `npx orrery import luna`, or delete the VMs on their hosts if they are not needed)",
    ];
    assert.deepEqual(problems({}, empty, guests), wrongBackend);
    assert.deepEqual(problems({ id: 103 }, empty, guests), wrongBackend);
  });

  it("are checked on the nodes if the state has the cluster's secrets", () => {
    assert.deepEqual(problems({}, deployedIn(stateOf(resourcesOf({}))), guests), []);
  });

  it("are not taken for the leftovers of an interrupted `up` because of their names", () => {
    const namesake = { ...guests[3], node: undefined };
    assert.match(
      problems({}, deployedIn(stateOf(resourcesOf({}))), [namesake]).join(),
      /lunawk01 is used by the VM "lunawk01"/,
    );
  });
});

describe("missing VMs of a cluster", () => {
  const workers = { wk: { count: 1 }, db: { count: 1, firstSuffix: 41 } };
  const files = { shared: testShared(), clusters: { luna: testCluster({ id: 102, workers }, "luna") } };
  const { nodes } = planCluster("luna", files).facts;
  const guests = Object.entries(luna).map(
    ([name, vmId]): Guest => ({ kind: "VM", vmId, name, node: name, host: "pve01" }),
  );

  it("are reported with the command that refreshes them", () => {
    assert.deepEqual(lostVmWarnings(nodes, guests, deployedIn(stateOf(resourcesOf(luna))), "luna"), []);
    assert.deepEqual(lostVmWarnings(nodes, guests.slice(1), deployedIn(stateOf(resourcesOf(luna))), "luna"), [
      "VM 102011 of lunacp01 does not exist on any host; if it was deleted, run `pulumi refresh -s luna`, then `up` creates it again",
    ]);
  });

  it("are reported if another tool has moved them, because the provider looks for them on their previous host", () => {
    const movedTo = (name: string, host: string) => {
      const state = resourcesOf(luna);
      Object.assign(state[`${component}$proxmoxve:index/vmLegacy:VmLegacy::${name}`]?.outputs ?? {}, {
        nodeName: "pve01",
      });
      const moved = guests.map((guest) => (guest.name === name ? { ...guest, host } : guest));
      return movedVmWarnings(nodes, moved, deployedIn(stateOf(state)), "luna");
    };
    const text = (vm: string) =>
      `VM ${vm} was moved from pve01 to pve09, and Pulumi cannot change it there; run \`pulumi refresh -s luna\``;
    assert.deepEqual(movedTo("lunawk01", "pve01"), []);
    assert.deepEqual(movedTo("lunawk01", "pve09"), [text("102021 of lunawk01")]);
    assert.deepEqual(movedTo("lunacp01", "pve09"), [
      `${text("102011 of lunacp01")}; \`up\` can then move it to pve01, unless \`overrides.lunacp01.host\` is pve09`,
    ]);
  });

  it("are not reported before they are deployed", () => {
    assert.deepEqual(lostVmWarnings(nodes, guests.slice(1), empty, "luna"), []);
  });

  it("are reported if Proxmox VE lists no VM, unless their IDs are still used", async () => {
    const state = resourcesOf(luna);
    for (const { outputs } of Object.values(state)) Object.assign(outputs, { nodeName: "pve01" });
    const deployed = deployedIn(stateOf(state));
    const lost = async (free: RegExp) => {
      const call = async <T>(_: string, path: string) => (free.test(path) ? ("" as T) : assert.fail("400"));
      return lostVmWarnings(nodes, await hiddenVms({ call }, deployed), deployed, "luna").map((text) =>
        text.slice(3, 9),
      );
    };
    assert.deepEqual(await lost(/none/), []);
    assert.deepEqual(await lost(/^\/cluster\/nextid\?vmid=102011$/), ["102011"]);
    assert.equal((await lost(/./)).length, nodes.length);
  });
});

describe("VM templates for Cluster API", () => {
  const template = { name: "v1", tags: ["orrery-template", "v1"] };
  const guest = (vmId: number, tags: string[], isTemplate = true): Guest => {
    return { kind: "VM", vmId, name: "talos-v1", host: "pve01", tags, isTemplate };
  };
  const urns = ["urn:pulumi:luna::orrery::proxmoxve:index/vmLegacy:VmLegacy::luna-template-v1"];

  it("are reported if others have the same tags, because it does not clone then", () => {
    const guests = [guest(100, template.tags), guest(101, template.tags, false), guest(102, ["orrery-template"])];
    assert.deepEqual(templateWarnings([template], guests, { urns }), []);
    assert.equal(templateWarnings([template], guests, { urns: [] }).length, 1, "left by an interrupted run");
    assert.deepEqual(templateWarnings([template], [...guests, guest(103, template.tags)], { urns }), [
      "Cluster API creates no machines while several VM templates have the tags orrery-template and v1; delete those that no stack uses (VM 100 on pve01, VM 103 on pve01)",
    ]);
  });
});

describe("the Kubernetes version of a deployed cluster", () => {
  const deployed = deployedIn(stateOf(resourcesOf(luna)));
  const stable = testShared().releases.stable ?? assert.fail();
  const releasesWith = (kubernetes: string, talos = stable.talos) => ({
    stable: { ...stable, kubernetes, talos },
  });

  function moved(file: string, published: string, release = "stable"): string[] {
    const shared = testShared({ releases: { ...releasesWith(file), other: { ...stable, kubernetes: file } } });
    const config = testCluster({ id: 102, release, workers: { wk: { count: 1 } } }, "luna");
    const outputs = {
      releases: { ...releasesWith(published), other: { ...stable, kubernetes: published } },
      images: {},
    };
    const files = { shared, clusters: { luna: config } };
    return problemLines(() => planCluster("luna", files, { deployed, published: outputs }));
  }

  it("can change within its minor version and to the next one", () => {
    for (const version of ["1.32.10", "1.32.4", "1.33.1"]) assert.deepEqual(moved(version, version), []);
  });

  it("cannot skip a minor version, published or not", () => {
    const message = (found: string) =>
      `Pulumi.shared.yaml: orrery:shared.releases.stable.kubernetes: cluster luna runs Kubernetes 1.32.10, which is upgraded one minor version at a time (found "${found}", expected 1.32 or 1.33; to upgrade through all versions between them, run \`npx orrery upgrade luna\`)`;
    assert.deepEqual(moved("1.34.1", "1.32.10"), [message("1.34.1")]);
    assert.deepEqual(moved("1.34.1", "1.34.1"), [message("1.34.1")]);
    assert.deepEqual(moved("1.32.10", "1.34.1"), [
      message("1.34.1").replace(
        /1\.33; .*\)$/,
        '1.33; stack "shared" has published it; to publish the version in the file: pulumi up -s shared)',
      ),
    ]);
  });

  it("cannot be downgraded, in any file", () => {
    assert.deepEqual(moved("1.31.4", "1.32.10"), [
      'Pulumi.shared.yaml: orrery:shared.releases.stable.kubernetes: cluster luna runs Kubernetes 1.32.10, which cannot be downgraded (found "1.31.4", expected 1.32 or 1.33)',
    ]);
    assert.deepEqual(moved("1.31.4", "1.31.4", "other"), [
      'Pulumi.luna.yaml: orrery:cluster.release: cluster luna runs Kubernetes 1.32.10, which cannot be downgraded (found "other, with Kubernetes 1.31.4", expected 1.32 or 1.33)',
    ]);
  });

  it("can change together with Cilium by one minor version", () => {
    const change = (cilium: string, addons = {}) => {
      const files = {
        shared: testShared({ releases: { stable: { ...stable, cilium } } }),
        clusters: { luna: testCluster({ id: 102, workers: { wk: { count: 1 } }, addons }, "luna") },
      };
      const release = { ...stable, name: "stable", cilium: "1.18.4" };
      return problemLines(() => planCluster("luna", files, { deployed: { ...deployed, release } }));
    };
    for (const version of ["1.18.17", "1.19.11"]) assert.deepEqual(change(version), []);
    assert.deepEqual(change("1.20.5"), [
      'Pulumi.shared.yaml: orrery:shared.releases.stable.cilium: cluster luna runs Cilium 1.18.4, which is upgraded one minor version at a time (found "1.20.5", expected 1.17, 1.18 or 1.19; to upgrade through all versions between them, run `npx orrery upgrade luna`)',
    ]);
    assert.doesNotMatch(change("1.20.5", { cilium: false }).join("\n"), /one minor version at a time/);
  });

  it("cannot rename the network interface of running VMs, which would lose their connection", () => {
    const change = (next: object) => {
      const shared = testShared({ releases: { stable: { ...stable, ...next } } });
      const files = { shared, clusters: { luna: testCluster({ id: 102, workers: { wk: { count: 1 } } }, "luna") } };
      const record = { ...stable, name: "stable" };
      return problemLines(() => planCluster("luna", files, { deployed: { ...deployed, release: record } }));
    };
    assert.deepEqual(change({ platform: "metal" }), [
      'Pulumi.luna.yaml: orrery:cluster.release: would rename the network interface of running VMs from eth0 to ens18, and they would lose their connection (found "stable"; restore `platform` and `kernelArguments` of the release)',
    ]);
    assert.deepEqual(change({ platform: "metal", kernelArguments: ["net.ifnames=0"] }), []);
  });

  it("is compared with the published release of the stack shared", () => {
    const config = testCluster({ id: 102 }, "luna");
    const published = { releases: releasesWith("1.32.10"), images: {} };
    const warnings = (file: string) =>
      aboutStack({ name: "luna" }, () =>
        releaseWarnings(config, testShared({ releases: releasesWith(file) }), published),
      );
    assert.deepEqual(warnings("1.32.10"), []);
    assert.deepEqual(warnings("1.33.1"), [
      'release "stable" has changes that stack "shared" has not published (Kubernetes 1.32.10 -> 1.33.1); after `pulumi up -s shared`, the next `up` of this cluster applies them to all nodes; to see the whole upgrade now, run `npx orrery preview luna`',
    ]);
  });
});
