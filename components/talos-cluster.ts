import * as pulumi from "@pulumi/pulumi";
import { types } from "../src/model/resource-types.ts";
import type { ComposedOptions } from "./composed-options.ts";
import type { Network } from "./network.ts";
import { type ClusterVersions, type ComposedArgs, versionsOf } from "./stack-plan.ts";
import { applyConfigurations } from "./talos-cluster/apply-configurations.ts";
import { nodesWith } from "./talos-cluster/args.ts";
import { bootstrapEtcd } from "./talos-cluster/bootstrap-etcd.ts";
import { clusterRecord } from "./talos-cluster/cluster-record.ts";
import { renderConfigurations } from "./talos-cluster/configurations.ts";
import { createKubeconfig, renderTalosconfig } from "./talos-cluster/credentials.ts";
import { createMachines } from "./talos-cluster/machines.ts";
import { NodeLifecycle } from "./talos-cluster/node-lifecycle.ts";
import { type NodeSummary, summaryOf } from "./talos-cluster/node-summary.ts";
import { createSecrets, snapshotPasswordOf } from "./talos-cluster/secrets.ts";
import type { TalosImage } from "./talos-image.ts";
import { WiredPlan } from "./wiring.ts";

export type { NodeSummary };

export interface ComposedClusterArgs extends ComposedArgs {
  /** The image that the machines boot and install. */
  image: TalosImage;
  /** The network that the machines wait for. They also get its security group. */
  network: Network;
}

/**
 * A Kubernetes cluster on Talos: its PKI, VMs, machine configurations and admin credentials. Changes and upgrades roll
 * out with health checks between the nodes. A node leaves etcd and Kubernetes before its VM is deleted.
 */
export class TalosCluster extends pulumi.ComponentResource {
  /** Admin kubeconfig, as a secret. */
  readonly kubeconfig: pulumi.Output<string>;
  /** Admin talosconfig, as a secret. */
  readonly talosconfig: pulumi.Output<string>;
  /** Password for the etcd snapshots that `up` saves before an upgrade, as a secret. */
  readonly snapshotPassword: pulumi.Output<string>;
  /** URL of the Kubernetes API. */
  readonly endpoint: string;
  /** Names, roles, hosts and addresses of the nodes. */
  readonly nodes: NodeSummary[];
  /** Versions from the `shared` stack. */
  readonly versions: ClusterVersions;
  /** Use it in `dependsOn` to wait for etcd and the Kubernetes API, but not for the add-ons. */
  readonly ready: pulumi.Resource;
  // Private, because it refers to the decrypted state, and Pulumi prints all properties of a component that a program
  // returns as an output.
  readonly #lifecycle: NodeLifecycle;

  /**
   * Creates the cluster's PKI and VMs, configures Talos on them, and bootstraps Kubernetes. The number and size of the
   * nodes are in the stack file; use `transforms` for a property of a VM that has no key there. Each input that a
   * transform returns replaces the old one, so spread nested ones, such as `props.cpu`.
   * @param name `plan.name`
   * @param opts resource options, such as `protect`, `transforms` and `dependsOn`
   * @example
   * ```ts
   * new TalosCluster(plan.name, { plan, image, network }, {
   *   protect: plan.name === "sol",
   *   transforms: [
   *     ({ type, props }) =>
   *       type === "proxmoxve:index/vmLegacy:VmLegacy"
   *         ? { props: { keyboardLayout: "de", cpu: { ...props.cpu, limit: 2 } } }
   *         : undefined,
   *   ],
   * });
   * ```
   */
  constructor(name: string, args: ComposedClusterArgs, opts?: ComposedOptions) {
    // `args.plan` is only a summary. Its wiring has the complete arguments, such as the planned nodes in `facts`.
    const wired = WiredPlan.wiringOf("TalosCluster", name, args).cluster(name, args, opts);
    super(types.talosCluster, name, {}, wired.opts);
    const cluster = { ...wired.args, name, parent: this };

    // Secrets, and the values that follow from them.
    const secrets = createSecrets(cluster, () => this.#lifecycle.hooks.resetUnrecorded());
    const talosconfig = renderTalosconfig(cluster, secrets);
    const { configurations, forms } = renderConfigurations(cluster, { ...cluster, secrets });
    const snapshotPassword = snapshotPasswordOf(secrets);

    // The resources below get the lifecycle's hooks, which decide when a running node can change.
    const lifecycle = new NodeLifecycle(cluster, { secrets, talosconfig, snapshotPassword, configurations });
    const { hooks } = lifecycle;

    // The machines get their configurations, and the control planes then start etcd.
    const { vms, haRules } = createMachines(cluster, secrets, lifecycle, forms);
    const configured = applyConfigurations(cluster, { secrets, configurations, vms, hooks });
    const bootstrap = bootstrapEtcd(cluster, { talosconfig, configured, hooks });
    this.kubeconfig = createKubeconfig(cluster, secrets, bootstrap);
    lifecycle.follow({ vms, haRules, configured, bootstrap });

    this.talosconfig = talosconfig;
    this.snapshotPassword = snapshotPassword;
    this.endpoint = cluster.facts.addresses.endpoint;
    this.nodes = nodesWith(types.configurationApply, cluster).map(summaryOf);
    this.versions = versionsOf(cluster.facts);
    this.ready = bootstrap;
    this.#lifecycle = lifecycle;
    this.registerOutputs(clusterRecord(cluster, { talosconfig, forms, bootstrap, lifecycle }));
    wired.created(this);
  }

  /** @internal */
  get lifecycle(): NodeLifecycle {
    return this.#lifecycle;
  }
}
