/**
 * The autoscaler of the example's cluster dev, with the pod and the role of its chart, and the core controller of
 * Cluster API. The cluster is an API server with a scheduler. The test does the work of the other providers.
 * @needs etcd kube-apiserver kubectl kube-controller-manager kube-scheduler helm capi cluster-autoscaler root charts
 */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { mergeValues } from "../../../catalogue/merge.ts";
import { autoscalerChart } from "../../../components/downstream-clusters/autoscaler.ts";
import { readStackFiles } from "../../../config/load.ts";
import { clusterLabel, reference } from "../../../model/downstream-names.ts";
import { planCluster } from "../../../stacks/plan/plan.ts";
import { freePort } from "../../support/ports.ts";
import type { Open } from "../proxmox/support/client.ts";
import { applyAll, folder, named, objectOf } from "./example.ts";
import { eventually, Servers } from "./servers.ts";
import { startProviders } from "./support/cluster-api-providers.ts";
import { install, render } from "./support/controllers.ts";
import { Pod } from "./support/pod.ts";

const files = readStackFiles(folder);
Object.assign(files.shared.releases.plain, { kubernetes: "1.34.3" });
const { cluster, steps, autoscaler = assert.fail() } = named(planCluster("sol", files).downstream?.clusters, "dev");
const objects: Open[] = steps.flat();
const provisioned = { initialization: { provisioned: true } };

/** Makes v1beta1 the preferred version of the group, as the providers for Harvester and Tinkerbell do. */
const harvesterKind = {
  apiVersion: "apiextensions.k8s.io/v1",
  kind: "CustomResourceDefinition",
  metadata: { name: "harvesterclusters.infrastructure.cluster.x-k8s.io" },
  spec: {
    group: "infrastructure.cluster.x-k8s.io",
    scope: "Namespaced",
    names: { kind: "HarvesterCluster", plural: "harvesterclusters" },
    versions: [{ name: "v1beta1", served: true, storage: true, schema: { openAPIV3Schema: { type: "object" } } }],
  },
};

describe("the autoscaler, with the core controller of Cluster API", function () {
  this.bail(true);
  const [home, dev] = [new Servers(), new Servers()];
  let pod: Pod;
  const list = (servers: Servers, what: string): Open[] => JSON.parse(servers.kubectl(`get ${what} -A -o json`)).items;
  const setStatus = (what: string, status: object) =>
    home.kubectl(`patch ${what} -n dev --subresource status --type merge --patch ${JSON.stringify({ status })}`);

  before(async () => {
    await home.startKubernetes();
    await dev.startKubernetes(["--disable-admission-plugins=ServiceAccount,TaintNodesByCondition"]);
    dev.start(["kube-scheduler", `--kubeconfig=${dev.env.KUBECONFIG}`, "--leader-elect=false", "--secure-port=0"]);
    await startProviders(home, ["capi"]);
    applyAll(home, [harvesterKind, cluster, ...objects]);
    home.kubectl("label namespace dev pod-security.kubernetes.io/enforce=baseline");
    createControlPlane();
  });
  after(() => Promise.all([home.stop(), dev.stop()]));

  /** Cluster API only deletes the nodes of clusters that have a Machine for a control plane. */
  function createControlPlane(): void {
    const labels = { [clusterLabel]: "dev", "cluster.x-k8s.io/control-plane": "" };
    const metadata = { name: "dev-control-plane", namespace: "dev", labels };
    const { apiVersion, spec } = objects.find(({ kind }) => kind === "ProxmoxMachineTemplate");
    const vm = { apiVersion, kind: "ProxmoxMachine", metadata, spec: spec.template.spec };
    const machine = { clusterName: "dev", bootstrap: { dataSecretName: "talos" }, infrastructureRef: reference(vm) };
    const stringData = { value: dev.kubectl("config view --flatten") };
    home.apply(
      vm,
      { apiVersion: cluster.apiVersion, kind: "Machine", metadata, spec: machine },
      { apiVersion: "v1", kind: "Secret", metadata: { ...metadata, name: "dev-kubeconfig" }, stringData },
    );
    const { version } = objectOf(objects, "TalosControlPlane", metadata.name).spec as Open;
    setStatus("proxmoxcluster/dev", provisioned);
    setStatus(`taloscontrolplane/${metadata.name}`, { initialized: true, ready: true, version });
  }

  /** Turns a new VM into a node. */
  function boot({ metadata: { name, uid }, spec }: Open): void {
    const providerID = `proxmox://${uid}`;
    const isWorker = name.startsWith("dev-workers");
    if (isWorker) setStatus(`talosconfig/${name}`, { ready: true, dataSecretName: "talos" });
    setStatus(`proxmoxmachine/${name}`, provisioned);
    home.kubectl(
      `patch proxmoxmachine/${name} -n dev --type merge --patch ${JSON.stringify({ spec: { providerID } })}`,
    );
    dev.apply({
      ...{ apiVersion: "v1", kind: "Node", metadata: { name } },
      spec: {
        providerID,
        taints: isWorker ? [] : [{ key: "node-role.kubernetes.io/control-plane", effect: "NoSchedule" }],
      },
      status: {
        capacity: { cpu: `${spec.numCores}`, memory: `${spec.memoryMiB}Mi`, pods: "110" },
        // The autoscaler reads the templates while no worker has been ready for a minute, as in every new cluster.
        conditions: [{ type: "Ready", status: "True", lastTransitionTime: new Date(Date.now() + 3_600_000) }],
      },
    });
  }

  /** Waits for a number of workers, each with a VM and a node. */
  function settled(workers: number): Promise<void> {
    return eventually(() => {
      const [deployment, ...vms] = list(home, "machinedeployments,proxmoxmachines");
      for (const vm of vms) if (!vm.spec.providerID) boot(vm);
      assert.deepEqual([deployment.spec.replicas, vms.length - 1], [workers, workers], pod?.log.slice(-4000));
      const nodes = list(home, "machines").map(({ status }) => status.nodeRef?.name);
      assert.deepEqual(
        list(dev, "nodes").map(({ metadata }) => metadata.name),
        nodes,
      );
    });
  }

  /** Starts the autoscaler with changed values, and with seconds instead of minutes before it deletes a node. */
  async function restart(changes: Open): Promise<void> {
    await pod?.kill();
    const { name, namespace } = autoscaler;
    const values = { ...autoscaler.values, ...changes };
    const chart = await render(home, { name, chart: autoscalerChart, namespace: { name: namespace }, values });
    install(home, chart, namespace);
    const delays = ["scale-down-unneeded-time", "scale-down-delay-after-add", "unremovable-node-recheck-timeout"];
    const [program, address, port] = ["cluster-autoscaler", "127.0.0.1", await freePort()];
    const args = [`--address=${address}:${port}`, ...delays.map((flag) => `--${flag}=10s`)];
    pod = new Pod(home, objectOf(chart, "Deployment", name), { name: `${name}-${port}`, address, program, args });
    pod.write(`/${program}`, `#!/bin/sh\nexec ${program} "$@"\n`, 0o755);
    pod.start();
  }

  it("starts with the minimum", async () => {
    const containers = [{ name: "load", image: "load", resources: { requests: { cpu: "3" } } }];
    const spec = { containers, terminationGracePeriodSeconds: 0 };
    dev.apply(...[..."abcd"].map((name) => ({ apiVersion: "v1", kind: "Pod", metadata: { name }, spec })));
    await settled(1);
  });

  for (const [title, changes, error] of [
    [
      "with the role of its chart alone",
      { rbac: { clusterScoped: false } },
      /cannot list resource \W+proxmoxmachinetemplates/,
    ],
    [
      "if it assumes the API version of Harvester",
      { extraEnv: {} },
      /v1beta1, Resource=proxmoxmachinetemplates: the server could not find/,
    ],
  ] as const) {
    it(`does nothing ${title}`, async () => {
      await restart(changes);
      await eventually(() => assert.ok(error.test(pod.log), pod.log.slice(-4000)));
      await sleep(20_000);
      await settled(1);
    });
  }

  it("adds workers for pending pods with Orrery's values, up to the maximum", async () => {
    await restart({});
    await settled(3);
    await eventually(() => assert.equal(list(dev, "pods").filter(({ spec }) => spec.nodeName).length, 3));
  });

  it("keeps the number when the objects are applied again", () => {
    home.apply(objectOf(objects, "MachineDeployment", "dev-workers"));
    assert.equal(list(home, "machinedeployments")[0].spec.replicas, 3);
  });

  it("deletes the idle workers, and keeps the one in use", async () => {
    const { metadata, spec } = list(dev, "pods").findLast((each) => each.spec.nodeName);
    dev.kubectl(`delete pods --field-selector metadata.name!=${metadata.name}`);
    await settled(1);
    assert.equal(list(dev, "nodes")[1].metadata.name, spec.nodeName);
  });

  it("follows a larger minimum", async () => {
    const annotations = { "cluster.x-k8s.io/cluster-api-autoscaler-node-group-min-size": "2" };
    home.apply(mergeValues(objectOf(objects, "MachineDeployment", "dev-workers"), { metadata: { annotations } }));
    await settled(2);
  });

  it("needs no other permissions", () => assert.equal(pod.log.match(/^.*forbidden.*$/m)?.[0], undefined));
});
