/**
 * Runs real Argo CD with the objects of examples/platform.
 * argocd must be the program of Argo CD's image, which has all commands. It opens its metrics port on all addresses.
 * @needs etcd kube-apiserver kubectl kube-controller-manager helm kustomize git redis-server go argocd charts
 */
import assert from "node:assert/strict";
import { cpSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { stringify } from "yaml";
import { clusterApps } from "../../../catalogue/addons/argocd/cluster-apps.ts";
import { argoApplication, argoObjects } from "../../../catalogue/delivery/argocd.ts";
import { deliveredBy, hasChart } from "../../../catalogue/delivery/delivered.ts";
import { connection } from "../../../components/downstream-clusters/registration.ts";
import type { AppsLayout } from "../../../config/addons.ts";
import { readStackFiles } from "../../../config/load.ts";
import { execute } from "../../../lab/kubernetes/crossplane/functions.ts";
import { writeAtomically } from "../../../machines/tools/write-atomically.ts";
import { repositoryPart } from "../../../stacks/plan/git-repository.ts";
import { planCluster } from "../../../stacks/plan/plan.ts";
import { downstream, folder, named, objectOf, replaced, sol } from "./example.ts";
import { eventually, Servers } from "./servers.ts";
import { serveChart, startArgo, startCollector } from "./support/argocd.ts";
import { chartFolder, install, manifests, render } from "./support/controllers.ts";
import { commit, serveGit } from "./support/git.ts";
import { reportReady } from "./support/statuses.ts";

describe("Argo CD", () => {
  const [management, media] = [new Servers(), new Servers()];
  const checkout = join(management.folder, "clusters");
  const argocd = named(sol.addons, "argocd");
  const reloader = named(sol.addons, "reloader");
  const chart = reloader.chart ?? assert.fail();
  /** Addresses on loopback, by the public ones. */
  const addresses: Record<string, string> = {};

  const refresh = (name: string) =>
    management.kubectl(`annotate application ${name} -n argocd --overwrite argocd.argoproj.io/refresh=normal`);
  const application = (name: string) => JSON.parse(management.kubectl(`get application ${name} -n argocd -o json`));

  /** Waits for a sync status, and for the end of the operation. */
  function reaches(name: string, wanted: string, revision?: string) {
    return eventually(() => {
      const { status, operation } = application(name);
      const { sync, conditions, operationState, resources } = status;
      const details = JSON.stringify([conditions, operationState?.message, resources]);
      assert.deepEqual([sync.status, revision && sync.revision], [wanted, revision], details);
      if (wanted === "Synced") assert.equal(operation, undefined, details);
      return status;
    });
  }

  before(async () => {
    const client = media.certificate("argocd");
    await Promise.all([
      management.startKubernetes(),
      media.startKubernetes([`--client-ca-file=${client.certificate}`]),
    ]);
    const { gatewayApi } = sol.facts.release;
    const file = "standard-install.yaml";
    const routes = await manifests(
      file,
      `https://github.com/kubernetes-sigs/gateway-api/releases/download/v${gatewayApi}/${file}`,
    );
    const certificates = await render(media, named(sol.addons, "cert-manager"));
    install(management, routes, "monitoring");
    install(media, [...routes, ...certificates.filter(({ kind }) => kind === "CustomResourceDefinition")], "default");
    media.kubectl("create clusterrolebinding argocd --clusterrole cluster-admin --user argocd");
    startCollector(media);

    cpSync(join(folder, "repository"), checkout, { recursive: true });
    addresses["https://git.example.net/platform/clusters.git"] = await serveGit(management, checkout);
    addresses[chart.repository] = await serveChart(management, chart);
    commit(management, checkout);
    await startArgo(management, argocd);

    // External Secrets would fill the same templates with the kubeconfig from Cluster API.
    const encoded = (path: string) => readFileSync(path, "base64");
    const kubeconfig = JSON.stringify({
      clusters: [{ cluster: { server: media.endpoint, "certificate-authority-data": encoded(media.authority) } }],
      users: [
        { user: { "client-certificate-data": encoded(client.certificate), "client-key-data": encoded(client.key) } },
      ],
    });
    const fill = (template: string) => execute(template, [], { kubeconfig });
    management.apply({
      apiVersion: "v1",
      kind: "Secret",
      metadata: { name: "cluster-media", namespace: "argocd", labels: { "argocd.argoproj.io/secret-type": "cluster" } },
      stringData: { name: "media", server: fill(connection.server), config: fill(connection.config) },
    });
  });
  after(() => Promise.all([management.stop(), media.stop()]));

  const set = () => replaced(objectOf(downstream.platform, "ApplicationSet", "downstream-apps"), addresses);

  it("never shows the example's route as synced without server-side diff", async () => {
    management.apply(replaced(set(), { "ServerSideDiff=true": "" }));
    await eventually(() => assert.equal(application("media-apps").status.operationState.phase, "Succeeded"));
    await eventually(() => {
      const { resources } = application("media-apps").status as { resources: { kind: string; status: string }[] };
      const differing = resources.filter(({ status }) => status !== "Synced").map(({ kind }) => kind);
      assert.deepEqual(
        differing.filter((kind) => kind !== "Gateway"),
        ["HTTPRoute"],
      );
    });
  });

  it("syncs the example's application to its downstream cluster", async () => {
    management.apply(set());
    await eventually(() => assert.match(JSON.stringify(application("media-apps").metadata), /ServerSideDiff=true/));
    refresh("media-apps");
    assert.equal((await reaches("media-apps", "Synced")).resources.length, 7);
    assert.match(media.kubectl("get httproute plex -n plex"), /plex\.media\./);
  });

  // With `apps: agent`, the set is in the cluster that it deploys to.
  for (const [mode, cluster, target] of [
    ["push", "media", media],
    ["agent", "edge", management],
  ] as const) {
    describe(`an Application for each workload, with ${mode}`, () => {
      const whole = `${cluster}-apps`;
      const workloads = ["notes.yaml", "shop", ...(mode === "push" ? ["plex.yaml"] : [])];
      const pathOf = (file: string): string => join(checkout, "clusters", cluster, file);
      const write = (file: string, ...documents: object[]): void =>
        writeAtomically(pathOf(file), documents.map((each) => stringify(each)).join("---\n"));
      const map = (name: string): object => ({
        apiVersion: "v1",
        kind: "ConfigMap",
        metadata: { name },
        data: { name },
      });
      const owner = (name: string): string =>
        JSON.parse(target.kubectl(`get configmap ${name} -o json`)).metadata.annotations[
          "argocd.argoproj.io/tracking-id"
        ].split(":")[0];
      /** Returns the IDs of the objects, and the times of any deletions. */
      const ids = (): string =>
        target.kubectl(
          "get namespaces,configmaps,pvc,deployments,services,httproutes -A -o jsonpath={..uid}{..deletionTimestamp}",
        );
      let installed: string;

      /** Commits, applies the set, and waits until exactly these Applications exist and are synced. */
      async function deploy(layout: AppsLayout, names: string[]): Promise<void> {
        const revision = commit(management, checkout);
        const repository = { url: "https://git.example.net/platform/clusters.git", revision: "HEAD" };
        const wanted = replaced(clusterApps([{ name: cluster, layout }], repository, mode === "agent"), addresses);
        // After a refresh, Argo CD is the manager of the generators. Pulumi and the engines also force their fields.
        management.run("kubectl apply --server-side --force-conflicts -f -".split(" "), {}, JSON.stringify(wanted));
        await eventually(() => {
          management.kubectl(
            "annotate applicationset downstream-apps -n argocd --overwrite argocd.argoproj.io/application-set-refresh=true",
          );
          const found = management.kubectl("get applications -n argocd -o jsonpath={.items[*].metadata.name}");
          assert.deepEqual(found.split(" ").sort(), names.toSorted());
        });
        for (const name of names) refresh(name);
        for (const name of names) await reaches(name, "Synced", revision);
      }
      const split = (names: string[]): Promise<void> =>
        deploy(
          "workloads",
          names.map((name) => `${whole}-${name}`),
        );

      before(async () => {
        write("outside.yaml", map("outside"));
        write("apps/notes.yaml", map("notes"), map("drafts"));
        write("apps/shop/objects.yaml", map("shop"), map("cart"));
        write("apps/shop/kustomization.yaml", { resources: ["objects.yaml"] });
        write("apps/kustomization.yaml", { resources: workloads });
        write("kustomization.yaml", { resources: ["apps", "outside.yaml"] });
        await deploy("single", [whole]);
        installed = ids();
      });

      it("adopts files and folders, and deletes nothing", async () => {
        await split(workloads);
        assert.deepEqual(["drafts", "shop", "outside"].map(owner), [`${whole}-notes.yaml`, `${whole}-shop`, whole]);
        assert.equal(ids(), installed);
      });

      it("returns to one Application, and deletes nothing", async () => {
        await deploy("single", [whole]);
        assert.deepEqual(["drafts", "shop"].map(owner), [whole, whole]);
        assert.equal(ids(), installed);
      });

      it("finds a new chart, prunes inside a workload, and keeps the objects of a deleted one", async () => {
        await split(workloads);
        write("apps/wiki/Chart.yaml", { apiVersion: "v2", name: "wiki", version: "1.0.0" });
        writeAtomically(
          pathOf("apps/wiki/templates/map.yaml"),
          `{{- if true }}\n${stringify(map("wiki"))}{{- end }}\n`,
        );
        write("apps/shop/objects.yaml", map("shop"));
        rmSync(pathOf("apps/notes.yaml"));
        await split([...workloads.slice(1), "wiki"]);
        assert.equal(target.kubectl("get configmaps -o jsonpath={..metadata.name}"), "drafts notes outside shop wiki");
      });
    });
  }

  describe("a takeover", () => {
    /** Plans the example with two add-ons that Argo CD delivers: a chart, and objects. */
    function plan(takesOver: boolean) {
      const files = readStackFiles(folder);
      const addons = files.clusters.sol?.addons as unknown as Record<string, { settings: { repository: object } }>;
      Object.assign(addons.argocd?.settings.repository ?? assert.fail(), { takesOver });
      Object.assign(addons, {
        reloader: { delivery: "argocd" },
        "login-roles": { ...addons["login-roles"], delivery: "argocd" },
      });
      return planCluster("sol", files);
    }

    /** Renders the add-ons except for some, commits, and waits until Argo CD has applied the commit. */
    async function push(takesOver: boolean, without: string[] = [], wanted = "Synced"): Promise<void> {
      const { facts, addons } = plan(takesOver);
      const { files } = repositoryPart(
        facts,
        addons.filter(({ name }) => !without.includes(name)),
      );
      rmSync(join(checkout, "clusters/sol/apps/platform"), { recursive: true, force: true });
      for (const [path, text] of Object.entries(replaced(files, addresses)))
        writeAtomically(join(checkout, path), text);
      const revision = commit(management, checkout);
      refresh("orrery-platform");
      await eventually(() => {
        reportReady(management, "deployments,poddisruptionbudgets,httproutes");
        assert.equal(application("orrery-platform").status.operationState.syncResult.revision, revision);
        assert.equal(application("orrery-platform").status.operationState.phase, "Succeeded");
      });
      await reaches("orrery-platform", wanted, revision);
    }

    /** Returns the IDs of all objects that can be pruned. */
    const ids = () =>
      management
        .kubectl("get deployments,serviceaccounts,clusterroles,clusterrolebindings -A -o jsonpath={..metadata.uid}")
        .split(" ")
        .sort();
    let installed: string[];

    before(async () => {
      const values = management.file("values.json", JSON.stringify(reloader.values));
      management.run([
        "helm",
        "install",
        "reloader",
        await chartFolder(chart),
        "-n",
        "reloader",
        "--create-namespace",
        "-f",
        values,
      ]);
      // The objects that Pulumi applies.
      const delivered = deliveredBy("argocd", plan(false).addons);
      management.apply(...delivered.flatMap(argoObjects));
      installed = ids();
      const applications = [
        objectOf(argocd.objects, "Application", "orrery-platform"),
        ...delivered.filter(hasChart).map(argoApplication),
      ];
      management.apply(...replaced(applications, addresses));
    });

    it("adopts a Helm release and the objects of Pulumi", async () => {
      await push(false);
      await reaches("reloader", "Synced");
      assert.deepEqual(ids(), installed);
    });

    it("prunes nothing if files are deleted before it", async () => {
      await push(false, ["reloader", "login-roles"], "OutOfSync");
      assert.deepEqual([ids(), application("reloader").metadata.deletionTimestamp], [installed, undefined]);
    });

    it("prunes nothing", async () => {
      await push(true);
      await reaches("reloader", "Synced");
      assert.deepEqual(application("reloader").metadata.finalizers, ["resources-finalizer.argocd.argoproj.io"]);
      assert.deepEqual(ids(), installed);
    });

    it("can be undone", async () => {
      await push(false);
      assert.deepEqual([ids(), application("reloader").metadata.finalizers], [installed, undefined]);
    });

    it("allows Git to delete add-ons", async () => {
      await push(true);
      await push(true, ["login-roles"]);
      assert.doesNotMatch(management.kubectl("get clusterrolebindings -o wide"), /oidc:/);
    });
  });
});
