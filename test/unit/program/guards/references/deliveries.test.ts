import assert from "node:assert/strict";
import { loadBalancerPool } from "../../../../../src/catalogue/cilium/announcements.ts";
import { downstreamChanges } from "../../../../../src/features/downstream/guards/downstream-deliveries.ts";
import { objectsInGit } from "../../../../../src/features/gitops/cli/render/live-guards.ts";
import { generatedChartsIn } from "../../../../../src/features/gitops/plan/generated-charts.compat.ts";
import { repositoryPart } from "../../../../../src/features/gitops/plan/git-repository.ts";
import { StoredResources } from "../../../../../src/model/stored-resources.ts";
import { type ClusterPlan, planCluster } from "../../../../../src/program/plan/plan.ts";
import { managementSite } from "../../../guards/management-site.ts";
import { judge, object, planOf, route, service, stateOf } from "./site.ts";

describe("the guard of used objects, with other deliveries", () => {
  const repository = { url: "https://git.example.net/clusters.git", takesOver: true };
  const envoy = (gateway: object, more: object = {}) => ({
    "cert-manager": true,
    "envoy-gateway": { settings: { gateway }, ...more },
  });

  function inGitOf(before: ClusterPlan, after: ClusterPlan) {
    const { files, charts } = repositoryPart(before.facts, before.addons, before);
    const earlier = Object.fromEntries(Object.entries(files).filter(([path]) => !path.startsWith(`${charts}/`)));
    return objectsInGit({ ...after, earlier, generated: generatedChartsIn(files) });
  }

  for (const delivery of ["argocd", "flux"]) {
    it(`compares what only ${delivery} manages with its files`, async () => {
      const plan = (gateway: object, nginx: unknown = { delivery }) =>
        planOf({ [delivery]: { settings: { repository } }, ...envoy(gateway, { delivery }), "ingress-nginx": nginx });
      const before = plan({});
      const state = stateOf({ ...before, addons: before.addons.filter(({ fromGit }) => !fromGit) });
      const users = [route(), object("networking.k8s.io/v1/Ingress", "shop/old", { ingressClassName: "nginx" })];
      const run = (after: ClusterPlan) => judge(before, after, users, { state, inGit: inGitOf(before, after) });
      assert.deepEqual((await run(before)).asked, []);
      assert.match((await run(plan({ name: "internal" }))).refusal, /HTTPRoute shop\/web/);
      assert.match((await run(plan({}, false))).refusal, /Ingress shop\/old/);
    });
  }

  const deliveries = ["direct", "argocd", "flux"];
  for (const [from, to] of deliveries.flatMap((one) =>
    deliveries.flatMap((other) => (one === other ? [] : [[one, other]])),
  )) {
    it(`asks nothing if add-ons move from ${from} to ${to}, but refuses to rename the gateway on the way`, async () => {
      const engines = { argocd: { settings: { repository } }, flux: { settings: { repository } } };
      const plan = (delivery: string, name = "public") =>
        planOf({
          ...engines,
          ...envoy({ name, address: "192.168.7.220" }, { delivery }),
          "ingress-nginx": { delivery },
        });
      const before = plan(from);
      const state = stateOf({ ...before, addons: before.addons.filter(({ fromGit }) => !fromGit) });
      const run = (after: ClusterPlan) => judge(before, after, [route()], { state, inGit: inGitOf(before, after) });
      assert.deepEqual((await run(plan(to))).asked, []);
      assert.match((await run(plan(to, "internal"))).refusal, /HTTPRoute shop\/web/);
    });
  }

  it("refuses a commit that removes a Ceph pool with a volume, which no hook would see", async () => {
    const plan = (...names: string[]) => {
      const ceph = {
        delivery: "flux",
        settings: {
          disks: { by: "path", filter: "^/dev/disk/by-path/.*-scsi-0:0:0:1$" },
          blockPools: names.map((name) => ({ name })),
          snapshots: false,
        },
      };
      const addons = { flux: { settings: { repository } }, "rook-ceph": true, "rook-ceph-cluster": ceph };
      return planOf(addons, undefined, { workers: { wk: { count: 3, memoryMiB: 16_384, dataDisksGiB: [50] } } });
    };
    const [before, after] = [plan("fast", "slow"), plan("fast")];
    const state = stateOf({ ...before, addons: before.addons.filter(({ fromGit }) => !fromGit) });
    const refusalFor = async (pool: string, options: object = { state, inGit: inGitOf(before, after) }) => {
      const csi = { driver: "rook-ceph.rbd.csi.ceph.com", volumeAttributes: { pool } };
      const volume = object("v1/PersistentVolume", "pv", { csi, claimRef: { name: "data", namespace: "shop" } });
      return (await judge(before, after, [volume], options)).refusal;
    };
    assert.match(await refusalFor("slow"), /CephPool slow.*\(PVC shop\/data\) would lose its data/);
    const inRecovery = { state, inGit: inGitOf(before, after), isRecovery: true };
    assert.match(await refusalFor("slow", inRecovery), /would lose its data/);
    assert.deepEqual([await refusalFor("fast"), await refusalFor("slow", {})], ["", ""]);
  });

  const variants = [
    { platform: "sveltos", delivery: "direct" },
    { platform: "sveltos", delivery: "git" },
    { platform: "sveltos", delivery: "direct", writeAs: "tenant-cluster" },
    { platform: "argocd", delivery: "direct" },
  ];
  for (const variant of variants) {
    describe(`in a downstream cluster with ${JSON.stringify(variant)}`, () => {
      function plan(addons: object, range = "10.10.50.16/28", settings: object = {}): ClusterPlan {
        const site = managementSite(
          { ...variant, domain: "example.net" },
          { addons, network: { loadBalancerRanges: [range] } },
          settings,
        );
        Object.assign(site.clusters.sol.addons, { argocd: { settings: { repository } }, "external-secrets": true });
        return planCluster("sol", site, {});
      }
      function run(after: ClusterPlan, user: object) {
        const before = plan(envoy({}));
        const isByGit = variant.delivery === "git";
        const provided = [
          ...before.downstream.addons.media.flatMap(({ objects }) => objects).filter(({ kind }) => kind === "Gateway"),
          ...loadBalancerPool(["10.10.50.16/28"]),
        ];
        const state = stateOf(isByGit ? { ...before, downstream: undefined } : before);
        const inGit = isByGit || variant.platform === "argocd" ? inGitOf(before, after) : undefined;
        return judge(before, after, [user], { state, provided, inGit });
      }
      const web = route({}, ["shop.media.example.net"]);

      it("asks nothing without a change, or if a disabled add-on stays installed", async () => {
        for (const addons of [envoy({}), {}]) assert.deepEqual((await run(plan(addons), web)).asked, []);
      });

      it("refuses another host name, until the entry of its hint is set", async () => {
        const addons = envoy({ hostnames: ["*.example.org"] });
        const { refusal, asked } = await run(plan(addons), web);
        assert.match(refusal, /in downstream cluster media: HTTPRoute shop\/web \(shop.media.example.net:443\)/);
        assert.deepEqual(asked, ["media"]);
        const allowDataLoss = [/allowDataLoss: \[(.*)\]/.exec(refusal)[1]];
        assert.equal((await run(plan(addons, undefined, { allowDataLoss }), web)).refusal, "");
      });

      it("refuses a range without a used address", async () => {
        const after = plan(envoy({}), "10.10.50.16/29");
        assert.match((await run(after, service("home/broker", "10.10.50.25"))).refusal, /home\/broker/);
        assert.equal((await run(after, service("home/broker", "10.10.50.20"))).refusal, "");
      });
    });
  }
});

describe("the objects that a downstream cluster had before a change", () => {
  const [earlier, planned] = ["10.10.50.16/28", "10.10.50.32/28"];
  const owner = (name: string, ranges?: string, kind = "Cluster") => ({
    kind,
    metadata: { name, labels: {}, annotations: { "orrery/load-balancers": ranges } },
  });

  function objectsBefore(owners: object[], delivered: object[] = []) {
    const metadata = { name: "downstream-cilium-objects" };
    const platform = [
      { kind: "ClusterProfile", metadata, spec: { clusterSelector: {} } },
      { kind: "ConfigMap", metadata, data: { objects: delivered.map((each) => JSON.stringify(each)).join("\n---\n") } },
    ];
    const downstream = {
      platform,
      files: {},
      addons: { media: [{ name: "cilium", namespace: { name: "kube-system" }, provides: [] }] },
      addonFacts: { media: { addresses: { loadBalancerRanges: [planned] }, nodes: [] } },
    };
    const inGit = { addons: new Map(), downstream: [...owners, ...platform] };
    const [{ before }] = downstreamChanges({ downstream, config: {} }, { resources: StoredResources.none }, inGit);
    return before.flatMap(({ objects }) => objects);
  }

  it("have the range of its own Cluster", () => {
    const others = [{ kind: "Cluster" }, owner("shop", planned), owner("media", planned, "ConfigMap")];
    assert.deepEqual(objectsBefore([...others, owner("media", earlier)]), loadBalancerPool([earlier]));
  });

  it("have no pool without a range, and the planned one if the range is unknown", () => {
    assert.deepEqual(objectsBefore([owner("media", "")]), []);
    assert.deepEqual(objectsBefore([owner("media")]), loadBalancerPool([planned]));
  });

  it("include other pools and other objects with the pool's name, but no empty documents", () => {
    const others = [
      { apiVersion: "cilium.io/v2", kind: "CiliumLoadBalancerIPPool", metadata: { name: "second" } },
      { apiVersion: "cilium.io/v2alpha1", kind: "CiliumL2AnnouncementPolicy", metadata: { name: "default" } },
    ];
    const delivered = [...loadBalancerPool([planned]), {}, ...others];
    assert.deepEqual(objectsBefore([owner("media", earlier)], delivered), [...others, ...loadBalancerPool([earlier])]);
  });
});
