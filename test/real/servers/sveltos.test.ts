/**
 * Runs real Sveltos with the profiles of examples/platform and small charts.
 * @needs etcd kube-apiserver kubectl helm addon-controller charts
 */
import assert from "node:assert/strict";
import { setTimeout } from "node:timers/promises";
import type { ProfileSpec } from "../../../catalogue/delivery/sveltos.ts";
import { addonsBySveltos, addonWarnings, type DownstreamAddon } from "../../../cli/run/status/downstream-addons.ts";
import { readStackFiles } from "../../../config/load.ts";
import type { KubernetesObject } from "../../../model/facts.ts";
import { queryCluster } from "../../../operations/clients/query-cluster.ts";
import { summaryType } from "../../../operations/observed/platform/sveltos-status.ts";
import type { Downstream } from "../../../stacks/plan/downstream/downstream.ts";
import { planCluster } from "../../../stacks/plan/plan.ts";
import { applyAll, downstream, folder, named, objectOf, replaced, sol } from "./example.ts";
import { containerOf, Servers } from "./servers.ts";
import { accountKubeconfig } from "./support/controllers.ts";
import { defineClusterApi, serveAddons, startSveltos } from "./support/sveltos.ts";

describe("Sveltos", () => {
  const management = new Servers();
  const clusters = { media: new Servers(), dev: new Servers() };
  const { media, dev } = clusters;
  let addresses: Record<string, string>;
  let applied: KubernetesObject[] = [];

  /** Plans the example with other settings for the cluster dev. */
  function plan(settings: object): Downstream {
    const files = readStackFiles(folder);
    Object.assign(files.clusters.sol?.downstream?.clusters?.dev ?? assert.fail(), settings);
    return planCluster("sol", files).downstream ?? assert.fail();
  }

  /** Applies the clusters and their profiles, and then deletes the profiles that are no longer planned. */
  function up({ platform, clusters: planned }: Downstream): void {
    const objects = platform.filter(
      ({ kind, metadata }) => kind === "ClusterProfile" || (kind === "ConfigMap" && !/kube-api/.test(metadata.name)),
    );
    applyAll(management, [...replaced(objects, addresses), ...planned.map(({ cluster }) => cluster)]);
    for (const { kind, metadata } of applied) {
      if (objects.some((each) => each.kind === kind && each.metadata.name === metadata.name)) continue;
      management.kubectl(`delete ${kind} ${metadata.name} -n projectsveltos --wait=false`);
    }
    applied = objects;
  }

  /** Repeats a check of the states that `up` and `status` report. Each dependency takes Sveltos several seconds. */
  async function reports(planned: Downstream, check: (states: Map<string, DownstreamAddon[]>) => void): Promise<void> {
    for (let attempt = 1; ; attempt++) {
      const text = await queryCluster(management.env.KUBECONFIG ?? "", summaryType, "--all-namespaces");
      try {
        return check(addonsBySveltos(planned, text ?? assert.fail("no answer")));
      } catch (error) {
        if (attempt === 150) throw error;
        await setTimeout(3000);
      }
    }
  }

  const undelivered = (states: Map<string, DownstreamAddon[]>) =>
    [...states.values()].flat().filter(({ state }) => state !== "delivered");
  const delivers = (planned: Downstream) => reports(planned, (states) => assert.deepEqual(undelivered(states), []));
  const valuesOf = (cluster: Servers, release: string, namespace: string) =>
    JSON.parse(cluster.kubectl(`get configmap ${release}-values -n ${namespace} -o jsonpath={.data.values}`));
  const releases = (cluster: Servers) => cluster.run(["helm", "list", "--all-namespaces", "--short"]).split("\n");
  const namespaceId = () => dev.kubectl("get namespace capsule-system -o jsonpath={.metadata.uid}/{.status.phase}");
  /** Returns the IDs of objects that would be recreated if Sveltos deleted a namespace, a release or an object. */
  const ids = () =>
    dev.kubectl("get namespaces,configmaps,clusterissuers,ciliumloadbalancerippools -A -o jsonpath={..uid}").split(" ");
  const lost = (before: string[]) => [...new Set(before).difference(new Set(ids()))];
  const summaries = () => management.kubectl(`get ${summaryType} -n dev -o name`);

  before(async () => {
    await Promise.all([management, media, dev].map((servers) => servers.startKubernetes()));
    await defineClusterApi(management, named(sol.addons, "cluster-api-operator"));
    addresses = await serveAddons(management, Object.values(downstream.addons).flat());
    await startSveltos(management, named(sol.addons, "sveltos"));

    // Sveltos also reads the objects that a Cluster refers to.
    const objects = downstream.clusters.flatMap(({ cluster, steps }) => [cluster, ...steps.flat()]);
    applyAll(
      management,
      objects.filter(({ kind }) => /^(Cluster|ProxmoxCluster|TalosControlPlane)$/.test(kind)),
    );
    // Cluster API would write the kubeconfigs and the status.
    for (const [name, servers] of Object.entries(clusters)) {
      management.kubectl(
        `create secret generic ${name}-kubeconfig -n ${name} --from-file=value=${servers.env.KUBECONFIG}`,
      );
      const status = JSON.stringify({ status: { initialization: { controlPlaneInitialized: true } } });
      management.kubectl(`patch cluster ${name} -n ${name} --subresource status --type merge -p ${status}`);
    }

    // The loop of dev frees the profiles that are being removed.
    const loop =
      named(downstream.clusters, "dev").services?.filter(({ metadata }) => metadata.name === "dev-machines") ?? [];
    applyAll(management, loop);
    const { command, env } = containerOf(objectOf(loop, "Deployment", "dev-machines"));
    const KUBECONFIG = accountKubeconfig(management, "dev", "dev-machines");
    management.start(command, { ...env, ...management.env, KUBECONFIG, CLUSTER_KUBECONFIG: dev.env.KUBECONFIG });
  });
  after(() => Promise.all([management, media, dev].map((servers) => servers.stop())));

  /** Returns the example with a separate profile for the namespace of each add-on of Capsule in dev. */
  function withTwoOwners(): Downstream {
    const owner = "downstream-capsule-namespace";
    const platform = downstream.platform.flatMap((object) => {
      const { dependsOn, clusterSelector } = (object.spec ?? {}) as ProfileSpec;
      if (!object.metadata.name.startsWith("dev-") || !dependsOn?.includes(owner)) return [object];
      const renamed = { [owner]: `${object.metadata.name}-namespace` };
      const profile = replaced(objectOf(downstream.platform, "ClusterProfile", owner), renamed);
      return [
        replaced(objectOf(downstream.platform, "ConfigMap", owner), renamed),
        { ...profile, spec: { ...(profile.spec as object), clusterSelector } },
        replaced(object, renamed),
      ];
    });
    return { ...downstream, platform };
  }

  it("reports a conflict if two profiles contain the same namespace", async () => {
    const planned = withTwoOwners();
    up(planned);
    await reports(planned, (states) =>
      assert.match(
        addonWarnings(states).join("\n"),
        /capsule(-proxy)? failed in the downstream cluster dev: .*conflict.*Namespace:\/capsule-system/,
      ),
    );
  });

  it("keeps the namespace when one profile replaces them", async () => {
    const before = namespaceId();
    up(downstream);
    await reports(downstream, (states) => {
      assert.doesNotMatch(summaries(), /dev-capsule(-proxy)?-namespace/);
      assert.deepEqual(undelivered(states), []);
    });
    assert.equal(namespaceId(), before);
    assert.match(
      dev.kubectl("get namespace capsule-system -o jsonpath={.metadata.annotations}"),
      /downstream-capsule-namespace/,
    );
  });

  it("delivers the add-ons of the example, with the values of each cluster", async () => {
    await delivers(downstream);
    const common = ["cert-manager", "cilium", "external-secrets"];
    assert.deepEqual(releases(dev), ["capsule", "capsule-proxy", ...common]);
    const own = ["flux", "kube-prometheus-stack", "proxmox-csi", "snapshot-controller", "volsync"];
    assert.deepEqual(releases(media), [...common, ...own]);
    for (const [name, servers] of Object.entries(clusters)) {
      const { annotations = {} } = named(downstream.clusters, name).cluster.metadata;
      assert.deepEqual(valuesOf(servers, "cilium", "kube-system").cluster, {
        name,
        id: Number(annotations["orrery/id"]),
      });
      assert.equal(
        servers.kubectl("get ciliumloadbalancerippools -o jsonpath={..cidr}"),
        annotations["orrery/load-balancers"],
      );
      assert.match(servers.kubectl("get clusterissuer vault -o json"), new RegExp(`"mountPath": ".*${name}"`));
    }
  });

  // With monitoring, dev has the same Cilium as media, so it also moves from its own profiles to shared ones.
  it("delivers all six labels to one cluster, and changed values", async () => {
    const planned = plan({
      labels: { capsule: "true", monitoring: "true", fluxcd: "true" },
      addons: { capsule: { settings: { groups: ["oidc:others"] } } },
    });
    const before = ids();
    up(planned);
    await reports(planned, (states) => {
      assert.deepEqual(undelivered(states), []);
      assert.equal(releases(dev).length, 7);
      assert.match(JSON.stringify(valuesOf(dev, "capsule", "capsule-system")), /oidc:others/);
    });
    assert.deepEqual(lost(before), []);
  });

  // The cluster also moves back to its own profiles.
  it("stops managing add-ons whose labels are removed, and deletes nothing", async () => {
    const planned = plan({ labels: {}, addons: {} });
    const before = ids();
    up(planned);
    await reports(planned, (states) => {
      assert.doesNotMatch(summaries(), /capsule|flux|prometheus/);
      assert.deepEqual(undelivered(states), []);
    });
    assert.deepEqual(lost(before), []);
  });
});
