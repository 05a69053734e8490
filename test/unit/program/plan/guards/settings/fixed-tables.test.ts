import {
  dataProblems,
  deployedAddon,
  unprovenSettingWarnings,
} from "../../../../../../src/addons/plan/fixed-settings.ts";
import { catalogue } from "../../../../../../src/catalogue/index.ts";
import {
  downstreamDataProblems,
  downstreamDataWarnings,
} from "../../../../../../src/features/downstream/guards/fixed-settings.ts";
import { types } from "../../../../../../src/model/resource-types.ts";
import { StoredResources } from "../../../../../../src/model/stored-resources.ts";
import { urnOf } from "../../../../../../src/model/urn.ts";
import {
  fixedSettingProblems,
  removedClusterProblems,
  removedRouterProblems,
} from "../../../../../../src/program/plan/guards/settings/immutable-settings.ts";
import {
  fixedDiskProblems,
  takenDiskProblems,
} from "../../../../../../src/program/plan/guards/storage/disk-changes.ts";
import { table } from "../../../../../support/tables.ts";
import { check, deploy, machine } from "../../images/site.ts";

const urn = (name: string, ...chain: string[]): string => urnOf({ project: "orrery", stack: "x" }, chain, name);
const described = (problems) =>
  problems.map(
    ({ path, value, message, allowed, hint }) => `${path}=${value ?? ""}: ${message} [${allowed ?? ""}] ${hint}`,
  );

const settings = { workers: { wk: { count: 2, dataDisksGiB: [100] } }, metal: [machine] };
const { plan } = check(settings);
const deployed = deploy(settings);
const { addresses } = plan.facts;
const addressOf = (name: string): string => deployed.nodes.get(name).address;

/** Returns the state with changes of nodes, by name. `null` removes one. */
function stateWith(changes: object = {}, more = {}) {
  const nodes = new Map(deployed.nodes);
  for (const [name, change] of Object.entries(changes)) {
    if (change) nodes.set(name, { ...nodes.get(name), ...change });
    else nodes.delete(name);
  }
  return { ...deployed, nodes, ...more };
}
const all = (change: object) => Object.fromEntries([...deployed.nodes.keys()].map((name) => [name, change]));
const plannedWith = (changes: object = {}) => plan.facts.nodes.map((node) => ({ ...node, ...changes[node.name] }));

describe("a deployed cluster", () => {
  const unrecorded = { number: undefined };
  const ipv6 = { nodeSubnets: [{ family: "ipv6" }, { family: "ipv4" }] };
  const derived = { config: { network: { ...plan.config.network, mode: "sdn" } } };
  const asMetal = { vmId: undefined, isMetal: true };
  const former = (name: string, more: object) => ({ [name]: null, old: { address: addressOf(name), ...more } });
  const { bridge, vlanId } = addresses;
  table(
    "keeps",
    ({ nodes, state, config, network, planned }) =>
      described(
        fixedSettingProblems(
          stateWith(nodes, state),
          { ...plan.config, ...config },
          { ...addresses, ...network },
          plannedWith(planned),
        ),
      ),
    [
      ["working without a change", {}, []],
      [
        "working with the state of an earlier release",
        { nodes: all({ ...unrecorded, role: undefined, address: undefined }), state: { clusterNames: [] } },
        [],
      ],
      [
        "its name",
        { state: { clusterNames: ["old"] } },
        /^name=x: .*\[old\] if you have only renamed the stack, set name to old; to change it anyway/,
      ],
      ["no name without nodes", { nodes: all(null), state: { clusterNames: ["old"] } }, []],
      [
        "its primary address family",
        { network: ipv6, nodes: { xcp01: { address: undefined } } },
        /^network.primaryFamily=ipv6: .* set it to ipv4$/,
      ],
      ["no family before a node has an address", { network: ipv6, nodes: all({ address: undefined }) }, []],
      [
        "its recorded ID",
        { nodes: { xwk02: { number: { clusterId: 7, suffix: 22 } } } },
        /^id=50: .*all machines would be replaced \[7\]/,
      ],
      [
        "the ID of a VM behind a lost one",
        {
          nodes: {
            xwk01: { ...unrecorded, vmId: 7021 },
            xcp01: { ...unrecorded, vmId: undefined, address: "192.0.2.1" },
          },
        },
        /^id=50: .*\[7\]/,
      ],
      ["the ID in its VM IDs", { nodes: { xwk01: { ...unrecorded, vmId: 7021 } } }, /^id=50: .*\[7\]/],
      [
        "the ID in the addresses of bare metal",
        { ...derived, nodes: { box: { address: "fd00:102::51" } } },
        /^id=50: .*\[102\]/,
      ],
      ["no ID in an address that the user has chosen", { nodes: { box: { address: "fd00:102::51" } } }, []],
      ["no ID in the middle of an address", { ...derived, nodes: { box: { address: "2001:fd00:102::51" } } }, []],
      [
        "the role of bare metal without a known address",
        { ...derived, nodes: { box: { role: "controlplane", address: undefined } } },
        /^metal\[0\].role=worker: .* exchange the node for another control plane/,
      ],
      ["no ID in an address of another form", { ...derived, nodes: { box: { address: "10.0.0.51" } } }, []],
      [
        "its bridge",
        { nodes: { xwk01: { network: { bridge: "old", vlanId } } } },
        /^network=external: \w+.*cannot move to another bridge or VLAN .*\[old/,
      ],
      ["its VLAN", { nodes: { xwk01: { network: { bridge, vlanId: 7 } } } }, /\[\w+ with VLAN 7\]/],
      [
        "its lack of a VLAN",
        { network: { vlanId: 7 }, nodes: { xwk01: { network: { bridge } } } },
        /^network=external: \w+ with VLAN 7: .*\[\w+\]/,
      ],
      ["working in the same network", { nodes: { xwk01: { network: { bridge, vlanId } } } }, []],
      [
        "the role of a node",
        { nodes: { box: { role: "controlplane" } } },
        /^metal\[0\].role=worker: box is deployed as a controlplane .*\[controlplane\]/,
      ],
      [
        "a VM as a VM",
        { nodes: { box: { vmId: 50_051 } } },
        /^metal\[0\].suffix=: box is deployed as VM 50051 and cannot become a bare-metal machine/,
      ],
      [
        "bare metal as bare metal",
        { nodes: { xwk01: asMetal } },
        /xwk01 is deployed as a bare-metal machine and cannot become a VM/,
      ],
      [
        "working after the loss of a VM",
        { nodes: { xwk01: { vmId: undefined, role: undefined, address: "192.0.2.1" } } },
        [],
      ],
      ["working with another address for a VM", { nodes: { xwk01: { address: "192.0.2.1" } } }, []],
      ["the ID of a VM, with one problem", { nodes: { xwk01: { vmId: 777 } } }, /^overrides.xwk01.vmId=50021: [^\n]*$/],
      [
        "the suffixes of a pool",
        { nodes: { xwk02: { ...unrecorded, vmId: 50_032 } } },
        /^workers.wk.firstSuffix=21: .*xwk02 would be replaced \[31\]/,
      ],
      [
        "them with own VM IDs too",
        { nodes: { xwk02: { number: { clusterId: 50, suffix: 32 } } } },
        /^workers.wk.firstSuffix=21: .*\[31\]/,
      ],
      [
        "the address of a running VM",
        { nodes: former("xwk01", { vmId: 777, role: "worker" }) },
        /xwk01 would get the address of old, which still runs .*, then add xwk01$/,
      ],
      ["not that of a lost VM", { nodes: former("xwk01", { role: "worker" }) }, []],
      [
        "the address of bare metal for its name",
        { nodes: former("box", { isMetal: true, role: "controlplane" }) },
        /^metal\[0\].suffix=\S+ box would get the address of old/,
      ],
      [
        "not for a renamed control plane",
        { nodes: former("box", { isMetal: true, role: "controlplane" }), planned: { box: { role: "controlplane" } } },
        [],
      ],
      [
        "it for a worker that becomes one",
        { nodes: former("box", { isMetal: true, role: "worker" }), planned: { box: { role: "controlplane" } } },
        /box would get the address/,
      ],
      [
        "the address of a machine until it has moved",
        { nodes: { xwk01: null, box: { isMetal: undefined, address: addressOf("xwk01") } } },
        /first deploy the new address of box, then add xwk01$/,
      ],
      [
        "the address of a control plane until it is exchanged",
        { nodes: former("xwk01", { vmId: 777, role: "controlplane" }) },
        /exchange old for another control plane .*, then add xwk01$/,
      ],
      ["working with a new node", { nodes: { xwk02: null } }, []],
    ],
  );

  const downstream = (kind: string, name: string, parent = types.downstreamClusters) =>
    urn(`x-${kind.toLowerCase()}-${name}`, parent, `kubernetes:cluster.x-k8s.io/v1beta2:${kind}`);
  const media = [downstream("Cluster", "media")];
  table(
    "keeps a downstream cluster",
    ([urns, config]) => described(removedClusterProblems({ urns }, { allowDataLoss: [], ...config })),
    [
      [
        "that leaves the stack file",
        [[...media, downstream("TenantCluster", "media")]],
        /^downstream.clusters.media=: [^\n]*`allowDataLoss: \[downstream\/media\]`$/,
      ],
      ["of Cluster API alone", [media], /^downstream.clusters.media=/],
      [
        "of a management cluster with a longer name",
        [[urn("sol-cluster-media", types.downstreamClusters, "kubernetes:cluster.x-k8s.io/v1beta2:Cluster")]],
        /^downstream.clusters.media=/,
      ],
      ["of a tenant", [[downstream("TenantCluster", "a-cluster-b")]], /^downstream.clusters.a-cluster-b=/],
      ["that stays", [media, { downstream: { clusters: { media: {} } } }], []],
      ["unless its loss is allowed", [media, { allowDataLoss: ["downstream/media"] }], []],
      ["but no database", [[downstream("Cluster", "db", types.platformAddons)]], []],
    ],
  );

  const routers = ["x-router", "x-downstream-router"].map((name) => urn(name, types.remoteCommand));
  const withClusters = (network = {}, clusters = { media: {} }) => ({
    network: { router: {} },
    downstream: { clusters, network },
  });
  table(
    "keeps a router",
    ({ urns = routers, ...config }) =>
      removedRouterProblems({ urns }, { network: { mode: "vlan" }, allowDataLoss: [], ...config }, "x").map(
        ({ path }) => path,
      ),
    [
      ["that leaves the stack file", {}, ["network.router"]],
      ["that stays", { network: { router: {} } }, []],
      ["unless another one has taken over", { allowDataLoss: ["network.router"] }, []],
      ["unless the network is now external", { network: { mode: "external" } }, []],
      ["unless it was never deployed", { urns: [routers[1], urn("x-router", types.localCommand)] }, []],
      ["of downstream clusters", withClusters(), ["downstream.network.router"]],
      ["of theirs that stays", withClusters({ router: {} }), []],
      ["unless none of them is left", withClusters({}, {}), []],
      ["unless they never had one", { ...withClusters(), urns: [routers[0]] }, []],
    ],
  );

  const [system, data] = deployed.nodes.get("xwk01").disks;
  const had = (first: object, second: object, more = {}) => ({
    xwk01: {
      disks: [
        { ...system, ...first },
        { ...data, ...second },
      ],
      ...more,
    },
  });
  const [larger, elsewhere] = [{ sizeGiB: 500 }, { storage: "tank" }];
  const { vm, settings: own } = plan.facts.nodes.find(({ name }) => name === "xwk01");
  table(
    "keeps its disks",
    ([nodes, planned]) => described(fixedDiskProblems(stateWith(nodes), plan.config, plannedWith(planned))),
    [
      ["without a change", [], []],
      ["which can grow", [had({ sizeGiB: 10 }, {})], []],
      ["which a new node does not have", [{ xwk01: null, xwk02: { disks: undefined } }], []],
      ["beside a new one", [{ xwk01: { disks: [system] } }], []],
      [
        "at the size of the system disk",
        [had(larger, {})],
        /^\S+\.diskGiB=\d+: cannot shrink the disk scsi0 of xwk01, which has 500 GiB \[500 or more\]/,
      ],
      ["at the size of a data disk", [had({}, larger)], /^workers.wk.dataDisksGiB=100: cannot shrink the disk scsi1/],
      [
        "on their storage",
        [had({}, elsewhere)],
        /^\S+[^\]]\.storage=lvm: cannot move the disk scsi1 of xwk01 .*\[tank\]/,
      ],
      [
        "on a data disk's own storage",
        [had({}, elsewhere), { xwk01: { settings: { ...own, dataDisksGiB: [{ sizeGiB: 100, storage: "lvm" }] } } }],
        /^workers.wk.dataDisksGiB\[0\].storage=lvm/,
      ],
      ["unless the VM is imported", [had(larger, {}), { xwk01: { vm: { ...vm, isImported: true } } }], []],
      ["unless the state only doubts the planned one", [had({}, larger, { unprovenDisks: [data] })], []],
      ["if it doubts another size", [had({}, larger, { unprovenDisks: [{ ...data, ...larger }] })], /cannot shrink/],
      [
        "if it doubts another storage",
        [had({}, larger, { unprovenDisks: [{ ...data, ...elsewhere }] })],
        /cannot shrink/,
      ],
      [
        "with only one problem for a removed one",
        [{ xwk01: { disks: [{ ...system, ...larger }, data, { ...data, interface: "scsi2" }] } }],
        /^(?!.*shrink)[^\n]*scsi2[^\n]*$/,
      ],
    ],
  );
  table(
    "attaches no volume of a pod as its own",
    (nodes) => described(takenDiskProblems("x", stateWith(nodes), plan.config, plannedWith())),
    [
      [
        "in place of a missing disk",
        { xwk01: { takenDisk: "scsi1" } },
        /^workers.wk.dataDisksGiB=: the disk scsi1 of xwk01 does not exist/,
      ],
      ["and has no problem otherwise", { xwk01: null }, []],
    ],
  );
});

describe("the data of a deployed add-on", () => {
  const [[setting, { value: path }]] = Object.entries(catalogue().find(({ name }) => name === "openebs").fixedSettings);
  const folder = (leaf: string) => path.reduceRight((value, key) => ({ [key]: value }), leaf);
  const addon = (name: string, values: object, more = {}) => ({
    ...{ name, values, delivery: "direct", objectsBefore: [], objects: [], ...more },
    namespace: { name, podSecurity: "baseline" },
  });
  const servers = (replicas: number, size?: string) => ({ server: { ha: { replicas }, dataStorage: { size } } });
  const classes = (...names: string[]) => ({ storageClass: names.map((name) => ({ name, storage: "a" })) });
  const moved = { delivery: "flux" };
  const recorded = (leaf: string) => ({
    records: () => ({ addons: { openebs: { fixed: { [path.join(".")]: leaf } } } }),
  });
  const namespace = (name: string, kind = "Namespace") =>
    addon("mine", {}, { objects: [{ kind, metadata: { name } }] });
  const openebs = addon("openebs", folder("/new"));
  const fixed = new RegExp(
    `^addons.openebs.settings.${setting}=: cannot change, because .* restore the previous value`,
  );
  table(
    "is safe",
    ([addons, chart, state]) => {
      const chartOf = chart && (() => ({ delivery: "direct", ...chart }));
      const deployed = { urns: [urn("x-other")], resources: StoredResources.none, chartOf, ...state };
      return described(dataProblems(deployed, [addons].flat()));
    },
    [
      ["in a new add-on", [[openebs, addon("openbao", servers(1)), addon("mine", {})]], []],
      ["with the same folder", [openebs, { values: folder("/new") }], []],
      ["not with another one", [openebs, { values: folder("/old") }], fixed],
      ["not with another one than its record has", [openebs, undefined, recorded("/old")], fixed],
      ["with another delivery", [addon("openbao", servers(3, "1Gi")), { ...moved, values: servers(3, "1Gi") }], []],
      ["with more servers too", [addon("openbao", servers(5, "1Gi")), { ...moved, values: servers(3) }], []],
      [
        "not with fewer",
        [addon("openbao", servers(1)), { ...moved, values: servers(3) }],
        /^addons.openbao.delivery=direct: .* the chart value server.ha.replicas /,
      ],
      [
        "not with other volumes",
        [addon("openbao", servers(3, "2Gi")), { ...moved, values: servers(3, "1Gi") }],
        /the chart value server.dataStorage.size, which/,
      ],
      [
        "not without a storage class",
        [addon("mine", classes()), { ...moved, values: classes("fast") }],
        /together with the storage class fast /,
      ],
      [
        "with those changes alone, which hooks check",
        [addon("openbao", servers(1, "2Gi")), { values: servers(3, "1Gi") }],
        [],
      ],
      [
        "not with fewer servers in a new installation",
        [addon("openbao", servers(1)), { isDropped: true, values: servers(3) }],
        /^addons.openbao=: cannot get a smaller server.ha.replicas/,
      ],
      ["with as many", [addon("openbao", servers(3)), { isDropped: true, values: servers(3) }], []],
      [
        "not if a manifest has its namespace",
        [[addon("a", {}), openebs, namespace("openebs")]],
        /^addons.mine=: .*namespace openebs, which Orrery creates for openebs /,
      ],
      [
        "if that manifest is deployed",
        [[openebs, namespace("openebs")], undefined, { urns: [urn("a"), urn("x-mine-namespace-openebs")] }],
        [],
      ],
      ["beside another namespace", [[openebs, namespace("shop")]], []],
      ["beside another kind with that name", [[openebs, namespace("openebs", "ConfigMap")]], []],
    ],
  );
  const withRecords = (leaves: Record<string, string>) => ({
    resources: StoredResources.none,
    records: () => ({
      values: {},
      addons: Object.fromEntries(
        Object.entries(leaves).map(([cluster, leaf]) => [`${cluster}/openebs`, { fixed: { [path.join(".")]: leaf } }]),
      ),
    }),
  });
  const own = { addons: { openebs: true } };
  const config = { downstream: { addons: {}, clusters: { a: own, b: own } } };
  const planned = { addons: { a: [openebs, addon("mine", {})], b: [openebs] } };
  table(
    "is safe in downstream clusters",
    (leaves) => downstreamDataProblems(withRecords(leaves), config, planned).map(({ path }) => path.split(".")[2]),
    [
      ["with the folders of their records", { a: "/new", b: "/new" }, []],
      ["not where one differs", { a: "/new", b: "/old" }, ["b"]],
      ["not in each that differs", { a: "/old", b: "/old" }, ["a", "b"]],
    ],
  );

  const managedFields = [{ manager: "kubectl-edit", fieldsV1: { "f:spec": {} } }];
  const resource = { kind: "HelmRelease", metadata: { name: "openebs", namespace: "flux", managedFields } };
  const edited = (leaf: string) => ({ chartOf: () => ({ delivery: "direct", values: folder(leaf), resource }) });
  table("needs a warning", (state) => unprovenSettingWarnings(openebs, deployedAddon(state, "openebs")), [
    [
      "if another tool has set the planned folder",
      edited("/new"),
      /has set this value in the HelmRelease flux\/openebs;/,
    ],
    ["not if it has set another one, which is refused", edited("/old"), []],
    ["not if the record proves it", { ...edited("/new"), ...recorded("/new") }, []],
  ]);

  /** Returns a state in which Sveltos delivers the add-on to the cluster `a`. */
  function deliveredWith(...objects: object[]) {
    const labels = { cluster: "a" };
    const spec = { clusterSelector: { matchLabels: labels }, helmCharts: [{ chartVersion: "4.3.0" }] };
    const type = "kubernetes:core/v1:Object";
    const resources = [
      { kind: "Cluster", metadata: { name: "a", labels } },
      { kind: "ClusterProfile", metadata: { name: "a-openebs" }, spec },
      ...objects,
    ].map((outputs, index) => ({ urn: urn(`${index}`, types.downstreamClusters, type), type, outputs }));
    return { resources: StoredResources.of(resources) };
  }
  const valuesBy = (manager: string) => ({
    kind: "ConfigMap",
    metadata: { name: "a-openebs-values", namespace: "a", managedFields: [{ manager, fieldsV1: { "f:data": {} } }] },
    data: { "values.yaml": JSON.stringify(folder("/new")) },
  });
  table(
    "needs a warning in a downstream cluster",
    (objects) => downstreamDataWarnings(deliveredWith(...objects), planned),
    [
      [
        "if another tool has set the folder",
        [valuesBy("kubectl-edit")],
        /^cluster a: \S+ another tool has set this value/,
      ],
      ["not if Pulumi has", [valuesBy("pulumi-kubernetes")], []],
      ["not without its values", [], []],
    ],
  );
  table("has no problem", (config) => downstreamDataProblems(withRecords({}), config, { addons: {} }), [
    ["without downstream clusters", {}, []],
  ]);

  table("needs no warning", (state) => unprovenSettingWarnings(openebs, deployedAddon(state, "openebs")), [
    ["with its record", recorded("/new"), []],
    ["in a new add-on", {}, []],
  ]);
});
