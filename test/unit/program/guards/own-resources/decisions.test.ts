import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import { types } from "../../../../../src/model/resource-types.ts";
import { deletedClaims } from "../../../../../src/operations/guards/own-objects/deleted-claims.ts";
import { ProgramObjects } from "../../../../../src/operations/guards/own-objects/program-objects.ts";
import {
  isContainedIn,
  objectOf,
  readResourceObject,
} from "../../../../../src/operations/guards/own-objects/resource-objects.ts";
import {
  creationProblem,
  deletionProblem,
  storedObjects,
} from "../../../../../src/operations/guards/own-objects/second-owner.ts";
import { keepSharedObjects } from "../../../../../src/operations/guards/own-objects/shared-objects.ts";
import { claimLossReader, scaleDownProblem } from "../../../../../src/program/guards/own-resources/lost-claims.ts";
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

/** A cluster that fails each request, for decisions that must not need one. */
const down = new Error("connection refused");
const withMetadata = (of, more: object) => ({ ...of, metadata: { ...of.metadata, ...more } });
const unnamed = withMetadata(login, { name: undefined });
const other = object("v1", "Secret", "shop/other");
const inChart = (name: string) => withMetadata(login, ofRelease(name));

async function inCluster(here, work: (requests: string[]) => Promise<unknown>): Promise<unknown> {
  const requests: string[] = [];
  const restore = serve({ here }, [], requests);
  return (await work(requests).finally(restore)) ?? "allowed";
}

function programOf({ planned = [], stored = {}, providers = ["here"], addons = [] }): ProgramObjects {
  const objects = new ProgramObjects();
  const state = Object.fromEntries([
    ...providers.map((name) => [
      urn(types.kubernetesProvider, name),
      { type: types.kubernetesProvider, outputs: { kubeconfig: `${name}\n` } },
    ]),
    ...Object.entries(stored).map(([name, of]) => [urn(typeOf(of), name), { type: typeOf(of), outputs: valuesOf(of) }]),
  ]);
  objects.state = Promise.resolve(stateOf(state));
  objects.planned.push(...planned);
  objects.plan.resolve({ addons: addons.map((name) => ({ name, namespace: "shop" })), allowDataLoss: [] });
  return objects;
}

const named = (name: string, of) => ({ name, type: typeOf(of), urn: urn(typeOf(of), name) });
const plan = (name: string, of, more = {}) => ({
  ...named(name, of),
  object: of,
  isOwn: true,
  exists: true,
  provider: providerOf("here"),
  ...more,
});
const stepOf = (name: string, of, options = {}) => ({
  ...named(name, of),
  newInputs: valuesOf(of),
  oldOutputs: valuesOf(of),
  options: { provider: providerOf("here"), ...options },
});

describe("the object of a user's resource", () => {
  table("is identified", ([type, place]) => objectOf(type, place)?.apiVersion, [
    ["in the core group", [typeOf(login), { name: "a" }], "v1"],
    ["in a group whose name ends with core", ["kubernetes:example.core/v1:Cache", { name: "a" }], "example.core/v1"],
    ["not without a name", [typeOf(login), { namespace: "shop" }], undefined],
    ["not while its namespace is open", [typeOf(login), { name: "a", namespace: Promise.resolve("shop") }], undefined],
  ]);

  table("is contained", ([inner, outer]) => isContainedIn(inner, outer), [
    ["in its namespace", [login, shop], true],
    ["in its CRD", [database, definition("Database")], true],
    ["not in a namesake of its namespace", [login, object("v1", "PersistentVolume", "shop")], false],
    ["not in a custom kind Namespace", [login, object("example.net/v1", "Namespace", "shop")], false],
    ["not in the CRD of another group", [{ ...database, apiVersion: "example.org/v1" }, definition("Database")], false],
    ["not in an object that resembles a CRD", [database, { ...login, spec: definition("Database").spec }], false],
  ]);

  it("is not an earlier or uninstalled revision of a Helm release", () =>
    inCluster([], async (requests) => {
      await readResourceObject("here", release());
      assert.match(requests.join(), /status!=superseded,status!=uninstalled/);
    }));

  table(
    "is found in the state",
    async (type) => {
      const state = stateOf({ [urn(type, "login")]: { type, outputs: login } });
      return (await storedObjects({ state })).length;
    },
    [
      ["for a resource", typeOf(login), 1],
      ["not for a patch", `${typeOf(login)}Patch`, 0],
      ["not for another provider", "vault:core/v1:Secret", 0],
    ],
  );
});

describe("the PVCs that a deletion takes", () => {
  const lostWith = async (of, options = {}) =>
    (await deletedClaims("here", of, { isOrphaning: false, earlier: [], ...options })).map(
      ({ metadata }) => metadata.name,
    );
  const owned = (...owners) => claim("shop/data", ownedBy(...owners));
  const pod = object("v1", "Pod", "shop/web-0");
  const cycle = [withMetadata(database, ownedBy(login)), withMetadata(login, ownedBy(database)), owned(database)];
  const marked = claim("shop/data", ofRelease());

  table("are found", ({ of, here, ...options }) => inCluster([of, ...here], () => lostWith(of, options)), [
    [
      "through a reference without a UID",
      { of: database, here: [owned(withMetadata(database, { uid: undefined }))] },
      ["data"],
    ],
    ["in a namespace, whoever owns them", { of: shop, here: [pod, database, owned(pod, database)] }, ["data"]],
    ["in a namespace, if their owners form a cycle", { of: shop, here: cycle }, ["data"]],
    ["if the object has the expected UID", { of: claim(), here: [], uid: "shop/data" }, ["data"]],
    [
      "outside the namespace of a release",
      { of: release(), here: [record([claim("blog/data")]), claim("blog/data")] },
      ["data"],
    ],
    ["by the marks of a release with other objects", { of: release(), here: [record([login]), marked] }, ["data"]],
    ["not if the object has another UID", { of: claim(), here: [], uid: "2" }, []],
    ["not with another volume", { of: object("v1", "PersistentVolume", "spare"), here: [claim()] }, []],
    ["not if a pod owns them too", { of: database, here: [pod, owned(pod, database)] }, []],
    ["not in a cycle of other owners", { of: other, here: cycle }, []],
    [
      "not if only a predecessor of their second owner is deleted",
      {
        of: login,
        here: [database, owned(login, database)],
        earlier: [{ live: withMetadata(database, { uid: "2" }), isOrphaning: false }],
      },
      [],
    ],
    [
      "not if only the manifest keeps them",
      { of: release(), here: [record([claim("shop/data", { annotations: keep })]), marked] },
      [],
    ],
    [
      "not if an upgrade has dropped and kept them",
      { of: release(), here: [record([]), claim("shop/data", ofRelease("web", keep))] },
      [],
    ],
  ]);

  it("are found again after a refused deletion", () =>
    inCluster([shop, claim()], async () => {
      const earlier = [];
      assert.deepEqual(await lostWith(shop, { earlier }), ["data"]);
      assert.deepEqual(await lostWith(claim(), { earlier }), ["data"]);
    }));

  const requestsFor = (of, here = []) => inCluster(here, (requests) => lostWith(of).then(() => requests));
  table("are searched with one request", requestsFor, [
    ["in the namespace of an object", login, /^get persistentvolumeclaims --namespace shop.*$/],
    ["in a deleted namespace", shop, /^get persistentvolumeclaims --namespace shop.*$/],
    ["everywhere for a release", release(), /^get persistentvolumeclaims --all-namespaces.*$/],
    ["everywhere for a custom kind Namespace", object("example.net/v1", "Namespace", "shop"), /--all-namespaces/],
  ]);

  it("are not read again if they have no owner", async () => {
    assert.equal((await requestsFor(login, [login, claim()])).length, 2);
  });

  const several = ["here", "there"];
  table(
    "are refused",
    ({ uid = "2", kind, providers }) =>
      inCluster([claim()], () =>
        claimLossReader(programOf({ providers }))(stepOf("x", claim("shop/data", { uid })), kind),
      ),
    [
      ["in a deletion, which goes by name", { providers: several }, /^cannot delete/],
      ["in a replacement in the only cluster", { kind: "replacement" }, /^cannot delete/],
      ["in a replacement of the same object", { kind: "replacement", providers: several, uid: "shop/data" }, /^cannot/],
      ["not for a namesake in the new cluster", { kind: "replacement", providers: several }, "allowed"],
    ],
  );
});

describe("the scale-down of a user's StatefulSet", () => {
  const scaled = (replicas, whenScaled = "Delete") => set({ replicas, ...policy({ whenScaled }) });
  const deleted = { deletionTimestamp: "2026-01-01T00:00:00Z" };
  table(
    "is checked",
    ({ of = scaled(1), here = down, isDeleted }) =>
      inCluster(here, () => {
        const [objects, step] = [programOf({}), stepOf("db", of)];
        if (isDeleted) objects.deleted.add(step.urn);
        return scaleDownProblem(objects, step);
      }),
    [
      ["and refused", { here: [scaled(2), claim("shop/data-db-1")] }, /^cannot scale down/],
      ["and fails without an answer", {}, /^error: .*connection refused/],
      ["and allowed if the PVC is deleted", { here: [scaled(2), claim("shop/data-db-1", deleted)] }, "allowed"],
      ["and allowed if it is new", { here: [claim("shop/data-db-1")] }, "allowed"],
      ["not without a name", { of: withMetadata(scaled(1), { name: undefined }) }, "allowed"],
      ["not without a field that scales it", { of: set() }, "allowed"],
      ["not while its replicas are open", { of: scaled(pulumi.unknown) }, "allowed"],
      ["not if it retains its PVCs", { of: scaled(1, "Retain") }, "allowed"],
      ["not after its deletion in a replacement", { isDeleted: true }, "allowed"],
    ],
  );
});

describe("the second owner of an object", () => {
  const charted = [inChart("web"), record([login])];
  table(
    "is looked for in a creation",
    ({ here = [login], earlier = [], step = stepOf("login", login), owners, ...program }) =>
      inCluster(here, async () => {
        const objects = programOf(program);
        const facts = { isOwner: () => true, addons: [], hasHooks: true, isPreview: false, ...owners };
        for (const each of earlier) await creationProblem(objects, each, facts);
        return creationProblem(objects, step, facts);
      }),
    [
      [
        "in a state without its UID",
        { stored: { old: withMetadata(login, { uid: undefined }) }, providers: ["here", "there"] },
        /Secret old already has it/,
      ],
      [
        "in the only cluster, whatever its UID",
        { stored: { old: withMetadata(login, { uid: "2" }) } },
        /Secret old already has it/,
      ],
      ["in an add-on that is only deployed", { here: charted, owners: { addons: ["web"] } }, /add-on web already has/],
      ["not in another release", { here: charted, stored: { blog: release("blog") } }, "allowed"],
      ["not in the resource itself", { earlier: [stepOf("login", login)] }, "allowed"],
      ["not in other new objects", { earlier: [stepOf("a", other), stepOf("b", unnamed)] }, "allowed"],
      ["not without a name", { here: down, step: stepOf("login", unnamed) }, "allowed"],
      [
        "not in the replacement of a retained resource",
        { stored: { login }, planned: [plan("login", login)], step: stepOf("login", login, { retainOnDelete: true }) },
        "allowed",
      ],
      ["in the preview of a replacement", { stored: { login }, owners: { isPreview: true } }, /^cannot replace/],
      ["not in one without hooks", { stored: { login }, owners: { isPreview: true, hasHooks: false } }, "allowed"],
    ],
  );

  const [open, unrelated] = [plan("open", login, { object: undefined }), plan("other", other)];
  const skipped = plan("new", login, { exists: false });
  const adopted = {
    of: release(),
    here: [inChart("blog"), record([login]), record([login], "blog")],
    addons: ["blog"],
  };
  const stays = /^cannot delete .* still has it/;
  table(
    "is looked for in a deletion",
    ({ of = login, here = [login], owner = "user", keepsSkipped, ...program }) =>
      inCluster(here, () => deletionProblem(programOf(program), stepOf("x", of), owner, keepsSkipped)),
    [
      ["in a skipped resource, if that counts", { planned: [skipped], keepsSkipped: true }, stays],
      ["not in a skipped resource by default", { planned: [skipped] }, "allowed"],
      ["not in a skipped one of Orrery", { planned: [{ ...skipped, isOwn: false }], keepsSkipped: true }, "allowed"],
      ["in a namesake with another parent", { planned: [plan("x", login, { urn: "elsewhere" })] }, stays],
      ["in a resource that is not registered yet", { planned: [plan("y", login, { urn: undefined })] }, stays],
      [
        "in such a namesake of another type",
        { of: shop, here: [shop], planned: [plan("x", login, { urn: undefined })] },
        /would be deleted with it/,
      ],
      ["not in its own replacement", { planned: [plan("x", login, { urn: undefined })] }, "allowed"],
      ["not in a cluster that is new", { planned: [plan("y", login, { provider: providerOf("new") })] }, "allowed"],
      ["behind a resource without a name", { here: charted, planned: [open, plan("web", release())] }, stays],
      ["in an add-on that has adopted a release's object", adopted, /the add-on blog still has its Secret/],
      ["of an add-on, among others", { owner: "addon", planned: [open, unrelated, plan("y", login)] }, stays],
      [
        "of an add-on, not in Orrery's resources",
        { owner: "addon", planned: [unrelated, plan("y", login, { isOwn: false })] },
        "allowed",
      ],
      ["of an add-on, not in other add-ons", { ...adopted, owner: "addon", planned: [unrelated] }, "allowed"],
      ["of an add-on, not without a namesake", { owner: "addon", here: down, planned: [unrelated] }, "allowed"],
      ["of an add-on, not without resources of the user", { owner: "addon", here: down, of: release() }, "allowed"],
    ],
  );

  table(
    "is reported before an upgrade",
    ({ provider = providerOf("here") }) =>
      inCluster(charted, async () => {
        const warnings: string[] = [];
        const options = { isPreview: true, warn: (text: string) => warnings.push(text) };
        await keepSharedObjects(programOf({ stored: { login } }), stepOf("web", release(), { provider }), options);
        return warnings;
      }),
    [
      ["by name", {}, /^Secret shop\/login is in Helm release shop\/web, and the resource Secret login needs it too/],
      ["not without a cluster", { provider: providerOf("new") }, []],
    ],
  );
});
