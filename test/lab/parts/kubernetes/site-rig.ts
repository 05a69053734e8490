import assert from "node:assert/strict";
import { catalogue } from "../../../../src/catalogue/index.ts";
import { repositoryObjects } from "../../../../src/features/downstream/resources/cluster-plan.ts";
import { repositoryPart } from "../../../../src/features/gitops/plan/git-repository.ts";
import { harvesterHypervisor } from "../../../../src/lab/harvester/hypervisor.ts";
import type { ClusterApi } from "../../../../src/lab/kubernetes/api.ts";
import { definitionsOf, findChart } from "../../../../src/lab/kubernetes/charts.ts";
import type { Hypervisor } from "../../../../src/lab/kubernetes/cluster-api/hypervisor.ts";
import { Clusters } from "../../../../src/lab/kubernetes/clusters.ts";
import { applyChart } from "../../../../src/lab/kubernetes/helm.ts";
import { serverSideApplied } from "../../../../src/lab/kubernetes/server-side-apply.ts";
import type { KubernetesObject } from "../../../../src/lab/talos/interface.ts";
import { emptyWorld } from "../../../../src/lab/world/store.ts";
import { World } from "../../../../src/lab/world/world.ts";
import { type ClusterPlan, planCluster } from "../../../../src/program/plan/plan.ts";
import { testCluster, testShared } from "../../../support/site.ts";
import { TestRepository } from "../../support/repository.ts";
import { nodeOf } from "./rig.ts";

/** The management cluster `sol` with all of its controllers. Plans are applied without the engine of Pulumi. */
export class SiteRig {
  readonly world = new World(emptyWorld(), () => undefined);
  readonly git = new TestRepository();
  /** Names of the VMs on Proxmox. */
  readonly vms = new Set<string>();
  readonly api: ClusterApi;
  private readonly clusters = new Clusters(
    this.world,
    { hasApi: () => true, runningNodes: () => [nodeOf("solcp01", "controlplane")] },
    this.git.repositories,
  );
  private rendered: string[] = [];
  private readonly applied = new Map<string, KubernetesObject>();

  constructor() {
    const proxmox: Hypervisor = {
      clusterKind: "ProxmoxCluster",
      templateKind: "ProxmoxMachineTemplate",
      create: ({ name }) => {
        this.vms.add(name);
        return { id: name };
      },
      runs: (id) => this.vms.has(id),
      remove: (id) => void this.vms.delete(id),
    };
    this.clusters.hypervisors = [proxmox, harvesterHypervisor(this.world)];
    this.api = this.clusters.api("sol");
  }

  static plan(config: Record<string, unknown>, shared = testShared()): ClusterPlan {
    return planCluster("sol", { shared, clusters: { sol: testCluster(config) } });
  }

  /** Applies what `up` applies for the stack file. */
  async up(config: Record<string, unknown>, shared = testShared()): Promise<ClusterPlan> {
    const plan = SiteRig.plan(config, shared);
    for (const { name, namespace, chart, values, secrets, objectsBefore, objects } of plan.addons) {
      const labels = namespace.podSecurity && { "pod-security.kubernetes.io/enforce": namespace.podSecurity };
      this.namespace(namespace.name, labels);
      for (const secret of secrets) this.secret(secret);
      await this.apply(objectsBefore);
      if (chart?.manifests) this.api.define(definitionsOf(catalogue().find((entry) => entry.name === name) ?? {}));
      else if (chart) {
        const release = { name, namespace: namespace.name, chart: chart.name, values };
        applyChart(this.api, release, findChart(chart.name, chart.version, chart.repository));
      }
      await this.apply(objects);
    }
    await this.pass(150);
    const { downstream } = plan;
    assert.ok(downstream);
    if (downstream.services) this.namespace("downstream-services");
    for (const secret of downstream.services?.secrets ?? []) this.secret(secret);
    for (const { name, secrets } of downstream.clusters.filter(({ fromGit }) => !fromGit)) {
      this.namespace(name);
      for (const secret of secrets) this.secret(secret);
    }
    if (downstream.delivery === "direct") await this.apply(repositoryObjects(downstream));
    return plan;
  }

  /** Commits what `render` writes for the stack file. */
  render(config: Record<string, unknown>, shared = testShared()): void {
    const { facts, addons, downstream } = SiteRig.plan(config, shared);
    const { files } = repositoryPart(facts, addons, { downstream });
    this.git.push({ ...Object.fromEntries(this.rendered.map((path) => [path, undefined])), ...files });
    this.rendered = Object.keys(files);
  }

  /** Runs the controllers for a while. */
  async pass(seconds: number): Promise<void> {
    for (let at = 0; at < seconds; at += 10) {
      await this.world.clock.sleep(10_000);
      this.clusters.refresh("sol");
    }
  }

  /** Returns the API of a downstream cluster. */
  inside(name: string): ClusterApi {
    return this.clusters.api(`sol/${name}`);
  }

  /** Returns the number of ready machines of a cluster. */
  readyMachines(cluster: string): number {
    const isReady = ({ type, status }: { type: string; status: string }) => type === "Ready" && status === "True";
    const machines = this.api.all("machines.cluster.x-k8s.io");
    return machines.filter(({ metadata, status }) => metadata.namespace === cluster && status?.conditions.some(isReady))
      .length;
  }

  private namespace(name: string, labels: Record<string, string> = {}): void {
    if (this.api.get("v1", "Namespace", name)) return;
    this.api.create({ apiVersion: "v1", kind: "Namespace", metadata: { name, labels } });
  }

  private secret({ name, namespace, keys }: { name: string; namespace: string; keys: object }): void {
    this.api.apply({ apiVersion: "v1", kind: "Secret", metadata: { name, namespace }, stringData: keys });
  }

  private async apply(objects: readonly object[]): Promise<void> {
    for (const object of objects as KubernetesObject[]) {
      if (!this.api.kinds.find(object.apiVersion, object.kind)) await this.pass(90);
      const key = this.api.keyFor(object);
      this.api.apply(serverSideApplied(this.api.live(object), this.applied.get(key), object));
      this.applied.set(key, object);
    }
  }
}
