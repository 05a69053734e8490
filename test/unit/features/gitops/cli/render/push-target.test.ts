import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { planAddons } from "../../../../../../src/addons/plan/addon-plan.ts";
import {
  leftFilesProblem,
  missingFilesProblem,
  sharedFolderProblem,
} from "../../../../../../src/features/gitops/cli/render/push-target.ts";
import { writePart } from "../../../../../../src/features/gitops/cli/render/write.ts";
import { changesSource } from "../../../../../../src/features/gitops/delivery/git-source.ts";
import { checkRepositoryMove } from "../../../../../../src/features/gitops/guards/repository-move.ts";
import { repositoryPart } from "../../../../../../src/features/gitops/plan/git-repository.ts";
import { types } from "../../../../../../src/model/resource-types.ts";
import { StoredResources } from "../../../../../../src/model/stored-resources.ts";
import { writeAtomically } from "../../../../../../src/util/write-atomically.ts";
import { fakeKubectl } from "../../../../../support/kubectl.ts";
import { table } from "../../../../../support/tables.ts";
import { configOf, factsOf } from "../../../../addons/facts.ts";

describe("the place of a push", () => {
  const url = "https://git.example.net/clusters.git";
  const facts = factsOf("luna");
  const kubectl = fakeKubectl();
  const configWith = (repository: object, engine = "argocd") =>
    configOf({
      addons: { [engine]: { settings: { repository: { url, ...repository } } }, reloader: { delivery: engine } },
    });
  const addonsWith = (repository: object, engine?: string) => planAddons(configWith(repository, engine), facts).addons;
  let clone: string;
  beforeEach(() => {
    clone = mkdtempSync(join(tmpdir(), "orrery-clone-"));
  });
  afterEach(() => rmSync(clone, { recursive: true }));

  /** Returns the plan of a cluster whose first Application or Kustomization has a status. */
  function running(engine: string, status: object) {
    const addons = addonsWith({}, engine);
    const reader = addons
      .flatMap(({ objects }) => objects)
      .find(({ kind }) => /^(Application|Kustomization)$/.test(kind));
    kubectl.respond = (command) =>
      JSON.stringify({ items: command.includes(reader.kind.toLowerCase()) ? [{ ...reader, status }] : [] });
    return { addons, part: repositoryPart(facts, addons), earlier: {} };
  }

  const claim = { kind: "PersistentVolumeClaim", namespace: "shop", name: "orders", requiresPruning: true };
  for (const [engine, folder, status] of [
    ["argocd", "apps", { sync: { status: "Unknown" }, resources: [claim] }],
    ["flux", "flux/platform", { inventory: { entries: [{ id: "shop_orders__PersistentVolumeClaim" }] } }],
  ] as const) {
    it(`needs the files of the user's objects that ${engine} applies`, async () => {
      const plan = running(engine, status);
      assert.match(await missingFilesProblem(plan, clone, "kubeconfig", false), /PersistentVolumeClaim orders/);
      writePart(clone, plan.part);
      const move = () => missingFilesProblem({ ...plan, earlier: plan.part.files }, clone, "kubeconfig", true);
      assert.match(await move(), /PersistentVolumeClaim orders/);
      writeAtomically(join(clone, "clusters/luna", folder, "shop/orders.yaml"), "kind: PersistentVolumeClaim");
      assert.equal(await move(), undefined);
    });
  }

  it("needs the rendered files for a move, but not to restore them", async () => {
    const resources = [{ group: "argoproj.io", kind: "Application", namespace: "argocd", name: "reloader" }];
    const plan = running("argocd", { resources });
    assert.match(await missingFilesProblem(plan, clone, "kubeconfig", true), /Application reloader/);
    assert.equal(await missingFilesProblem(plan, clone, "kubeconfig", false), undefined);
  });

  it("moves with the repository, the branch and the folder", () => {
    for (const [engine, base, key] of [
      ["argocd", {}, "revision"],
      ["argocd", { layout: "folders" }, "revision"],
      ["flux", {}, "branch"],
    ] as const) {
      const { resources } = deployedWith(base, engine);
      const changes = [{ takesOver: true }, { url: `${url}2` }, { [key]: "next" }, { path: "next" }];
      const moves = changes.map((change) =>
        changesSource({ addons: addonsWith({ ...base, ...change }, engine) }, { resources }),
      );
      assert.deepEqual(moves, [false, true, true, true]);
    }
  });

  const deployedWith = (repository: object, engine?: string) => ({
    resources: StoredResources.of(
      addonsWith(repository, engine)
        .flatMap(({ objects }) => objects)
        .map((inputs) => {
          const type = `kubernetes:${inputs.apiVersion}:${inputs.kind}`;
          return { urn: `urn:pulumi:x::orrery::${type}::${inputs.metadata.name}`, type, inputs };
        }),
    ),
    kubeconfig: () => "kubeconfig",
  });

  for (const [engine, base] of [
    ["argocd", {}],
    ["argocd", { layout: "folders" }],
    ["flux", {}],
  ] as const) {
    it(`needs each of the user's files for a move of ${engine} with ${JSON.stringify(base)}`, async () => {
      const [old, next] = [join(clone, "old"), join(clone, "new")];
      const write = (root: string, file: string) => writeAtomically(join(root, file), "kind: PersistentVolumeClaim");
      const problem = () =>
        leftFilesProblem(
          { addons: addonsWith({ ...base, path: "b" }, engine) },
          deployedWith({ ...base, path: "a" }, engine),
          next,
          (remote, work) => work(remote.url === url ? old : next),
        );
      for (const file of ["a/shop/web.yaml", "a/shop/orders.yaml", "other/file.yaml"]) write(old, file);
      write(next, "b/shop/web.yaml");
      assert.match(await problem(), /lacks b\/shop\/orders.yaml, so/);
      write(next, "b/shop/orders.yaml");
      assert.equal(await problem(), undefined);
    });
  }

  describe("from a repository that cannot be read", () => {
    const moved = { url: `${url}2`, path: "b" };
    const problem = (engine = "argocd", acceptRisks = {}, base = {}, announce = (_effects) => {}) =>
      leftFilesProblem(
        { facts, config: { acceptRisks }, addons: addonsWith({ ...base, ...moved }, engine) },
        deployedWith(base, engine),
        clone,
        () => Promise.reject(new Error("no such repository")),
        announce,
      );
    const copy = (file: string, metadata: object, kind = claim.kind, apiVersion = "v1") =>
      writeAtomically(join(clone, file), JSON.stringify({ apiVersion, kind, metadata }));

    for (const [engine, status] of [
      ["argocd", { resources: [claim, { ...claim, kind: "ConfigMap" }] }],
      ["flux", { inventory: { entries: [{ id: "shop_orders__PersistentVolumeClaim" }] } }],
    ] as const) {
      it(`needs each object with data that ${engine} applies`, async () => {
        running(engine, status);
        copy("b/web.yaml", { namespace: "shop", name: "orders" }, "Service");
        copy("b/blog.yaml", { namespace: "blog", name: "orders" });
        copy("elsewhere/orders.yaml", { namespace: "shop", name: "orders" });
        writeAtomically(join(clone, "b/patch.yaml"), `kind: ${claim.kind}\nmetadata: { name: orders }`);
        writeAtomically(join(clone, "b/template.yaml"), "a: *missing");
        const refusal = await problem(engine);
        assert.match(refusal, /deletes the PersistentVolumeClaim orders unless.*old repository cannot be read/);
        assert.equal(await problem(engine, { [/`(move-\S+): true`/.exec(refusal)[1]]: true }), undefined);
        copy("b/orders.yaml", { namespace: "shop", name: "orders" });
        assert.equal(await problem(engine), undefined);
      });
    }

    const web = { group: "apps", kind: "Deployment", namespace: "shop", name: "web" };
    const ofFlux = { inventory: { entries: [{ id: "shop_web_apps_Deployment" }] } };
    const asks = /^prune: the move deletes the Deployment shop\/web, unless .*cannot be read[^\n]*$/;
    table(
      "announces other objects without a manifest",
      async ({ engine = "argocd", status = { resources: [web] }, copied }) => {
        running(engine, status);
        if (copied) copy("b/web.yaml", copied, "Deployment", "apps/v1");
        const effects = [];
        const refusal = await problem(engine, {}, {}, (found) => effects.push(...found));
        return [...effects.map(({ kind, text }) => `${kind}: ${text}`), ...(refusal ? ["refused"] : [])];
      },
      [
        ["of Argo CD", {}, asks],
        ["of Flux", { engine: "flux", status: ofFlux }, asks],
        ["if the copy is for another namespace", { copied: { namespace: "blog", name: "web" } }, asks],
        [
          "that have no namespace",
          { status: { resources: [{ kind: "ClusterRole", name: "view" }] } },
          /ClusterRole view,/,
        ],
        ["not if they are copied", { copied: { namespace: "shop", name: "web" } }, []],
        ["not if Kustomize adds the namespace", { copied: { name: "web" } }, []],
        ["not without objects", { status: {} }, []],
        ["not next to a refusal", { status: { resources: [web, claim] } }, ["refused"]],
      ],
    );

    it("takes a manifest without a namespace for one object", async () => {
      running("argocd", { resources: [claim, { ...claim, namespace: "blog" }] });
      copy("b/shop/orders.yaml", { name: "orders" });
      assert.match(await problem(), /PersistentVolumeClaim orders/);
      copy("b/blog/orders.yaml", { name: "orders" });
      assert.equal(await problem(), undefined);
    });

    it("checks the Applications of an ApplicationSet, but not those with their own file", async () => {
      const metadata = { namespace: "argocd", name: "shop" };
      const apiVersion = "argoproj.io/v1alpha1";
      const items = [{ apiVersion, kind: "Application", metadata, status: { resources: [claim] } }];
      kubectl.respond = () => JSON.stringify({ items });
      assert.match(await problem("argocd", {}, { layout: "folders" }), /PersistentVolumeClaim orders/);
      copy("b/platform/shop.yaml", metadata, "Application", apiVersion);
      assert.equal(await problem("argocd", {}, { layout: "folders" }), undefined);
    });

    it("needs an answer from the cluster", async () => {
      kubectl.respond = () => assert.fail("no answer");
      assert.match(await problem(), /^the repository changes, and /);
    });
  });

  describe("without a push", () => {
    const findingsOf = (repository: object, resource = claim, acceptRisks = {}) => {
      running("argocd", { resources: [resource] });
      return checkRepositoryMove({ facts, config: { acceptRisks }, addons: addonsWith(repository) }, deployedWith({}));
    };

    it("refuses to delete objects with data, and announces the others", async () => {
      const kindsFor = async (kind) =>
        (await findingsOf({ revision: "next" }, { ...claim, kind })).map((each) => each.kind);
      for (const kind of ["PersistentVolumeClaim", "Namespace", "Cluster", "Application"])
        assert.deepEqual(await kindsFor(kind), ["refusal"], kind);
      for (const kind of ["ConfigMap", "ClusterRole"]) assert.deepEqual(await kindsFor(kind), ["warning"], kind);
      const [{ effects }] = await findingsOf({ revision: "next" }, { ...claim, kind: "Service" });
      assert.deepEqual(effects, ["prune"]);
    });

    it("only counts the objects of its own Applications, and all with an ApplicationSet", async () => {
      const status = { resources: [claim] };
      const other = {
        apiVersion: "argoproj.io/v1alpha1",
        kind: "Application",
        metadata: { name: "shop", namespace: "argocd" },
        status,
      };
      kubectl.respond = () => JSON.stringify({ items: [other] });
      const textsWith = async (base: object) => {
        const plan = { facts, config: {}, addons: addonsWith({ ...base, revision: "next" }) };
        return (await checkRepositoryMove(plan, deployedWith(base))).map(({ text }) => text).join();
      };
      assert.equal(await textsWith({}), "");
      assert.match(
        await textsWith({ layout: "folders" }),
        /deletes the PersistentVolumeClaim orders unless.*move-[\da-f]{8}: true/,
      );
    });

    it("needs no answer before the cluster exists", async () => {
      const plan = { facts, config: {}, addons: addonsWith({ revision: "next" }) };
      assert.deepEqual(await checkRepositoryMove(plan, { resources: deployedWith({}).resources }), []);
    });

    it("is unknown if the cluster does not answer", async () => {
      kubectl.respond = () => assert.fail("no answer");
      const plan = { facts, config: {}, addons: addonsWith({ revision: "next" }) };
      assert.equal((await checkRepositoryMove(plan, deployedWith({})))[0].kind, "unknown");
    });

    it("stays where it is, or moves to the one location that the stack file accepts", async () => {
      assert.deepEqual(await findingsOf({ takesOver: true }), []);
      const [{ text }] = await findingsOf({ revision: "next" });
      const accepted = { [/`(move-\S+): true`/.exec(text)[1]]: true };
      assert.deepEqual(await findingsOf({ revision: "next" }, claim, accepted), []);
      assert.equal((await findingsOf({ revision: "other" }, claim, accepted)).length, 1);

      // A successful `up` has recorded the key, and the cluster has moved back since.
      const overrides = Object.keys(accepted).map((key) => ({ setting: `acceptRisks.${key}`, value: "true" }));
      const record = { urn: "guard", type: types.deletionGuard, outputs: { settingsOfGuards: { overrides } } };
      const deployed = { ...deployedWith({}), resources: StoredResources.of([...deployedWith({}).resources, record]) };
      const plan = { facts, config: { acceptRisks: accepted }, addons: addonsWith({ revision: "next" }) };
      assert.match((await checkRepositoryMove(plan, deployed))[0].text, /`move-\w+-run2: true`/);
    });
  });

  it("is not a folder that production reads too", () => {
    const problem = (sol: object) =>
      sharedFolderProblem(
        "luna",
        { luna: configWith({ path: "apps" }), sol: configWith(sol) },
        { url, branch: "main" },
        ["apps/platform/reloader.yaml"],
      );
    for (const path of ["apps", "./apps/", "."]) assert.match(problem({ path }), /cluster sol reads that folder too/);
    for (const sol of [{}, { path: "app" }, { path: "apps", revision: "production" }])
      assert.equal(problem(sol), undefined);
  });
});
