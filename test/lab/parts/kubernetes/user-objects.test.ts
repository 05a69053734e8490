import assert from "node:assert/strict";
import type { AddonPlan } from "../../../../src/addons/addon.ts";
import { engineObjectsOf } from "../../../../src/addons/delivery/engine-objects.ts";
import type { StoredObjects } from "../../../../src/addons/ownership/footprints.ts";
import { userObjectsIn } from "../../../../src/addons/ownership/user-objects.ts";
import { planAddons } from "../../../../src/addons/plan/addon-plan.ts";
import { deletionRiskOf } from "../../../../src/addons/plan/lost-volumes.ts";
import { catalogue } from "../../../../src/catalogue/index.ts";
import { repositoryPart } from "../../../../src/features/gitops/plan/git-repository.ts";
import { uninstallRelease } from "../../../../src/lab/kubernetes/helm.ts";
import { qualifiedPlural } from "../../../../src/lab/kubernetes/kinds.ts";
import { providerManager, withManagers } from "../../../../src/lab/kubernetes/managers.ts";
import type { Kubectl } from "../../../../src/operations/clients/kubectl.ts";
import { namespaceContents } from "../../../../src/operations/observed/namespace-contents.ts";
import { withOwnerReleases } from "../../../../src/operations/observed/storage/claim-releases.ts";
import { ToolError } from "../../../../src/util/run-tool.ts";
import { configOf, factsOf } from "../../../unit/addons/facts.ts";
import { installByHand } from "../../support/other-tools.ts";
import { TestRepository } from "../../support/repository.ts";
import { EngineRig } from "./engine-rig.ts";

describe("the user's objects in the namespace of an add-on", () => {
  const facts = factsOf("sol");
  const namespace = "media";
  const release = { name: "reloader", namespace, chart: "reloader" };
  let rig: EngineRig;
  beforeEach(() => {
    rig = new EngineRig();
    rig.namespace(namespace);
  });

  function planned(name: string, entry: object = {}): AddonPlan {
    const settings = catalogue().find((each) => each.name === name)?.example;
    const { addons } = planAddons(configOf({ addons: { [name]: { settings, ...entry } } }), facts);
    return addons.find((each) => each.name === name) ?? assert.fail(name);
  }
  const kubectl: Kubectl = async (verb, types, ...args) => {
    if (verb === "api-resources") return rig.api.kinds.all().map(qualifiedPlural).join("\n");
    const items = types
      .split(",")
      .flatMap((type) => rig.api.list(type) ?? assert.fail(`the server doesn't have a resource type "${type}"`))
      .filter(({ metadata }) => args[0] !== "--namespace" || metadata.namespace === args[1]);
    return JSON.stringify({ kind: "List", items: items.map((each) => withManagers(rig.api, each)) });
  };
  const found = async (outputs: StoredObjects["outputs"] = [release], client = kubectl): Promise<string[]> =>
    userObjectsIn(await namespaceContents(client, namespace), { outputs, addons: [] });
  function create(title: string, managers: string, metadata: object = {}): void {
    const [apiVersion, kind, name] = title.split(" ");
    const managedFields = managers.split(" ").map((manager) => ({ manager }));
    rig.apply({ apiVersion, kind, metadata: { name, namespace, managedFields, ...metadata } });
  }

  it("are the same before and after the add-on is uninstalled", async () => {
    installByHand(rig.api, planned("reloader"), { release: "reloader", namespace, manager: providerManager });
    installByHand(rig.api, planned("metrics-server"), { release: "mine", namespace });
    rig.api.define({ "example.net/v1/Playlist": true });
    create("example.net/v1 Playlist jazz", "kustomize-controller");
    create("v1 Secret login", "kubectl-create");
    create("v1 Service shop", "x", { annotations: { "argocd.argoproj.io/tracking-id": "shop:/Service:media/shop" } });
    create("apps/v1 Deployment player", "pulumi-kubernetes-1a2b kube-controller-manager");
    const expected = ["Deployment player", "Helm release media/mine", "Playlist jazz", "Secret login", "Service shop"];
    assert.deepEqual(await found(), expected);
    await uninstallRelease(rig.api, release);
    assert.deepEqual(await found(), expected);
  });

  it("include what another Pulumi program has applied, but not the stack's objects or a retained key", async () => {
    for (const name of ["login", "own"]) create(`v1 Secret ${name}`, "pulumi-kubernetes-1a2b");
    const own = { apiVersion: "v1", kind: "Secret", metadata: { name: "own", namespace } };
    assert.deepEqual(await found([release, own]), ["Secret login"]);
    const keys = catalogue().flatMap(({ secrets, settings, example }) =>
      (secrets?.(facts, settings.parse(example ?? {})) ?? []).filter(({ encrypts }) => encrypts),
    );
    assert.ok(keys.length >= 2);
    for (const { name } of keys) create(`v1 Secret ${name}`, "pulumi-kubernetes-1a2b");
    assert.deepEqual(await found([release, own]), ["Secret login"]);
  });

  it("do not include what Kubernetes, controllers and the jobs of charts leave", async () => {
    create("v1 ServiceAccount default", "kubectl");
    create("coordination.k8s.io/v1 Lease leader", "kubectl");
    create("v1 Secret webhook-ca", "webhook");
    create("v1 ConfigMap setting", "longhorn-manager kubectl-patch");
    create("apps/v1 Deployment csi-attacher", "longhorn-manager kube-controller-manager");
    create("apps/v1 StatefulSet server", "x", { ownerReferences: [{ kind: "Prometheus", name: "deleted" }] });
    create("batch/v1 Job setup", "helm-controller", { annotations: { "helm.sh/hook": "pre-install" } });
    create("v1 Secret token", "kubectl-client-side-apply", { labels: { "app.kubernetes.io/managed-by": "Reloader" } });
    assert.deepEqual(await found(), []);
  });

  it("do not include the HelmChart that Flux creates for a HelmRelease", async () => {
    rig.api.define({ "source.toolkit.fluxcd.io/v1/HelmChart": true });
    const labels = { "helm.toolkit.fluxcd.io/name": "reloader" };
    create("source.toolkit.fluxcd.io/v1 HelmChart media-reloader", "helm-controller source-controller", { labels });
    create("source.toolkit.fluxcd.io/v1 HelmChart mine", "kubectl-create source-controller");
    assert.deepEqual(await found(), ["HelmChart mine"]);
  });

  it("include releases and Kustomizations that only share their name with an add-on", async () => {
    create("v1 Secret record", "helm", { labels: { owner: "helm", name: "redis" } });
    create("v1 Service redis", "kubectl-create", { labels: { "app.kubernetes.io/instance": "redis" } });
    create("v1 Secret login", "kustomize-controller", { labels: { "kustomize.toolkit.fluxcd.io/name": "reloader" } });
    const stored = { outputs: [release, { name: "redis", namespace: "shop" }], addons: ["redis", "reloader"] };
    const expected = ["Helm release media/redis", "Secret login", "Service redis"];
    assert.deepEqual(userObjectsIn(await namespaceContents(kubectl, namespace), stored), expected);
  });

  it("do not include any chart of the catalogue", async () => {
    for (const { name } of catalogue().filter(({ chart }) => chart)) {
      rig = new EngineRig();
      if (name === "rook-ceph-cluster") installByHand(rig.api, planned("rook-ceph"));
      installByHand(rig.api, planned(name), { release: name, namespace });
      assert.deepEqual(await found([{ name, namespace }]), [], name);
    }
  });

  for (const delivery of ["argocd", "flux", "sveltos"]) {
    it(`do not include what ${delivery} has installed`, async () => {
      const { objects = [] } =
        engineObjectsOf([planned("reloader", { delivery, namespace })], facts).get("reloader") ?? {};
      rig.apply(...objects);
      await rig.pass(10);
      const labels = { reloader: "true" };
      for (const { metadata } of rig.api.all("sveltosclusters")) Object.assign(metadata, { labels });
      await rig.pass(90);
      assert.ok(rig.runs("reloader", namespace));
      assert.deepEqual(await found(objects), []);
      for (const object of objects) rig.api.deleteObject(object);
      assert.deepEqual(await found(objects), []);
      assert.equal((await found([])).length, 1);
    });
  }

  for (const delivery of ["argocd", "flux"]) {
    it(`do not include what ${delivery} applies from the rendered files`, async () => {
      const repository = new TestRepository();
      try {
        rig = new EngineRig(repository.repositories);
        rig.namespace(namespace);
        const manifests = [{ apiVersion: "v1", kind: "ConfigMap", metadata: { name: "settings" } }];
        const addons = [
          planned("reloader", { delivery, namespace }),
          planned("web", { delivery, namespace, manifests }),
        ];
        repository.push(repositoryPart(facts, addons).files);
        const engine = planned(delivery, { settings: { repository: { url: TestRepository.url } } });
        rig.apply(...engine.objects);
        await rig.pass(240);
        assert.ok(rig.runs("reloader", namespace) && rig.api.get("v1", "ConfigMap", "settings", namespace));
        assert.deepEqual(await found([]), []);
        const stored = { outputs: engine.objects, addons: [] };
        assert.deepEqual(userObjectsIn(await namespaceContents(kubectl, engine.namespace.name), stored), []);
      } finally {
        repository.remove();
      }
    });
  }

  it("are unknown if a request fails, unless only metrics are missing", async () => {
    const silent: Kubectl = async (...args) => (args[1].includes(",") ? assert.fail("timeout") : kubectl(...args));
    await assert.rejects(found([], silent), /timeout/);
    const without =
      (group: string): Kubectl =>
      async (...args) => {
        if (args[0] === "get") return kubectl(...args);
        const stderr = `error: unable to retrieve the complete list of server APIs: ${group}: stale GroupVersion discovery: ${group}`;
        throw new ToolError(stderr, { code: 1, stdout: await kubectl(...args), stderr });
      };
    assert.deepEqual(await found([], without("metrics.k8s.io/v1beta1")), []);
    await assert.rejects(found([], without("projectcalico.org/v3")), /complete list/);
  });

  it("are read again if a definition is deleted at the same time", async () => {
    const extra = ["\nplaylists.example.net"];
    const racing: Kubectl = async (...args) =>
      (await kubectl(...args)) + (args[0] === "get" ? "" : (extra.pop() ?? ""));
    create("v1 Secret login", "kubectl-create");
    assert.deepEqual(await found([], racing), ["Secret login"]);
  });

  it("keep their claims in a kept namespace, where only those of the chart's database are lost", async () => {
    rig.api.define({ "example.net/v1/Database": true });
    create("example.net/v1 Database of-chart", "helm", { annotations: { "meta.helm.sh/release-name": "shop" } });
    create("example.net/v1 Database of-user", "kubectl");
    const stored = ["of-chart", "of-user"].map((name) => ({
      ...{ driver: "", isBound: true, claim: { name, namespace } },
      owner: { group: "example.net", kind: "Database", name },
    }));
    const volumes = await withOwnerReleases(
      (name) => namespaceContents(kubectl, name),
      stored,
      () => true,
    );
    const lost = (isKept: boolean): string[] => {
      const context = { cluster: "sol", addons: [], catalogue: [], allowDataLoss: [], isKept: () => isKept };
      const risk = deletionRiskOf({ resource: "sol-shop", name: "shop", namespace }, context) ?? assert.fail();
      return volumes.filter(risk.isLost).map(({ claim }) => claim.name);
    };
    assert.deepEqual([lost(true), lost(false)], [["of-chart"], ["of-chart", "of-user"]]);
  });
});
