import {
  describeFindings,
  shortageOf,
  storageFit,
  unchangedNodes,
} from "../../../../src/operations/guards/storage-fit.ts";
import { strandedVolumes } from "../../../../src/operations/guards/stranded-volumes.ts";
import { checkStorageFit } from "../../../../src/program/guards/storage/node-requirements.ts";
import { lines, table } from "../../../support/tables.ts";
import { agent, check } from "../../program/plan/images/site.ts";

const role = "node-role.kubernetes.io/control-plane";
const node = (name: string, more = {}) => ({
  name,
  taints: [],
  currentTaints: [],
  isOffline: false,
  canHaveDevice: true,
  ...more,
});
const [a, b, c] = ["a", "b", "c"].map((name) => node(name));
/** Two replicas on `a` and `b`, of which one must stay. */
const holding = (spread = {}, copies: object[] = [{ node: "a" }, { node: "b" }]) => ({
  ...{ driver: "driver.longhorn.io", volumes: ["shop/db"], copies },
  spread: spread && {
    storage: "Longhorn",
    unit: "replicas",
    subject: "volumes",
    wanted: 2,
    least: 2,
    tolerations: [],
    ...spread,
  },
  harmOf: (lost: object[]) => (lost.length >= 2 ? { hint: "copy the data" } : undefined),
});
const devices = [
  { node: "a", isDevice: true },
  { node: "b", isDevice: true },
];

describe("the nodes for the copies of a volume", () => {
  const offline = (each: object) => ({ ...each, isOffline: true });
  table(
    "are too few",
    ([nodes, spread = {}, copies = undefined, layout = undefined]) => {
      const found = shortageOf(holding(spread, copies), nodes, layout);
      return (
        found && `${found.places} ${found.blocksReboots ? "block" : "allow"} reboots: ${found.before}; ${found.after}`
      );
    },
    [
      ["not with one for each", [[a, b]], undefined],
      ["not for a volume that stays on its node", [[], null], undefined],
      [
        "with one",
        [[a]],
        /^a block reboots: Longhorn has nodes for only 1 of 2 replicas of; add a node in an `up` that reboots none: docs/,
      ],
      ["with enough for a reboot", [[a, b], { wanted: 3 }], /^a,b allow reboots/],
      ["unless the number is lowered", [[a], { lowering: "replicas" }], /, or set replicas to 1: /],
      ["which does not help without any", [[], { lowering: "replicas" }], /reboots none: docs/],
      ["not after it is lowered", [[a], {}, undefined, { copies: { volumes: 1 } }], undefined],
      ["while one is offline", [[a, offline(b)]], /while b is offline, .*; bring b back, or add/],
      [
        "on one host",
        [[node("a", { zone: "z" }), node("b", { zone: "z" })], { byZone: true }],
        /has hosts for only 1 of 2/,
      ],
      ["not with a spare one", [[a, c]], undefined],
      ["if the storage does not use that one", [[a, c], { nodes: ["a"] }], /^a block/],
      ["not if that one is new", [[a, node("c", { currentTaints: undefined })], { nodes: ["a"] }], undefined],
      [
        "if that one has a taint",
        [[a, node("c", { taints: ["gpu"] })], { tolerations: [{ key: "other" }] }],
        /^a block/,
      ],
      [
        "not if the taint is tolerated",
        [[a, node("c", { taints: ["gpu"] })], { tolerations: [{ key: "other" }, { key: "gpu" }] }],
        undefined,
      ],
      ["not if all taints are", [[a, node("c", { taints: ["gpu"] })], { tolerations: [{}] }], undefined],
      ["if that one lacks a disk for a device", [[a, node("c", { canHaveDevice: false })], {}, devices], /^a block/],
      ["not if it can have one", [[a, c], {}, devices], undefined],
      [
        "not if a copy can be a folder",
        [[a, node("c", { canHaveDevice: false })], {}, [devices[0], { node: "b" }]],
        undefined,
      ],
      ["not with running nodes, which can have any disk", [unchangedNodes([a, c], []), {}, devices], undefined],
      ["if a running one is offline", [unchangedNodes([a, c], ["c"])], /while c is offline/],
    ],
  );

  const tainted = (name: string, key = "gpu", more = {}) => node(name, { taints: [key], ...more });
  const closed = (name: string) => tainted(name, "gpu", { currentTaints: ["gpu"] });
  const storage = (more = {}) => ({
    addon: "longhorn",
    driver: "driver.longhorn.io",
    tolerations: [],
    copies: {},
    ...more,
  });
  const tolerating = { tolerations: [{ key: "gpu" }] };
  table(
    "fit a plan",
    ({ held = holding(), ...plan }) => lines(storageFit([held], { storages: [], reboots: false, ...plan })),
    [
      ["that keeps them", { nodes: [a, b, tainted("c")] }, []],
      [
        "with a warning if one leaves",
        { nodes: [a] },
        /^warning: .* of shop\/db; no node reboots until you add[^\n]*$/,
      ],
      [
        "without that hint if reboots stay possible",
        { nodes: [a, b], held: holding({ wanted: 3 }), reboots: true },
        /^warning: .*shop\/db; add a node/,
      ],
      [
        "not if it also reboots",
        { nodes: [a], reboots: true },
        /^refusal: .*keep the previous release until you add[^\n]*$/,
      ],
      [
        "not if a reboot needs a node that only joins afterwards",
        { nodes: [a, node("c", { currentTaints: undefined })], held: holding({ wanted: 3 }), reboots: true },
        /^refusal: /,
      ],
      ["that closes one beside a spare one", { nodes: [a, tainted("b"), c] }, []],
      [
        "not if it closes one without a spare one",
        { nodes: [a, tainted("b")] },
        /^refusal: Longhorn could no longer start on b, .*remove or tolerate the taint gpu; .* first add nodes for all replicas in another `up`, and move them/,
      ],
      [
        "not if it closes all",
        { nodes: [tainted("a", role), tainted("b", role), c, node("d")] },
        /^refusal: .* on a, b, .*; set `scheduleOnControlPlanes: true` under `machine`; .*, first copy the data$/,
      ],
      ["not if it closes one and removes the other", { nodes: [tainted("a"), c, node("d")] }, /^refusal: .* on a, /],
      [
        "if the other copy has no node yet",
        { nodes: [tainted("a"), c, node("d")], held: holding({}, [{ node: "a" }, { node: "" }]) },
        [],
      ],
      ["if the copies only move", { nodes: [c, node("d")] }, []],
      [
        "with a warning if they were closed before",
        { nodes: [closed("a"), closed("b")] },
        /^warning: Longhorn cannot start on a, b,/,
      ],
      [
        "if the closed node is offline",
        {
          nodes: [a, offline(tainted("b")), c, offline(tainted("d"))],
          held: holding({}, [{ node: "b" }, { node: "d" }]),
        },
        [],
      ],
      ["that adds the toleration too", { nodes: [a, tainted("b")], storages: [storage(tolerating)] }, []],
      [
        "not if it adds that to another storage",
        { nodes: [a, tainted("b")], storages: [storage({ ...tolerating, driver: "ceph" })] },
        /^refusal/,
      ],
      [
        "not if the pods lack a toleration that the values had",
        { nodes: [a, tainted("b")], storages: [storage({ ...tolerating, before: storage(tolerating) })] },
        /^refusal/,
      ],
      [
        "with a warning for a new taint beside a local volume",
        {
          nodes: [node("a", { taints: ["old", "gpu"], currentTaints: ["old"] }), closed("b"), tainted("c")],
          held: holding(null),
        },
        [
          "warning: a gets the taint gpu, and has the volumes of shop/db; their pods cannot start again unless they tolerate it",
        ],
      ],
      [
        "with a warning for more copies than nodes",
        { nodes: [a, b, tainted("c")], storages: [storage({ copies: { new: 3, other: 2 } })] },
        ["warning: longhorn requires 3 copies of new, but only runs on 2 of the nodes"],
      ],
      [
        "with a warning for fewer copies",
        { nodes: [a, b], storages: [storage({ copies: { new: 1 }, before: storage({ copies: { new: 2 } }) })] },
        /^warning: longhorn lowers the copies of new from 2 to 1/,
      ],
    ],
  );

  table(
    "are named with their volumes",
    (names) => describeFindings([...names].map((name) => ({ before: "of", volumes: [name], after: "fix" }))),
    [
      ["in order", "ba", ["of a, b; fix"]],
      ["but only a few", "abcdefg", /^of a, b, c, d, [^,]*3[^,]*; fix$/],
    ],
  );
});

const zone = "topology.kubernetes.io/zone";
const inZone = (value: string) => ({
  nodeSelectorTerms: [{ matchExpressions: [{ key: zone, operator: "In", values: [value] }] }],
});
const serving = (name: string, place = "pve", taints: string[] = [], isReady = true) => ({
  name,
  labels: { [zone]: place },
  zone: place,
  taints,
  isReady,
});
const restricted = { label: "shop/db", driver: "csi", affinity: inZone("pve") };

describe("the nodes for a volume on one host", () => {
  const [far, plane] = [serving("far", "other"), serving("cp", "pve", [role])];
  const [one, two] = [serving("one"), serving("two")];
  const [gpu, down] = [serving("one", "pve", ["gpu"]), serving("one", "pve", [], false)];
  table(
    "can change",
    ([before, after, more]) => lines(strandedVolumes([restricted], { before, after: () => after, ...more })),
    [
      [
        "if one stays",
        [
          [one, two, far],
          [one, far],
        ],
        [],
      ],
      [
        "not if the last one leaves",
        [[two, one, plane, far], [far]],
        /^refusal: no node could use .* such as one, two, so keep one there/,
      ],
      [
        "with a warning for a trusted driver",
        [[one, far], [far], { trustedVolumeDrivers: ["a", "csi"] }],
        /^warning: no node could use/,
      ],
      ["with a warning for any driver", [[one, far], [far], { trustedVolumeDrivers: ["*"] }], /^warning/],
      ["not for another driver", [[one, far], [far], { trustedVolumeDrivers: ["a"] }], /^refusal/],
      [
        "with a warning if it gets a taint",
        [
          [one, far],
          [gpu, far],
        ],
        /^warning: only nodes with taints .* so keep one there/,
      ],
      ["if all nodes get one", [[one], [gpu]], []],
      [
        "if it had one before",
        [
          [gpu, far],
          [gpu, far],
        ],
        [],
      ],
      [
        "not if only a control plane is left",
        [[one, plane, far], [plane, far], { isReserved: true }],
        /^refusal: .* so keep one there/,
      ],
      [
        "not if a control plane closes",
        [
          [serving("cp"), far],
          [plane, { ...plane, name: "cp2" }, far],
        ],
        /^refusal: .*scheduleOnControlPlanes: true/,
      ],
      [
        "with a warning if it is closed on purpose",
        [[serving("cp"), far], [plane, far], { isReserved: true }],
        /^warning/,
      ],
      [
        "with a warning if the last one is down",
        [
          [one, far],
          [down, far],
        ],
        /^warning: without one, no node can use/,
      ],
      ["with a warning if it had none", [[far], [far]], /^warning: no node can use/],
    ],
  );
});

describe("a plan that can affect the storage", () => {
  const extensions = [agent, "siderolabs/iscsi-tools", "siderolabs/util-linux-tools"];
  const base = check({ workers: { wk: { count: 2, hosts: ["pve"] } } }).plan;
  const longhorn = check(
    { workers: { wk: { count: 3 } }, addons: { longhorn: true } },
    { extensions },
  ).plan.addons.find(({ name }) => name === "longhorn");
  const names = base.facts.nodes.map(({ name }) => name);
  const state = (changes = {}) =>
    new Map(Object.entries({ ...Object.fromEntries(names.map((name) => [name, {}])), ...changes }));
  /** `nodes` has changes of the planned nodes, by name. */
  async function judge({
    nodes = {},
    addons = [],
    machine = {},
    rollout = {},
    deployed = {},
    schematic,
    seen,
    fromGit,
  }) {
    const plan = {
      ...base,
      addons: addons.map((name) => ({ ...longhorn, name, fromGit })),
      config: {
        ...base.config,
        machine: { ...base.config.machine, ...machine },
        rollout: { ...base.config.rollout, ...rollout },
      },
      facts: { ...base.facts, nodes: base.facts.nodes.map((each) => ({ ...each, ...nodes[each.name] })) },
    };
    let isAsked = false;
    const volumeCopies = async () => {
      isAsked = true;
      return seen ? { isKnown: true, value: seen } : { isKnown: false, reason: "timeout" };
    };
    const found = await checkStorageFit(plan, { isBootstrapped: true, nodes: state(), ...deployed }, schematic, {
      volumeCopies,
    });
    return [
      ...(isAsked && !seen ? ["asked"] : []),
      ...lines(found).filter((text) => !text.includes("longhorn requires")),
    ];
  }
  const unknown = ["asked", "unknown: cannot check whether the storage fits the planned nodes: timeout"];
  const losing = { deployed: { nodes: state({ xwk03: {} }) } };
  const taints = (effect = "NoSchedule") => ({ settings: { taints: [{ key: "gpu", effect }] } });
  table("needs an answer", judge, [
    ["not without storage or losses", {}, []],
    ["not before the bootstrap", { addons: ["longhorn"], deployed: { isBootstrapped: false } }, []],
    ["not if it keeps all nodes", { addons: ["longhorn", "mine"] }, ["asked"]],
    ["not for labels", { nodes: { xwk01: { settings: { labels: { [zone]: "a" } } } } }, ["asked"]],
    ["if a node of Longhorn leaves", { ...losing, addons: ["longhorn"] }, unknown],
    ["if a node of proxmox-csi leaves", { ...losing, addons: ["cilium", "proxmox-csi"] }, unknown],
    ["not if a node without them leaves", { ...losing, addons: ["cilium"] }, ["asked"]],
    ["beside an offline node", { addons: ["proxmox-csi"], nodes: { xwk01: { isOffline: true } } }, unknown],
    ["for a taint on a control plane", { addons: ["proxmox-csi"], nodes: { xcp01: taints() } }, unknown],
    ["not for one on a worker", { addons: ["proxmox-csi"], nodes: { xwk01: taints() } }, []],
    ["if a VM moves", { addons: ["proxmox-csi"], deployed: { nodes: state({ xwk01: { host: "old" } }) } }, unknown],
    [
      "if control planes are reserved",
      { addons: ["proxmox-csi"], machine: { scheduleOnControlPlanes: false } },
      unknown,
    ],
    [
      "with the first workers",
      { addons: ["proxmox-csi"], deployed: { nodes: new Map([["xcp01", { role: "controlplane" }]]) } },
      unknown,
    ],
  ]);

  const running = [serving("xcp01", "pve", [role]), serving("xwk01"), serving("xwk02")];
  const withCopies = (spread = {}, copies = [{ node: "xwk01" }], nodes = running) => ({
    nodes,
    holdings: [holding(spread, copies)],
  });
  const onDevice = withCopies({}, [{ node: "xwk01", isDevice: true }]);
  const byZone = withCopies({ byZone: true });
  const isNew = withCopies({}, undefined, running.slice(0, 2));
  const short = /^warning: .* only 1 of 2/;
  const vm = (more: object) => ({ xwk02: { vm: { ...base.facts.nodes[2].vm, ...more } } });
  table("has room for a second copy", judge, [
    ["on a running worker, which keeps its taints", { ...losing, seen: withCopies(), nodes: { xwk02: taints() } }, []],
    ["not on a new one with a taint", { ...losing, seen: isNew, nodes: { xwk02: taints() } }, short],
    [
      "on one whose taint is tolerated",
      {
        ...losing,
        seen: withCopies({ tolerations: [{ key: "gpu" }] }, undefined, running.slice(0, 2)),
        nodes: { xwk02: taints() },
      },
      [],
    ],
    [
      "on one whose taint is only a preference",
      { ...losing, seen: isNew, nodes: { xwk02: taints("PreferNoSchedule") } },
      [],
    ],
    ["on a new one that is imported", { ...losing, seen: isNew, nodes: { xwk02: { isKept: true } } }, []],
    ["not on a VM without a data disk", { ...losing, seen: onDevice }, short],
    ["on one with a data disk", { ...losing, seen: onDevice, nodes: vm({ disks: [{}, {}] }) }, []],
    [
      "on one with a device of its host",
      { ...losing, seen: onDevice, nodes: { xwk02: { settings: { usbDevices: [{}] } } } },
      [],
    ],
    ["on bare metal", { ...losing, seen: onDevice, nodes: { xwk02: { vm: undefined } } }, []],
    ["not on the same host", { ...losing, seen: byZone }, short],
    ["on another host", { ...losing, seen: byZone, nodes: vm({ host: "other" }) }, []],
    [
      "in another zone",
      { ...losing, seen: byZone, nodes: { xwk02: { settings: { labels: { [zone]: "other" } } } } },
      [],
    ],
    ["not on bare metal in the same zone", { ...losing, seen: byZone, nodes: { xwk02: { vm: undefined } } }, short],
    [
      "on new bare metal",
      {
        ...losing,
        seen: withCopies({ byZone: true }, undefined, running.slice(0, 2)),
        nodes: { xwk02: { vm: undefined } },
      },
      [],
    ],
  ]);

  const { talos } = base.facts.release;
  const from = (release: object, more = {}) => ({ seen: onDevice, deployed: { ...losing.deployed, release, ...more } });
  const [older, published] = [{ talos: "v1.12.0" }, { talos, published: { schematic: "old" } }];
  table("reboots nodes that lack a second copy", judge, [
    ["not for another Talos", from(older), /^refusal/],
    ["not for another image", { ...from(published), schematic: "new" }, /^refusal/],
    ["never with the same image", { ...from(published), schematic: "old" }, short],
    ["never while the image is unknown", from(published), short],
    ["never while the deployed image is unknown", { ...from({ talos }), schematic: "new" }, short],
    ["in an upgrade that has begun", from(older, { upgradingTo: {} }), short],
    ["without storage checks", { ...from(older), rollout: { storageChecks: false } }, short],
    ["without `requireReady`", { ...from(older), rollout: { requireReady: false } }, short],
  ]);

  const onlyThere = (name: string, nodes = running) => ({
    nodes: [...nodes, serving(name, "far")],
    restricted: [{ ...restricted, affinity: inZone("far") }],
  });
  const onPlane = {
    nodes: [serving("xcp01", "far"), ...running.slice(1)],
    restricted: [{ ...restricted, affinity: inZone("far") }],
  };
  table("keeps a node for a volume", judge, [
    ["not if that node leaves", { ...losing, seen: onlyThere("xwk03") }, /^refusal: no node could use/],
    ["not if only a control plane is left for it", { ...losing, seen: onPlane }, /^refusal: only nodes with taints/],
    [
      "with a warning if that is reserved on purpose",
      { ...losing, seen: onPlane, machine: { scheduleOnControlPlanes: false } },
      /^warning: only nodes with taints/,
    ],
    ["if another tool has added it", { ...losing, seen: onlyThere("other") }, []],
    [
      "not if it relabels a node that the state lacks",
      {
        deployed: { nodes: new Map() },
        seen: onlyThere("xwk02", running.slice(0, 2)),
        nodes: { xwk02: { settings: { labels: { [zone]: "pve" } } } },
      },
      /^refusal: no node could use/,
    ],
  ]);
});
