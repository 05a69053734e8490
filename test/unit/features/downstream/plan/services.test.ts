import assert from "node:assert/strict";
import { readStackFiles } from "../../../../../src/config/load.ts";
import { describe as sentence } from "../../../../../src/config/problems.ts";
import { formProblem } from "../../../../../src/features/downstream/guards/rendered-clusters.ts";
import { repositoryObjects } from "../../../../../src/features/downstream/resources/cluster-plan.ts";
import { repositoryPart } from "../../../../../src/features/gitops/plan/git-repository.ts";
import { checkCluster, planCluster } from "../../../../../src/program/plan/plan.ts";
import { expectedSecrets } from "../../../../../src/program/plan/secrets.ts";
import { fleet } from "../../../../support/fleet.ts";
import { platformConfig } from "../../../../support/platform.ts";
import { testCluster, testShared } from "../../../../support/site.ts";

const filesOf = (downstream: object, addons = {}) => ({
  shared: { ...testShared(), releases: readStackFiles(fleet).shared.releases },
  clusters: { sol: testCluster(platformConfig({ clusters: { media: { id: 1 } }, ...downstream }, addons)) },
});
const planned = (downstream: object, addons = {}) => planCluster("sol", filesOf(downstream, addons));
const withLabels = (...labels: string[]) => ({
  clusters: { media: { id: 1, labels: Object.fromEntries(labels.map((label) => [label, "true"])) } },
});

const withDatabase = (more = {}) => {
  const orders = { host: "orders.example.net", adminSecret: "shop/admin", namespaces: ["plex"], ...more };
  return { clusters: { media: { id: 1, databases: { orders } }, games: { id: 2 } } };
};

describe("databases of downstream clusters", () => {
  const plan = (more = {}) => planned({ vault: true, ...withDatabase(more) }).downstream ?? assert.fail();
  const textOf = (from: ReturnType<typeof plan>, kind: string, name: string): string =>
    JSON.stringify(repositoryObjects(from).find((each) => each.kind === kind && each.metadata.name === name));

  it("give only their cluster roles and the injector, and replace no machine", () => {
    const own = plan();
    const hasInjector = (cluster: string) => own.addons[cluster]?.some(({ name }) => name === "openbao-injector");
    assert.deepEqual(["media", "games"].map(hasInjector), [true, false]);
    assert.match(
      textOf(own, "CronJob", "media-vault"),
      /"orders orders.example.net:5432\/app\?sslmode=require postgres app media.plex.orders"/,
    );
    assert.match(textOf(own, "CronJob", "media-vault"), /"databases\/orders"\}\],"optional":true/);
    assert.doesNotMatch(textOf(own, "CronJob", "games-vault"), /orders/);
    assert.deepEqual(
      own.clusters.find(({ name }) => name === "media")?.steps,
      planned({}).downstream?.clusters[0]?.steps,
    );
  });

  it("read the administrator's password in either cluster", () => {
    assert.match(textOf(plan(), "Role", "downstream-media.orders.database"), /"shop".*"resourceNames":\["admin"\]/);
    assert.match(
      textOf(plan({ adminSecretIn: "downstream" }), "SecretStore", "media.orders.database"),
      /"shop".*"media-access"/,
    );
  });

  it("need OpenBAO, and names that are safe in SQL and URLs", () => {
    const problems = checkCluster("sol", filesOf(withDatabase())).problems.map(sentence);
    assert.match(problems.join(), /media.databases: requires OpenBAO or Vault .*set downstream.vault/);
    for (const [key, value] of Object.entries({ role: 'a"b', host: "db:5432", namespaces: ["*"] }))
      assert.throws(() => plan({ [key]: value }), new RegExp(key));
  });
});

describe("services of downstream clusters", () => {
  for (const [downstream, addons, problem] of [
    [
      { vault: true },
      { openbao: { settings: { replicas: 1, selfSetUp: {} } } },
      "vault: requires the add-on openbao in the management cluster, with the settings host and selfSetUp (found true; set them, or set downstream.vault.url to another server)",
    ],
    [{ apps: "agent" }, {}, 'apps: requires certificates for the agents (found "agent"; set downstream.vault)'],
    [
      { clusters: { media: { id: 1, apps: "push" } } },
      { argocd: false, "argocd-agent-principal": false },
      'clusters.media.apps: requires argocd in the management cluster (found "push"; enable addons.argocd)',
    ],
    [
      { dns: true, domain: "example.org" },
      {},
      "dns: no zone of PowerDNS contains media.example.org (found true; add example.org to addons.powerdns.settings.zones)",
    ],
    [
      { clusters: { media: { id: 1, bucket: { namespaces: ["plex"] } } } },
      { seaweedfs: true },
      "clusters.media.bucket: requires the add-on seaweedfs in the management cluster, with a gateway (found nothing; set addons.seaweedfs.settings.gateway)",
    ],
    [{ takesOver: true }, {}, "takesOver: requires the delivery git (found true; set downstream.delivery to git)"],
    [
      withLabels("harvester-csi"),
      {},
      'clusters.media.infrastructure: the add-on harvester-csi cannot attach volumes to machines there (found "proxmox"; use proxmox-csi in media)',
    ],
    [
      { network: { announcements: "l2" } },
      {},
      'network.loadBalancerRange: cannot be announced with ARP (found "10.10.50.0/24", expected a range in 10.10.40.0/24; or give each cluster network.loadBalancerRanges)',
    ],
  ] as const) {
    it(`reject ${JSON.stringify(downstream)}`, () => {
      const problems = checkCluster("sol", filesOf(downstream, addons)).problems.map(sentence);
      assert.ok(problems.includes(`Pulumi.sol.yaml: orrery:cluster.downstream.${problem}`), problems.join("\n"));
    });
  }

  it("are only the loop over machines, unless the stack file asks for more", () => {
    const { services, clusters } = planned({}).downstream ?? assert.fail();
    const names = new Set(clusters[0]?.services?.map(({ metadata }) => metadata.name));
    assert.deepEqual([services, [...names]], [undefined, ["media-machines"]]);
  });

  it("replace no machine when they are enabled", () => {
    const steps = (downstream: object) => planned(downstream).downstream?.clusters[0]?.steps;
    const all = { vault: true, dns: true, apps: "agent", ...withLabels("proxmox-csi", "openbao-injector") };
    assert.deepEqual(steps(all), steps({}));
  });

  it("name the agent of a cluster that is also registered for its platform", () => {
    const registration = (apps: string) =>
      JSON.stringify(planned({ vault: true, platform: "argocd", apps }).downstream?.clusters[0]?.registration);
    assert.match(registration("agent"), /"argocd-agent.argoproj-labs.io\/agent-name":"media"/);
    assert.doesNotMatch(registration("push"), /agent-name/);
  });

  it("have a name for each resource of Pulumi, which does not contain the namespace", () => {
    const labels = withLabels("proxmox-csi", "openbao-injector", "monitoring", "fluxcd").clusters.media.labels;
    const clusters = {
      media: { id: 1, labels, apps: "push", bucket: { namespaces: ["a", "b"] } },
      games: { id: 2, labels },
    };
    const { downstream } = planned({ vault: true, dns: true, apps: "agent", clusters });
    const names = repositoryObjects(downstream ?? assert.fail()).map(
      ({ kind, metadata }) => `${kind} ${metadata.name}`,
    );
    assert.deepEqual(names, [...new Set(names)]);
  });

  it("give no cluster a credential of the management cluster", () => {
    const plan = planned({
      ...withLabels("proxmox-csi", "external-dns-cloudflare"),
      vault: { url: "https://vault.example.net" },
    });
    const keys = expectedSecrets(plan).filter(({ neededBy }) => neededBy.includes("management"));
    assert.deepEqual(keys.map(({ configKey }) => configKey).sort(), [
      "downstreamCloudflareToken",
      "downstreamProxmoxCsiToken",
      "downstreamRegistrarSecretId",
    ]);
  });

  it("warn if a cluster has no place for its metrics", () => {
    const warnings = (...labels: string[]) =>
      planned(withLabels("monitoring", "fluxcd", ...labels), { "kube-prometheus-stack": false }).downstream?.warnings;
    const [ofAlerts, ...others] = warnings("proxmox-csi") ?? [];
    assert.match(String(ofAlerts), /^cluster media: add-on kube-prometheus-stack: alerts have no receiver/);
    assert.deepEqual(warnings(), [
      "cluster media: its metrics are lost with Prometheus' pod, because it has no volumes; enable proxmox-csi or harvester-csi there, or set addons.kube-prometheus-stack.settings.receive in the management cluster",
      ofAlerts,
    ]);
    assert.deepEqual(others, []);
  });

  it("cannot give the namespace of a cluster back to Pulumi while Git would prune it", () => {
    const rendered = (takesOver: boolean) => {
      const { facts, addons, downstream } = planned({ delivery: "git", takesOver });
      return repositoryPart(facts, addons, { downstream }).files;
    };
    assert.equal(formProblem(rendered(false), rendered(true)), undefined);
    assert.match(
      formProblem(rendered(true), rendered(false)),
      /^cannot change takesOver of media while Git applies it, because Flux or Argo CD would delete all machines/,
    );
  });
});

describe("an Application for each workload", () => {
  for (const apps of ["push", "agent"]) {
    for (const settings of [{}, { delivery: "git" }, { delivery: "git", platform: "argocd" }]) {
      it(`is only for the cluster that asks, with ${apps} and ${JSON.stringify(settings)}`, () => {
        const clusters = { media: { id: 1, appsLayout: "workloads" }, dev: { id: 2 } };
        const { facts, addons, downstream } = planned({ apps, vault: true, clusters, ...settings });
        const delivered = settings.delivery
          ? repositoryPart(facts, addons, { downstream }).files
          : downstream?.platform;
        assert.match(JSON.stringify(delivered), /path\.filenameNormalized/);
        const sets = JSON.stringify(apps === "push" ? downstream?.platform : downstream?.addons);
        const found = new Set(sets.match(/clusters\/(media|dev)\/apps(\/\*)?(?=")/g));
        assert.deepEqual(found, new Set(["clusters/dev/apps", "clusters/media/apps/*"]));
      });
    }
  }
});
