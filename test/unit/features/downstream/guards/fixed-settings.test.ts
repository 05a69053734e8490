import assert from "node:assert/strict";
import { readStackFiles } from "../../../../../src/config/load.ts";
import {
  downstreamDatapathWarnings,
  renderedDataProblems,
} from "../../../../../src/features/downstream/guards/fixed-settings.ts";
import { repositoryObjects } from "../../../../../src/features/downstream/resources/cluster-plan.ts";
import { harmfulCommitProblems } from "../../../../../src/features/gitops/cli/render/harmful-commits.ts";
import { manifestsOf } from "../../../../../src/features/gitops/cli/render/write.ts";
import { generatedChartsIn } from "../../../../../src/features/gitops/plan/generated-charts.compat.ts";
import { repositoryPart } from "../../../../../src/features/gitops/plan/git-repository.ts";
import type { Deployed } from "../../../../../src/model/facts.ts";
import { types } from "../../../../../src/model/resource-types.ts";
import { StoredResources } from "../../../../../src/model/stored-resources.ts";
import { checkCluster } from "../../../../../src/program/plan/plan.ts";
import { fleet } from "../../../../support/fleet.ts";
import { platformConfig } from "../../../../support/platform.ts";
import { testCluster, testShared } from "../../../../support/site.ts";

for (const settings of [{}, { platform: "argocd" }, { crossplane: true, writeAs: "tenant-cluster" }]) {
  describe(`add-ons of a deployed downstream cluster, with ${JSON.stringify(settings)}`, () => {
    const check = (downstream: object, deployed?: Deployed, more = {}) => {
      const { releases } = readStackFiles(fleet).shared;
      const shared = { ...testShared(), releases: { ...releases, stable: { ...releases.stable, defaults: "v1.5" } } };
      const sol = testCluster({ ...platformConfig({ ...downstream, ...settings }, { crossplane: true }), ...more });
      const { plan, problems } = checkCluster("sol", { shared, clusters: { sol } }, { deployed });
      return { plan: plan ?? assert.fail(), problems: problems.map(({ path, message }) => `${path}: ${message}`) };
    };
    const deploy = (downstream: object): Deployed => {
      const type = "kubernetes:core/v1:Object";
      const resources = repositoryObjects(check(downstream).plan.downstream).map((outputs, index) => ({
        urn: `urn:pulumi:sol::orrery::${types.downstreamClusters}$${type}::${index}`,
        type,
        outputs,
      }));
      return { nodes: new Map(), clusterNames: [], urns: [], resources: StoredResources.of(resources) } as Deployed;
    };
    const openebs = (path: string) => ({ openebs: { settings: { path: `/var/${path}` } } });
    const clusters = { media: { id: 1 }, dev: { id: 2 } };

    it("keep the folder of their volumes", () => {
      const deployed = deploy({ clusters, addons: openebs("old") });
      assert.deepEqual(check({ clusters, addons: openebs("old") }, deployed).problems, []);
      const [problem = "", ...others] = check({ clusters, addons: openebs("new") }, deployed).problems;
      assert.match(problem, /downstream\.addons\.openebs\.settings\.path: cannot change, .* \(in media, dev\)$/);
      assert.deepEqual(others, []);
      const { config, downstream } = check({ clusters, addons: openebs("new") }).plan;
      const inGit = deployed.resources.objects();
      assert.equal(renderedDataProblems(inGit, config, downstream).length, 1);
    });

    it("get any folder in a new cluster, or in one that lacked the add-on", () => {
      const media = { id: 1, addons: openebs("old") };
      const deployed = deploy({ clusters: { ...clusters, media } });
      const next = { media, dev: { id: 2, addons: openebs("new") }, games: { id: 3, addons: openebs("new") } };
      assert.deepEqual(check({ clusters: next }, deployed).problems, []);
    });

    it("only hand Ceph's drivers to another add-on if nothing would prune them", () => {
      const manifests = [{ apiVersion: "v1", kind: "ConfigMap", metadata: { name: "notes", namespace: "rook-ceph" } }];
      const rook = { chart: { version: "v1.20.7" } };
      const drivers = {
        chart: { repository: "https://charts.example.net", name: "ceph-csi-drivers", version: "1.0.4" },
      };
      const media = (addons: object) => ({ clusters: { media: { id: 1, addons } } });
      const own = media({ "rook-ceph": { ...rook, manifests } });
      const added = media({ "rook-ceph": { ...rook, manifests }, drivers });
      const moved = media({ "rook-ceph": rook, drivers: { ...drivers, manifests } });
      const inRender = (delivery: string) => (from: object, to: object) => {
        const { facts, addons, downstream } = check({ ...from, delivery }).plan;
        const part = repositoryPart(facts, addons, { downstream });
        const [earlier, generated] = [manifestsOf(part.files, part), generatedChartsIn(part.files)];
        const problems = harmfulCommitProblems(
          "sol",
          { ...check({ ...to, delivery }).plan, generated },
          earlier,
          earlier,
        );
        return problems.map(({ path, message }) => `${path}: ${message}`);
      };
      const inUp = (from: object, to: object) => check(to, deploy(from)).problems;
      for (const problems of [inRender("git"), settings.platform === "argocd" ? inRender("direct") : inUp]) {
        assert.match(
          problems(own, added).join(),
          /media\.addons\.rook-ceph\.manifests: Ceph's CSI drivers .*\(in media\)$/,
        );
        assert.deepEqual([problems(own, moved), problems(own, own), problems(added, added)], [[], [], []]);
      }
    });

    it("need consent for another datapath mode of Cilium", () => {
      const deployed = deploy({ clusters });
      const cilium = { values: { bpf: { datapathMode: "netkit" } } };
      const next = { clusters: { ...clusters, dev: { id: 2, addons: { cilium } } } };
      assert.match(
        check(next, deployed).problems.join(),
        /downstream\.clusters\.dev\.addons\.cilium\.values\.bpf\.datapathMode: would change from veth to netkit, .* \(in dev\)$/,
      );
      assert.deepEqual(check(next, deploy(next)).problems, []);
      const { plan, problems } = check(next, deployed, { allowNetworkPluginChange: true });
      assert.deepEqual(problems, []);
      assert.match(
        downstreamDatapathWarnings(deployed, plan.config, plan.downstream).join(),
        /^cluster dev: Cilium's datapath mode changes from veth to netkit/,
      );
    });
  });
}
