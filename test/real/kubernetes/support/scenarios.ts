/** Short scenarios with the behavior of Kubernetes, its provider and Helm. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { CustomResourceDefinition } from "@pulumi/kubernetes/apiextensions/v1/customResourceDefinition.js";
import { StatefulSet } from "@pulumi/kubernetes/apps/v1/statefulSet.js";
import { ConfigMap } from "@pulumi/kubernetes/core/v1/configMap.js";
import { ConfigMapPatch } from "@pulumi/kubernetes/core/v1/configMapPatch.js";
import { Secret } from "@pulumi/kubernetes/core/v1/secret.js";
import { Release } from "@pulumi/kubernetes/helm/v3/release.js";
import { StorageClass } from "@pulumi/kubernetes/storage/v1/storageClass.js";
import type { CustomResourceOptions } from "@pulumi/pulumi";
import { packChart } from "../../../../src/addons/charts/archive.ts";
import { definitionOf } from "./definitions.ts";

/** Actions of a user or another tool in the scenario's namespace. */
export interface Hands {
  kubectl(line: string): Promise<string>;
  apply(object: object): Promise<void>;
  /** Returns an owner reference to a ConfigMap. */
  reference(name: string): Promise<object>;
}

interface Place {
  namespace: string;
  folder: string;
  options: CustomResourceOptions;
}

type Resources = (place: Place) => unknown;

interface Step {
  /** Runs before the `up`. */
  byHand?(hands: Hands): Promise<unknown>;
  /** Declares the resources of the `up`. @default none */
  resources?: Resources;
  /** Types to list, in addition to ConfigMaps and Secrets. */
  types?: string[];
  /** The operations of the `up`, then the objects in the namespace. `<1>` stands for an automatic name's first suffix. */
  result: string[];
}

export interface Scenario {
  title: string;
  /** One word, which is also its namespace. */
  name: string;
  /** Uses a provider without Orrery's options, which the lab refuses. */
  isOnlyReal?: true;
  steps: Step[];
}

const all =
  (...resources: Resources[]): Resources =>
  (place) =>
    resources.map((declare) => declare(place));

const map =
  (name: string, data = {}, metadata = {}, more = {}): Resources =>
  ({ namespace, options }) =>
    new ConfigMap(
      `${namespace}-${name}`,
      { metadata: { name, namespace, ...metadata }, data, ...more },
      { ...options, customTimeouts: "held" in data ? { delete: "3s" } : undefined },
    );

const secret =
  (stringData: Record<string, string>): Resources =>
  ({ namespace, options }) =>
    new Secret(`${namespace}-keys`, { metadata: { name: "keys", namespace }, stringData }, options);

const patch: Resources = ({ namespace, options }) =>
  new ConfigMapPatch(`${namespace}-patch`, { metadata: { name: "settings", namespace }, data: { b: "ours" } }, options);

const definition: Resources = ({ namespace, options }) =>
  new CustomResourceDefinition(`${namespace}-crd`, definitionOf("example.net/v1", "Note", "Namespaced"), options);

const set =
  (name: string, replicas: number, persistentVolumeClaimRetentionPolicy?: object): Resources =>
  ({ namespace, options }) => {
    const labels = { app: name };
    const claim = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
    const spec = {
      ...{ replicas, serviceName: name, selector: { matchLabels: labels }, persistentVolumeClaimRetentionPolicy },
      podManagementPolicy: "Parallel",
      template: { metadata: { labels }, spec: { containers: [{ name, image: "registry.example.net/db:1" }] } },
      volumeClaimTemplates: [{ metadata: { name: "data" }, spec: claim }],
    };
    const annotations = { "pulumi.com/skipAwait": "true" };
    return new StatefulSet(`${namespace}-${name}`, { metadata: { name, namespace, annotations }, spec }, options);
  };

const storageClass =
  (provisioner: string, reclaimPolicy: string): Resources =>
  ({ namespace, options }) =>
    new StorageClass(`${namespace}-class`, { metadata: { name: namespace }, provisioner, reclaimPolicy }, options);

const template = `apiVersion: v1
kind: ConfigMap
metadata: { name: settings }
data: { color: {{ required "color is missing" .Values.color }} }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 0
  selector: { matchLabels: { app: {{ .Values.app }} } }
  template:
    metadata: { labels: { app: {{ .Values.app }} } }
    spec: { containers: [{ name: web, image: web }] }
`;

const release =
  (values: object, more: object = { name: "web" }): Resources =>
  ({ namespace, folder, options }) => {
    const chart = join(folder, `${namespace}.tgz`);
    writeFileSync(chart, packChart("web", "1.0.0", { "templates/all.yaml": template, "values.yaml": "app: web\n" }));
    return new Release(`${namespace}-release`, { chart, namespace, values, skipAwait: true, ...more }, options);
  };

const object = (kind: string, name: string, fields = {}, metadata = {}) => ({
  ...{ apiVersion: "v1", kind, metadata: { name, ...metadata } },
  ...fields,
});

const patchOf = (name: string, fields: object, manager = "operator"): string =>
  `patch configmaps ${name} --type merge --field-manager ${manager} --patch ${JSON.stringify(fields)}`;

const [unnamed, immutable] = [{ name: undefined }, { immutable: true }];
const orphaning = { annotations: { "pulumi.com/deletionPropagationPolicy": "orphan" } };
const [held, released] = [{ finalizers: ["example.net/hold"] }, { metadata: { finalizers: null } }];
const [deleting, claims] = [{ whenDeleted: "Delete", whenScaled: "Delete" }, ["persistentvolumeclaims"]];

export const scenarios: Scenario[] = [
  {
    title: "an automatic name stays in an update, and a replacement gets a new one first",
    name: "auto",
    steps: [
      {
        resources: all(map("open", { a: "1" }, unnamed), map("fixed", { a: "1" }, unnamed, immutable)),
        result: ["create fixed", "create open", "ConfigMap auto-fixed-<1> a=1", "ConfigMap auto-open-<1> a=1"],
      },
      {
        resources: all(map("open", { a: "2" }, unnamed), map("fixed", { a: "2" }, unnamed, immutable)),
        result: [
          ...["create-replacement fixed", "delete-replaced fixed", "update open"],
          ...["ConfigMap auto-fixed-<2> a=2", "ConfigMap auto-open-<1> a=2"],
        ],
      },
      { result: ["delete fixed", "delete open"] },
    ],
  },
  {
    title: "a replacement only deletes first if the name stays",
    name: "named",
    steps: [
      {
        resources: all(map("moved"), map("fixed", { a: "1" }, {}, immutable)),
        result: ["create fixed", "create moved", "ConfigMap fixed a=1", "ConfigMap moved"],
      },
      {
        resources: all(map("moved", {}, { name: "other" }), map("fixed", { a: "2" }, {}, immutable)),
        result: [
          ...["delete-replaced fixed", "create-replacement fixed", "create-replacement moved", "delete-replaced moved"],
          ...["ConfigMap fixed a=2", "ConfigMap other"],
        ],
      },
    ],
  },
  {
    title: "the provider replaces an object for some immutable fields, and fails for the others",
    name: "immutable",
    steps: [
      { resources: storageClass("example.net/a", "Delete"), result: ["create class"] },
      { resources: storageClass("example.net/a", "Retain"), result: ["update class fails"] },
      {
        resources: storageClass("example.net/b", "Retain"),
        result: ["delete-replaced class", "create-replacement class"],
      },
    ],
  },
  {
    title: "an existing object is adopted, loses kubectl's fields in an update, and is deleted with its resource",
    name: "existing",
    steps: [
      {
        async byHand({ apply }) {
          await apply(object("ConfigMap", "settings", { data: { a: "theirs", b: "theirs" } }));
          await apply(object("Secret", "keys", { data: { a: btoa("theirs"), b: btoa("theirs") } }));
        },
        resources: all(map("settings", { a: "1" }), secret({ a: "1" })),
        result: ["create keys", "create settings", "ConfigMap settings a=1 b=theirs", "Secret keys a b"],
      },
      {
        resources: all(map("settings", { a: "2" }), secret({ a: "2" })),
        result: ["update keys", "update settings", "ConfigMap settings a=2", "Secret keys a"],
      },
      { result: ["delete keys", "delete settings"] },
    ],
  },
  {
    title: "an update takes over its own fields, and leaves those of other managers than kubectl",
    name: "conflict",
    steps: [
      {
        resources: map("settings", { a: "1", b: "1", c: "1" }),
        result: ["create settings", "ConfigMap settings a=1 b=1 c=1"],
      },
      {
        async byHand({ kubectl }) {
          await kubectl(patchOf("settings", { data: { a: "theirs", b: "theirs", x: "theirs" } }));
          await kubectl("label configmaps settings team=web");
        },
        resources: map("settings", { a: "1", b: "1", c: "1" }),
        result: ["ConfigMap settings a=theirs b=theirs c=1 x=theirs team:web"],
      },
      {
        resources: map("settings", { a: "2" }),
        result: ["update settings", "ConfigMap settings a=2 b=theirs x=theirs"],
      },
    ],
  },
  {
    title: "without Orrery's options, an existing object and a field conflict fail",
    name: "plain",
    isOnlyReal: true,
    steps: [
      {
        byHand: ({ apply }) => apply(object("ConfigMap", "taken", { data: { a: "theirs" } })),
        resources: all(map("settings", { a: "1" }), map("taken", { b: "1" })),
        result: ["create settings", "create taken fails", "ConfigMap settings a=1", "ConfigMap taken a=theirs"],
      },
      {
        byHand: ({ kubectl }) => kubectl(patchOf("settings", { data: { a: "theirs" } })),
        resources: map("settings", { a: "2" }),
        result: ["update settings fails", "ConfigMap settings a=theirs", "ConfigMap taken a=theirs"],
      },
      { result: ["delete settings", "ConfigMap taken a=theirs"] },
    ],
  },
  {
    title: "a patch resource only takes its fields with it",
    name: "patched",
    steps: [
      {
        byHand: ({ apply }) => apply(object("ConfigMap", "settings", { data: { a: "theirs", b: "theirs" } })),
        resources: patch,
        result: ["create patch", "ConfigMap settings a=theirs b=ours"],
      },
      { result: ["delete patch", "ConfigMap settings a=theirs"] },
    ],
  },
  {
    title: "dependents go with their last owner, unless they are orphaned",
    name: "garbage",
    steps: [
      {
        resources: all(map("owner"), map("leaver", {}, orphaning), map("stayer")),
        result: [
          ...["create leaver", "create owner", "create stayer"],
          ...["ConfigMap leaver", "ConfigMap owner", "ConfigMap stayer"],
        ],
      },
      {
        async byHand({ apply, reference }) {
          const own = async (name: string, ...owners: string[]) =>
            apply(object("ConfigMap", name, {}, { ownerReferences: await Promise.all(owners.map(reference)) }));
          await own("child", "owner");
          await own("grandchild", "child");
          await own("shared", "owner", "stayer");
          await own("orphan", "leaver");
          const earlier = { ...(await reference("stayer")), uid: crypto.randomUUID() };
          await apply(object("ConfigMap", "restored", {}, { ownerReferences: [earlier] }));
        },
        resources: map("stayer"),
        result: [
          ...["delete leaver", "delete owner"],
          ...["ConfigMap orphan", "ConfigMap shared owner:stayer", "ConfigMap stayer"],
        ],
      },
    ],
  },
  {
    title: "the PVCs of a StatefulSet follow its retention policy",
    name: "claims",
    steps: [
      {
        resources: all(set("cache", 2, deleting), set("db", 2)),
        types: claims,
        result: [
          ...["create cache", "create db"],
          ...["PersistentVolumeClaim data-cache-0 owner:cache", "PersistentVolumeClaim data-cache-1 owner:cache"],
          ...["PersistentVolumeClaim data-db-0", "PersistentVolumeClaim data-db-1"],
        ],
      },
      {
        resources: all(set("cache", 1, deleting), set("db", 1)),
        types: claims,
        result: [
          ...["update cache", "update db", "PersistentVolumeClaim data-cache-0 owner:cache"],
          ...["PersistentVolumeClaim data-db-0", "PersistentVolumeClaim data-db-1"],
        ],
      },
      {
        types: claims,
        result: ["delete cache", "delete db", "PersistentVolumeClaim data-db-0", "PersistentVolumeClaim data-db-1"],
      },
    ],
  },
  {
    title: "custom resources go with their CRD",
    name: "kinds",
    steps: [
      { resources: definition, result: ["create crd"] },
      {
        byHand: ({ apply }) => apply({ ...object("Note", "first"), apiVersion: "example.net/v1" }),
        resources: definition,
        types: ["notes.example.net"],
        result: ["Note first"],
      },
      { result: ["delete crd"] },
      { resources: definition, types: ["notes.example.net"], result: ["create crd"] },
    ],
  },
  {
    title: "a finalizer keeps its object, and an owner that it blocks, until it is removed",
    name: "finalizer",
    steps: [
      {
        resources: all(map("own", { held: "yes" }, held), map("owner", { held: "yes" })),
        result: ["create own", "create owner", "ConfigMap own held=yes", "ConfigMap owner held=yes"],
      },
      {
        async byHand({ apply, reference }) {
          const ownerReferences = [{ ...(await reference("owner")), blockOwnerDeletion: true }];
          await apply(object("ConfigMap", "child", {}, { ...held, ownerReferences }));
        },
        result: [
          ...["delete own fails", "delete owner fails", "ConfigMap child owner:owner terminating"],
          ...["ConfigMap own held=yes terminating", "ConfigMap owner held=yes terminating"],
        ],
      },
      {
        async byHand({ kubectl }) {
          for (const name of ["own", "child"]) await kubectl(patchOf(name, released));
          await kubectl("wait configmaps/owner --for delete --timeout 120s");
        },
        result: ["delete own", "delete owner"],
      },
    ],
  },
  {
    title: "a Helm upgrade that the API refuses leaves a failed revision and its other changes",
    name: "upgrade",
    steps: [
      {
        resources: release({ color: "red" }),
        result: ["create release", "ConfigMap settings color=red", "revision 1 of web: deployed"],
      },
      {
        resources: release({ color: null }),
        result: ["update release fails", "ConfigMap settings color=red", "revision 1 of web: deployed"],
      },
      {
        resources: release({ color: "blue", app: "other" }),
        result: [
          ...["update release fails", "ConfigMap settings color=blue"],
          ...["revision 1 of web: deployed", "revision 2 of web: failed"],
        ],
      },
      {
        resources: release({ color: "red" }),
        result: [
          ...["update release", "ConfigMap settings color=red"],
          ...["revision 1 of web: superseded", "revision 2 of web: failed", "revision 3 of web: deployed"],
        ],
      },
    ],
  },
  {
    title: "a Helm release gets an automatic name, and only adopts an object with takeOwnership",
    name: "adoption",
    steps: [
      {
        byHand: ({ apply }) => apply(object("ConfigMap", "settings", { data: { color: "green" } })),
        resources: release({ color: "red" }, {}),
        result: ["create release fails", "ConfigMap settings color=green"],
      },
      {
        resources: release({ color: "red" }, { takeOwnership: true }),
        result: ["create release", "ConfigMap settings color=red", "revision 1 of adoption-release-<1>: deployed"],
      },
      { result: ["delete release"] },
    ],
  },
];
