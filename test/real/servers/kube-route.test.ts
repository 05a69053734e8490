/**
 * Runs real Sveltos with the route to capsule-proxy of examples/platform. The test assigns the proxy's address, and
 * registers the management cluster.
 * @needs etcd kube-apiserver kubectl kube-controller-manager helm addon-controller event-manager sveltos-agent charts
 */
import assert from "node:assert/strict";
import { manifestsUrl } from "../../../catalogue/charts/archive.ts";
import type { Yaml } from "../../../lab/talos/interface.ts";
import type { KubernetesObject } from "../../../model/facts.ts";
import { freePort } from "../../support/ports.ts";
import { applyAll, downstream, named, objectOf, sol } from "./example.ts";
import { eventually, Servers } from "./servers.ts";
import { accountKubeconfig, define, install, manifests, render } from "./support/controllers.ts";
import { defineClusterApi, startSveltos } from "./support/sveltos.ts";
import { connectCluster, get, setStatus, startControllerManager } from "./support/tenants.ts";

const namespace = "projectsveltos";

/** Starts a controller of Sveltos with the arguments and the account of its Deployment. */
async function start(
  servers: Servers,
  program: string,
  { spec }: KubernetesObject,
  flags: string[] = [],
): Promise<void> {
  const { serviceAccountName, containers } = (spec as Yaml).template.spec;
  const local = [`--diagnostics-address=127.0.0.1:${await freePort()}`, `--health-addr=127.0.0.1:${await freePort()}`];
  servers.start([program, ...containers[0].args, ...local, ...flags], {
    KUBECONFIG: accountKubeconfig(servers, namespace, serviceAccountName),
    NAMESPACE: namespace,
    TMPDIR: servers.folder,
  });
}

describe("the route to capsule-proxy", () => {
  const [management, dev] = [new Servers(), new Servers()];
  const sveltos = named(sol.addons, "sveltos");
  const route = () =>
    management.kubectl("get services,endpointslices,tlsroutes,httproutes -n dev -o jsonpath={.items[*].kind}");
  const assign = (ip: string) =>
    setStatus(dev, "service capsule-proxy -n capsule-system", { loadBalancer: { ingress: [{ ip }] } });
  const leadsTo = (ip: string) =>
    eventually(() => {
      assert.equal(route(), "Service EndpointSlice TLSRoute HTTPRoute");
      assert.deepEqual(get(management, "endpointslice kube-dev -n dev").endpoints[0].addresses, [ip]);
    });

  /** Does the work of Sveltos' classifier, which installs the agent in each cluster. */
  async function startAgent(chart: KubernetesObject[]): Promise<void> {
    const version = `v${sveltos.chart?.version}`;
    const url = `https://raw.githubusercontent.com/projectsveltos/classifier/${version}/pkg/agent/sveltos-agent.yaml`;
    const agent = await manifests("sveltos-agent.yaml", url);
    install(
      dev,
      [...chart.filter(({ metadata }) => metadata.name.endsWith(".lib.projectsveltos.io")), ...agent],
      namespace,
    );
    const flags = ["--cluster-namespace=dev", "--cluster-name=dev", "--cluster-type=Capi", `--version=${version}`];
    await start(dev, "sveltos-agent", objectOf(agent, "Deployment", "sveltos-agent-manager"), flags);
  }

  before(async () => {
    await Promise.all([management, dev].map((servers) => servers.startKubernetes()));
    await defineClusterApi(management, named(sol.addons, "cluster-api-operator"));
    await define(management, String(manifestsUrl(named(sol.addons, "gateway-api").chart ?? assert.fail())));
    await startSveltos(management, sveltos);
    const chart = await render(management, sveltos);
    await start(management, "event-manager", objectOf(chart, "Deployment", "event-manager"));
    await startAgent(chart);
    startControllerManager(management);

    const { cluster, steps } = named(downstream.clusters, "dev");
    applyAll(management, [
      ...sveltos.objects,
      cluster,
      ...steps.flat().filter(({ kind }) => /^(ProxmoxCluster|TalosControlPlane)$/.test(kind)),
      ...downstream.platform.filter(({ metadata }) => metadata.name === "downstream-kube-api"),
    ]);
    const kubeconfig = `--from-file=kubeconfig=${management.env.KUBECONFIG}`;
    management.kubectl(`create secret generic mgmt-sveltos-kubeconfig -n mgmt ${kubeconfig}`);
    setStatus(management, "sveltoscluster mgmt -n mgmt", { ready: true });
    const proxy = await render(dev, named(downstream.addons.dev, "capsule-proxy"));
    applyAll(
      dev,
      proxy.filter(({ kind }) => kind === "Service"),
    );
    connectCluster(management, "dev", dev);
  });
  after(() => Promise.all([management, dev].map((servers) => servers.stop())));

  it("does not exist while the proxy has no address", async () => {
    const report = await eventually(() => get(management, "eventreports -n dev").items[0].spec);
    assert.deepEqual(report.matchingResources ?? [], []);
    assert.equal(route(), "");
  });

  it("appears when the proxy gets its address", async () => {
    assign("192.0.2.17");
    await leadsTo("192.0.2.17");
    assert.deepEqual(get(management, "tlsroute kube-dev -n dev").spec.hostnames, ["kube.dev.k8s.example.net"]);
    assert.equal(
      get(management, "endpointslice kube-dev -n dev").ports[0].port,
      get(dev, "service capsule-proxy -n capsule-system").spec.ports[0].port,
    );
  });

  it("follows a new address", async () => {
    assign("192.0.2.18");
    await leadsTo("192.0.2.18");
  });

  it("is deleted with the label of its cluster, and returns with it", async () => {
    management.kubectl("label cluster dev -n dev capsule-");
    await eventually(() => assert.equal(route(), ""));
    // Sveltos misses a label that returns before it has cleaned up.
    await eventually(() => assert.deepEqual(get(management, "clusterprofiles").items, []));
    management.kubectl("label cluster dev -n dev capsule=true");
    await leadsTo("192.0.2.18");
  });

  it("is deleted with its cluster, and returns for a new one with the same name and address", async () => {
    assert.notEqual(route(), "");
    management.kubectl("delete cluster dev -n dev");
    await eventually(() => assert.equal(route(), ""));
    // A new cluster has none of these.
    dev.kubectl("delete eventsources --all");
    await eventually(() => assert.deepEqual(get(dev, "eventreports -A").items, []));
    management.kubectl("delete secret dev-kubeconfig -n dev");
    management.apply(named(downstream.clusters, "dev").cluster);
    connectCluster(management, "dev", dev);
    await leadsTo("192.0.2.18");
  });

  it("leaves a profile after its cluster, which the command in the manual deletes", async () => {
    management.kubectl("delete cluster dev -n dev");
    await eventually(() => assert.equal(route(), ""));
    const label = "eventtrigger.lib.projectsveltos.io/clustername=dev";
    assert.match(management.kubectl(`delete clusterprofiles -l ${label}`), /deleted/);
  });
});
