import assert from "node:assert/strict";
import type { AddonPlan, KubernetesObject } from "../../../../src/addons/addon.ts";
import { engineObjectsOf } from "../../../../src/addons/delivery/engine-objects.ts";
import { newFootprints, objectOf } from "../../../../src/addons/ownership/footprints.ts";
import { planAddons } from "../../../../src/addons/plan/addon-plan.ts";
import { levelLabel } from "../../../../src/addons/plan/namespaces.ts";
import { catalogue } from "../../../../src/catalogue/index.ts";
import { siteBackup } from "../../../../src/config/backup.ts";
import { clusterSchema, readStackFiles } from "../../../../src/config/index.ts";
import { whyNoPlugin } from "../../../../src/features/backups/plan/built-in-barman.ts";
import { repositoryPart } from "../../../../src/features/gitops/plan/git-repository.ts";
import { helmOwner } from "../../../../src/lab/kubernetes/helm.ts";
import { recordOf } from "../../../../src/lab/kubernetes/helm-record.ts";
import { noteProvider, providerManager, withManagers } from "../../../../src/lab/kubernetes/managers.ts";
import { withDefaults } from "../../../../src/model/defaults/defaults.ts";
import type { Deployed } from "../../../../src/model/facts.ts";
import { types } from "../../../../src/model/resource-types.ts";
import type { Kubectl } from "../../../../src/operations/clients/kubectl.ts";
import { readInventory } from "../../../../src/operations/observed/owner-inventory.ts";
import {
  existingNamespaces,
  type Findings,
  findForeign,
  type Question,
} from "../../../../src/program/guards/owners/findings.ts";
import { type ClusterPlan, planCluster } from "../../../../src/program/plan/plan.ts";
import { ownBackupSettings } from "../../../support/backup-settings.ts";
import { stateOf } from "../../../support/stored-state.ts";
import { configOf, factsOf } from "../../../unit/addons/facts.ts";
import { fluxBootstrap, installByHand } from "../../support/other-tools.ts";
import { TestRepository } from "../../support/repository.ts";
import { EngineRig } from "./engine-rig.ts";

describe("the owners of what an add-on would write", () => {
  const facts = factsOf("sol");
  const { url } = TestRepository;
  const stored = { outputs: [], addons: [] };
  let rig: EngineRig;
  beforeEach(() => {
    rig = new EngineRig();
  });

  function planned(name: string, entry: object = {}): AddonPlan {
    const settings = catalogue().find((each) => each.name === name)?.example;
    const { addons } = planAddons(configOf({ addons: { [name]: { settings, ...entry } } }), facts);
    return addons.find((each) => each.name === name) ?? assert.fail(name);
  }

  const kubectl: Kubectl = async (_, type, ...args) => {
    const namespace = args.includes("--namespace") ? args[args.indexOf("--namespace") + 1] : undefined;
    const items = (rig.api.list(type) ?? assert.fail(`the server doesn't have a resource type "${type}"`))
      .filter(({ metadata }) => !namespace || (metadata.namespace ?? namespace) === namespace)
      .filter(({ metadata }) => !args.includes("--selector") || metadata.labels?.owner === "helm");
    return JSON.stringify({ kind: "List", items: items.map((each) => withManagers(rig.api, each)) });
  };
  const questionOf = (addon: AddonPlan, more: Partial<Question> = {}): Question => ({
    ...{ footprints: newFootprints([addon], facts, stored), stored, adopt: [], provided: [] },
    ...more,
  });
  const kept = (addon: AddonPlan, more: Partial<Question> = {}): Promise<string[]> =>
    existingNamespaces((request) => readInventory(kubectl, request), questionOf(addon, more));
  const find = async (addon: AddonPlan, more: Partial<Question> = {}, client = kubectl): Promise<Findings> => {
    const keepNamespace = (await kept(addon, more)).length > 0 || undefined;
    return findForeign((request) => readInventory(client, request), questionOf({ ...addon, keepNamespace }, more));
  };
  const refusal = async (addon: AddonPlan, more: Partial<Question> = {}): Promise<string> =>
    (await find(addon, more)).refusals.map(({ message, hint }) => `${message}; ${hint}`).join();
  const handed = (addon: AddonPlan): KubernetesObject[] =>
    engineObjectsOf([addon], facts).get(addon.name)?.objects ?? [];

  it("finds each chart of the catalogue: under its name, under another one, and as plain manifests", async () => {
    for (const { name } of catalogue().filter(({ chart }) => chart)) {
      const addon = planned(name);
      const { namespace, chart, workloads } = addon;
      const ways: [object, string][] = [
        [{ release: name, version: "0.1.0" }, `Helm release ${namespace.name}/${name} (chart ${chart?.name} 0.1.0)`],
        [{ release: "mine", namespace: "tools" }, "Helm release tools/mine"],
      ];
      // Talos deploys CoreDNS as plain manifests.
      if (workloads[0] && name !== "coredns") ways.push([{ namespace: "tools" }, `/${workloads[0].name}`]);
      if (name === "gateway-api") ways.push([{}, "CustomResourceDefinition gateways."]);
      for (const [how, expected] of ways) {
        rig = new EngineRig();
        if (name === "rook-ceph-cluster") installByHand(rig.api, planned("rook-ceph"));
        installByHand(rig.api, addon, how);
        const { refusals, warnings } = await find(addon);
        const canRunTwice = "namespace" in how && /^(cloudflared|external-dns-.*|minio|zitadel)$/.test(name);
        assert.equal(refusals.length === 0, canRunTwice, name);
        assert.ok(JSON.stringify(canRunTwice ? warnings : refusals).includes(expected), expected);
      }
    }
  });

  it("takes the CSI drivers of its own Rook 1.19, unless a Helm release has taken them", async () => {
    const [rook, newer] = [planned("rook-ceph"), withDefaults(facts, "v1.5")];
    for (const addon of [rook, planned("rook-ceph-cluster")]) installByHand(rig.api, addon, { release: addon.name });
    const next = planAddons(configOf({ addons: { "rook-ceph": true } }), newer).addons.filter(
      ({ name }) => name === rook.name,
    );
    const deployed = { outputs: [{ name: rook.name, namespace: rook.name }], addons: [rook.name] };
    const question = {
      stored: deployed,
      footprints: newFootprints(next, newer, deployed).map((each) => ({ ...each, namespace: undefined })),
    };
    assert.equal(await refusal(rook, question), "");
    installByHand(rig.api, planned("reloader"), { release: "ceph-csi-drivers", namespace: rook.name });
    assert.match(await refusal(rook, question), /Driver rook-ceph\/rook-ceph.rbd.csi.ceph.com/);
  });

  describe("for backups of databases", () => {
    const plugin = "cloudnative-pg-barman";
    const planWith = (more: object = {}, keepsBuiltInBarman = false): ClusterPlan => {
      const { shared } = readStackFiles("examples/fleet");
      const x = clusterSchema.parse({
        ...{ id: 50, release: "stable", network: { mode: "vlan" }, controlPlanes: { count: 1 }, workers: {} },
        addons: { "cert-manager": true, "cloudnative-pg": true, ...more },
        backup: { databases: ["shop/orders"] },
      });
      const site = { shared: { ...shared, backup: siteBackup.parse(ownBackupSettings) }, clusters: { x } };
      return planCluster("x", site, { keepsBuiltInBarman });
    };
    const running = { isBootstrapped: true, resources: stateOf() };
    const why = (plan: ClusterPlan, deployed: object = running): Promise<string | undefined> =>
      whyNoPlugin(plan, deployed as Deployed, (request) => readInventory(kubectl, request));

    it("leaves the plugin out if another tool has installed it, and the stack file does not name it", async () => {
      assert.equal(await why(planWith()), undefined);
      installByHand(rig.api, planned(plugin), { release: "mine" });
      assert.match(String(await why(planWith())), /left out, because .* Helm release cnpg-system\/mine/);
      assert.equal(await why(planWith({ [plugin]: true })), undefined);
      const { addons, backups } = planWith({}, true);
      assert.deepEqual([addons.some(({ name }) => name === plugin), backups?.barmanPlugin], [false, undefined]);
    });

    it("finds the plugin's own manifest in the namespace of the operator", async () => {
      rig.api.apply(objectOf("v1", "Namespace", "databases"));
      rig.api.apply({ ...objectOf("v1", "Service", "barman-cloud", "databases"), spec: { ports: [{ port: 9090 }] } });
      const plan = planWith({ "cloudnative-pg": { namespace: "databases" } });
      assert.match(String(await why(plan)), /Service databases\/barman-cloud/);
    });

    it("rebuilds a cluster with the Barman that it had", async () => {
      const lost = ({ addons, backups }: ClusterPlan): object => ({
        isRebuilt: true,
        resources: stateOf({ guard: { type: types.deletionGuard, outputs: { nodes: [], addons, backups } } }),
      });
      assert.match(String(await why(planWith(), lost(planWith({}, true)))), /the lost cluster did not have it/);
      assert.equal(await why(planWith(), lost(planWith())), undefined);
    });
  });

  it("lets coredns replace the Deployment of Talos", async () => {
    installByHand(rig.api, planned("coredns"));
    assert.equal(await refusal(planned("coredns")), "");
  });

  for (const delivery of ["direct", "argocd", "flux", "sveltos"]) {
    it(`only lets ${delivery} take over a Helm release that adopt names`, async () => {
      const addon = planned("longhorn", { delivery, chart: { version: "1.10.1" } });
      assert.equal(await refusal(addon), "");
      installByHand(rig.api, planned("longhorn"), { release: "longhorn", version: "1.9.2" });
      assert.match(await refusal(addon), /longhorn 1\.9\.2.*add longhorn to adopt/);
      const { refusals, warnings } = await find(addon, { adopt: ["longhorn"] });
      assert.deepEqual(refusals, []);
      assert.match(JSON.stringify(warnings), /adopt has longhorn/);
    });
  }

  it("refuses a takeover that skips a version, until the stack file names the one that runs", async () => {
    installByHand(rig.api, planned("longhorn"), { release: "longhorn", version: "1.9.2" });
    const adopt = ["longhorn"];
    assert.match(
      await refusal(planned("longhorn"), { adopt }),
      /set addons\.longhorn\.chart\.version to 1\.9\.2, because longhorn is upgraded one minor version at a time/,
    );
    assert.equal(await refusal(planned("longhorn", { chart: { version: "1.9.2" } }), { adopt }), "");
  });

  it("names the version of a takeover without the digest that Flux has added", async () => {
    installByHand(rig.api, planned("longhorn"), { release: "longhorn", version: "1.9.2+0123456789ab" });
    assert.match(await refusal(planned("longhorn")), /chart\.version to 1\.9\.2, because/);
  });

  it("allows a takeover from the version in allowFrom of the same group", async () => {
    const addon = planned("rook-ceph");
    installByHand(rig.api, addon, { release: "rook-ceph", version: "v1.16.2" });
    const refusalWith = (name: string, allowFrom: string) =>
      refusal(addon, { adopt: ["rook-ceph"], entries: { [name]: { chart: { allowFrom } } } });
    assert.equal(await refusalWith("rook-ceph-cluster", "1.16.2"), "");
    assert.match(await refusalWith("rook-ceph", "1.16.1"), /one minor version at a time/);
    assert.match(await refusalWith("longhorn", "1.16.2"), /one minor version at a time/);
  });

  it("never installs a second storage driver", async () => {
    installByHand(rig.api, planned("longhorn"), { release: "longhorn", namespace: "storage" });
    assert.match(await refusal(planned("longhorn"), { adopt: ["longhorn"] }), /uninstall the driver/);
  });

  for (const delivery of ["argocd", "flux"]) {
    it(`does not adopt what the user's ${delivery} still manages`, async () => {
      const objects = handed(planned("reloader", { delivery }));
      for (const { metadata } of objects) Object.assign(metadata, { labels: {}, annotations: {} });
      rig.namespace("reloader");
      rig.apply(...objects);
      await rig.pass(30);
      const [addon, adopt] = [planned("reloader"), ["reloader"]];
      assert.match(await refusal(addon, { adopt }), /stop the (Application argocd|HelmRelease flux-system)\/reloader/);
      for (const object of objects) rig.api.deleteObject(object);
      assert.equal(await refusal(addon, { adopt }), "");
      assert.match(await refusal(addon), /the (Deployment|Helm release) reloader\/reloader/);
    });

    it(`recognizes the rendered files that ${delivery} has applied before up`, async () => {
      const repository = new TestRepository();
      try {
        rig = new EngineRig(repository.repositories);
        const manifests = [objectOf("v1", "ConfigMap", "settings")];
        const addons = [
          planned("reloader", { delivery }),
          planned("web", { delivery, manifests, namespace: "default" }),
        ];
        repository.push(repositoryPart(facts, addons).files);
        rig.apply(...planned(delivery, { settings: { repository: { url } } }).objects);
        await rig.pass(240);
        assert.ok(rig.runs("reloader", "reloader") && rig.api.get("v1", "ConfigMap", "settings", "default"));
        for (const addon of addons) assert.equal(await refusal(addon), "");
      } finally {
        repository.remove();
      }
    });
  }

  it("never gives a Kustomization or an Application another source", async () => {
    const withPath = (name: string, path?: string) => planned(name, { settings: { repository: { url, path } } });
    rig.apply(...fluxBootstrap(url), ...withPath("argocd", "home").objects);
    for (const name of ["flux", "argocd"]) {
      assert.match(await refusal(withPath(name), { adopt: [name] }), /keep the spec\.(source\.)?path of the/);
      assert.equal(await refusal(withPath(name, "home"), { adopt: [name] }), "");
    }
  });

  it("finds single objects, unless an interrupted run has created them", async () => {
    const addon = planned("web", { manifests: [objectOf("v1", "ConfigMap", "settings")] });
    const objects = [objectOf("v1", "Namespace", "web"), ...addon.objects];
    rig.apply(...objects);
    assert.match(await refusal(addon), /has the ConfigMap web\/settings, /);
    assert.deepEqual(newFootprints([addon], facts, { outputs: objects, addons: [] }), []);
    for (const object of objects) noteProvider(rig.api, object);
    assert.equal(await refusal(addon), "");
  });

  describe("with another release of an own chart", () => {
    const other = { name: "player", namespace: "media" };
    function beside(name: string, entry: object = {}): AddonPlan {
      rig.namespace("media");
      rig.apply(recordOf(other, { chart: name, version: "4.1.2" }, 1, "deployed", "helm"));
      const workload = objectOf("apps/v1", "Deployment", "player", "media");
      workload.metadata.labels = { "helm.sh/chart": `${name}-4.1.2` };
      add(workload);
      return planned("recipes", { chart: { repository: "oci://example.net/x", name, version: "4.1.2" }, ...entry });
    }
    const add = (object: KubernetesObject): void => rig.apply(helmOwner(other).mark(object));
    const role = (name: string) => objectOf("rbac.authorization.k8s.io/v1", "ClusterRole", name);

    it("only warns about another application, in any namespace", async () => {
      add(role("player-discovery"));
      for (const namespace of ["recipes", "media"]) {
        const { refusals, warnings } = await find(beside("app-template", { namespace }));
        assert.deepEqual([refusals, warnings.length], [[], 1]);
      }
    });

    it("refuses a second operator or network plugin", async () => {
      for (const name of ["tigera-operator", "cert-manager"])
        assert.match(await refusal(beside(name)), /media\/player/);
      assert.match(await refusal({ ...beside("flannel"), provides: ["cni"] }), /media\/player/);
    });

    it("refuses a chart with a webhook, or with names that do not depend on the release", async () => {
      const webhook = objectOf("admissionregistration.k8s.io/v1", "MutatingWebhookConfiguration", "player");
      for (const object of [webhook, role("keda"), objectOf("apps/v1", "Deployment", "keda", "media")]) {
        rig = new EngineRig();
        const addon = beside("keda", { namespace: "media" });
        add(object);
        assert.match(await refusal(addon), /media\/player.*second installation/);
      }
    });

    it("still finds a workload in the add-on's place", async () => {
      const addon = beside("app-template", { namespace: "media" });
      rig.apply(objectOf("apps/v1", "Deployment", "recipes", "media"));
      assert.match(await refusal(addon), /has the Deployment media\/recipes, /);
    });
  });

  describe("with an existing namespace", () => {
    it("keeps it, even with adopt, unless an interrupted run has created it", async () => {
      const addon = planned("reloader");
      rig.namespace("reloader", { [levelLabel]: String(addon.namespace.podSecurity) });
      assert.deepEqual(await kept(addon, { adopt: ["reloader"] }), ["reloader"]);
      const { refusals, warnings } = await find(addon);
      assert.deepEqual([...refusals, ...warnings], []);
      noteProvider(rig.api, objectOf("v1", "Namespace", "reloader"));
      assert.deepEqual(await kept(addon), []);
    });

    it("refuses a plan that was made without knowing it", async () => {
      rig.namespace("reloader");
      const late = await findForeign((request) => readInventory(kubectl, request), questionOf(planned("reloader")));
      assert.match(late.refusals[0].message, /was unknown when this run began/);
    });

    it("refuses a level that rejects the pods, unless the stack file allows a takeover", async () => {
      const [addon, namespace] = [planned("longhorn"), "longhorn-system"];
      const [adopt, secrets] = [{ adopt: ["longhorn"] }, { existingSecrets: ["longhorn"] }];
      rig.namespace(namespace);
      assert.match(await refusal(addon), /needs privileged.*label namespace longhorn-system/);
      for (const more of [adopt, secrets])
        assert.deepEqual([await kept(addon, more), await refusal(addon, more)], [[], ""]);
      rig.apply(objectOf("apps/v1", "Deployment", "player", namespace));
      assert.match(await refusal(addon, secrets), /needs privileged/);
      rig.namespace(namespace, { [levelLabel]: "privileged" });
      assert.equal(await refusal(addon), "");
    });

    for (const delivery of ["argocd", "flux", "sveltos"]) {
      it(`asks for keepNamespace, which keeps ${delivery} from changing it`, async () => {
        rig.namespace("reloader", { [levelLabel]: "privileged" });
        const entry = { delivery, keepNamespace: true };
        const [plain, keeping] = [planned("reloader", { delivery }), planned("reloader", entry)];
        assert.match((await find(plain)).warnings[0].hint ?? "", /keepNamespace/);
        assert.match(await refusal({ ...plain, fromGit: true }), /keepNamespace/);
        assert.deepEqual((await find(keeping, { entries: { reloader: entry } })).warnings, []);
        const setsLevel = (addon: AddonPlan) => JSON.stringify(repositoryPart(facts, [addon])).includes(levelLabel);
        assert.deepEqual([plain, keeping].map(setsLevel), [true, false]);
      });
    }
  });

  it("only accepts another version of a release of Pulumi in an import", async () => {
    const [addon, how] = [planned("metrics-server"), { release: "metrics-server", manager: providerManager }];
    installByHand(rig.api, addon, how);
    assert.equal(await refusal(addon), "");
    installByHand(rig.api, addon, { ...how, version: "3.0.0" });
    assert.match(await refusal(addon), /metrics-server 3\.0\.0/);
    assert.equal(await refusal(addon, { isImport: true }), "");
  });

  it("does not treat a failed request as an empty list", async () => {
    for (const type of ["namespaces", "secrets", "deployments.apps", "applications.argoproj.io"]) {
      const failing: Kubectl = async (...args) => (args[1] === type ? assert.fail("timeout") : kubectl(...args));
      await assert.rejects(find(planned("reloader"), {}, failing), /timeout/);
    }
  });

  it("refuses a provided Flux that the cluster does not have", async () => {
    const [addon, provided] = [planned("reloader", { delivery: "flux" }), ["delivery:flux"]];
    assert.equal(await refusal(addon, { provided }), "");
    rig.api.state.definitions = {};
    assert.match(await refusal(addon, { provided }), /^needs Flux and the namespace flux-system/);
  });

  it("checks adopt and provided", () => {
    const paths = (config: Record<string, unknown>) =>
      planAddons(configOf(config), facts).problems.map(({ path }) => path);
    assert.deepEqual(paths({ adopt: ["cilium", "longhorn"] }), ["adopt[1]"]);
    assert.deepEqual(paths({ addons: { flux: true }, provided: ["delivery:flux"] }), ["addons.flux"]);
    const addons = { web: { delivery: "argocd", manifests: [objectOf("cert-manager.io/v1", "Certificate", "web")] } };
    assert.deepEqual(paths({ addons }), ["addons.web", "addons.web"]);
    assert.deepEqual(paths({ addons, provided: ["delivery:argocd", "crd:cert-manager.io"] }), []);
  });
});
