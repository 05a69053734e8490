import {
  allowDataLossProblems,
  chartData,
  deletionRiskOf,
  describeLoss,
} from "../../../../src/addons/plan/lost-volumes.ts";
import { table } from "../../../support/tables.ts";

const addon = (name: string, more = {}) => ({ name, namespace: { name, podSecurity: "baseline" }, ...more });
const catalogue = [
  addon("store"),
  addon("console", { namespace: { name: "store", podSecurity: "baseline" } }),
  addon("dns", { namespace: { name: "kube-system" } }),
  addon("cni", { namespace: { name: "kube-system" }, keptBy: "Talos" }),
  addon("driver", { volumeDrivers: ["csi"] }),
  addon("operator", { definitions: { "other.net/v1": [], "db.net/v1": [] }, dataTypes: ["backups.db.net"] }),
];
const planned = (name: string, more = {}) => ({
  ...(catalogue.find((each) => each.name === name) ?? addon(name)),
  ...{ delivery: "direct", objectsBefore: [], objects: [], ...more },
});
const database = { group: "db.net", kind: "Cluster", name: "db" };
/** By a name that says what is special about them. */
const volumes = Object.entries({
  plain: ["store", "plain"],
  chart: ["store", "chart", { release: "store" }],
  retained: ["store", "plain", { isBound: false, release: "store" }],
  system: ["kube-system", "cache", { release: "dns" }],
  own: ["kube-system", "plain", { release: "mine" }],
  stray: ["shop", "stray", { release: "store" }],
  mine: ["shop", "mine", { release: "mine" }],
  shop: ["shop", "plain"],
  driven: ["shop", "driven", { driver: "csi", isBound: false }],
  database: ["shop", "db-1", { owner: database }],
  namesake: ["shop", "db-2", { owner: { ...database, group: "sql.net" } }],
}).map(([label, [namespace, name, more]]) => ({
  label,
  claim: { namespace, name },
  driver: "other",
  isBound: true,
  ...more,
}));

const chart = (name: string, namespace = name) => ({ resource: `x-${name}`, name, namespace });
const object = (of: string, kind: string, name: string, namespace?: string, group = "") => ({
  ...{ kind, name, namespace, group },
  resource: `x-${of}-${kind.toLowerCase()}-${name}`,
});
const namespace = (name: string) => ({ resource: `x-namespace-${name}`, kind: "Namespace", name });
const secret = (namespace: string) => ({
  resource: `x-secret-${namespace}-root`,
  kind: "Secret",
  name: "root",
  namespace,
});
const claim = (of: string, namespace: string) => object(of, "PersistentVolumeClaim", "plain", namespace);
const cluster = (of: string, name = "db", kind = "Cluster") => object(of, kind, name, "shop", "db.net");
const [keepsShop, inShop] = [{ isKept: (name: string) => name === "shop" }, "stray mine shop database namesake"];
const withShop = (key: string, kind = "Namespace") => ({
  addons: [
    planned("store", {
      [key]: [
        { kind: "Namespace", metadata: { name: "blog" } },
        { kind, metadata: { name: "shop" } },
      ],
    }),
  ],
});

const riskOf = ([deletion, context]) =>
  deletionRiskOf(deletion, { cluster: "x", catalogue, addons: [], allowDataLoss: [], ...context });

table(
  "a deletion loses volumes:",
  (input) => {
    const risk = riskOf(input);
    if (!risk) return undefined;
    const marks = [risk.isPlanned ? " (planned)" : "", risk.isAllowed ? " (allowed)" : ""].join("");
    return [
      `${risk.subject}${marks}:`,
      ...volumes.filter(risk.isLost).map(({ label }) => label),
      ...risk.deletedTypes,
    ].join(" ");
  },
  [
    ["an add-on, those of its namespace", [chart("store")], "add-on store: plain chart"],
    ["which its name allows", [chart("store"), { allowDataLoss: ["store"] }], "add-on store (allowed): plain chart"],
    [
      "only those of its chart if another add-on stays there",
      [chart("store"), { addons: [planned("dns"), planned("console")] }],
      "add-on store: chart",
    ],
    ["or if the namespace is kept", [chart("store"), { isKept: () => true }], "add-on store: chart"],
    [
      "or if it is Kubernetes' own",
      [chart("dns", "kube-system"), { addons: [planned("store")] }],
      "add-on dns: system",
    ],
    ["a driver, all its volumes", [chart("driver")], "add-on driver: driven"],
    ["an operator, those of its objects", [chart("operator")], "add-on operator: database backups.db.net"],
    ["an add-on's PVC in another namespace, that one too", [claim("dns", "shop")], "add-on dns: system shop"],
    ["but not a retained one", [claim("dns", "store")], "add-on dns: plain system"],
    ["a chart that stays installed, none", [chart("cni", "kube-system")], undefined],
    ["but its PVC does", [claim("cni", "kube-system")], "PersistentVolumeClaim plain: own"],
    ["and its database", [cluster("cni")], "Cluster db: database"],
    ["but not its ClusterRole", [cluster("cni", "db", "ClusterRole")], undefined],
    ["nor its ProxmoxCluster", [cluster("cni", "db", "ProxmoxCluster")], undefined],
    [
      "a replaced chart, its own",
      [chart("store"), { addons: [planned("dns"), planned("store")], allowDataLoss: ["store"] }],
      "chart of add-on store (planned): chart",
    ],
    [
      "a chart that moves to Argo CD, none",
      [chart("store"), { addons: [planned("store", { delivery: "argocd" })] }],
      "chart of add-on store (planned):",
    ],
    [
      "a planned add-on's PVC, that one",
      [claim("store"), { addons: [planned("store")] }],
      "PersistentVolumeClaim plain of add-on store (planned): plain",
    ],
    [
      "its database, those that it owns",
      [cluster("store"), { addons: [planned("store")] }],
      "Cluster db of add-on store (planned): database",
    ],
    [
      "another database, none",
      [cluster("store", "other"), { addons: [planned("store")] }],
      "Cluster other of add-on store (planned):",
    ],
    [
      "another kind with that name, none",
      [cluster("store", "db", "Pooler"), { addons: [planned("store")] }],
      "Pooler db of add-on store (planned):",
    ],
    [
      "a planned custom add-on likewise",
      [chart("mine", "shop"), { addons: [planned("mine", { namespace: { name: "shop" } })] }],
      "chart of add-on mine (planned): mine",
    ],
    ["a namespace, all bound ones", [namespace("store")], "namespace store: plain chart"],
    [
      "which one of its add-ons allows",
      [namespace("store"), { allowDataLoss: ["console"] }],
      "namespace store (allowed): plain chart",
    ],
    ["but no other add-on", [namespace("store"), { allowDataLoss: ["dns"] }], "namespace store: plain chart"],
    [
      "and none while it is planned",
      [namespace("store"), { addons: [planned("dns"), planned("store")], allowDataLoss: ["console"] }],
      "namespace store (planned): plain chart",
    ],
    [
      "a Secret, those of the namespace that goes next",
      [secret("store"), { addons: [planned("dns")] }],
      "namespace store: plain chart",
    ],
    ["none if that stays", [secret("store"), { addons: [planned("store")] }], undefined],
    ["none in Kubernetes' own", [secret("kube-system")], undefined],
    [
      "a namespace that leaves the manifests, all",
      [object("store", "Namespace", "shop"), withShop("objects", "ConfigMap")],
      `namespace shop: ${inShop}`,
    ],
    [
      "which that add-on allows",
      [object("store", "Namespace", "shop"), { allowDataLoss: ["store"] }],
      `namespace shop (allowed): ${inShop}`,
    ],
    [
      "or the add-on that lived there",
      [object("dns", "Namespace", "store"), { allowDataLoss: ["store"] }],
      "namespace store (allowed): plain chart",
    ],
    [
      "one that stays in the manifests, none",
      [object("store", "Namespace", "shop"), withShop("objectsBefore")],
      "Namespace shop of add-on store (planned):",
    ],
    [
      "the add-on's own in its manifests, those of the add-on",
      [object("store", "Namespace", "store")],
      "add-on store: plain chart",
    ],
    ["a removed custom chart, those of its namespace", [chart("mine", "shop")], `namespace shop: ${inShop}`],
    [
      "only its own if that is kept",
      [chart("mine", "shop"), { ...keepsShop, allowDataLoss: ["mine"] }],
      "chart mine: mine",
    ],
    [
      "its Application, those in any namespace",
      [object("mine", "Application", "mine", "argocd"), { isKept: () => true }],
      "Application mine: own mine",
    ],
    [
      "its PVC, only a bound one",
      [claim("mine", "store"), { addons: [planned("store")] }],
      "PersistentVolumeClaim plain: plain",
    ],
  ],
);

table("a refused deletion has a way out", (input) => riskOf(input).hint, [
  ["for an add-on", [chart("store")], /^enable store again, .*`allowDataLoss: \[store\]`/],
  ["for the namespace of several", [namespace("store")], /^enable store or console again, .*\[store\]/],
  ["for any other", [namespace("shop")], /^revert the change/],
]);

table(
  "the entry for an object of a chart",
  (of) => chartData("store", { kind: "StatefulSet", metadata: { name: "db" } }, of),
  [
    ["has its add-on", undefined, "store/statefulset/db"],
    ["has its downstream cluster", "media", "downstream/media/store/statefulset/db"],
  ],
);

table(
  "lost volumes are named",
  (names) => describeLoss([...names].map((name) => ({ claim: { namespace: "n", name } }))),
  [
    ["alone", "a", "1 claim would lose its volume: n/a"],
    ["in order, up to a limit", "gfedcba", /^7 claims would lose their volumes: n\/a, n\/b, n\/c, n\/d, [^,]*3[^,]*$/],
  ],
);

table(
  "an entry in allowDataLoss",
  ([entry, config]) =>
    allowDataLossProblems({ allowDataLoss: [entry], ...config }, [catalogue[1], catalogue[0]], catalogue).map(
      ({ path, value, message, hint, allowed }) => `${path} ${value} ${message}; ${hint ?? allowed}`,
    ),
  [
    ["can be a removed add-on", ["dns"], []],
    ["can be an object of a Helm release in the user's program", ["release/shop/persistentvolumeclaim/data"], []],
    ["not that release as a whole", ["release/shop"], /is not an add-on/],
    ["not an enabled one", ["store"], /^allowDataLoss\[0\] store is an add-on of this cluster/],
    ["not a typo", ["drivr"], /is not an add-on; .*driver/],
    ["not any text", ["zzzzzzzz"], /is not an add-on; .*store.*operator/],
    ["can be a removed downstream cluster", ["downstream/old", { downstream: { clusters: { media: {} } } }], []],
    [
      "not a planned one",
      ["downstream/media", { downstream: { clusters: { media: {} } } }],
      /is a downstream cluster of this cluster/,
    ],
    ["can be a removed router", ["network.router"], []],
    [
      "not a configured one",
      ["network.router", { network: { router: {} } }],
      /^allowDataLoss\[0\] network.router is still set/,
    ],
    [
      "not a configured downstream one",
      ["downstream.network.router", { downstream: { network: { router: {} } } }],
      /is still set/,
    ],
    ["can be a disk", ["xwk01/scsi12"], []],
    ["can be the volumes of a node", ["xwk01/volumes"], []],
    ["not a disk with a suffix", ["xwk01/scsi1x"], /is not an add-on/],
    ["can be an object of an enabled chart", ["store/statefulset/db"], []],
    ["not of an unknown one", ["mine/statefulset/scsi1"], /is not an add-on/],
    ["can be a class of a custom add-on", ["mine/storageclass/fast"], []],
    ["not with a further part", ["store/statefulset/db/a"], /is not an add-on/],
  ],
);
