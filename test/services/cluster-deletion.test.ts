/**
 * Deletes a cluster without machines, with the controllers of Cluster API and the garbage collector of Kubernetes.
 * Needs etcd, kube-apiserver, kubectl, kube-controller-manager, the controllers capi, cabpt, cacppt, ipam and capmox,
 * and the port 9443.
 */
import assert from "node:assert/strict";
import { createServer } from "node:https";
import { setTimeout as sleep } from "node:timers/promises";
import { readStackFiles } from "../../config/load.ts";
import { listenOnLoopback } from "../../lab/loopback.ts";
import { requireWithin } from "../../machines/wait.ts";
import { type Kubectl, kubectlFor } from "../../operations/clients/kubectl.ts";
import { deleteCluster } from "../../operations/downstream/delete-cluster.ts";
import { planCluster } from "../../stacks/plan/plan.ts";
import { certificate, key } from "../unit/machines/proxmox/test-certificate.ts";
import { applyAll, folder, named, objectOf } from "./example.ts";
import { Servers } from "./servers.ts";
import { startProviders } from "./support/cluster-api-providers.ts";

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
    await startProviders(servers);
  });
  after(async () => {
    await servers.stop();
    proxmox?.close();
  });

  /** Applies a cluster of the example, and waits until the provider holds its credentials and its pool of addresses. */
  async function create(name: string): Promise<void> {
    const files = readStackFiles(folder);
    const access = files.clusters.sol?.downstream?.proxmox ?? assert.fail();
    Object.assign(access, { url: proxmox.url.replace("http:", "https:"), authority: certificate });
    const { secrets, cluster, steps } = named(planCluster("sol", files).downstream?.clusters, name);
    const credentials = secrets.map(({ name, namespace, labels, keys }) => ({
      ...{ apiVersion: "v1", kind: "Secret" },
      ...{ metadata: { name, namespace, labels }, stringData: keys },
    }));
    const { metadata, spec, ...kind } = objectOf(steps.flat(), "MachineDeployment", `${name}-workers`);
    // The finalizer stands for VMs, which take time to delete.
    const workers = {
      ...{ ...kind, metadata: { ...metadata, finalizers: ["example.net/vms"] } },
      spec: { ...(spec as object), replicas: 0 },
    };
    applyAll(servers, [...credentials, cluster, objectOf(steps.flat(), "ProxmoxCluster", name), workers]);
    await kubectl("wait", "proxmoxcluster", name, "--namespace", name, "--for=condition=Ready", "--timeout=200s");
    // The provider reconciles its own changes again, and the garbage collector finds new kinds every 30 seconds.
    await sleep(40_000);
  }

  async function finishWorkers(name: string): Promise<void> {
    await sleep(20_000);
    const patch = JSON.stringify({ metadata: { finalizers: [] } });
    await kubectl("patch", "machinedeployment", `${name}-workers`, "--namespace", name, "--type=merge", "-p", patch);
  }

  it("leaves no objects behind if Proxmox VE replies slowly", async () => {
    await create("media");
    const deletion = deleteCluster(kubectl, { name: "media", timeoutSeconds: 100, report: () => {} });
    await Promise.allSettled([deletion, finishWorkers("media")]);
    const kinds = "clusters,machinedeployments,proxmoxclusters,inclusterippools,secrets";
    const columns = ["--no-headers", "--output=custom-columns=KIND:.kind,FINALIZERS:.metadata.finalizers"];
    await requireWithin(30, async () => assert.equal(await kubectl("get", kinds, "-n", "media", ...columns), ""));
    await deletion;
  });
});
