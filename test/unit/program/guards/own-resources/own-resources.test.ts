import assert from "node:assert/strict";
import { setImmediate as nextTurn } from "node:timers/promises";
import * as pulumi from "@pulumi/pulumi";
import { types } from "../../../../../src/model/resource-types.ts";
import { ProgramObjects, programObjects } from "../../../../../src/operations/guards/own-objects/program-objects.ts";
import { deletionProblem } from "../../../../../src/operations/guards/own-objects/second-owner.ts";
import { passedRefusals } from "../../../../../src/operations/hooks/passed-refusals.ts";
import { hasEngineTransforms } from "../../../../../src/operations/sdk-patches/engine-transforms.ts";
import { guardOwnResources } from "../../../../../src/program/guards/own-resources/own-resources.ts";
import { storedHooksRecord } from "../../../../../src/program/guards/own-resources/stored-hooks.compat.ts";
import { testGuard, withHooks } from "../../../../support/guards.ts";
import {
  claim,
  database,
  definition,
  keep,
  login,
  object,
  ofRelease,
  ownedBy,
  policy,
  providerOf,
  record,
  release,
  serve,
  set,
  shop,
  typeOf,
  urn,
  valuesOf,
} from "../../../../support/own-objects.ts";
import { stateOf } from "../../../../support/stored-state.ts";
import { table } from "../../../../support/tables.ts";

/** A resource of the program or of the state. */
const resource = (name: string, of, more = {}) => ({ name, of, type: typeOf(of), cluster: "here", opts: {}, ...more });

/**
 * Runs a program, and then calls the hooks of the engine's steps in their order.
 * @returns `allowed` and the names of the patched objects, unless a hook throws
 */
async function run({ planned = [], stored = [], steps, here = [], there = undefined, ...options }): Promise<string> {
  const { isUpdate = true, refusal, addons = [], hasHooks = true, isPreview = false } = options;
  const clusters = { here, ...(there && { there }) };
  const state = Object.fromEntries([
    ...Object.keys(clusters).map((name) => [
      urn(types.kubernetesProvider, name),
      { type: types.kubernetesProvider, outputs: { kubeconfig: `${name}\n` } },
    ]),
    ...stored.map(({ name, type, of, parents = [] }) => [urn(type, name, ...parents), { type, outputs: valuesOf(of) }]),
    [urn(types.deletionGuard, "guard"), { type: types.deletionGuard, outputs: { hasObjectHooks: hasHooks } }],
  ]);
  const patched: string[] = [];
  const restore = serve(clusters, patched);
  const program = async (): Promise<void> => {
    Object.assign(passedRefusals(), { isUpdate: () => isUpdate, destroyProblem: async () => refusal });
    pulumi.runtime._setIsDryRun(isPreview);
    guardOwnResources(".", Promise.resolve(stateOf(state)));
    pulumi.runtime._setIsDryRun(false);
    const objects = programObjects();
    objects.plan.resolve({ addons: addons.map((name) => ({ name, namespace: "shop" })), allowDataLoss: [] });
    const hooks = new Map();
    pulumi.runtime.registerStackTransformation(
      ({ type, opts }) => void (opts.hooks?.beforeUpdate && hooks.set(type, { ...hooks.get(type), ...opts.hooks })),
    );
    const providers = Object.fromEntries(
      Object.keys(clusters).map((name) => [
        name,
        new pulumi.ProviderResource("kubernetes", name, { kubeconfig: `${name}\n` }),
      ]),
    );
    // A resource that has left the program has its hooks from an earlier run.
    for (const { type, of } of steps)
      new pulumi.CustomResource(type, "earlier", { kind: of.kind }, { provider: providers.here });
    objects.planned.length = 0;
    for (const { name, type, of, cluster, opts, isOfAddon = false } of planned) {
      objects.isInComponent = isOfAddon;
      new pulumi.CustomResource(type, name, valuesOf(of), { provider: providers[cluster], ...opts });
    }
    const entries = objects.planned.map((entry) => ({ entry, ...entry }));
    await pulumi.runtime.waitForRPCs().then(() => nextTurn());
    // The IDs of the mocks are not those of the provider.
    for (const { entry, object, name } of entries) {
      const { isSkipped, isUnregistered } = planned.find((each) => each.name === name);
      Object.assign(entry, { object }, isSkipped && { exists: false }, isUnregistered && { urn: undefined });
    }
    for (const { event, name, type, of, before, cluster, retainOnDelete = false, isOfAddon, ...rest } of steps) {
      const values = valuesOf(of);
      const inputs =
        event === "beforeDelete" ? { oldInputs: values, oldOutputs: values } : { newInputs: values, oldInputs: before };
      const step = {
        urn: urn(type, name, ...(rest.parents ?? [])),
        name,
        type,
        ...inputs,
        ...(event === "beforeUpdate" && { oldOutputs: values }),
        ...(!rest.hasNoOptions && { options: { provider: providerOf(cluster), retainOnDelete } }),
      };
      const problem = isOfAddon && (await deletionProblem(objects, step, "addon"));
      if (problem) throw new Error(problem);
      for (const hook of isOfAddon ? [] : (hooks.get(type)[event] ?? [])) await hook.callback(step);
    }
  };
  await withHooks(program, "none").finally(restore);
  return ["allowed", ...patched].join(" ");
}

const step =
  (event: string) =>
  (name: string, of, more = {}) =>
    resource(name, of, { event, ...more });
const [create, update, remove] = ["beforeCreate", "beforeUpdate", "beforeDelete"].map(step);
const asPatch = (of) => ({ type: `${typeOf(of)}Patch` });

describe("the Kubernetes resources of the user's program", () => {
  const [old, renamed] = [resource("login", login), resource("shop-login", login)];
  const rename = { here: [login], stored: [old], planned: [renamed], steps: [create("shop-login", login)] };
  const inChart = object("v1", "Secret", "shop/login", ofRelease());
  const withChart = { here: [inChart, record([login])], planned: [old] };
  const ofArgo = object("v1", "Secret", "shop/login", {
    annotations: { "argocd.argoproj.io/tracking-id": "web:/Secret:shop/login" },
  });
  const replace = { here: [login], stored: [old], planned: [old], steps: [create("login", login)] };
  const retained = { retainOnDelete: true };

  testGuard("second-owner", /already has it/, (isHarmful) => run({ ...rename, stored: isHarmful ? [old] : [] }));
  testGuard("own-namespace", /1 claim would lose its volume/, (isHarmful) =>
    run({ here: [shop, claim(isHarmful ? "shop/data" : "blog/data")], steps: [remove("shop", shop)] }),
  );

  table("get no second owner", run, [
    [
      "by a rename",
      rename,
      `error: cannot create Secret shop/login: the resource Secret login already has it, and would lose it when either of them is deleted; if you have renamed or moved that resource, keep it with an alias: \`aliases: ["${urn(old.type, "login")}"]\`, or its former name as an alias of its component; or to set only some of its fields, use a patch resource (SecretPatch)`,
    ],
    [
      "beside the first",
      { ...rename, planned: [old, renamed] },
      /Secret login already has it.*; remove one of the two/,
    ],
    ["in one run", { steps: [create("login", login), create("shop-login", login)] }, /Secret login already has it/],
    [
      "with another version of the API",
      {
        here: [database],
        stored: [resource("db", { ...database, apiVersion: "example.net/v2" })],
        steps: [create("orders", database)],
      },
      /Database db already has it.*CustomResourcePatch/,
    ],
    [
      "with a namespace that its kind does not have",
      {
        here: [shop],
        stored: [resource("shop", shop)],
        steps: [create("store", object("v1", "Namespace", "default/shop"))],
      },
      /Namespace shop already has it/,
    ],
    [
      "if it omits the default namespace",
      { steps: [create("a", object("v1", "Secret", "default/a")), create("b", object("v1", "Secret", "a"))] },
      /Secret a already has it/,
    ],
    [
      "if it is a Helm release",
      { here: [record([])], stored: [resource("web", release())], steps: [create("site", release())] },
      /cannot create Helm release shop\/web: the resource Release web already has it.*give it another name$/,
    ],
    [
      "through another provider of the cluster",
      { ...rename, there: [login], steps: [create("x", login, { cluster: "there" })] },
      /already has it/,
    ],
    [
      "beside an add-on's resource",
      { planned: [{ ...old, isOfAddon: true }], steps: rename.steps },
      /Orrery's resource Secret login already has it/,
    ],
    [
      "beside an add-on's chart",
      { ...withChart, addons: ["web"], steps: replace.steps },
      /the add-on web already has it/,
    ],
    [
      "beside an add-on of Argo CD",
      { here: [ofArgo], addons: ["web"], steps: replace.steps },
      /the add-on web already has it/,
    ],
    [
      "beside a Helm release",
      { ...withChart, stored: [resource("web", release())], steps: replace.steps },
      /the Helm release shop\/web already has it/,
    ],
    [
      "by a replacement that creates first",
      replace,
      /^error: cannot replace Secret shop\/login: .*deleteBeforeReplace/,
    ],
    ["by such a replacement without stored hooks", { ...replace, hasHooks: false }, /cannot replace/],
    [
      "by a retained resource that stays beside it",
      { ...rename, planned: [old], steps: [create("x", login, retained)] },
      /already has it/,
    ],
    [
      "by a retained one, if the old one has no hooks",
      { ...rename, hasHooks: false, steps: [create("x", login, retained)] },
      /already has it/,
    ],
    [
      "if Pulumi does not name their provider",
      { steps: [create("x", login, { hasNoOptions: true })] },
      /does not tell hooks the provider of their resource; use version 3.\d+.0 of its CLI and of @pulumi\/pulumi$/,
    ],
    ["without an answer", { ...rename, here: new Error("connection refused") }, /^error: .*connection refused/],
  ]);

  table("can be created", run, [
    ["with another name", { ...rename, steps: [create("x", object("v1", "Secret", "shop/other"))] }, "allowed"],
    ["in another namespace", { ...rename, steps: [create("x", object("v1", "Secret", "blog/login"))] }, "allowed"],
    ["as another kind", { ...rename, steps: [create("x", object("v1", "ConfigMap", "shop/login"))] }, "allowed"],
    [
      "in another cluster",
      {
        ...rename,
        there: [object("v1", "Secret", "shop/login", { uid: "2" })],
        steps: [create("x", login, { cluster: "there" })],
      },
      "allowed",
    ],
    [
      "in two clusters",
      { there: [], steps: [create("a", login), create("b", login, { cluster: "there" })] },
      "allowed",
    ],
    ["after an interrupted run has created the object", { ...rename, stored: [] }, "allowed"],
    ["if the object is gone", { ...replace, here: [] }, "allowed"],
    ["as a patch", { ...rename, steps: [create("x", login, asPatch(login))] }, "allowed"],
    ["beside a patch", { ...rename, stored: [{ ...old, ...asPatch(login) }] }, "allowed"],
    ["if a retained one is renamed", { ...rename, steps: [create("shop-login", login, retained)] }, "allowed"],
    [
      "after their deletion in a replacement",
      { ...replace, planned: [{ ...old, isUnregistered: true }], steps: [remove("login", login), ...replace.steps] },
      "allowed",
    ],
    ["in a preview that cannot see that deletion", { ...replace, hasHooks: false, isPreview: true }, "allowed"],
    ["from a Helm release outside of the stack", { ...withChart, steps: replace.steps }, "allowed"],
    [
      "if the chart has dropped the object",
      { here: [inChart, record([])], addons: ["web"], steps: replace.steps },
      "allowed",
    ],
    [
      "for a namespace that an add-on only uses",
      {
        here: [shop],
        ...Object.fromEntries(
          ["stored", "planned"].map((key) => [key, [resource("x-namespace-shop.kept", shop, { isOfAddon: true })]]),
        ),
        steps: [create("shop", shop)],
      },
      "allowed",
    ],
  ]);

  const second = { here: [login], planned: [renamed], steps: [remove("login", login)] };
  const adopted = {
    here: [inChart, record([login]), record([login], "blog")],
    stored: [resource("blog", release("blog"))],
    planned: [resource("blog", release("blog"))],
    steps: [remove("web", release())],
  };
  table("do not delete an object", run, [
    [
      "that another resource has",
      second,
      "error: cannot delete Secret shop/login: the resource Secret shop-login still has it; to keep the object, put the resource back with `retainOnDelete: true`, run `up`, and then remove it",
    ],
    [
      "that one has through another provider",
      { ...second, there: [login], planned: [{ ...renamed, cluster: "there" }] },
      /still has it/,
    ],
    [
      "that an add-on's resource has",
      { ...second, planned: [{ ...renamed, isOfAddon: true }] },
      /Orrery's resource Secret shop-login still has it/,
    ],
    [
      "that an add-on's chart has",
      { ...second, ...withChart, planned: [], addons: ["web"] },
      /the add-on web still has it/,
    ],
    [
      "that a Helm release has",
      { ...second, ...withChart, planned: [resource("web", release())] },
      /the Helm release shop\/web still has it/,
    ],
    [
      "with their Helm release",
      { ...withChart, steps: [remove("web", release())] },
      /Secret login still has its Secret shop\/login/,
    ],
    [
      "with their namespace",
      { here: [shop], planned: [old], steps: [remove("shop", shop)] },
      /^error: cannot delete Namespace shop: Secret shop\/login would be deleted with it, but the resource Secret login still has that object/,
    ],
    [
      "with their CRD",
      {
        here: [definition("Database")],
        planned: [resource("db", database)],
        steps: [remove("crd", definition("Database"))],
      },
      /Database shop\/orders would be deleted with it/,
    ],
    [
      "and neither does an add-on",
      { ...second, steps: [remove("login", login, { isOfAddon: true })] },
      /still has it; .*state delete/,
    ],
    ["nor its chart", { ...withChart, steps: [remove("web", release(), { isOfAddon: true })] }, /still has its Secret/],
    ["that their release has adopted from another one", adopted, /Helm release shop\/blog still has its Secret/],
    [
      "or from an add-on",
      { ...adopted, planned: [resource("blog", release("blog"), { isOfAddon: true })] },
      /Helm release shop\/blog still has its Secret/,
    ],
    [
      "nor an add-on that has adopted it from one",
      { ...adopted, steps: [remove("web", release(), { isOfAddon: true })] },
      /Helm release shop\/blog still has its Secret/,
    ],
  ]);

  table("can be deleted", run, [
    [
      "beside a release with other objects",
      { ...adopted, here: [inChart, record([login]), record([shop], "blog")] },
      "allowed",
    ],
    ["without another owner", { ...second, planned: [] }, "allowed"],
    ["with retainOnDelete", { ...second, steps: [remove("login", login, retained)] }, "allowed"],
    ["beside a patch", { ...second, planned: [{ ...renamed, ...asPatch(login) }] }, "allowed"],
    [
      "beside a resource that is only read",
      { ...second, planned: [{ ...renamed, opts: { id: "shop/login" } }] },
      "allowed",
    ],
    ["beside one that the run skips", { ...second, planned: [{ ...renamed, isSkipped: true }] }, "allowed"],
    [
      "beside a namesake in another cluster",
      { ...second, there: [], planned: [{ ...renamed, cluster: "there" }] },
      "allowed",
    ],
    ["if the object is gone", { ...second, here: [] }, "allowed"],
    ["in a destroy", { ...second, planned: [old, renamed] }, "allowed"],
    ["after the deletion guard", { ...second, isUpdate: false }, "allowed"],
    [
      "with the objects of their own chart",
      { ...withChart, planned: [], addons: ["web"], steps: [remove("web", release())] },
      "allowed",
    ],
    [
      "as an empty namespace",
      { here: [shop], planned: [resource("a", object("v1", "Secret", "blog/a"))], steps: [remove("shop", shop)] },
      "allowed",
    ],
    [
      "as the CRD of another kind",
      { here: [definition("Cache")], planned: [resource("db", database)], steps: [remove("crd", definition("Cache"))] },
      "allowed",
    ],
  ]);

  const ofAddon = { parents: [types.platformAddons] };
  const web = resource("web", release());
  const upgrade = { here: [inChart, record([login])], stored: [web, old], steps: [update("web", release())] };
  const ofAddonUpgrade = {
    ...upgrade,
    stored: [{ ...web, ...ofAddon }, old],
    planned: [{ ...web, isOfAddon: true }],
    steps: [update("web", release(), ofAddon)],
  };
  const inBlog = [object("v1", "Secret", "shop/login", ofRelease("blog")), record([login]), record([login], "blog")];
  const withShop = { ...upgrade, here: [shop, record([shop])] };
  table("keep their object in the upgrade of a chart that has it too", run, [
    ["of the program", upgrade, "allowed login"],
    ["of an add-on", ofAddonUpgrade, "allowed login"],
    ["if an add-on's resource has it", { ...upgrade, stored: [web, { ...old, ...ofAddon }] }, "allowed login"],
    ["if an add-on's chart has it", { ...upgrade, here: inBlog, stored: [web], addons: ["blog"] }, "allowed login"],
    [
      "if another release has it",
      { ...upgrade, here: inBlog, stored: [web, resource("blog", release("blog"))] },
      "allowed login",
    ],
    ["with its namespace", withShop, "allowed shop"],
    ["with several providers", { ...upgrade, there: [] }, "allowed login"],
    ["but not in a preview", { ...upgrade, isPreview: true }, "allowed"],
    [
      "but only once",
      { ...upgrade, here: [object("v1", "Secret", "shop/login", ofRelease("web", keep)), record([login])] },
      "allowed",
    ],
    ["not without a second owner", { ...upgrade, stored: [web], addons: ["web"] }, "allowed"],
    ["not for a patch", { ...upgrade, stored: [web, { ...old, ...asPatch(login) }] }, "allowed"],
    ["not for the release's own namespace", { ...withShop, stored: [web] }, "allowed"],
    [
      "not for a namesake in another cluster",
      { ...upgrade, there: [], stored: [web, resource("login", object("v1", "Secret", "shop/login", { uid: "2" }))] },
      "allowed",
    ],
    [
      "not among add-ons",
      { ...ofAddonUpgrade, here: inBlog, addons: ["blog"], stored: [{ ...old, ...ofAddon }, resource("db", database)] },
      "allowed",
    ],
    [
      "without a request if the program has no objects",
      { ...ofAddonUpgrade, here: new Error("connection refused"), stored: [{ ...web, ...ofAddon }] },
      "allowed",
    ],
    ["and fail without an answer", { ...ofAddonUpgrade, here: new Error("connection refused") }, /^error: .*refused/],
  ]);

  table(
    "are known before the program has constructed them",
    (stored) => storedHooksRecord(new ProgramObjects(), stateOf(stored)),
    [
      ["in a chart", { [urn(old.type, "login", "kubernetes:helm.sh/v3:Chart")]: old }, { hasObjectHooks: true }],
      ["not in an add-on", { [urn(old.type, "login", types.platformAddons)]: old }, {}],
      ["not in a downstream cluster", { [urn(old.type, "login", types.downstreamClusters)]: old }, {}],
      ["not as a provider", { [urn(types.kubernetesProvider, "here")]: old }, {}],
    ],
  );

  const deleting = (of, here: object[], more = {}) => ({ here: [of, ...here], steps: [remove("x", of, more)] });
  const ofDatabase = claim("shop/data", ownedBy(database));
  const pod = object("v1", "Pod", "shop/web-0", ownedBy(database));
  const orphan = { annotations: { "pulumi.com/deletionPropagationPolicy": "Orphan" } };
  const orphaning = (of) => ({ ...of, metadata: { ...of.metadata, ...orphan } });
  const lost = /^error: cannot delete .*: 1 claim would lose its volume: shop\/data(-db-\d)?; revert the change/;
  const moved = {
    here: [claim()],
    there: [],
    stored: [resource("x", claim())],
    planned: [resource("x", claim(), { cluster: "there" })],
  };
  table("do not delete a bound PVC", run, [
    [
      "that their object owns",
      deleting(database, [ofDatabase]),
      "error: cannot delete Database shop/orders: 1 claim would lose its volume: shop/data; revert the change to keep the data, or back up what you need, delete the claims with kubectl, then run `up` again",
    ],
    ["that is their object", deleting(claim(), []), lost],
    ["with its volume", deleting(object("v1", "PersistentVolume", "disk"), [claim()]), lost],
    ["with its namespace", deleting(shop, [claim()]), lost],
    ["with its namespace, which cannot orphan it", deleting(orphaning(shop), [claim()]), lost],
    ["with an owner of any kind", deleting(login, [claim("shop/data", ownedBy(login))]), lost],
    [
      "with the owner of its owner",
      deleting(login, [object("example.net/v1", "Database", "shop/orders", ownedBy(login)), ofDatabase]),
      lost,
    ],
    ["with the CRD of its owner", deleting(definition("Database"), [database, ofDatabase]), lost],
    [
      "with the second of two owners",
      {
        here: [login, database, claim("shop/data", ownedBy(login, database))],
        steps: [remove("a", login), remove("b", database)],
      },
      /^error: cannot delete Database/,
    ],
    [
      "with a StatefulSet that deletes it",
      deleting(set(policy({ whenDeleted: "Delete" })), [claim("shop/data-db-0")]),
      lost,
    ],
    ["in a Helm release", deleting(release(), [record([claim()]), claim()]), lost],
    ["of an owner in a Helm release", deleting(release(), [record([database]), database, ofDatabase]), lost],
    [
      "that only has the marks of the release",
      deleting(release(), [record([]), claim("shop/data", ofRelease())]),
      lost,
    ],
    [
      "that only an upgrade would keep",
      deleting(release(), [record([claim()]), claim("shop/data", ofRelease("web", keep))]),
      lost,
    ],
    [
      "in another cluster",
      { there: [database, ofDatabase], steps: [remove("x", database, { cluster: "there" })] },
      lost,
    ],
    [
      "when they move to another cluster",
      { ...moved, steps: [create("x", claim(), { cluster: "there" }), remove("x", claim())] },
      lost,
    ],
    ["when the next run finishes that move", { ...moved, steps: [remove("x", claim())] }, lost],
    [
      "when the next run finishes a replacement",
      { ...deleting(claim(), []), planned: [resource("x", claim("shop/files"))] },
      lost,
    ],
    [
      "and stop a replacement before its creation",
      {
        here: [shop, claim()],
        stored: [resource("x", shop)],
        steps: [create("x", object("v1", "Namespace", "store"))],
      },
      lost,
    ],
    [
      "before a replacement",
      { ...deleting(claim(), []), planned: [resource("x", claim(), { isUnregistered: true })] },
      lost,
    ],
    [
      "in a destroy that is refused",
      { ...deleting(claim(), []), planned: [resource("x", claim())], refusal: "protected" },
      "error: protected",
    ],
    [
      "without an answer",
      { here: new Error("connection refused"), steps: [remove("x", login)] },
      /^error: .*connection refused$/,
    ],
    [
      "without an answer of another cluster",
      { there: new Error("connection refused"), steps: [remove("x", login, { cluster: "there" })] },
      /connection refused; if that cluster is gone.* state delete/,
    ],
  ]);

  table("can be deleted if the PVC stays", run, [
    ["without an owner", deleting(database, [claim("shop/orders-0")]), "allowed"],
    ["with retainOnDelete", deleting(database, [ofDatabase], retained), "allowed"],
    ["as a patch", deleting(database, [ofDatabase], asPatch(database)), "allowed"],
    ["by orphaning", deleting(orphaning(database), [ofDatabase]), "allowed"],
    ["as a StatefulSet that it outlives", deleting(set(), [claim("shop/data-db-0")]), "allowed"],
    [
      "as a StatefulSet that orphans it",
      deleting(orphaning(set(policy({ whenDeleted: "Delete" }))), [claim("shop/data-db-0")]),
      "allowed",
    ],
    ["with a second owner", deleting(database, [login, claim("shop/data", ownedBy(login, database))]), "allowed"],
    [
      "with an earlier owner of that name",
      deleting(object("example.net/v1", "Database", "shop/orders", { uid: "2" }), [ofDatabase]),
      "allowed",
    ],
    ["in another namespace", deleting(shop, [claim("blog/data")]), "allowed"],
    ["with another CRD", deleting(definition("Cache"), [database, ofDatabase]), "allowed"],
    [
      "in another cluster",
      { here: [database, ofDatabase], there: [database], steps: [remove("x", database, { cluster: "there" })] },
      "allowed",
    ],
    [
      "because the chart keeps it",
      deleting(release(), [
        record([claim("shop/data", { annotations: keep })]),
        claim("shop/data", ofRelease("web", keep)),
      ]),
      "allowed",
    ],
    ["in another release", deleting(release(), [record([]), claim("shop/data", ofRelease("blog"))]), "allowed"],
    ["because the release is gone", deleting(release(), [claim("shop/data", ofRelease())]), "allowed"],
    ["or is not bound", deleting(claim("shop/data", {}, "Pending"), []), "allowed"],
    [
      "or is already deleted",
      deleting(claim("shop/data", { deletionTimestamp: "2026-01-01T00:00:00Z" }), []),
      "allowed",
    ],
    ["or is an ephemeral volume", deleting(database, [pod, claim("shop/data", ownedBy(pod))]), "allowed"],
    ["or the stack is destroyed", { ...deleting(claim(), []), planned: [resource("x", claim())] }, "allowed"],
    ["or the deletion guard has let a destroy pass", { ...deleting(claim(), []), isUpdate: false }, "allowed"],
    [
      "even in a destroy that is refused",
      { ...deleting(login, [claim()]), planned: [resource("x", login)], refusal: "protected" },
      "allowed",
    ],
  ]);

  const scaled = policy({ whenScaled: "Delete" });
  const scale = ({ live = { replicas: 2, ...scaled }, before = live, spec, event = update, more = {} }) =>
    run({
      here: [set(live), claim("shop/data-db-0"), claim("shop/data-db-1")],
      steps: [event("db", set(spec), { before: before && set(before), ...more })],
    });
  table("scale a StatefulSet down", scale, [
    [
      "not if that deletes a PVC",
      { spec: { replicas: 1, ...scaled } },
      "error: cannot scale down StatefulSet shop/db: 1 claim would lose its volume: shop/data-db-1; to keep the data, set its `persistentVolumeClaimRetentionPolicy.whenScaled` to `Retain`, or revert the change; or back up what you need, delete the claims with kubectl, then run `up` again",
    ],
    ["not to the default", { spec: scaled }, /shop\/data-db-1;/],
    ["not together with the policy", { live: { replicas: 2 }, spec: { replicas: 1, ...scaled } }, /shop\/data-db-1;/],
    [
      "not by its first ordinal",
      { spec: { replicas: 2, ordinals: { start: 1 }, ...scaled } },
      /volume: shop\/data-db-0;/,
    ],
    ["not with a patch", { before: null, spec: { replicas: 0 }, event: create, more: asPatch(set()) }, /2 claims/],
    ["if it retains its PVCs", { spec: { replicas: 1, ...policy({ whenScaled: "Retain" }) } }, "allowed"],
    ["if it drops the policy", { spec: { replicas: 1 } }, "allowed"],
    ["or up", { spec: { replicas: 3, ...scaled } }, "allowed"],
    ["or leave that to an autoscaler", { before: scaled, spec: scaled }, "allowed"],
  ]);
});

describe("the children of a component that the provider constructs", () => {
  const chart = "kubernetes:helm.sh/v4:Chart";

  /** Passes the result of the transforms for a child to `work`. The mocks never call them for a provider's child. */
  async function withChild({ component = chart, type = typeOf(login), opts = {}, times = 1 }, work) {
    let result: unknown;
    await withHooks(async () => {
      guardOwnResources(".", Promise.resolve({}));
      const transforms = [];
      pulumi.runtime.registerStackTransformation(({ opts }) => void transforms.push(...(opts.transforms ?? [])));
      new pulumi.ComponentResource(component, "shop");
      await pulumi.runtime.waitForRPCs();
      let child = { custom: true, type, name: "shop:login", props: login, opts };
      for (let time = 0; time < times; time++)
        for (const transform of transforms) child = { ...child, ...transform(child) };
      await nextTurn();
      result = await work(child.opts);
    });
    return result;
  }

  const hooksOf = ({ hooks = {} }) => (hooks.beforeDelete ?? []).map(({ name }) => name);
  const both = ["own-object-deletion", "own-namespace-deletion"];
  table("get the hooks", (child) => withChild(child, hooksOf), [
    ["in a chart", {}, both],
    ["in a file", { component: "kubernetes:yaml/v2:ConfigFile" }, both],
    ["in a group", { component: "kubernetes:yaml/v2:ConfigGroup" }, both],
    ["in a kustomization", { component: "kubernetes:kustomize/v2:Directory" }, both],
    ["beside their own", { opts: { hooks: { beforeDelete: [{ name: "own" }] } } }, [...both, "own"]],
    ["once", { times: 2 }, both],
    ["not as a patch", { type: "kubernetes:core/v1:SecretPatch" }, []],
    ["not for another provider", { type: "random:index:RandomId" }, []],
    ["not in another component", { component: "my:index:Shop" }, []],
  ]);

  it("are planned below their component", async () => {
    const planned = await withChild({ times: 2 }, () =>
      programObjects().planned.map((each) => [each.urn, each.object]),
    );
    const place = { apiVersion: "v1", kind: "Secret", metadata: { name: "login", namespace: "shop" } };
    assert.deepEqual(planned, [[urn(typeOf(login), "shop:login", chart), place]]);
  });

  it("leave the order of a replacement to the provider, unless they set it", async () => {
    const orderOf = (deleteBeforeReplace) =>
      withChild({ opts: { deleteBeforeReplace } }, (opts) => opts.deleteBeforeReplace);
    assert.deepEqual([await orderOf(false), await orderOf(true)], [undefined, true]);
  });

  it("do not make the other guards doubt the inputs of the program", async () => {
    await withChild({}, () => {
      assert.equal(hasEngineTransforms(), false);
      pulumi.runtime.registerResourceTransform(() => undefined);
      assert.equal(hasEngineTransforms(), true);
    });
  });
});
