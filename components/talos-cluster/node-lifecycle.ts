/**
 * Manages the nodes that already run. Resource hooks pass each change through the gate in `src/operations`, which
 * checks the cluster's health before a node changes. At the end of a run, nodes that have dropped out of the cluster
 * are restored.
 */
import * as pulumi from "@pulumi/pulumi";
import type { Secrets } from "@pulumiverse/talos/machine/secrets.js";
import { messageOf } from "../../src/model/message.ts";
import { rejectUnlessDestroyed } from "../../src/operations/guards/rejection.ts";
import { machineGuard } from "../../src/operations/guards/replacement-hooks.ts";
import { whenKnown } from "../../src/operations/hooks/hooks.ts";
import { NodeHooks } from "../../src/operations/nodes/node-hooks.ts";
import { NoUpdate } from "../../src/operations/nodes/repairs.ts";
import { type ClusterContext, withoutNetbooted } from "./args.ts";
import { knownCredentials } from "./credentials.ts";
import { PublicRecords } from "./public-records.ts";

interface NodeInputs {
  secrets: Secrets;
  talosconfig: pulumi.Output<string>;
  snapshotPassword: pulumi.Output<string>;
  /** Text of each node's machine configuration. */
  configurations: Map<string, pulumi.Output<string>>;
}

/** The resources that have the hooks. The maps use the names of the nodes. */
interface NodeResources {
  vms: ReadonlyMap<string, pulumi.Resource>;
  haRules: readonly pulumi.Resource[];
  configured: ReadonlyMap<string, pulumi.Resource>;
  bootstrap?: pulumi.Resource;
}

/** Owns the hooks of a cluster's nodes. Create it before their resources, then call `follow`, and finally `settle`. */
export class NodeLifecycle {
  readonly hooks: NodeHooks;
  /** Refuses to delete the VM of a node that is still planned. */
  readonly machineGuard: ReturnType<typeof machineGuard>;
  readonly publicRecords: PublicRecords;
  /** Secret text of each node's machine configuration. */
  readonly texts: ReadonlyMap<string, pulumi.Output<string>>;
  /** After {@link settle} in a preview: healthy nodes whose settings in Proxmox VE an update corrects. */
  pendingNodes: readonly string[] = [];

  private readonly cluster: ClusterContext;
  private readonly settled = Promise.withResolvers<void>();
  private resources: NodeResources = { vms: new Map(), haRules: [], configured: new Map() };
  private changed: Promise<void> = Promise.resolve();

  constructor(cluster: ClusterContext, { secrets, talosconfig, snapshotPassword, configurations }: NodeInputs) {
    const { name, parent, facts, config, deployed, deployedStack } = cluster;
    this.cluster = cluster;
    this.texts = configurations;
    this.machineGuard = machineGuard(name, facts.nodes, config.protect, deployedStack);
    this.publicRecords = new PublicRecords(cluster);
    this.hooks = new NodeHooks(parent, name, {
      ...cluster,
      snapshots: { folder: cluster.snapshotFolder, password: snapshotPassword },
      talosconfig: knownCredentials(talosconfig, secrets, deployed.talosconfig),
      configurations,
      publicValues: (node) => this.publicRecords.compared(node),
      resourceOf: (node) => this.resources.configured.get(node) ?? this.resources.bootstrap,
      machineOf: (node) => this.resources.vms.get(node),
      isMachineReplaced: (node) => this.resources.vms.has(node) && !this.machineGuard.registered.has(node),
    });
  }

  /** Must be called when all resources are declared. Ends the rollout once Pulumi has updated them all. */
  follow(resources: Required<NodeResources>): void {
    const { configured, bootstrap, haRules } = resources;
    this.resources = resources;
    // A preview changes no nodes, so it need not wait for these resources before it queries the nodes.
    const changing = pulumi.runtime.isDryRun() ? [] : [...configured.values(), bootstrap, ...haRules];
    this.changed = Promise.all(changing.map(({ urn }) => whenKnown(urn))).then(() => this.hooks.endRollout());
  }

  /** Configurations of the nodes, except those that wait for the cluster's network boot server, Tinkerbell. */
  get configurations(): pulumi.Resource[] {
    return withoutNetbooted(this.cluster, this.resources.configured);
  }

  /** Resolves when {@link settle} has returned. */
  get whenSettled(): Promise<void> {
    return this.settled.promise;
  }

  /**
   * Waits until the nodes have changed. An update then restores the nodes that are missing from the cluster, and a
   * preview returns their names.
   */
  async settle(): Promise<string[]> {
    try {
      const { absent = [], pending = [] } = await this.hooks.rejoin(this.changed);
      this.pendingNodes = pending;
      this.settled.resolve();
      await this.hooks.upgrade.checkPreview();
      return absent;
    } catch (error) {
      if (!(error instanceof NoUpdate)) await rejectUnlessDestroyed(`${this.cluster.name}-nodes`, messageOf(error));
      this.settled.resolve();
      return [];
    }
  }
}
