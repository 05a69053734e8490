import assert from "node:assert/strict";
import { downstreamData } from "../../../src/addons/plan/lost-volumes.ts";
import { ConfigError } from "../../../src/config/problems.ts";
import { requireHarmless } from "../../../src/features/gitops/cli/render/guards.ts";
import { pruningVerdict } from "../../../src/features/gitops/cli/render/live-guards.ts";
import { cascade } from "../../../src/features/gitops/delivery/argocd.ts";
import { objectsIn } from "../../../src/features/gitops/delivery/rendered-objects.ts";
import { firstLine, repositoryPart } from "../../../src/features/gitops/plan/git-repository.ts";
import { possibleLosses } from "../../../src/operations/charts/losses.ts";
import { readersIn } from "../../../src/operations/observed/gitops-objects.ts";
import { plannedReleases } from "../../../src/program/charts/changed-releases.ts";
import { lossFinding } from "../../../src/program/guards/charts/release-refusals.ts";
import { requestedIn } from "../../../src/program/guards/charts/requested-charts.ts";
import { checkCluster } from "../../../src/program/plan/plan.ts";
import { testGuard } from "../../support/guards.ts";
import { managementSite } from "./management-site.ts";

describe("the guards of render", () => {
  const planOf = (changes = {}, media = {}, settings = {}) =>
    checkCluster("sol", managementSite({ delivery: "git", ...changes }, media, settings)).plan;
  const filesOf = ({ facts, addons, downstream }) => repositoryPart(facts, addons, { downstream }).files;
  const render = (files: object, plan = planOf()) =>
    requireHarmless({ stack: "sol", plan, folder: "git", earlier: {}, leaving: {}, again: {}, next: {}, ...files });
  const edit = (media: object, changes = {}) => {
    const [again, plan] = [filesOf(planOf(changes)), planOf(changes, media)];
    return render({ again, earlier: again, next: filesOf(plan) }, plan);
  };
  const application = (name: string, finalizers = [cascade], namespace = name) => ({
    [`${name}.yaml`]:
      firstLine +
      JSON.stringify({
        apiVersion: "argoproj.io/v1alpha1",
        kind: "Application",
        metadata: { name, finalizers },
        spec: { destination: { namespace } },
      }),
  });

  testGuard("render-delivery", /cannot change the delivery of cert-manager/, (isHarmful) =>
    render({ leaving: application("cert-manager", isHarmful ? [cascade] : []) }),
  );

  testGuard("render-data", /cannot remove longhorn/, (isHarmful) =>
    render({ leaving: application(isHarmful ? "longhorn" : "reloader") }),
  );

  testGuard("render-charts", /deletes PersistentVolumeClaim shop\/data, which can have data/, (isHarmful) => {
    const kind = isHarmful ? "PersistentVolumeClaim" : "ConfigMap";
    const losses = possibleLosses([{ apiVersion: "v1", kind, metadata: { name: "data", namespace: "shop" } }], []);
    const [release, context] = [
      { name: "shop", path: "addons.shop" },
      { stack: "sol", allowDataLoss: [] },
    ];
    return render({ chartRefusals: losses.map((loss) => lossFinding(release, loss, context).text) });
  });

  it("read the version and the values of each downstream release back from the files", () => {
    const plan = planOf();
    const objects = Object.values(filesOf(plan)).flatMap(objectsIn);
    const releases = plannedReleases(plan).filter(({ cluster, chart }) => cluster && !chart.manifests);
    assert.ok(releases.some(({ name }) => name === "cilium"));
    for (const release of releases)
      assert.deepEqual(requestedIn(objects, release, plan), { version: release.chart.version, values: release.values });
  });

  testGuard("render-clusters", /media: Flux or Argo CD would delete all machines/, (isHarmful) =>
    render(
      { leaving: filesOf(planOf()) },
      planOf({ clusters: {} }, {}, { allowDataLoss: isHarmful ? [] : [downstreamData("media")] }),
    ),
  );

  testGuard("render-form", /cannot change writeAs of media/, (isHarmful) =>
    edit(isHarmful ? { writeAs: "tenant-cluster" } : { workers: 5 }),
  );

  testGuard("render-namespaces", /cannot move reloader/, (isHarmful) =>
    render(
      { again: application("reloader", [], isHarmful ? "tools" : "reloader") },
      planOf({}, {}, { downstream: undefined, addons: { reloader: true } }),
    ),
  );

  testGuard("render-versions", /the machines of media cannot move/, (isHarmful) =>
    edit(isHarmful ? { id: 2 } : { workers: 5 }),
  );

  testGuard("render-digests", /does not have the digest/, (isHarmful) => {
    const file = (digest: string) => ({ "a.yaml": `${firstLine}image: example.net/installer:v1${digest}\n` });
    const pinned = file(`@sha256:${"a".repeat(64)}`);
    return render({ again: pinned, next: isHarmful ? file("") : pinned });
  });

  const oldNames = { proxmox: { url: "https://pve.example.net:8006", controlPlaneNames: "machine" } };
  testGuard("render-settings", /Rename control planes/, (isHarmful) =>
    edit(isHarmful ? { renewal: 2 } : { workers: 5 }, oldNames),
  );

  testGuard("render-decisions", /proxmox-csi in the downstream cluster media shares the storage/, (isHarmful) =>
    render({}, planOf({}, { labels: { "proxmox-csi": "true" }, allowSharedDisks: !isHarmful })),
  );

  for (const [title, removed, syncOptions, provided] of [
    ["a pool in the background", "MachineDeployment", ["PrunePropagationPolicy=background"], ["delivery:argocd"]],
    ["another kind", "MachineHealthCheck", undefined, ["delivery:argocd"]],
    ["a pool with Flux", "MachineDeployment", undefined, ["delivery:flux"]],
  ]) {
    describe(`if the harmless commit prunes ${title}`, () => {
      const refusal =
        /Application argocd\/mine would delete the VMs of the MachineDeployment media\/batch without draining/;
      testGuard("render-pruning", refusal, (isHarmful) => {
        const [kind, metadata] = [isHarmful ? "MachineDeployment" : removed, { name: "batch", namespace: "media" }];
        const earlier = { "a.yaml": JSON.stringify({ apiVersion: "cluster.x-k8s.io/v1beta2", kind, metadata }) };
        const application = (name, resources, options) => ({
          apiVersion: "argoproj.io/v1alpha1",
          kind: "Application",
          metadata: { name, namespace: "argocd" },
          spec: { syncPolicy: { syncOptions: options } },
          status: { resources },
        });
        const live = [
          application("unrelated", []),
          application("mine", [{ group: "cluster.x-k8s.io", kind, ...metadata }], isHarmful ? ["a=b"] : syncOptions),
        ];
        const config = { addons: {}, provided: isHarmful ? ["delivery:argocd"] : provided };
        return pruningVerdict({ config, earlier }, new Map([["a.yaml", undefined]]), async () =>
          readersIn("argocd", live),
        );
      });
    });
  }

  testGuard("render-foreign-files", /was not created by this command/, (isHarmful) =>
    render({ again: { "a.yaml": isHarmful ? "a: 1" : firstLine } }),
  );

  it("name all refusals, and keep the kind of error that decides the exit code", () => {
    assert.throws(() => edit({ renewal: 2 }, oldNames), ConfigError);
    assert.throws(() => edit({ renewal: 2, id: 2 }, oldNames), {
      name: "Error",
      message: /Rename control planes.*cannot move.*Nothing was written$/s,
    });
  });
});
