import assert from "node:assert/strict";
import { repositoryObjects } from "../../../../../../components/downstream-clusters/cluster-plan.ts";
import { readStackFiles } from "../../../../../../config/load.ts";
import type { Deployed } from "../../../../../../model/facts.ts";
import { types } from "../../../../../../model/resource-types.ts";
import {
  downstreamDatapathWarnings,
  renderedDataProblems,
} from "../../../../../../stacks/plan/guards/downstream/fixed-settings.ts";
import { checkCluster } from "../../../../../../stacks/plan/plan.ts";
import { fleet } from "../../../../../support/fleet.ts";
import { platformConfig } from "../../../../../support/platform.ts";
import { testCluster, testShared } from "../../../../../support/site.ts";

for (const settings of [{}, { platform: "argocd" }, { crossplane: true, writeAs: "tenant-cluster" }]) {
  describe(`add-ons of a deployed downstream cluster, with ${JSON.stringify(settings)}`, () => {
    const check = (downstream: object, deployed?: Deployed, more = {}) => {
      const shared = { ...testShared(), releases: readStackFiles(fleet).shared.releases };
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
      return { nodes: new Map(), clusterNames: [], urns: [], resources: () => resources } as unknown as Deployed;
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
      const inGit = deployed.resources().map(({ outputs }) => outputs);
      assert.equal(renderedDataProblems(inGit, config, downstream).length, 1);
    });

    it("get any folder in a new cluster, or in one that lacked the add-on", () => {
      const media = { id: 1, addons: openebs("old") };
      const deployed = deploy({ clusters: { ...clusters, media } });
      const next = { media, dev: { id: 2, addons: openebs("new") }, games: { id: 3, addons: openebs("new") } };
      assert.deepEqual(check({ clusters: next }, deployed).problems, []);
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
