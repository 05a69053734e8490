/**
 * Deletes a cluster without machines, with the controllers of Cluster API, Argo CD and the garbage collector.
 * Port 9443 must be free. argocd opens its metrics port on all addresses.
 * @needs etcd kube-apiserver kubectl kube-controller-manager capi ipam capmox helm git redis-server argocd charts
 */
import assert from "node:assert/strict";
import { createServer } from "node:https";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { readStackFiles } from "../../../config/load.ts";
import { listenOnLoopback } from "../../../lab/loopback.ts";
import { requireWithin } from "../../../machines/wait.ts";
import { type Kubectl, kubectlFor } from "../../../operations/clients/kubectl.ts";
import { deleteCluster } from "../../../operations/downstream/delete-cluster.ts";
import { repositoryPart } from "../../../stacks/plan/git-repository.ts";
import { planCluster } from "../../../stacks/plan/plan.ts";
import { certificate, key } from "../../unit/machines/proxmox/test-certificate.ts";
import { applyAll, folder, named, objectOf, replaced, sol } from "./example.ts";
import { eventually, Servers } from "./servers.ts";
import { startArgo } from "./support/argocd.ts";
import { startProviders } from "./support/cluster-api-providers.ts";
import { commitOnly, serveGit } from "./support/git.ts";

describe("the deletion of a cluster, with real controllers", () => {
  const servers = new Servers();
  // The provider requests the version between reading and writing a ProxmoxCluster. Other controllers continue meanwhile.
  const slowProxmox = createServer({ cert: certificate, key }, async (_, response) => {
    await sleep(5000);
    response.end(JSON.stringify({ data: { release: "9.2" } }));
  });
  let proxmox: Awaited<ReturnType<typeof listenOnLoopback>>;
  let kubectl: Kubectl;

  before(async () => {
    proxmox = await listenOnLoopback(slowProxmox);
    await servers.startKubernetes();
    kubectl = kubectlFor(`${servers.env.KUBECONFIG}`);
    await startProviders(servers, ["capi", "ipam", "capmox"]);
  });
  after(async () => {
    await servers.stop();
    proxmox?.close();
  });

  /** Plans the example with one of its clusters, which has no machines. */
  function plan(name: string) {
    const files = readStackFiles(folder);
    const config = files.clusters.sol?.downstream ?? assert.fail();
    Object.assign(config, { delivery: "git", takesOver: true });
    Object.assign(config.proxmox ?? assert.fail(), {
      url: proxmox.url.replace("http:", "https:"),
      authority: certificate,
    });
    const { facts, addons, downstream = assert.fail() } = planCluster("sol", files);
    const cluster = named(downstream.clusters, name);
    const { spec } = objectOf(cluster.steps.flat(), "MachineDeployment", `${name}-workers`);
    Object.assign(spec as object, { replicas: 0 });
    const credentials = cluster.secrets.map(({ name, namespace, labels, keys }) => ({
      ...{ apiVersion: "v1", kind: "Secret" },
      ...{ metadata: { name, namespace, labels }, stringData: keys },
    }));
    // The other objects need External Secrets, Sveltos or a chart repository.
    const clusters = [{ ...cluster, registration: [], services: [], fromGit: cluster.fromGit?.slice(0, 1) ?? [] }];
    const path = `clusters/sol/apps/downstream/${name}.yaml`;
    const rendered = {
      [path]: repositoryPart(facts, addons, { ...downstream, clusters }).files[path] ?? assert.fail(),
    };
    return { credentials, objects: [cluster.cluster, ...cluster.steps.flat()], rendered };
  }

  /** Waits until the provider holds the credentials of a cluster and its pool of addresses. */
  async function provisioned(name: string): Promise<void> {
    await kubectl("wait", "proxmoxcluster", name, "--namespace", name, "--for=condition=Ready", "--timeout=200s");
    // The finalizer stands for VMs, which take time to delete.
    const patch = JSON.stringify([{ op: "add", path: "/metadata/finalizers/-", value: "example.net/vms" }]);
    await kubectl("patch", "machinedeployment", `${name}-workers`, "--namespace", name, "--type=json", "-p", patch);
    // The provider reconciles its own changes again, and the garbage collector finds new kinds every 30 seconds.
    await sleep(40_000);
  }

  async function finishWorkers(name: string): Promise<void> {
    await sleep(20_000);
    const patch = JSON.stringify({ metadata: { finalizers: [] } });
    await kubectl("patch", "machinedeployment", `${name}-workers`, "--namespace", name, "--type=merge", "-p", patch);
  }

  it("leaves no objects behind if Proxmox VE replies slowly", async () => {
    const { credentials, objects } = plan("media");
    applyAll(servers, [...credentials, ...objects]);
    await provisioned("media");
    const deletion = deleteCluster(kubectl, { name: "media", timeoutSeconds: 100, report: () => {} });
    await Promise.allSettled([deletion, finishWorkers("media")]);
    const kinds = "clusters,machinedeployments,proxmoxclusters,inclusterippools,secrets";
    const columns = ["--no-headers", "--output=custom-columns=KIND:.kind,FINALIZERS:.metadata.finalizers"];
    await requireWithin(30, async () => assert.equal(await kubectl("get", kinds, "-n", "media", ...columns), ""));
    await deletion;
  });

  it("needs only a commit after another commit has created it", async () => {
    const argocd = named(sol.addons, "argocd");
    const checkout = join(servers.folder, "clusters");
    const addresses = { "https://git.example.net/platform/clusters.git": await serveGit(servers, checkout) };
    const other = { "clusters/sol/apps/other.yaml": "apiVersion: v1\nkind: ConfigMap\nmetadata: { name: other }\n" };
    const { credentials, rendered } = plan("dev");
    commitOnly(servers, checkout, { ...other, ...rendered });
    await startArgo(servers, argocd);
    servers.apply(replaced(objectOf(argocd.objects, "Application", "orrery-platform"), addresses));
    const isSynced = () => {
      const { sync, operationState, conditions, resources } = JSON.parse(
        servers.kubectl("get application orrery-platform -n argocd -o json"),
      ).status;
      assert.deepEqual(
        [sync.status, operationState?.phase],
        ["Synced", "Succeeded"],
        JSON.stringify([conditions, operationState?.message, resources]),
      );
    };
    await eventually(isSynced);
    servers.apply(...credentials);
    await provisioned("dev");
    await eventually(isSynced);

    commitOnly(servers, checkout, other);
    servers.kubectl("annotate application orrery-platform -n argocd argocd.argoproj.io/refresh=normal");
    const deleting = (what: string) =>
      servers.kubectl(`get ${what} dev -n dev -o jsonpath={.metadata.deletionTimestamp}`) !== "";
    await eventually(() => assert.ok(deleting("cluster")));
    await sleep(10_000);
    const early = ["proxmoxcluster", "namespace"].filter(deleting);
    await finishWorkers("dev");
    await eventually(() => assert.equal(servers.kubectl("get clusters,proxmoxclusters,secrets -n dev -o name"), ""));
    await eventually(() => assert.equal(servers.kubectl("get namespace dev --ignore-not-found"), ""));
    assert.deepEqual(early, []);
    await eventually(isSynced);
  });
});
