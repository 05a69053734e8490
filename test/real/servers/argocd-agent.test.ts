/**
 * Runs the principal in one cluster, and Argo CD with an agent in another: first as `downstream.apps: agent` sets it up,
 * then in the mode `managed`. OpenSSL issues the certificates.
 * @needs etcd kube-apiserver kubectl kube-controller-manager helm git redis-server argocd argocd-agent socat
 * @needs namespaces charts
 */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { mergeValues } from "../../../catalogue/merge.ts";
import type { ClusterConfig } from "../../../config/index.ts";
import { readStackFiles } from "../../../config/load.ts";
import type { Yaml } from "../../../lab/talos/interface.ts";
import { planCluster } from "../../../stacks/plan/plan.ts";
import { folder, named, objectOf, replaced } from "./example.ts";
import { eventually, Servers } from "./servers.ts";
import { startArgo } from "./support/argocd.ts";
import { agentNetwork, startAgentAddon } from "./support/argocd-agents.ts";
import { install, render } from "./support/controllers.ts";
import { commitOnly, serveGit } from "./support/git.ts";
import type { Pod } from "./support/pod.ts";
import type { PodNetwork } from "./support/private-network.ts";
import { get } from "./support/tenants.ts";

const apiVersion = "argoproj.io/v1alpha1";

function planned(addons: object = {}): ReturnType<typeof planCluster> {
  const site = readStackFiles(folder);
  const sol = mergeValues(site.clusters.sol ?? assert.fail(), {
    addons: {
      "argocd-agent-principal": true,
      "cert-manager": {
        settings: { vault: { url: "https://openbao-active.openbao.svc:8200", authoritySecret: "cluster-ca" } },
      },
    },
    downstream: { apps: "agent", appsLayout: "workloads", addons },
  }) as ClusterConfig;
  return planCluster("sol", { ...site, clusters: { sol } });
}

function manifest(name: string, text: string): string {
  return JSON.stringify({ apiVersion: "v1", kind: "ConfigMap", metadata: { name }, data: { text } });
}

describe("Argo CD's principal and agent", () => {
  const [central, cluster] = [new Servers(), new Servers()];
  const networks: PodNetwork[] = [];
  const repository = join(cluster.folder, "repository");
  const { addons, downstream } = planned();
  let network: PodNetwork;
  let access: Parameters<typeof startAgentAddon>[2];
  let agent: Pod;
  let repoURL = "";
  let revision = "";
  let centralApplications: Yaml[] = [];

  function push(text: string): void {
    const files = {
      "clusters/media/apps/shop.yaml": manifest("shop", text),
      "clusters/blog/blog.yaml": manifest("blog", text),
    };
    revision = commitOnly(cluster, repository, files);
  }

  /** Waits until the central copy of an Application reports the newest commit. */
  async function synced(application: string): Promise<void> {
    await eventually(() => {
      assert.partialDeepStrictEqual(get(central, `application ${application}`).status.sync, {
        status: "Synced",
        revision,
      });
    });
  }

  before(async () => {
    // With an old etcd, the cache lags behind and ends the watches of the agent.
    await Promise.all([central, cluster].map((each) => each.startKubernetes(["--watch-cache=false"])));
    repoURL = await serveGit(cluster, repository);
    push("first");
    const argo = named(downstream?.addons.media, "argocd");
    await startArgo(cluster, argo);
    install(central, await render(central, named(addons, "argocd")), "argocd");
    central.apply(...named(addons, "argocd").objects);
    centralApplications = get(central, "applications -n argocd").items;

    const principal = named(addons, "argocd-agent-principal");
    const service: Yaml = objectOf(principal.objects, "Service", "argocd-agent-principal-outside");
    const issuers = { vault: central.certificate("vault"), "cluster-ca": central.certificate("cluster-ca") };
    const secrets = {
      argocdAgentAuthority: readFileSync(issuers.vault.certificate, "utf8"),
      argocdAgentTokenKey: central.run(["openssl", "genpkey", "-algorithm", "RSA"]),
    };
    access = { issuers, secrets, host: service.metadata.annotations["external-dns.alpha.kubernetes.io/hostname"] };
    const centralNetwork = await agentNetwork(central);
    network = await agentNetwork(cluster);
    networks.push(centralNetwork, network);
    const [{ port, targetPort }] = service.spec.ports;
    network.forward(port, centralNetwork, targetPort);
    await startAgentAddon(centralNetwork, principal, access);
    agent = await startAgentAddon(network, named(downstream?.addons.media, "argocd-agent"), access);
    // Must be last: the steps above block this process, which also serves Git.
    cluster.apply(...replaced(argo.objects, { "https://git.example.net/platform/clusters.git": repoURL }));
  });
  after(async () => {
    for (const each of [...networks, cluster, central]) await each.stop();
  });

  it("registers a downstream cluster, and reports the Application of a file in Git", async () => {
    await synced("media-apps-shop.yaml -n media");
    assert.equal(get(cluster, "configmap shop").data.text, "first");
    const { spec } = get(central, "application media-apps-shop.yaml -n media");
    assert.equal(spec.destination.name, "media");
    await eventually(() =>
      assert.deepEqual(get(central, `appproject ${spec.project} -n argocd`).spec.sourceNamespaces, ["media"]),
    );
  });

  it("syncs a new commit after a refresh in the central cluster", async () => {
    push("second");
    central.kubectl("annotate applications --all -n media argocd.argoproj.io/refresh=normal");
    await synced("media-apps-shop.yaml -n media");
    assert.equal(get(cluster, "configmap shop").data.text, "second");
  });

  it("syncs a central Application in the mode managed, and keeps the Applications that both clusters had", async () => {
    await agent.kill();
    const own = (): string =>
      cluster.kubectl("get -n argocd application/media-apps-shop.yaml appproject/default -o jsonpath={..metadata.uid}");
    const before = own();
    const managed = planned({ "argocd-agent": { settings: { mode: "managed" } } }).downstream?.addons.dev;
    await startAgentAddon(network, named(managed, "argocd-agent"), access);
    const destination = { name: "dev", namespace: "default" };
    central.kubectl("create namespace dev");
    central.apply(
      {
        apiVersion,
        kind: "AppProject",
        metadata: { name: "central", namespace: "argocd" },
        spec: { sourceNamespaces: ["dev"], sourceRepos: [repoURL], destinations: [destination] },
      },
      {
        apiVersion,
        kind: "Application",
        metadata: { name: "blog", namespace: "dev" },
        spec: {
          project: "central",
          source: { repoURL, path: "clusters/blog" },
          destination,
          syncPolicy: { automated: {} },
        },
      },
    );
    await synced("blog -n dev");
    assert.equal(get(cluster, "configmap blog").data.text, "second");
    assert.equal(own(), before);
    assert.deepEqual(get(central, "applications -n argocd").items, centralApplications);
  });
});
