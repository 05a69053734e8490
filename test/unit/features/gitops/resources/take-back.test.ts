import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import type { AddonPlan } from "../../../../../src/addons/addon.ts";
import {
  clusterObjects,
  planDownstreamCluster,
} from "../../../../../src/features/downstream/resources/cluster-plan.ts";
import { keptFilesVerdict } from "../../../../../src/features/gitops/cli/render/gitops-handover.ts";
import { manifestText } from "../../../../../src/features/gitops/delivery/manifests.ts";
import { takeBackProblem, takenBackHook } from "../../../../../src/features/gitops/resources/take-back.ts";
import type { KubernetesObject } from "../../../../../src/model/facts.ts";
import { reasonsIn } from "../../../../../src/model/guards.ts";
import { readersIn } from "../../../../../src/operations/observed/gitops-objects.ts";
import { runMocked } from "../../../../support/mocks.ts";
import { FakeTools } from "../../../operations/fake-tools.ts";
import { exampleCluster } from "../../downstream/resources/example.ts";

describe("downstream clusters that Pulumi takes over from Git", () => {
  const objects = clusterObjects(planDownstreamCluster(exampleCluster("media")));
  const [cluster] = objects;
  assert.ok(cluster?.kind === "Cluster");

  const groupOf = ({ apiVersion }: KubernetesObject) => apiVersion.split("/")[0] ?? "";
  /** Returns an Application that has applied the objects. */
  const application = (more: object = {}): KubernetesObject => ({
    apiVersion: "argoproj.io/v1alpha1",
    kind: "Application",
    metadata: { name: "apps", namespace: "argocd" },
    status: {
      resources: objects.map((object) => ({
        group: groupOf(object),
        kind: object.kind,
        namespace: object.metadata.namespace,
        name: object.metadata.name,
        ...more,
      })),
    },
  });
  const kustomization: KubernetesObject = {
    apiVersion: "kustomize.toolkit.fluxcd.io/v1",
    kind: "Kustomization",
    metadata: { name: "flux-system", namespace: "flux-system" },
    status: { inventory: { entries: [{ id: "media_media_cluster.x-k8s.io_Cluster", v: "v1beta2" }] } },
  };
  const marked = (annotations: Record<string, string>, wanted = (_: KubernetesObject) => true) =>
    objects.map((object) =>
      wanted(object) ? { ...object, metadata: { ...object.metadata, annotations } } : object,
    ) as KubernetesObject[];
  const kept = { "argocd.argoproj.io/sync-options": "SkipDryRunOnMissingResource=true, Prune=false" };
  const problem = (others: string, place: string, engine: string, annotation: string) =>
    `the Cluster media/media${others}: the ${place} would delete it when its file is removed from Git, because it lacks ${annotation}. If the file was already removed, restore it. Run \`npx orrery up sol --push\`. Or run \`npx orrery render sol --to <folder>\`, commit and push, wait until ${engine} has synced that revision, then run the same command again`;
  const byArgo = problem(
    ` and ${objects.length - 1} more`,
    "Application argocd/apps",
    "Argo CD",
    "argocd.argoproj.io/sync-options: Prune=false",
  );

  it("are rejected while Git contains them and their objects can be pruned", () => {
    const readers = readersIn("argocd", [application()]);
    assert.equal(takeBackProblem("sol", objects, readers, objects), byArgo);
    assert.equal(
      takeBackProblem(
        "sol",
        objects,
        readers,
        marked(kept, ({ kind }) => kind !== "Cluster"),
      ),
      byArgo.replace(/ and \d+ more/, ""),
    );
    assert.equal(takeBackProblem("sol", objects, readers, marked(kept)), undefined);
  });

  it("are rejected if they were removed from Git but not deleted yet", () => {
    const readers = readersIn("argocd", [application({ requiresPruning: true })]);
    assert.equal(takeBackProblem("sol", objects, readers, objects), byArgo);
    assert.equal(takeBackProblem("sol", objects, readers, marked(kept)), undefined);
  });

  it("are accepted if they do not exist or no engine applies them", () => {
    assert.equal(takeBackProblem("sol", objects, readersIn("argocd", []), objects), undefined);
    assert.equal(takeBackProblem("sol", objects, readersIn("argocd", [application()]), []), undefined);
  });

  it("are accepted with the annotation that disables pruning in each engine", () => {
    const readers = readersIn("flux", [kustomization]);
    const words = "kustomize.toolkit.fluxcd.io/prune: disabled";
    assert.equal(
      takeBackProblem("sol", objects, readers, marked(kept)),
      problem("", "Kustomization flux-system/flux-system", "Flux", words),
    );
    const disabled = marked({ "kustomize.toolkit.fluxcd.io/prune": "disabled" });
    assert.equal(takeBackProblem("sol", objects, readers, disabled), undefined);
  });

  describe("by a hook", () => {
    const engines = [{ name: "argocd", provides: ["delivery:argocd"] }] as unknown as AddonPlan[];
    let tools: FakeTools;
    before(() => {
      tools = new FakeTools();
    });
    after(() => tools.close());

    async function run(addons: AddonPlan[]): Promise<void> {
      const program = () => takenBackHook("sol", { objects, addons, kubeconfig: pulumi.output("apiVersion: v1") });
      const { result: hook } = await runMocked(program, {}, "sol");
      await hook.callback({} as pulumi.ResourceHookArgs);
    }
    const answer = (type: string, items: readonly KubernetesObject[]) =>
      tools.answer("cluster", `get ${type} --all-namespaces --output json`, JSON.stringify({ items }));
    const answerObjects = (present: readonly KubernetesObject[]) => {
      for (const { apiVersion, kind } of objects) {
        const type = `${kind}.${apiVersion.split("/")[0]}`;
        answer(
          type,
          present.filter((object) => object.kind === kind),
        );
      }
    };

    it("require no request if no engine reads Git", async () => {
      await run([]);
      assert.equal(tools.record, "");
    });

    it("are rejected if the engines are not available", async () => {
      await assert.rejects(run(engines), {
        message: /^cannot read which objects Git contains: no answer for cluster get/,
      });
    });

    it("are rejected until pruning is disabled in the cluster", async () => {
      answer("applications.argoproj.io", [application()]);
      answerObjects(objects);
      await assert.rejects(run(engines), { message: byArgo });
      answerObjects(marked(kept));
      await run(engines);
    });

    it("keep their files until the running objects have the annotation too", async () => {
      const ask = async (): Promise<string> =>
        reasonsIn([
          await keptFilesVerdict("sol", [manifestText(marked(kept))], { kubeconfig: () => "apiVersion: v1" }),
        ]);
      answer("applications.argoproj.io", [application()]);
      assert.match(await ask(), /^cannot ask sol/);
      answer("kustomizations.kustomize.toolkit.fluxcd.io", []);
      answerObjects(objects);
      assert.equal(await ask(), byArgo);
      answerObjects(marked(kept));
      assert.equal(await ask(), "");
    });
  });
});
