import assert from "node:assert/strict";
import { readStackFiles } from "../../../../../src/config/load.ts";
import { appsLayoutHazards } from "../../../../../src/features/downstream/guards/apps-layout.ts";
import { repositoryObjects } from "../../../../../src/features/downstream/resources/cluster-plan.ts";
import { objectsIn } from "../../../../../src/features/gitops/delivery/rendered-objects.ts";
import { repositoryPart } from "../../../../../src/features/gitops/plan/git-repository.ts";
import { known } from "../../../../../src/model/observation.ts";
import { types } from "../../../../../src/model/resource-types.ts";
import { StoredResources } from "../../../../../src/model/stored-resources.ts";
import { checkLiveHazards, checkRenderedHazards } from "../../../../../src/program/guards/live-hazards.ts";
import { planCluster } from "../../../../../src/program/plan/plan.ts";
import { fleet } from "../../../../support/fleet.ts";
import { platformConfig } from "../../../../support/platform.ts";
import { testCluster, testShared } from "../../../../support/site.ts";
import { table } from "../../../../support/tables.ts";
import { deploy } from "../../../program/plan/images/site.ts";

describe("the kustomization of a cluster's folder", () => {
  const downstream = { apps: "push", appsLayout: "workloads", clusters: { media: {} } };
  const spec = { files: [{ path: "clusters/media/kustomization.yaml" }] };
  const generator = { metadata: { name: "downstream-apps" }, spec };
  const application = { metadata: { name: "media-apps" }, status: { sourceType: "Kustomize" } };
  const live = { applications: async () => known([application]) };
  table(
    "would be ignored",
    async ([config, inGit]) => {
      const { value } = await appsLayoutHazards({ config }, { resources: StoredResources.none }, live, inGit);
      return value.map(({ problem }) => problem.path);
    },
    [
      ["after a single Application", [{ downstream }, [generator]], ["downstream.appsLayout"]],
      ["also beside a Helm release", [{ downstream }, [{ name: "cilium" }, generator]], ["downstream.appsLayout"]],
      ["not if only another object names it", [{ downstream }, [{ metadata: { name: "mine" }, spec }]], []],
      ["not without downstream clusters", [{}, [generator]], []],
    ],
  );
});

for (const apps of ["push", "agent"]) {
  describe(`a switch to an Application for each workload, with apps: ${apps}`, () => {
    const planned = (appsLayout, acceptRisks = undefined, more = {}) => {
      const shared = { ...testShared(), releases: readStackFiles(fleet).shared.releases };
      const addons = {
        argocd: { settings: { repository: { url: "https://git.example.net/site.git" } } },
        ...(apps === "agent" && { "argocd-agent-principal": true }),
      };
      const clusters = { media: { id: 1, appsLayout }, dev: { id: 2 } };
      const sol = testCluster({
        ...platformConfig(
          {
            ...more,
            clusters,
            apps,
            ...(apps === "agent" && { vault: { url: "https://vault.example.net" }, addons: { "cert-manager": true } }),
          },
          addons,
        ),
        acceptRisks,
      });
      return planCluster("sol", { shared, clusters: { sol } });
    };
    const running = (name, sourceType) => known([{ metadata: { name }, status: { sourceType } }]);
    const refusal = /^refusal .*media.appsLayout.*kustomization.yaml.*`kustomization-media: true` under `acceptRisks`/s;
    for (const [title, { from = "single", to = "workloads", accepted, found }, expected] of [
      ["is refused with a kustomization", { found: running("media-apps", "Kustomize") }, refusal],
      ["passes with the line of the hint", { accepted: { "kustomization-media": true } }, /^$/],
      ["passes with plain manifests", { found: running("media-apps", "Directory") }, /^$/],
      ["ignores another cluster", { found: running("dev-apps", "Kustomize") }, /^$/],
      ["needs an answer", { found: { isKnown: false, reason: "down" } }, /^unknown .*down/s],
      ["is not checked again", { from: "workloads" }, /^$/],
      ["is not checked without the setting", { to: "single" }, /^$/],
    ]) {
      it(title, async () => {
        const type = "kubernetes:x:Object";
        const urn = `urn:pulumi:sol::orrery::${types.downstreamClusters}$${type}::a`;
        const resources = repositoryObjects(planned(from).downstream).map((outputs) => ({ urn, type, outputs }));
        const deployed = { ...deploy({}), isBootstrapped: true, resources: StoredResources.of(resources) };
        const live = {
          claimsOnControlPlanes: async () => known([]),
          applications: async () => found ?? assert.fail("asked the cluster"),
        };
        const findings = await checkLiveHazards("sol", planned(to, accepted), deployed, false, live);
        assert.match(findings.map(({ kind, text }) => `${kind} ${text}`).join("\n"), expected);
      });

      it(`${title}, with Git delivery`, async () => {
        const { facts, addons, downstream } = planned(from, undefined, { delivery: "git" });
        const inGit = Object.values(repositoryPart(facts, addons, { downstream }).files).flatMap(objectsIn);
        const deployed = { ...deploy({}), isBootstrapped: true, resources: StoredResources.none };
        const live = { applications: async () => found ?? assert.fail("asked the cluster") };
        const findings = await checkRenderedHazards(planned(to, accepted, { delivery: "git" }), deployed, inGit, live);
        assert.match(findings.map(({ kind, text }) => `${kind} ${text}`).join("\n"), expected);
      });
    }
  });
}
