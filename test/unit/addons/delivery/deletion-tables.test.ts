import { setImmediate } from "node:timers/promises";
import * as pulumi from "@pulumi/pulumi";
import { isAddonResource, keepHook, lossReader, lossVerdict } from "../../../../src/addons/delivery/deletion-hook.ts";
import { recreatedNamespaceHook } from "../../../../src/addons/delivery/recreated-namespace.ts";
import { usedPoolsHook } from "../../../../src/addons/delivery/storage-classes.ts";
import { planAddons } from "../../../../src/addons/plan/addon-plan.ts";
import { types } from "../../../../src/model/resource-types.ts";
import { urnOf } from "../../../../src/model/urn.ts";
import { replacedReleaseProblem } from "../../../../src/operations/addons/replaced-release.ts";
import { encodeRecord } from "../../../../src/operations/clients/helm-storage.ts";
import { DeployedStack } from "../../../../src/operations/guards/deployed-stack.ts";
import { refuseRemovedStorage } from "../../../../src/program/guards/storage/removed-storage.ts";
import { callHook, toolReplies } from "../../../support/guards.ts";
import { logged } from "../../../support/logged.ts";
import { runMocked } from "../../../support/mocks.ts";
import { lines, table } from "../../../support/tables.ts";
import { configOf, factsOf } from "../facts.ts";

const urn = (name: string, ...chain: string[]): string => urnOf({ project: "orrery", stack: "x" }, chain, name);
const object = (kind: string, name: string, more = {}, apiVersion = "v1") => ({
  apiVersion,
  kind,
  metadata: { name, ...more },
});
const step = (name: string, oldInputs: object, type = `kubernetes:core/v1:${oldInputs.kind}`) => ({
  ...{ name, oldInputs, type },
  urn: urn(name, types.platformAddons, type),
});
const release = (name: string, namespace = name) => step(`x-${name}`, { name, namespace }, types.helmRelease);
const namespace = (name: string, resource = `x-namespace-${name}`) => step(resource, object("Namespace", name));
const claim = (namespace: string, more = {}) => ({
  metadata: { name: "data", namespace, ...more },
  spec: { volumeName: "pv" },
  status: { phase: "Bound" },
});
const managedBy = (...managers: string[]) => ({ managedFields: managers.map((manager) => ({ manager })) });
const timeout = new Error("timeout");

describe("the deletion of a part of an add-on", () => {
  const replies = toolReplies();
  const kubeconfig = pulumi.output("kubeconfig");

  table("has the hooks of add-ons", isAddonResource, [
    ["for a namespace", namespace("minio"), true],
    [
      "for an object that is only named like a source",
      step("x-a-configmap-settings", object("ConfigMap", "settings")),
      true,
    ],
    ["not for the values of an engine's chart", step("x-a-configmap", object("ConfigMap", "a")), false],
    ["not for what Cilium leaves", step("x-cilium-ciliumippool-a", object("CiliumIPPool", "a")), false],
    ["not for a kept namespace", namespace("a", "x-namespace-a.kept"), false],
    ["for a Helm release of any name", release("my-configmap"), true],
    [
      "not for another component",
      { ...namespace("a"), urn: urn("a", types.downstreamClusters, types.namespace) },
      false,
    ],
    ["not for another provider", step("x-a", {}, types.localCommand), false],
  ]);

  const risk = (isAllowed: boolean) => ({ subject: "add-on a", hint: "enable it", isAllowed });
  const [unknown, lost] = [
    { isKnown: false, reason: "timeout" },
    { isKnown: true, value: "a volume" },
  ];
  const deleted = "the data of add-on a is permanently deleted";
  table("has a verdict", ([isAllowed, loss]) => lossVerdict(risk(isAllowed), loss), [
    ["without a loss", [false, { isKnown: true }], { kind: "allowed" }],
    ["with a loss", [false, lost], { kind: "refused", text: "cannot delete add-on a: a volume; enable it" }],
    [
      "with an allowed loss",
      [true, lost],
      { kind: "overridden", setting: "allowDataLoss", text: `${deleted}: a volume`, losesData: true },
    ],
    [
      "without an answer",
      [false, unknown],
      { kind: "unknown", text: "add-on a is not deleted while its volumes are unknown: timeout" },
    ],
    [
      "without an answer about an allowed loss",
      [true, unknown],
      { kind: "unknown", text: `${deleted} once Kubernetes answers: timeout`, losesData: true },
    ],
  ]);

  table(
    "sees a volume that appears between two steps",
    async (readsOnce) => {
      const lossOf = lossReader(readsOnce, () => false);
      const read = () => lossOf({ isLost: () => true, deletedTypes: ["widgets"] }, "kubeconfig");
      const first = await read();
      replies.set(/persistentvolumeclaims/, [claim("shop")]);
      return [first, await read()];
    },
    [
      ["in an update", false, [undefined, "1 claim would lose its volume: shop/data"]],
      ["not ahead of it", true, [undefined, undefined]],
    ],
  );

  const [reloader] = planAddons(
    configOf({ addons: { reloader: true, cilium: false }, provided: ["cni"] }),
    factsOf("sol"),
  ).addons.filter(({ name }) => name === "reloader");
  const fromGit = [{ ...reloader, delivery: "argocd", fromGit: true }];
  const application = step(
    "x-reloader-application",
    object("Application", "reloader", { namespace: "argocd" }, "argoproj.io/v1alpha1"),
  );
  const pool = object("Pool", "nas", {}, "example.net/v1");
  const oldPool = step("x-mine-pool-nas", pool);
  const withPool = [{ ...reloader, objects: [pool] }];
  const adoptedBy = (name: string) => ({
    "get pool": {
      metadata: { annotations: { "meta.helm.sh/release-name": name, "meta.helm.sh/release-namespace": name } },
    },
    "get secrets.*--selector": [
      { metadata: { labels: { version: "1" } }, data: encodeRecord({ manifest: JSON.stringify(pool) }) },
    ],
  });
  const history = (...managers: string[]) => ({
    "get secrets --namespace.*--show-managed-fields": [{ metadata: { labels: {}, ...managedBy(...managers) } }],
  });
  const withData = { persistentvolumeclaims: [claim("minio")] };
  const annotations = { "meta.helm.sh/release-name": "minio", "meta.helm.sh/release-namespace": "minio" };
  const withDatabase = {
    persistentvolumeclaims: [
      claim("minio", { ownerReferences: [{ apiVersion: "a.net/v1", kind: "Database", name: "db" }] }),
    ],
    "api-resources": "databases.a.net",
    "get .*databases": {
      kind: "List",
      items: [object("Database", "db", { namespace: "minio", annotations }, "a.net/v1")],
    },
  };
  const recreated = {
    "get namespaces": { kind: "List", items: [object("Namespace", "minio", managedBy("kubectl-create"))] },
  };

  /** Judges steps in an update (`up`), in its `preview`, or before its first change (`early`). */
  async function judge({
    steps,
    when = "up",
    live = {},
    state = [],
    isDestroyed,
    hasGuard = true,
    storedKubeconfig = "kubeconfig",
    ...args
  }) {
    const answers = {
      "get namespaces": { kind: "List", items: [object("Namespace", "minio")] },
      "api-resources": "secrets",
      ...live,
    };
    for (const [pattern, reply] of Object.entries(answers)) replies.set(new RegExp(pattern), reply);
    const deployed = new DeployedStack(
      [...(hasGuard ? [urn("guard", types.deletionGuard)] : []), ...state],
      isDestroyed,
    );
    let early: (step: object) => Promise<object>;
    if (when === "early") deployed.preflight = { beforeDeletions: (guard) => (early = guard) };
    const all = {
      cluster: "x",
      addons: [],
      allowDataLoss: [],
      kubeconfig,
      deployed,
      stored: { outputs: [], addons: [] },
      ...args,
    };
    const found: string[] = [];
    const program = async (): Promise<void> => {
      const hook = keepHook("keep", all);
      // A preview only knows the kubeconfig after a turn.
      await setImmediate();
      for (const each of steps) {
        if (early)
          found.push(...lines(await early({ ...each, early: { storedKubeconfig: storedKubeconfig ?? undefined } })));
        else await hook.callback(each);
      }
    };
    const log = await logged(() => runMocked(program, {}, "x", {}, when === "preview"));
    return [...found, ...log];
  }
  const minio = [release("minio")];
  const [early, preview] = [{ when: "early" }, { when: "preview" }];
  table("is judged:", judge, [
    ["its data stays", { steps: minio, live: withData }, /^error: cannot delete add-on minio: 1 claim/],
    [
      "that is known before the first change",
      { ...early, steps: minio, live: withData },
      /^refused: cannot delete add-on minio/,
    ],
    ["a resource without hooks is not", { ...early, steps: [{ ...minio[0], urn: "urn:a" }], live: withData }, []],
    ["nor is a cluster that does not exist", { ...early, steps: minio, live: withData, storedKubeconfig: null }, []],
    [
      "the objects of its definitions stay",
      {
        steps: [release("snapshot-controller")],
        live: { "get volumesnapshots": [object("VolumeSnapshot", "monday", { namespace: "shop" })] },
      },
      /^error: .*all volumesnapshots would be deleted: shop\/monday/,
    ],
    [
      "a planned namespace goes in a destroy without the deletion guard",
      { steps: [namespace("reloader")], addons: [reloader], hasGuard: false },
      [],
    ],
    ["a preview explains what only Git manages", { ...preview, steps: [application], addons: fromGit }, /^info: /],
    [
      "the PVC of a chart's database stays in a kept namespace",
      { steps: minio, state: [urn("x-namespace-minio.kept", types.namespace)], live: withDatabase },
      /^error: cannot delete add-on minio: 1 claim/,
    ],
    ["a destroy deletes everything", { steps: minio, live: withData, isDestroyed: true }, []],
    ["an add-on without data goes", { steps: [release("minio"), namespace("minio")] }, []],
    [
      "an allowed loss is reported once",
      { steps: [release("minio"), namespace("minio")], live: withData, allowDataLoss: ["minio"] },
      /^warning: the data of add-on minio is permanently deleted[^\n]*$/,
    ],
    [
      "one verdict does not stand for other data",
      { steps: [release("longhorn"), release("minio")], live: withData },
      /^error: cannot delete add-on minio/,
    ],
    [
      "unknown data stays",
      { ...early, steps: [namespace("minio")], live: { persistentvolumeclaims: timeout, ...recreated } },
      /^unknown: namespace minio is not deleted/,
    ],
    [
      "a namespace that someone has recreated stays",
      { steps: [namespace("minio")], live: recreated },
      /^error: .*kubectl-create has created/,
    ],
    [
      "its data is named first",
      { steps: [namespace("minio")], live: { ...recreated, ...withData } },
      /^error: .*1 claim/,
    ],
    ["its add-on can go", { steps: minio, live: recreated }, []],
    [
      "the data in a kept namespace outlives its add-on",
      { steps: minio, live: withData, state: [urn("x-namespace-minio.kept", types.namespace)] },
      [],
    ],
    [
      "a namespace that is kept from now on is not deleted",
      { ...early, steps: [namespace("reloader")], addons: [{ ...reloader, keepNamespace: true }] },
      [],
    ],
    [
      "the step itself would refuse that",
      { steps: [namespace("reloader")], addons: [{ ...reloader, keepNamespace: true }] },
      /^error: .*the program still contains it;/,
    ],
    [
      "so does the preflight for any other planned namespace",
      { ...early, steps: [namespace("reloader")], addons: [reloader] },
      /^refused: .*the program still contains it;/,
    ],
    [
      "and for a kept one under another name",
      {
        ...early,
        steps: [namespace("reloader", "x-mine-namespace-reloader")],
        addons: [{ ...reloader, keepNamespace: true }],
      },
      /^refused: .*still contains it as/,
    ],
    [
      "a planned chart can be replaced",
      { steps: [release("reloader")], addons: [reloader], live: history("helm") },
      [],
    ],
    ["what only Git manages stays", { steps: [application], addons: fromGit }, /^error: only Git manages it now/],
    [
      "the preflight names it",
      { ...early, steps: [application], addons: fromGit },
      /^refused: x-reloader-application: only Git/,
    ],
    [
      "a preview explains that once",
      { ...preview, steps: [application, application], addons: fromGit },
      /^info: `pulumi up` rejects the deletion[^\n]*$/,
    ],
    [
      "an object of another add-on stays",
      { steps: [oldPool], addons: withPool },
      /^error: .*still contains it as x-reloader-pool-nas/,
    ],
    [
      "an object that moves has an alias",
      {
        ...early,
        steps: [step("x-minio-pool-nas", pool)],
        addons: withPool,
        movedFrom: ["x-minio-pool-nas"],
        live: withData,
      },
      [],
    ],
    [
      "its step still protects data",
      { steps: [step("x-minio-pool-nas", pool)], addons: withPool, movedFrom: ["x-minio-pool-nas"], live: withData },
      /^error: cannot delete add-on minio/,
    ],
    [
      "an object that a chart has adopted stays",
      { steps: [oldPool], addons: [{ ...reloader, name: "a" }, reloader], live: adoptedBy("reloader") },
      /^error: .*the chart of reloader now contains it/,
    ],
    [
      "a preview cannot know that yet",
      { ...preview, steps: [oldPool], addons: [reloader], live: adoptedBy("reloader") },
      [],
    ],
    ["nor can the preflight", { ...early, steps: [oldPool], addons: [reloader], live: adoptedBy("reloader") }, []],
    [
      "the chart of another tool does not count",
      { steps: [oldPool], addons: [reloader], live: adoptedBy("other") },
      [],
    ],
    [
      "a planned object can be replaced",
      { steps: [step("x-reloader-pool-nas", pool)], addons: withPool, live: adoptedBy("reloader") },
      [],
    ],
    [
      "another tool's Helm release stays",
      { steps: minio, addons: [reloader], live: history("helm") },
      /^error: cannot uninstall the Helm release minio\/minio/,
    ],
    [
      "a planned one is not uninstalled",
      { steps: [release("reloader")], addons: [{ ...reloader, name: "a" }, reloader], live: history("helm") },
      [],
    ],
    ["a disabled Cilium is not uninstalled", { steps: [release("cilium", "kube-system")], live: history("helm") }, []],
    [
      "an unknown history stops the deletion",
      { steps: minio, live: { "get secrets.*--selector": timeout } },
      /^error: [\s\S]*timeout/,
    ],
    ["it does not stop the preflight", { ...early, steps: minio, live: { "get secrets.*--selector": timeout } }, []],
  ]);

  table(
    "leaves a Helm release",
    (managers) =>
      replacedReleaseProblem(
        "urn",
        { name: "a", namespace: "b" },
        managers.map((each) => ({ metadata: (each && managedBy(each)) || {} })),
      ),
    [
      [
        "that only other tools have written",
        ["helm", "helm", "flux"],
        /revisions are from helm and flux, and none from Orrery/,
      ],
      ["not if one revision is Pulumi's", ["helm", "pulumi-kubernetes"], undefined],
      ["not if its revisions have no managers", [undefined], undefined],
    ],
  );

  const shop = (more = {}) => object("Namespace", "shop", more);
  table(
    "leaves the labels of a namespace",
    ([name, old, managers = ["kubectl-create"]]) => {
      replies
        .set(/get namespaces/, { kind: "List", items: [shop(managedBy(...managers))] })
        .set(/api-resources/, "secrets");
      return callHook(() => recreatedNamespaceHook("x", kubeconfig), { name, oldInputs: shop(old), newInputs: shop() });
    },
    [
      [
        "that someone has recreated",
        ["x-namespace-shop"],
        /^error: cannot change namespace shop: .*set `keepNamespace: true`/,
      ],
      ["not of its own", ["x-namespace-shop", {}, ["pulumi-kubernetes-1"]], undefined],
      [
        "in `manifests` with labels",
        ["x-a-namespace-shop", { labels: { a: "b" } }],
        /^error: .*remove it from its add-on/,
      ],
      ["not of a bare one there, which has no manager", ["x-a-namespace-shop"], undefined],
    ],
  );

  const volume = (spec: object) => ({ metadata: { name: "pv" }, spec: { claimRef: claim("shop").metadata, ...spec } });
  const csi = (driver: string, volumeAttributes?: object) => [volume({ csi: { driver, volumeAttributes } })];
  const longhorn = ["x-cilium", "x-longhorn"];
  table(
    "keeps a storage add-on before the nodes change",
    ([state, driver = "driver.longhorn.io", addons = [], allowDataLoss = []]) => {
      replies.set(/persistentvolumes /, csi(driver)).set(
        /persistentvolumeclaims/,
        [claim("shop"), claim("minio", { name: "b" })].map((each, index) => ({
          ...each,
          spec: index ? {} : each.spec,
        })),
      );
      const context = { cluster: "x", addons: addons.map((name) => ({ ...reloader, name })), allowDataLoss };
      return refuseRemovedStorage(
        context,
        state.map((name) => urn(name, types.helmRelease)),
        "kubeconfig",
      );
    },
    [
      ["by its Helm release", [longhorn], /^error: cannot delete add-on longhorn: 1 claim/],
      ["by its Application", [["x-longhorn-application"]], /^error: cannot delete add-on longhorn/],
      ["unless it has no volumes", [longhorn, "other"], undefined],
      ["unless it stays", [longhorn, undefined, ["cilium", "longhorn"]], undefined],
      ["beside other add-ons", [longhorn, undefined, ["cilium"]], /^error: cannot delete add-on longhorn/],
      ["unless the loss is allowed", [longhorn, undefined, [], ["longhorn"]], undefined],
      ["unless it was never deployed", [["x-cilium"]], undefined],
      ["but leaves other add-ons to their hooks", [["x-minio"]], undefined],
    ],
  );

  const rbd = "rook-ceph.rbd.csi.ceph.com";
  const pools = (...names: string[]) => names.map((name) => ({ name, storageClass: { enabled: true, name } }));
  const before = { cephBlockPools: pools("fast", "slow"), cephFileSystems: pools("fast") };
  const withoutBlocks = { ...before, cephBlockPools: [] };
  const used = /^error: cannot remove fast and slow from add-on rook-ceph-cluster: 1 claim.* run `up` again$/;
  table(
    "keeps a Ceph pool",
    ({ volumes, values = withoutBlocks, name = "rook-ceph-cluster", claims = [claim("shop")] }) => {
      replies.set(/persistentvolumes /, volumes).set(/persistentvolumeclaims/, claims);
      return callHook(() => usedPoolsHook("pools", kubeconfig), {
        oldInputs: { name, values: before },
        newInputs: { name, values },
      });
    },
    [
      ["with a volume", { volumes: csi(rbd, { pool: "fast" }) }, used],
      ["with the data of a volume", { volumes: csi(rbd, { pool: "other", dataPool: "slow" }) }, used],
      ["with a volume of its class", { volumes: [volume({ storageClassName: "fast" })] }, used],
      [
        "with a retained volume",
        { volumes: [...csi(rbd, { pool: "fast" }), { ...csi(rbd, { pool: "fast" })[0], metadata: { name: "old" } }] },
        /2 claims .* a retained volume has no claim left/,
      ],
      [
        "that is a file system",
        { volumes: csi("a.cephfs.csi.ceph.com", { fsName: "fast" }), values: { ...before, cephFileSystems: [] } },
        /cannot remove fast from/,
      ],
      [
        "unless only its namesake has volumes",
        { volumes: csi("a.cephfs.csi.ceph.com", { fsName: "fast" }) },
        undefined,
      ],
      [
        "unless the volume is in another pool",
        { volumes: csi(rbd, { pool: "fast" }), values: { ...before, cephBlockPools: pools("fast") } },
        undefined,
      ],
      [
        "unless the volume is in another Ceph cluster",
        { volumes: csi("rbd.csi.ceph.com", { pool: "fast" }) },
        undefined,
      ],
      ["unless the volume has another class", { volumes: [volume({ storageClassName: "other" })] }, undefined],
      [
        "beside another one that stays",
        { volumes: csi(rbd, { pool: "slow" }), values: { ...before, cephBlockPools: pools("fast") } },
        /cannot remove slow from/,
      ],
      ["unless the volume has no class", { volumes: [volume({})] }, undefined],
      ["and needs no answer if all stay", { volumes: timeout, values: before }, undefined],
      ["only in Rook's chart", { volumes: timeout, name: "reloader" }, undefined],
      ["not in a custom add-on", { volumes: timeout, name: "mine" }, undefined],
    ],
  );
});
