/**
 * Moves an add-on between Helm, real Flux and real Argo CD, with the program's objects, rendered files and hooks.
 * The test calls the hooks in the order of Pulumi's engine, and helm and kubectl replace the Kubernetes provider.
 * argocd opens its metrics port on all addresses.
 * @needs etcd kube-apiserver kubectl kube-controller-manager helm git redis-server argocd source-controller
 * @needs helm-controller kustomize-controller charts
 */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import * as pulumi from "@pulumi/pulumi";
import type { AddonPlan } from "../../../catalogue/addon.ts";
import { type DeliveryHooks, deliveryHooks } from "../../../catalogue/delivery/delivery-hooks.ts";
import { engineObjectsOf } from "../../../catalogue/delivery/engine-objects.ts";
import { planAddons } from "../../../catalogue/plan/addon-plan.ts";
import { namespacesOf } from "../../../catalogue/plan/namespaces.ts";
import { newestDefaults } from "../../../config/defaults.ts";
import { withDefaults } from "../../../model/defaults/defaults.ts";
import { waitForApplication } from "../../../operations/addons/argocd-wait.ts";
import { kubectlFor } from "../../../operations/clients/kubectl.ts";
import { DeployedStack } from "../../../operations/guards/deployed-stack.ts";
import { repositoryPart } from "../../../stacks/plan/git-repository.ts";
import { runMocked } from "../../support/mocks.ts";
import { configOf, factsOf, newPlatform } from "../../unit/catalogue/facts.ts";
import { named, replaced } from "./example.ts";
import { eventually, Servers } from "./servers.ts";
import { serveChart, startArgo } from "./support/argocd.ts";
import { chartFolder, render } from "./support/controllers.ts";
import { startFlux } from "./support/flux.ts";
import { commitOnly, serveGit } from "./support/git.ts";
import { reportReady } from "./support/statuses.ts";

describe("the delivery of an add-on", function () {
  this.bail(true);
  const servers = new Servers();
  const checkout = join(servers.folder, "clusters");
  const facts = withDefaults(factsOf("sol"), newestDefaults);
  const url = "https://git.example.net/clusters.git";
  /** Addresses on loopback, by the public ones. */
  const addresses: Record<string, string> = {};
  let deployed = plan();
  let reporter: NodeJS.Timeout;

  /** @param delivery of reloader, which is disabled without one @param marks are annotations of its pods */
  function plan(delivery?: string, marks: object = {}, takesOver = false): AddonPlan[] {
    const engine = { settings: { repository: { url, takesOver } } };
    const values = { reloader: { deployment: { pod: { annotations: marks } } } };
    const addons = { argocd: engine, flux: engine, reloader: delivery ? { delivery, values } : false };
    const planned = planAddons(configOf({ addons }), facts);
    assert.deepEqual(planned.problems, []);
    return planned.addons;
  }

  const read = (what: string) => JSON.parse(servers.kubectl(`get ${what} -o json`));
  const marks = () => read("deployments -n reloader").items[0].spec.template.metadata.annotations;
  const ids = () =>
    servers.kubectl(
      "get deployments,serviceaccounts,clusterroles,clusterrolebindings -A -l release=reloader -o jsonpath={..metadata.uid}",
    );
  const helm = (line: string, input = "") => servers.run(["helm", ...line.split(" "), "-n", "reloader"], {}, input);
  const send = (line: string, items: readonly object[]) =>
    servers.run(
      ["kubectl", ...line.split(" "), "-f", "-"],
      {},
      JSON.stringify({ apiVersion: "v1", kind: "List", items }),
    );
  const apply = (objects: readonly object[]) =>
    send("apply --server-side --force-conflicts --field-manager=pulumi-kubernetes", replaced(objects, addresses));

  /** Renders and commits, and waits until both engines have read the commit. */
  async function push(addons: AddonPlan[], changes = {}): Promise<void> {
    const { files } = repositoryPart(facts, addons);
    const revision = commitOnly(servers, checkout, replaced(files, { ...addresses, ...changes }));
    servers.kubectl("annotate application orrery-platform -n argocd --overwrite argocd.argoproj.io/refresh=normal");
    servers.kubectl(`annotate gitrepository --all -A --overwrite reconcile.fluxcd.io/requestedAt=${revision}`);
    await eventually(() => {
      const { sync, conditions } = read("application orrery-platform -n argocd").status;
      if (Object.keys(files).some((path) => path.includes("/apps/")))
        assert.equal(sync.revision, revision, JSON.stringify(conditions));
      else assert.match(JSON.stringify(conditions), /app path does not exist/);
      const { status } = read("kustomization flux-system -n flux-system");
      assert.equal(status.lastAppliedRevision, `main@sha1:${revision}`, JSON.stringify(status.conditions));
    });
  }

  /** Returns the resource that installs reloader, with the operations of its provider. */
  function resourceIn(addons: AddonPlan[]) {
    const addon = addons.find(({ name }) => name === "reloader");
    if (!addon) return undefined;
    const { name, delivery, values, chart = assert.fail() } = addon;
    const { objects = [], waitFor } = engineObjectsOf(addons, facts).get(name) ?? {};
    const last = objects.at(-1);
    return {
      delivery,
      inputs: last ?? { name, namespace: name, values },
      async write(verb: "install" | "upgrade") {
        if (!last)
          return helm(`${verb} ${name} ${await chartFolder(chart)} --take-ownership -f -`, JSON.stringify(values));
        apply(objects);
        const place = [last.kind, name, "-n", `${last.metadata.namespace}`];
        return kubectlFor(`${servers.env.KUBECONFIG}`)("wait", ...place, `--for=${waitFor}`, "--timeout=200s");
      },
      remove: () => (last ? send("delete --ignore-not-found", objects.toReversed()) : helm(`uninstall ${name}`)),
    };
  }

  const kubeconfig = () => readFileSync(`${servers.env.KUBECONFIG}`, "utf8");

  /** @param rolloutSeconds time that new pods need to start */
  async function up(addons: AddonPlan[], rolloutSeconds = 0): Promise<void> {
    const [old, next] = [resourceIn(deployed), resourceIn(addons)];
    const state = new DeployedStack(
      old?.delivery === "argocd" ? ["urn:pulumi:sol::orrery::Application::sol-reloader-application"] : [],
    );
    const create = () =>
      deliveryHooks("sol", { ...newPlatform(), addons, deployed: state, kubeconfig: pulumi.secret(kubeconfig()) });
    const hooks = (await runMocked(create, {}, "sol")).result as DeliveryHooks;
    const isUpdate = old?.delivery === next?.delivery;
    const call = async (list: unknown[] | undefined, args: object) => {
      for (const hook of list ?? [])
        await (hook as pulumi.ResourceHook).callback({ name: "sol-reloader", ...args } as never);
    };
    if (next) {
      const args = { newInputs: next.inputs, oldInputs: isUpdate ? old?.inputs : undefined };
      await call(hooks[next.delivery][isUpdate ? "beforeUpdate" : "beforeCreate"], args);
      await next.write(isUpdate ? "upgrade" : "install");
      await sleep(rolloutSeconds * 1000);
      await call(hooks[next.delivery][isUpdate ? "afterUpdate" : "afterCreate"], args);
    }
    if (old && !isUpdate) {
      await call(hooks[old.delivery].beforeDelete, { oldInputs: old.inputs });
      old.remove();
      await call(hooks[old.delivery].afterDelete, { oldInputs: old.inputs });
    }
    deployed = addons;
  }

  async function change(addons: AddonPlan[]): Promise<void> {
    await push(addons);
    await up(addons);
  }

  before(async () => {
    await servers.startKubernetes();
    const addons = plan("direct");
    const [argocd, flux] = [named(addons, "argocd"), named(addons, "flux")];
    const chart = named(addons, "reloader").chart ?? assert.fail();
    addresses[url] = await serveGit(servers, checkout);
    addresses[chart.repository] = await serveChart(servers, chart);
    commitOnly(servers, checkout, repositoryPart(facts, addons).files);
    apply(
      namespacesOf(addons).map(({ name, labels }) => ({
        apiVersion: "v1",
        kind: "Namespace",
        metadata: { name, labels },
      })),
    );
    await startFlux(servers, flux);
    await startArgo(servers, argocd);
    apply([...argocd.objects, ...flux.objects]);
    reporter = setInterval(() => reportReady(servers, "deployments,poddisruptionbudgets"), 4000);
    await up(addons);
  });
  after(() => {
    clearInterval(reporter);
    return servers.stop();
  });

  it("has engines whose pods pass the Pod Security of their namespaces", async () => {
    for (const engine of [named(deployed, "argocd"), named(deployed, "flux")]) {
      const workloads = (await render(servers, engine)).filter(({ kind }) =>
        /^(Deployment|StatefulSet|Job)$/.test(kind),
      );
      const pods = workloads.map(({ metadata: { name }, spec }) => ({
        ...(spec as { template: object }).template,
        apiVersion: "v1",
        kind: "Pod",
        metadata: { name },
      }));
      servers.kubectl(`create serviceaccount default -n ${engine.namespace.name}`);
      send(`create --dry-run=server -n ${engine.namespace.name}`, pods);
    }
  });

  const order = ["direct", "flux", "direct", "argocd", "flux", "argocd", "direct"];
  for (const [index, delivery] of order.slice(1).entries()) {
    it(`moves from ${order[index]} to ${delivery} without a deletion, and can then be changed`, async () => {
      const before = ids();
      assert.ok(before);
      const moved = plan(delivery, marks());
      if (order[index] !== "direct") await assert.rejects(up(moved), /reloader is still in Git/);
      await change(moved);
      await change(plan(delivery, { step: `${index}` }));
      assert.deepEqual([ids(), marks()], [before, { step: `${index}` }]);
      assert.equal(read("helmcharts -A").items.length, delivery === "flux" ? 1 : 0);
    });
  }

  it("keeps a change that is part of a move from argocd", async () => {
    await change(plan("argocd", { step: "old" }));
    const moved = plan("direct", { step: "new" });
    await push(moved);
    await up(moved, 20);
    assert.deepEqual(marks(), { step: "new" });
  });

  it("fails if Argo CD cannot load the chart, although the Application is healthy", async () => {
    await change(plan("argocd", { removed: "later" }));
    await push(deployed, { "chart: reloader": "chart: missing" });
    await eventually(() => {
      const { sync, health } = read("application reloader -n argocd").status;
      assert.deepEqual([sync.status, health.status], ["Unknown", "Healthy"]);
      assert.equal(read("application orrery-platform -n argocd").status.health.status, "Degraded");
    });
    await assert.rejects(
      waitForApplication({ name: "reloader", namespace: "argocd" }, kubeconfig(), 1),
      /"missing".* not found/,
    );
    await change(plan("argocd"));
    assert.equal(marks()?.removed, undefined);
  });

  for (const delivery of ["argocd", "flux"]) {
    it(`is uninstalled by ${delivery} if it is disabled`, async () => {
      await change(plan(delivery));
      await change(plan());
      await eventually(() => assert.equal(ids(), ""));
    });
  }

  it("is uninstalled by a commit after Flux has taken over", async () => {
    await change(plan("flux"));
    const before = ids();
    await push(plan("flux", { by: "commit" }, true));
    await eventually(() => assert.deepEqual([ids(), marks()], [before, { by: "commit" }]));
    await push(plan(undefined, {}, true));
    await eventually(() => assert.equal(ids(), ""));
  });
});
