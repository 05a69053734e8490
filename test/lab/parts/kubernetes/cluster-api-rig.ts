import assert from "node:assert/strict";
import type { DownstreamCluster } from "../../../../src/features/downstream/plan/downstream-cluster.ts";
import { autoscalerChart } from "../../../../src/features/downstream/resources/autoscaler.ts";
import { planDownstreamCluster } from "../../../../src/features/downstream/resources/cluster-plan.ts";
import type { ClusterApi } from "../../../../src/lab/kubernetes/api.ts";
import { findChart } from "../../../../src/lab/kubernetes/charts.ts";
import type { Hypervisor } from "../../../../src/lab/kubernetes/cluster-api/hypervisor.ts";
import { downstreamKey } from "../../../../src/lab/kubernetes/cluster-keys.ts";
import { Clusters } from "../../../../src/lab/kubernetes/clusters.ts";
import { applyChart } from "../../../../src/lab/kubernetes/helm.ts";
import { serverSideApplied } from "../../../../src/lab/kubernetes/server-side-apply.ts";
import { conditionOf } from "../../../../src/lab/kubernetes/wait-for.ts";
import type { Guests } from "../../../../src/lab/talos/guests.ts";
import type { KubernetesObject } from "../../../../src/lab/talos/interface.ts";
import type { WorldRecord } from "../../../../src/lab/world/state.ts";
import { emptyWorld } from "../../../../src/lab/world/store.ts";
import { World } from "../../../../src/lab/world/world.ts";
import type { KubernetesObject as PlannedObject } from "../../../../src/model/facts.ts";
import type { Kubectl } from "../../../../src/operations/clients/kubectl.ts";
import { nodeOf } from "./rig.ts";

const namespaced = [
  "cluster.x-k8s.io/v1beta2/Cluster",
  "cluster.x-k8s.io/v1beta2/Machine",
  "cluster.x-k8s.io/v1beta2/MachineDeployment",
  "cluster.x-k8s.io/v1beta2/MachineHealthCheck",
  "bootstrap.cluster.x-k8s.io/v1alpha3/TalosConfig",
  "bootstrap.cluster.x-k8s.io/v1alpha3/TalosConfigTemplate",
  "infrastructure.cluster.x-k8s.io/v1alpha2/ProxmoxMachine",
  "infrastructure.cluster.x-k8s.io/v1beta1/HarvesterMachine",
  "controlplane.cluster.x-k8s.io/v1alpha3/TalosControlPlane",
  "infrastructure.cluster.x-k8s.io/v1alpha2/ProxmoxCluster",
  "infrastructure.cluster.x-k8s.io/v1alpha2/ProxmoxMachineTemplate",
  "infrastructure.cluster.x-k8s.io/v1beta1/HarvesterCluster",
  "infrastructure.cluster.x-k8s.io/v1beta1/HarvesterMachineTemplate",
  "operator.cluster.x-k8s.io/v1alpha2/CoreProvider",
];

/** A management cluster with Cluster API and simulated machines. */
export class ClusterApiRig {
  readonly world = new World(emptyWorld(), () => undefined);
  /** VMs by name, with their specification; some are stopped. */
  readonly vms: Record<string, { spec: Record<string, unknown>; runs: boolean }> = {};
  /** Names of VMs that cannot be deleted. */
  readonly held = new Set<string>();
  /** Whether the hosts have no memory for new VMs. */
  isFull = false;
  readonly api: ClusterApi;
  private readonly clusters = new Clusters(this.world, {
    hasApi: () => true,
    runningNodes: () => [nodeOf("solcp01", "controlplane")],
  });
  private readonly wishes = new Map<string, PlannedObject>();
  private readonly id: string;

  /** @param id cluster ID of Talos */
  constructor(id = "sol", guests?: Guests) {
    this.id = id;
    this.clusters.guests = guests;
    this.clusters.hypervisors = [this.hypervisor("Proxmox"), this.hypervisor("Harvester")];
    this.api = this.clusters.api(id);
    this.api.define(Object.fromEntries(namespaced.map((key) => [key, true])));
    this.runNetwork(this.api);
  }

  /** Applies the objects of a cluster as Pulumi does: with server-side apply, and deletes removed ones. */
  write(args: DownstreamCluster): void {
    const { name } = args;
    const plan = planDownstreamCluster(args);
    if (!this.api.get("v1", "Namespace", name)) {
      this.api.create({ apiVersion: "v1", kind: "Namespace", metadata: { name } });
      this.runNetwork(this.inside(name));
    }
    for (const { name: secret } of plan.secrets) {
      this.api.apply({ apiVersion: "v1", kind: "Secret", metadata: { name: secret, namespace: name } });
    }
    const objects = [plan.cluster, ...plan.steps.flat()];
    for (const object of objects) this.apply(object);
    const keys = objects.map(keyOf);
    for (const [key, { apiVersion, kind, metadata }] of this.wishes) {
      if (metadata.namespace !== name || keys.includes(key)) continue;
      this.api.delete(apiVersion, kind, metadata.name, metadata.namespace);
      this.wishes.delete(key);
    }
    if (plan.autoscaler) {
      const { name: release, namespace, values } = plan.autoscaler;
      const { repository, name: chart, version } = autoscalerChart;
      const inputs = { name: release, namespace, chart, version, values };
      applyChart(this.api, inputs, findChart(chart, version, repository));
    }
  }

  /** Applies one object instead of the planned one with the same name. */
  apply(object: PlannedObject): void {
    const { apiVersion, kind, metadata } = object;
    const wish = object as unknown as KubernetesObject;
    const live = this.api.get(apiVersion, kind, metadata.name, metadata.namespace);
    this.api.apply(serverSideApplied(live, this.wishes.get(keyOf(object)), wish));
    this.wishes.set(keyOf(object), object);
  }

  /** Runs the controllers for a while. */
  async pass(seconds: number): Promise<void> {
    this.clusters.refresh(this.id);
    await this.world.clock.sleep(seconds * 1000);
    this.clusters.refresh(this.id);
  }

  /** Returns the API of a downstream cluster. */
  inside(name: string): ClusterApi {
    return this.clusters.api(downstreamKey(this.id, name));
  }

  /** `kubectl` on the management cluster. Every call takes some time. */
  readonly kubectl: Kubectl = async (verb = "", ...args) => {
    const flag = (name: string) => args.find((each) => each.startsWith(`--${name}=`))?.slice(name.length + 3);
    const option = (name: string) => (args.includes(`--${name}`) ? args[args.indexOf(`--${name}`) + 1] : undefined);
    const [type = "", name = ""] = args;
    const fail = (stderr: string) => Object.assign(new Error(stderr), { stderr });
    const find = () => {
      const [label, value] = option("selector")?.split("=") ?? [];
      return (this.api.list(type) ?? []).filter(
        ({ metadata }) =>
          (args.includes("--all-namespaces") || metadata.namespace === option("namespace")) &&
          (name.startsWith("--") || metadata.name === name) &&
          (!label || (metadata.labels as Record<string, string>)[label] === value),
      );
    };
    await this.pass(1);
    if (verb === "wait") {
      const wanted = flag("for") ?? "";
      const holds = () => {
        this.clusters.refresh(this.id);
        const [object] = find();
        return wanted === "delete" ? !object : object !== undefined && conditionOf(wanted)(object);
      };
      if (await this.world.clock.until(holds, 1000 * Number.parseInt(flag("timeout") ?? "30", 10))) return "";
      throw fail(`error: timed out waiting for the condition on ${type}/${name}`);
    }
    const found = find();
    if (verb === "delete") {
      for (const { apiVersion, kind, metadata } of found) {
        this.api.delete(apiVersion, kind, metadata.name, metadata.namespace);
      }
      return "";
    }
    if (verb === "patch" && found[0]) {
      const { metadata } = found[0];
      const patch: Record<"labels" | "annotations", object> = JSON.parse(option("patch") ?? "").metadata;
      for (const key of ["labels", "annotations"] as const) {
        const entries = Object.entries({ ...metadata[key], ...patch[key] });
        metadata[key] = Object.fromEntries(entries.filter(([, value]) => value !== null));
      }
      this.world.touch();
    }
    if (option("output") === "name") return found.map(({ metadata }) => metadata.name).join("\n");
    if (name.startsWith("--")) return JSON.stringify({ items: found });
    if (!found[0]) throw fail(`Error from server (NotFound): ${type} "${name}" not found`);
    return JSON.stringify(found[0]);
  };

  get(kind: string, name: string, namespace = "media"): KubernetesObject {
    const found = this.api
      .list(kind)
      ?.find(({ metadata }) => metadata.name === name && metadata.namespace === namespace);
    assert.ok(found, `there is no ${kind} ${namespace}/${name}`);
    return found;
  }

  /** Returns the names of a group's VMs: `media-workers`. */
  machines(prefix: string): string[] {
    return Object.keys(this.vms)
      .filter((name) => name.startsWith(`${prefix}-`))
      .sort();
  }

  /** Returns recorded events of the machines, in order. */
  history(...kinds: string[]): string[] {
    const told = ({ kind, subject }: WorldRecord) => `${kind} ${subject.replace(/-[0-9a-f]{5}$/, "")}`;
    return this.world.state.records.filter(({ kind }) => kinds.includes(kind)).map(told);
  }

  /** Runs the Cluster API operator. */
  runOperator(): void {
    this.api.create({ apiVersion: "v1", kind: "Namespace", metadata: { name: "cluster-api-system" } });
    this.api.state.workloads["Deployment.apps/cluster-api-system/cluster-api-operator"] = {
      hostNetwork: false,
      needsLevel: "baseline",
      needsSecrets: [],
      readyAtMs: 0,
    };
  }

  private runNetwork({ state }: ClusterApi): void {
    state.workloads["DaemonSet.apps/kube-system/cilium"] = {
      hostNetwork: true,
      needsLevel: "privileged",
      needsSecrets: [],
      readyAtMs: 0,
    };
  }

  private hypervisor(provider: string): Hypervisor {
    return {
      clusterKind: `${provider}Cluster`,
      templateKind: `${provider}MachineTemplate`,
      create: ({ name, spec }) => {
        if (this.isFull) return { problem: "cannot reserve memory", isFinal: true };
        this.vms[name] = { spec, runs: true };
        return { id: name };
      },
      runs: (id) => this.vms[id]?.runs ?? false,
      remove: (id) => {
        if (this.held.has(id)) return `${id} is locked`;
        delete this.vms[id];
        return undefined;
      },
    };
  }
}

function keyOf({ kind, metadata }: PlannedObject): string {
  return `${kind} ${metadata.namespace}/${metadata.name}`;
}
