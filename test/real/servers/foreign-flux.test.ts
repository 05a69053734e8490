/**
 * Enables add-ons in a cluster with a real Flux and real Helm releases of the user. The program's check decides whether
 * a run continues, and helm and kubectl replace the Kubernetes provider.
 * @needs etcd kube-apiserver kubectl helm git source-controller helm-controller kustomize-controller charts
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import type { AddonPlan } from "../../../catalogue/addon.ts";
import { engineObjectsOf } from "../../../catalogue/delivery/engine-objects.ts";
import { manifestText } from "../../../catalogue/delivery/manifests.ts";
import { newFootprints, objectOf } from "../../../catalogue/ownership/footprints.ts";
import { planAddons } from "../../../catalogue/plan/addon-plan.ts";
import { namespacesOf } from "../../../catalogue/plan/namespaces.ts";
import { newestDefaults } from "../../../config/defaults.ts";
import { withDefaults } from "../../../model/defaults/defaults.ts";
import { kubectlFor } from "../../../operations/clients/kubectl.ts";
import { readInventory } from "../../../operations/observed/owner-inventory.ts";
import { findForeign } from "../../../stacks/guards/owners/findings.ts";
import { repositoryPart } from "../../../stacks/plan/git-repository.ts";
import { fluxBootstrap, photos } from "../../lab/support/other-tools.ts";
import { configOf, factsOf } from "../../unit/catalogue/facts.ts";
import { named, replaced } from "./example.ts";
import { eventually, Servers } from "./servers.ts";
import { serveChart } from "./support/argocd.ts";
import { chartFolder, render } from "./support/controllers.ts";
import { startFlux } from "./support/flux.ts";
import { commitOnly, serveGit } from "./support/git.ts";

describe("a cluster with software of other tools", function () {
  this.bail(true);
  const servers = new Servers();
  const checkout = join(servers.folder, "clusters");
  const facts = withDefaults(factsOf("sol"), newestDefaults);
  const url = "https://git.example.net/home.git";
  const addresses: Record<string, string> = {};
  const withFlux = { addons: { flux: { settings: { repository: { url } } } } };
  type Config = { addons: object; adopt?: string[]; provided?: string[] };

  function plan(config: Config): AddonPlan[] {
    const { addons, problems } = planAddons(configOf(config), facts);
    assert.deepEqual(problems, []);
    return replaced(
      addons.filter(({ name }) => name in config.addons),
      addresses,
    );
  }

  /** Runs the check with an empty state. */
  async function refusalOf(config: Config): Promise<string> {
    const stored = { outputs: [], addons: [] };
    // The program marks the namespaces that exist before this check.
    const addons = plan(config).map((addon) => ({ ...addon, keepNamespace: addon.name === "flux" || undefined }));
    const question = {
      adopt: [],
      provided: [],
      ...config,
      stored,
      footprints: newFootprints(addons, facts, stored),
    };
    const { refusals } = await findForeign(
      (request) => readInventory(kubectlFor(`${servers.env.KUBECONFIG}`), request),
      question,
    );
    return refusals.map(({ message, hint }) => `${message}; ${hint}`).join();
  }

  function apply(addons: AddonPlan[]): void {
    const items = [
      ...namespacesOf(addons).map((metadata) => ({ apiVersion: "v1", kind: "Namespace", metadata })),
      ...[...engineObjectsOf(addons, facts).values(), ...addons].flatMap(({ objects }) => objects),
    ];
    const line =
      "kubectl apply --server-side --validate=false --force-conflicts --field-manager=pulumi-kubernetes-0a1b -f -";
    servers.run(line.split(" "), {}, JSON.stringify({ apiVersion: "v1", kind: "List", items }));
  }

  async function helmInstall({ chart, values }: AddonPlan, name: string, namespace: string): Promise<void> {
    const flags = `-n ${namespace} --create-namespace --take-ownership --no-hooks -f -`.split(" ");
    servers.run(
      ["helm", "install", name, await chartFolder(chart ?? assert.fail()), ...flags],
      {},
      JSON.stringify(values),
    );
  }

  before(() => servers.startKubernetes());
  after(() => servers.stop());

  it("names a Helm release of another name with its version, until it is uninstalled", async () => {
    const config = { addons: { reloader: true } };
    const [reloader] = plan(config);
    await helmInstall(reloader, "mine", "tools");
    assert.match(await refusalOf(config), /has the Helm release tools\/mine \(chart reloader \d+\.\d+\.\d+\), which/);
    servers.run("helm uninstall mine -n tools --keep-history".split(" "));
    assert.equal(await refusalOf(config), "");
  });

  it("tells the objects of an interrupted run from those of the user", async () => {
    const map = (name: string) => ({ ...objectOf("v1", "ConfigMap", name, "web"), data: { name } });
    const manifests = [objectOf("v1", "ServiceAccount", "web"), objectOf("v1", "Namespace", "bare"), map("own")];
    apply(plan({ addons: { web: { manifests } } }));
    servers.apply(map("foreign"));
    const refusal = await refusalOf({ addons: { web: { manifests: [...manifests, map("foreign"), map("new")] } } });
    assert.match(refusal, /has the ConfigMap web\/foreign, which/);
  });

  describe("and with Flux", () => {
    const read = (what: string) => JSON.parse(servers.kubectl(`get ${what} -o json`));
    const isPruned = (): boolean => "deletionTimestamp" in read("pvc library -n photos").metadata;

    /** Commits files, and waits until Flux has applied them. */
    async function push(files: Record<string, string>): Promise<void> {
      const revision = commitOnly(servers, checkout, { ...repositoryPart(facts, plan(withFlux)).files, ...files });
      servers.kubectl(`annotate gitrepository --all -A --overwrite reconcile.fluxcd.io/requestedAt=${revision}`);
      await eventually(() => {
        const { status } = read("kustomization flux-system -n flux-system");
        assert.equal(status.lastAppliedRevision, `main@sha1:${revision}`, JSON.stringify(status.conditions));
      });
    }

    before(async () => {
      addresses[url] = await serveGit(servers, checkout);
      const flux = named(plan(withFlux), "flux");
      await startFlux(servers, flux);
      const controllers = (await render(servers, flux))
        .filter(({ kind }) => kind === "Deployment")
        .map((each) => ({ ...each, metadata: { ...each.metadata, namespace: "flux-system" } }));
      servers.apply(...fluxBootstrap(addresses[url]));
      // As after `flux bootstrap`, Flux applies its own controllers.
      await push({ ...photos, "home/flux.yaml": manifestText(controllers) });
    });

    it("refuses the add-on flux, even if adopt names it", async () => {
      assert.match(
        await refusalOf(withFlux),
        /Deployment flux-system\/helm-controller \(image .*Kustomization flux-system/,
      );
      const refusal = await refusalOf({ ...withFlux, adopt: ["flux"] });
      assert.match(refusal, /stop the Kustomization flux-system\/flux-system .* keep the spec\.path/);
    });

    it("delivers an add-on through that Flux, and recognizes it without a state", async () => {
      const config = { addons: { reloader: { delivery: "flux" } }, provided: ["delivery:flux"] };
      const chart = plan(config)[0].chart ?? assert.fail();
      addresses[chart.repository] = await serveChart(servers, chart);
      assert.equal(await refusalOf(config), "");
      apply(plan(config));
      await eventually(() => assert.equal(read("deployments -n reloader").items.length, 1));
      await push({});
      assert.deepEqual([await refusalOf(config), isPruned()], ["", false]);
    });

    it("keeps the application when the add-on is enabled as the hint says", async () => {
      const keep = "kustomize.toolkit.fluxcd.io/prune=disabled --field-manager=admin";
      servers.kubectl(`annotate deployments --all -n flux-system ${keep}`);
      await push({ "home/flux.yaml": manifestText([objectOf("v1", "ConfigMap", "rest", "default")]) });
      assert.equal(read("deployments -n flux-system").items.length, 4);
      const config = { addons: { flux: { settings: { repository: { url, path: "home" } } } }, adopt: ["flux"] };
      assert.equal(await refusalOf(config), "");
      await helmInstall(plan(config)[0], "flux", "flux-system");
      apply(plan(config));
      await push({});
      assert.equal(isPruned(), false);
    });

    it("loses the application if the refused objects are applied", async () => {
      apply(plan(withFlux));
      await eventually(() => assert.ok(isPruned()));
    });
  });
});
