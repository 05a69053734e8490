import assert from "node:assert/strict";
import { downstreamMachineProblems } from "../../../../../src/features/downstream/guards/new-machines.ts";
import { repositoryObjects } from "../../../../../src/features/downstream/resources/cluster-plan.ts";
import { harmfulCommitProblems } from "../../../../../src/features/gitops/cli/render/harmful-commits.ts";
import { repositoryPart } from "../../../../../src/features/gitops/plan/git-repository.ts";
import { StoredResources } from "../../../../../src/model/stored-resources.ts";
import { type ClusterPlan, checkCluster } from "../../../../../src/program/plan/plan.ts";
import { deployedIn } from "../../../../../src/program/read/deployed.ts";
import { testCluster, testShared } from "../../../../support/site.ts";

const url = "https://pve01.example.net:8006";

function planned(media: object, more: object = {}, release: object = {}): ClusterPlan {
  const addons = { "cert-manager": true, "cluster-api-operator": true, sveltos: true, crossplane: true };
  const downstream = {
    proxmox: { url, controlPlaneNames: "machine" },
    clusters: { media: { id: 1, controlPlanes: 1, ...media } },
    ...more,
  };
  const shared = testShared();
  shared.releases.virtual = { ...shared.releases.stable, extensions: [], bgpSpeaker: "none" };
  Object.assign(shared.releases.stable ?? {}, { extensions: [], bgpSpeaker: "none", ...release });
  return checkCluster("sol", { shared, clusters: { sol: testCluster({ addons, downstream }) } }).plan ?? assert.fail();
}

function refused({ downstream }: ClusterPlan, next: ClusterPlan): string {
  const resources = repositoryObjects(downstream ?? assert.fail()).map((outputs) => ({
    urn: "",
    type: `kubernetes:${outputs.apiVersion}:${outputs.kind}`,
    outputs,
  }));
  const deployed = { ...deployedIn(StoredResources.none), resources: StoredResources.of(resources) };
  return downstreamMachineProblems(deployed, next)
    .map(({ path }) => path.replace("downstream.clusters.", ""))
    .join();
}

describe("new machines of downstream clusters", () => {
  const renamed = { proxmox: { url, controlPlaneNames: "vm" } };

  for (const writeAs of ["cluster-api", "tenant-cluster"]) {
    it(`are no control planes with the old names, as ${writeAs}`, () => {
      const before = planned({ writeAs });
      const edit = (media: object, more = {}, release = {}) =>
        refused(before, planned({ writeAs, ...media }, more, release));
      for (const change of [{ controlPlanes: 3 }, { cores: 7 }, { renewal: 2 }, { workers: 0 }]) {
        assert.deepEqual([edit(change), edit(change, renamed)], ["media", ""], JSON.stringify(change));
      }
      assert.equal(edit({}, {}, { kubernetes: "1.32.99" }), "media");
      assert.equal(edit({}, { clusters: { dev: { id: 2 } } }), "dev");
      assert.equal(edit({ replace: ["media-workers-a", "media-control-plane-a"] }), "media.replace[1]");
      assert.deepEqual([edit({}), edit({ workers: 5 })], ["", ""]);
    });
  }

  it("are also checked by render", () => {
    const filesOf = ({ facts, addons, downstream }: ClusterPlan) => repositoryPart(facts, addons, { downstream }).files;
    const render = (media: object) => {
      const next = planned(media, { delivery: "git" });
      return harmfulCommitProblems("sol", next, filesOf(planned({}, { delivery: "git" })), filesOf(next));
    };
    assert.deepEqual(render({ workers: 5 }), []);
    assert.match(JSON.stringify(render({ controlPlanes: 3 })), /Rename control planes/);
  });

  it("have the platform nocloud, unless the cluster already has another", () => {
    const metal = (media = {}) => planned(media, renamed, { platform: "metal" });
    assert.equal(refused(planned({}, renamed), metal()), "media.release");
    for (const plan of [
      metal(),
      metal({ writeAs: "tenant-cluster" }),
      metal({ writeAs: "tenant-cluster", createdBy: "tenant" }),
    ]) {
      assert.equal(refused(plan, plan), "");
      assert.match(String(plan.downstream?.warnings), /cluster media: new machines get no address/);
    }
  });

  it("of a tenant do not get the platform metal from the management cluster", () => {
    const { downstream } = planned({ release: "virtual" }, { crossplane: true }, { platform: "metal" });
    assert.match(JSON.stringify(downstream?.interfaces), /a release other than stable".*"default":"virtual"/);
  });

  it("have no extension that cannot start, in a new cluster", () => {
    const clusters = { media: { id: 1 }, dev: { id: 2 } };
    const next = planned({}, { ...renamed, clusters }, { extensions: [{ name: "siderolabs/bird2" }] });
    assert.equal(refused(planned({}, renamed), next), "dev.release");
  });
});
