import { canHaveData, lossesOf, possibleLosses } from "../../../../src/operations/charts/losses.ts";
import { droppedClaims, unusedClaims } from "../../../../src/operations/charts/unused-claims.ts";
import { lossFinding, unusedClaimFinding } from "../../../../src/program/guards/charts/release-refusals.ts";
import { toolReplies } from "../../../support/guards.ts";
import { table } from "../../../support/tables.ts";

const object = (apiVersion: string, kind: string, name: string, spec = {}, more = {}) => ({
  ...{ apiVersion, kind, spec },
  metadata: { name, namespace: "shop", ...more },
});
const claim = (name: string, more = {}) => ({
  ...object("v1", "PersistentVolumeClaim", name, {}, more),
  status: { phase: "Bound" },
});
const templates = (...names: string[]) => ({ volumeClaimTemplates: names.map((name) => ({ metadata: { name } })) });
const set = (replicas: number, policy = {}, spec = {}) =>
  object("apps/v1", "StatefulSet", "db", {
    replicas,
    persistentVolumeClaimRetentionPolicy: policy,
    ...templates("data"),
    ...spec,
  });
const [whenDeleted, whenScaled] = [{ whenDeleted: "Delete" }, { whenScaled: "Delete" }];
const database = object("example.net/v1", "Database", "main", { storage: {} });
const ownedBy = ({ apiVersion, kind, metadata: { name } }) => ({ ownerReferences: [{ apiVersion, kind, name }] });
const clusterWide = { namespace: undefined };

describe("the data of a chart", () => {
  const replies = toolReplies();

  const service = object("v1", "Service", "db");
  const kafka = (spec: object) => object("example.net/v1", "Kafka", "db", spec);
  table(
    "can be lost, as far as the manifests tell,",
    ([previous, wanted = []]) =>
      possibleLosses(previous, wanted).map(({ object, isDeleted, volumes, instances }) =>
        [isDeleted ? "deleted" : "scaled", object.kind, ...volumes, ...instances].join(" "),
      ),
    [
      ["with a PVC", [[service, claim("a")], [service]], ["deleted PersistentVolumeClaim"]],
      ["not with a PVC that stays", [[claim("a")], [service, claim("a")]], []],
      ["not with a Service", [[service]], []],
      ["with a namespace", [[object("v1", "Namespace", "shop")]], ["deleted Namespace"]],
      ["not with a StatefulSet that retains its PVCs", [[set(2)]], []],
      ["with a StatefulSet that deletes them", [[set(2, whenDeleted)]], ["deleted StatefulSet"]],
      ["not with one that has none", [[set(2, whenDeleted, templates())]], []],
      ["with a replica", [[set(2)], [set(1, whenScaled)]], ["scaled StatefulSet"]],
      ["not with the same number of replicas", [[set(2)], [set(2, whenScaled)]], []],
      ["not with a replica of another kind", [[kafka(set(2).spec)], [kafka(set(1, whenScaled).spec)]], []],
      ["with a custom resource that has storage", [[kafka({ volumeClaimTemplate: {} })]], ["deleted Kafka"]],
      ["not with another custom resource", [[kafka({ replicas: 3 })]], []],
    ],
  );

  table("can belong to", canHaveData, [
    ["a custom resource", database, true],
    ["no Service", service, false],
  ]);

  const pod = object("v1", "Pod", "web", {}, ownedBy(database));
  const site = object("example.net/v1", "Site", "all", {}, clusterWide);
  const volume = (name: string, namespace = "shop") =>
    object("v1", "PersistentVolume", "pv", { claimRef: { name, namespace } }, clusterWide);
  const widget = (name: string, more = {}) => object("example.net/v1", "Widget", name, {}, more);
  const definition = object("apiextensions.k8s.io/v1", "CustomResourceDefinition", "widgets.example.net", {
    names: { kind: "Widget" },
  });
  const [first, second] = ["first", "second"].map((name) => ({
    apiVersion: "a.net/v1",
    kind: "A",
    metadata: { name },
  }));
  const circle = [
    object("a.net/v1", "A", "first", {}, ownedBy(second)),
    object("a.net/v1", "A", "second", {}, ownedBy(first)),
  ];
  table(
    "is lost in the cluster",
    async ({ deleted, claims = [], others = [], volumes = [], widgets = [] }) => {
      replies.set(/get persistentvolumeclaims/, claims).set(/get persistentvolumes /, volumes);
      replies.set(/get widgets/, widgets).set(/get --filename/, { kind: "List", items: [...claims, ...others] });
      const losses = await lossesOf(
        "",
        deleted.map((live) => ({ live })),
      );
      return losses.map(({ object, volumes, instances }) =>
        [`${object.kind}:`, ...volumes.map(({ claim }) => `${claim.namespace}/${claim.name}`), ...instances].join(" "),
      );
    },
    [
      [
        "with its PVC only",
        { deleted: [claim("a")], claims: [claim("a"), claim("b"), claim("a", { namespace: "blog" })] },
        ["PersistentVolumeClaim: shop/a"],
      ],
      ["with its PV", { deleted: [volume("a")], claims: [claim("a"), claim("b")] }, ["PersistentVolume: shop/a"]],
      ["not with a PV of another namespace", { deleted: [volume("a", "blog")], claims: [claim("a")] }, []],
      ["not if only a retained volume is left", { deleted: [claim("a")], volumes: [volume("a")] }, []],
      [
        "not with a custom resource of the kind Namespace",
        { deleted: [object("servicebus.azure.com/v1", "Namespace", "shop")], claims: [claim("a")] },
        [],
      ],
      [
        "with each template and each ordinal of a StatefulSet",
        {
          deleted: [set(11, whenDeleted, templates("data", "wal"))],
          claims: [claim("data-db-10"), claim("wal-db-0"), claim("data-db-1-copy")],
        },
        ["StatefulSet: shop/data-db-10 shop/wal-db-0"],
      ],
      [
        "with a StatefulSet of another API group",
        { deleted: [{ ...set(1, whenDeleted), apiVersion: "apps.kruise.io/v1" }], claims: [claim("data-db-0")] },
        ["StatefulSet: shop/data-db-0"],
      ],
      [
        "with its owner, while another namespace loses an object too",
        {
          deleted: [claim("a", { namespace: "blog" }), database],
          claims: [claim("data", ownedBy(database))],
          others: [database],
        },
        ["Database: shop/data"],
      ],
      [
        "with an owner that has no namespace",
        { deleted: [site], claims: [claim("data", ownedBy(site))], others: [site] },
        ["Site: shop/data"],
      ],
      [
        "not if it is the ephemeral volume of a pod",
        { deleted: [database], claims: [claim("cache", ownedBy(pod))], others: [pod, database] },
        [],
      ],
      ["not if its owner is gone", { deleted: [database], claims: [claim("data", ownedBy(pod))] }, []],
      [
        "with owners that own each other",
        { deleted: [circle[1]], claims: [claim("data", ownedBy(first))], others: circle },
        ["A: shop/data"],
      ],
      [
        "with a definition, except for the chart's own objects",
        {
          deleted: [definition, widget("own"), widget("global", clusterWide), object("a.net/v1", "A", "mine")],
          widgets: [widget("own"), widget("global", clusterWide), widget("mine")],
        },
        ["CustomResourceDefinition: shop/mine"],
      ],
    ],
  );

  table(
    "needs no answer from the cluster",
    (find) => {
      replies.set(/get/, new Error("connection refused"));
      return find("", [{ live: service }, { live: set(1), result: set(2) }]);
    },
    [
      ["if nothing with data is deleted", lossesOf, []],
      ["if all PVCs stay in use", unusedClaims, []],
    ],
  );

  const user = (name: string, ...claims: string[]) =>
    object("batch/v1", "CronJob", name, { volumes: claims.map((claimName) => ({ name: "x", claimName })) });
  table(
    "loses its user",
    (transitions) =>
      droppedClaims(transitions).map(({ name, isReplaced }) => `${name}${isReplaced ? " replaced" : ""}`),
    [
      ["with each replica", [{ live: set(2, {}, { ordinals: { start: 5 } }) }], ["data-db-5", "data-db-6"]],
      ["with the default number of replicas", [{ live: set(undefined) }], ["data-db-0"]],
      ["not with the templates of another kind", [{ live: kafka(templates("data")) }], []],
      [
        "without a successor if the others keep their PVCs",
        [{ live: user("a", "one") }, { live: user("b", "two"), result: user("b", "two") }],
        ["one"],
      ],
      [
        "with a successor if another object gets a new PVC",
        [{ live: user("a", "one") }, { live: user("b"), result: user("b", "two") }],
        ["one replaced"],
      ],
      [
        "with a successor if the first of two users stays",
        [{ live: user("a", "one"), result: user("a") }, { live: user("b", "one") }],
        ["one replaced"],
      ],
      [
        "with a successor if the second of two users stays",
        [{ live: user("b", "one") }, { live: user("a", "one"), result: user("a") }],
        ["one replaced"],
      ],
      ["without a successor if a new object is skipped", [{ live: user("a", "one") }, {}], ["one"]],
    ],
  );

  table(
    "stays behind",
    async ({ claims = [], volumes = [] }) => {
      replies.set(/get persistentvolumeclaims/, claims).set(/get persistentvolumes /, volumes);
      return (await unusedClaims("", [{ live: user("a", "one") }])).length;
    },
    [
      ["in a bound PVC", { claims: [claim("one")] }, 1],
      ["not in a namesake elsewhere", { claims: [claim("one", { namespace: "blog" })] }, 0],
      ["not if the PVC is gone", { volumes: [volume("one")] }, 0],
    ],
  );

  const release = { name: "shop", path: "addons.shop" };
  table(
    "is named in the refusal",
    (loss) =>
      lossFinding(release, { isDeleted: true, volumes: [], instances: [], ...loss }, { stack: "x", allowDataLoss: [] })
        .text,
    [
      ["as objects", { object: definition, instances: ["shop/a"] }, /: all widgets would be deleted: shop\/a/],
      ["as a guess without the cluster", { object: claim("a") }, /shop\/a, which can have data/],
    ],
  );

  table(
    "may stay behind",
    (entry) => {
      const unused = { namespace: "shop", name: "one", user: user("a") };
      const { kind, allowedBy } = unusedClaimFinding(release, unused, { stack: "x", allowDataLoss: [entry] });
      return [kind, allowedBy];
    },
    [
      ["if allowDataLoss has the PVC", "shop/persistentvolumeclaim/one", ["warning", "allowDataLoss"]],
      ["not if it has another one", "shop/persistentvolumeclaim/two", ["refusal", undefined]],
    ],
  );
});
