import assert from "node:assert/strict";
import type * as pulumi from "@pulumi/pulumi";
import type { AddonPlan, KubernetesObject } from "../../../../../src/addons/addon.ts";
import { type DeliveryHooks, deliveryHooks } from "../../../../../src/addons/delivery/delivery-hooks.ts";
import { engineObjectsOf } from "../../../../../src/addons/delivery/engine-objects.ts";
import { planAddons } from "../../../../../src/addons/plan/addon-plan.ts";
import { deletionProblem, installProblem } from "../../../../../src/features/gitops/delivery/left-in-git.ts";
import { enginesWithGit } from "../../../../../src/features/gitops/operations/git-readers.ts";
import { DeployedStack } from "../../../../../src/operations/guards/deployed-stack.ts";
import { readersIn, readerWith } from "../../../../../src/operations/observed/gitops-objects.ts";
import { fakeKubectl } from "../../../../support/kubectl.ts";
import { runMocked } from "../../../../support/mocks.ts";
import { configOf, factsOf, newPlatform } from "../../../addons/facts.ts";
import { FakeTools } from "../../../operations/fake-tools.ts";

const repository = { url: "https://git.example.net/clusters.git" };

function planned(addons: Record<string, unknown>): AddonPlan[] {
  const plan = planAddons(configOf({ addons }), factsOf("sol"));
  assert.deepEqual(plan.problems, []);
  return plan.addons;
}

const application = (resources: object[]): KubernetesObject => ({
  apiVersion: "argoproj.io/v1alpha1",
  kind: "Application",
  metadata: { name: "apps", namespace: "argocd" },
  status: { resources },
});

const kustomization = (...ids: string[]): KubernetesObject => ({
  apiVersion: "kustomize.toolkit.fluxcd.io/v1",
  kind: "Kustomization",
  metadata: { name: "flux-system", namespace: "flux-system" },
  status: { inventory: { entries: ids.map((id) => ({ id, v: "v1" })) } },
});

const child = { group: "argoproj.io", version: "v1alpha1", kind: "Application", namespace: "argocd", name: "reloader" };
const release = "flux-system_reloader_helm.toolkit.fluxcd.io_HelmRelease";
const remedy = (file: string, engine: string) =>
  `delete ${file} from the repository with \`npx orrery up sol --push\`. Or run \`npx orrery render sol --to <folder>\`, commit and push, and retry after ${engine} has synchronized`;

describe("objects of an add-on in Git", () => {
  const byArgo = readersIn("argocd", [application([{ ...child, status: "Synced" }])]);
  const byFlux = readersIn("flux", [kustomization(release)]);
  const engines = { argocd: { settings: { repository } }, flux: { settings: { repository } }, sveltos: true };
  const plans = (delivery: string, more: object = {}) => planned({ ...engines, reloader: { delivery }, ...more });

  it("are those that engines report, without those deleted from Git", () => {
    const object = {
      apiVersion: "argoproj.io/v1alpha1",
      kind: "Application",
      metadata: { name: "reloader", namespace: "argocd" },
    };
    assert.equal(readerWith(object, byArgo)?.name, "Application argocd/apps");
    assert.equal(readerWith(object, byFlux), undefined);
    assert.equal(readerWith({ ...object, metadata: { name: "reloader" } }, byArgo), undefined);
    const gone = readersIn("argocd", [application([{ ...child, status: "OutOfSync", requiresPruning: true }])]);
    assert.equal(readerWith(object, gone), undefined);
    assert.deepEqual(readersIn("flux", [{ ...kustomization(), status: undefined }])[0]?.has, new Set());
    const core = { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "a", namespace: "default" } };
    assert.ok(readerWith(core, readersIn("flux", [kustomization("default_a__ConfigMap")])));
  });

  it("include the namespace that an Application creates", () => {
    const namespace = { apiVersion: "v1", kind: "Namespace", metadata: { name: "reloader" } };
    const made = (status: object, syncOptions: string[]) =>
      readerWith(
        namespace,
        readersIn("argocd", [
          application([{ ...child, ...status }]),
          {
            apiVersion: "argoproj.io/v1alpha1",
            kind: "Application",
            metadata: { name: "reloader", namespace: "argocd" },
            spec: { destination: { namespace: "reloader" }, syncPolicy: { syncOptions } },
          },
        ]),
      )?.name;
    assert.equal(made({}, ["CreateNamespace=true"]), "Application argocd/apps");
    assert.equal(made({}, []), undefined, "another tool installs it");
    assert.equal(made({ requiresPruning: true }, ["CreateNamespace=true"]), undefined, "it was removed from Git");
  });

  it("are only read if an engine of the cluster uses Git", () => {
    assert.deepEqual(enginesWithGit(planned(engines)), ["argocd", "flux"]);
    assert.deepEqual(enginesWithGit(planned({ flux: true })), ["flux"]);
    assert.deepEqual(enginesWithGit(planned({ sveltos: true })), []);
  });

  const moves: [to: string, readers: typeof byArgo, problem: string | undefined][] = [
    ["argocd", byArgo, undefined],
    ["flux", byFlux, undefined],
    [
      "direct",
      byArgo,
      `reloader is still in Git as the Application argocd/reloader, which the Application argocd/apps applies, so Argo CD would install it as well: ${remedy("clusters/sol/apps/platform/reloader.yaml", "Argo CD")}`,
    ],
    [
      "sveltos",
      byFlux,
      `reloader is still in Git as the HelmRelease flux-system/reloader, which the Kustomization flux-system/flux-system applies, so Flux would install it as well: ${remedy("clusters/sol/flux/platform/reloader.yaml", "Flux")}`,
    ],
    [
      "direct",
      readersIn("argocd", [
        application([
          { group: "config.projectsveltos.io", kind: "ClusterProfile", name: "reloader", status: "Synced" },
        ]),
      ]),
      `reloader is still in Git as the ClusterProfile reloader, which the Application argocd/apps applies, so Argo CD would install it as well: ${remedy("clusters/sol/sveltos/reloader.yaml", "Argo CD")}`,
    ],
    ["direct", [], undefined],
  ];
  for (const [to, readers, problem] of moves) {
    it(`decide whether ${to} can install it: ${problem?.slice(0, 60) ?? "yes"}`, () => {
      assert.equal(installProblem("sol", plans(to), "reloader", readers), problem);
    });
  }

  it("are reported with the folder that the engine reads", () => {
    const argocd = { settings: { repository: { ...repository, path: "sol", layout: "folders" } } };
    assert.match(
      installProblem("sol", plans("direct", { argocd }), "reloader", byArgo) ?? "",
      /: delete sol\/platform\/reloader\.yaml from/,
    );
  });

  it("must not be deleted while only Git manages the add-on", () => {
    const argocd = { settings: { repository: { ...repository, takesOver: true } } };
    assert.equal(
      installProblem("sol", plans("direct", { argocd }), "reloader", byArgo),
      "reloader is still in Git as the Application argocd/reloader, which the Application argocd/apps applies. Deleting its file would delete the add-on, which only Git manages: first set settings.repository.takesOver of argocd to false, and run `npx orrery up sol --push`; then set delivery to direct",
    );
  });

  it("prevent the deletion of disabled add-ons", () => {
    const object = {
      apiVersion: "argoproj.io/v1alpha1",
      kind: "Application",
      metadata: { name: "reloader", namespace: "argocd" },
    };
    assert.equal(
      deletionProblem("sol", planned(engines), object, byArgo),
      `the Application argocd/reloader is still in Git, and Argo CD would recreate it, because the Application argocd/apps applies it: ${remedy("clusters/sol/apps/platform/reloader.yaml", "Argo CD")}`,
    );
    assert.equal(deletionProblem("sol", planned(engines), object, byFlux), undefined);
    const issuer = { apiVersion: "cert-manager.io/v1", kind: "ClusterIssuer", metadata: { name: "acme" } };
    const objects = readersIn("flux", [
      {
        ...kustomization("_acme_cert-manager.io_ClusterIssuer"),
        metadata: { name: "cert-manager-objects", namespace: "flux-system" },
      },
    ]);
    assert.equal(
      deletionProblem("sol", planned(engines), issuer, objects),
      `the ClusterIssuer acme is still in Git, and Flux would recreate it, because the Kustomization flux-system/cert-manager-objects applies it: ${remedy("it", "Flux")}`,
    );
  });

  describe("while the whole cluster is destroyed", () => {
    const delivered = plans("argocd", { "cert-manager": { delivery: "flux" } });
    const handed = [...engineObjectsOf(delivered, factsOf("sol")).values()].flatMap(({ objects }) => objects);
    const applied = [...handed, ...delivered.flatMap(({ objects }) => objects)];
    let tools: FakeTools;
    let hooks: DeliveryHooks;
    /** Hooks of a destroy; the add-ons have been removed from the stack file. */
    let hooksOfDestroy: DeliveryHooks;

    before(async () => {
      tools = new FakeTools();
      const made = await runMocked(
        () => [
          deliveryHooks("sol", { ...newPlatform(), addons: delivered }),
          deliveryHooks("sol", { ...newPlatform(), addons: planned(engines), deployed: new DeployedStack([], true) }),
        ],
        {},
        "sol",
      );
      [hooks, hooksOfDestroy] = made.result as [DeliveryHooks, DeliveryHooks];
    });
    after(() => tools.close());

    for (const [kind, delivery] of [
      ["Namespace", "objects"],
      ["ClusterIssuer", "objects"],
      ["Application", "argocd"],
      ["HelmRelease", "flux"],
    ] as const) {
      it(`does not block the deletion of a ${kind}, and sends no requests`, async () => {
        const namespace = { apiVersion: "v1", kind, metadata: { name: "reloader" } };
        const oldInputs = kind === "Namespace" ? namespace : applied.find((object) => object.kind === kind);
        assert.ok(oldInputs);
        for (const hook of [hooks, hooksOfDestroy].flatMap((one) => one[delivery].beforeDelete ?? [])) {
          await (hook as pulumi.ResourceHook).callback({
            name: `sol-${oldInputs.metadata.name}-${kind.toLowerCase()}`,
            oldInputs,
          } as unknown as pulumi.ResourceHookArgs);
        }
        assert.equal(tools.record, "");
      });
    }
  });

  describe("with a removed engine or repository", () => {
    const kubectl = fakeKubectl();

    it("suspends the HelmRelease of an add-on that Pulumi takes over", async () => {
      kubectl.respond = (command) => (command.startsWith("get secrets") ? "secret/sh.helm.release.v1.reloader.v1" : "");
      const args = { ...newPlatform(), addons: planned({ reloader: true }) };
      const { result } = await runMocked(() => deliveryHooks("sol", args), {}, "sol");
      const takeOver = (result as DeliveryHooks).direct.beforeCreate?.find(({ name }) =>
        name.endsWith("-take-over"),
      ) as pulumi.ResourceHook;
      const newInputs = { name: "reloader", namespace: "reloader", chart: "reloader.tgz" };
      await takeOver.callback({ newInputs } as unknown as pulumi.ResourceHookArgs);
      const changes = kubectl.commands.filter((command) => !command.startsWith("get "));
      assert.match(changes[0] ?? "", /^patch helmreleases\S* reloader /);
    });

    it("ignores finalizers that Argo CD adds for the jobs of a chart", async () => {
      const deployed = new DeployedStack(["urn:pulumi:sol::orrery::kubernetes:helm.sh/v3:Release::sol-argocd"]);
      const removeWith = async (finalizer: string) => {
        const metadata = { name: "reloader", namespace: "argocd", finalizers: [finalizer] };
        const items = [application([child]), { ...application([]), metadata }];
        kubectl.respond = (command) => JSON.stringify({ items: command.startsWith("get applications") ? items : [] });
        const args = { ...newPlatform(), addons: planned({ reloader: true }), deployed };
        const { result } = await runMocked(() => deliveryHooks("sol", args), {}, "sol");
        const remove = (result as DeliveryHooks).objects("").beforeDelete?.at(-1) as pulumi.ResourceHook;
        await remove.callback({ oldInputs: application([]) } as unknown as pulumi.ResourceHookArgs);
      };
      await assert.rejects(removeWith("resources-finalizer.argocd.argoproj.io"), /only Git manages reloader/);
      await removeWith("post-delete-finalizer.argocd.argoproj.io");
    });

    const finalizer = "resources-finalizer.argocd.argoproj.io";
    const volume = { kind: "PersistentVolumeClaim", namespace: "shop", name: "data" };
    for (const [finalizers, resources, isRefused] of [
      [[finalizer], [volume], true],
      [[`${finalizer}/background`], [volume], true],
      [undefined, [volume], false],
      [[finalizer], [], false],
    ]) {
      it(`${isRefused ? "refuses" : "allows"} it for a root with ${finalizers} and ${resources.length} objects`, async () => {
        const root = { ...application(resources), metadata: { name: "apps", namespace: "argocd", finalizers } };
        kubectl.respond = (command) => JSON.stringify({ items: command.startsWith("get applications") ? [root] : [] });
        const deployed = new DeployedStack(["urn:pulumi:sol::orrery::any::sol-argocd"]);
        const args = { ...newPlatform(), addons: planned({ reloader: true }), deployed };
        const { result } = await runMocked(() => deliveryHooks("sol", args), {}, "sol");
        const remove = (result as DeliveryHooks).objects("").beforeDelete?.at(-1) as pulumi.ResourceHook;
        const run = async () => remove.callback({ oldInputs: root });
        await (isRefused ? assert.rejects(run, /argocd\/apps deletes .* patch application apps/) : run());
      });
    }

    for (const [group, kind] of [
      ["", "PersistentVolumeClaim"],
      ["postgresql.cnpg.io", "Cluster"],
      ["apps", "Deployment"],
      ["apps", "StatefulSet"],
      ["apps", "DaemonSet"],
    ]) {
      it(`refuses it while the root Kustomization would delete the user's ${kind}`, async () => {
        const git = { ...kustomization(`shop_data_${group}_${kind}`), spec: { prune: true } };
        const object = {
          apiVersion: group ? `${group}/v1` : "v1",
          kind,
          metadata: { name: "data", namespace: "shop" },
        };
        const items = { kustomizations: [git], [`${kind.toLowerCase()}s`]: [object] };
        kubectl.respond = (command) => JSON.stringify({ items: items[command.split(/[ .]/)[1]] ?? [] });
        const deployed = new DeployedStack(["urn:pulumi:sol::orrery::any::sol-flux-kustomization-flux-system"]);
        const args = { ...newPlatform(), addons: planned({ flux: true }), deployed };
        const { result } = await runMocked(() => deliveryHooks("sol", args), {}, "sol");
        const remove = (result as DeliveryHooks).objects("").beforeDelete?.at(-1) as pulumi.ResourceHook;
        await assert.rejects(async () => remove.callback({ oldInputs: git }), /deletes your \w+ shop\/data/);
      });
    }

    for (const [what, prune] of [
      ["refuses it while only Git manages add-ons, which Flux would delete", "enabled"],
      ["allows it if Pulumi manages them as well", "disabled"],
    ]) {
      it(what ?? "", async () => {
        const annotations = { "kustomize.toolkit.fluxcd.io/prune": prune };
        const release = { kind: "HelmRelease", apiVersion: "helm.toolkit.fluxcd.io/v2" };
        const metadata = { name: "reloader", namespace: "flux-system", annotations };
        const git = kustomization("flux-system_reloader_helm.toolkit.fluxcd.io_HelmRelease");
        kubectl.respond = (command) => {
          if (command.startsWith("get kustomizations")) return JSON.stringify({ items: [git] });
          return JSON.stringify({ items: command.startsWith("get helmreleases") ? [{ ...release, metadata }] : [] });
        };
        const deployed = new DeployedStack(["urn:pulumi:sol::orrery::any::sol-flux-kustomization-flux-system"]);
        for (const flux of [false, true]) {
          const args = { ...newPlatform(), addons: planned({ reloader: true, flux }), deployed };
          const { result } = await runMocked(() => deliveryHooks("sol", args), {}, "sol");
          const remove = (result as DeliveryHooks).objects("").beforeDelete?.at(-1) as pulumi.ResourceHook;
          const run = async () => remove.callback({ oldInputs: git } as unknown as pulumi.ResourceHookArgs);
          if (prune === "disabled") await run();
          else
            await assert.rejects(run, {
              message:
                "cannot remove Flux or its repository, because only Git manages reloader, which would be deleted: restore both and set settings.repository.takesOver to false, and run `npx orrery up <stack> --push`; then remove it. In your own Applications, delete the finalizers",
            });
        }
      });
    }
  });
});
