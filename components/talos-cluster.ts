import { Command } from "@pulumi/command/local/command.js";
import * as pulumi from "@pulumi/pulumi";
import { getConfigurationOutput as getClientConfiguration } from "@pulumiverse/talos/client/getConfiguration.js";
import { Kubeconfig } from "@pulumiverse/talos/cluster/kubeconfig.js";
import { ConfigurationApply } from "@pulumiverse/talos/machine/configurationApply.js";
import { Secrets } from "@pulumiverse/talos/machine/secrets.js";
import type { AddonPlan } from "../catalogue/addon.ts";
import { machineRequirements } from "../catalogue/plan/addon-plan.ts";
import { unfinished } from "../facts/canaries.ts";
import { withEndpoint } from "../facts/endpoint.ts";
import type { NodePlan, UpgradeTimes } from "../facts/facts.ts";
import { messageOf } from "../facts/message.ts";
import type { MaybeObserved } from "../facts/observed.ts";
import { hasResource, onlineNodes, splitOffline } from "../facts/offline.ts";
import { types } from "../facts/resource-types.ts";
import { revealed } from "../facts/secret-marks.ts";
import { formOfNew } from "../machines/config/forms/versions.ts";
import { machinesOf } from "../machines/infrastructures.ts";
import { machineParts } from "../machines/nodes/machine-parts.ts";
import { parkVms, protectVms } from "../machines/proxmox/proxmox.ts";
import { withShortTraces } from "../machines/tools/short-traces.ts";
import { type IdentitySecrets, passwordOf } from "../operations/backup/identity.ts";
import type { StoreAccess } from "../operations/backup/store.ts";
import { controlPlanesOf } from "../operations/clients/cluster-nodes.ts";
import { DeployedStack } from "../operations/guards/deployed-stack.ts";
import { rejectUnlessDestroyed } from "../operations/guards/rejection.ts";
import { keepSecrets, machineGuard } from "../operations/guards/replacement-hooks.ts";
import { whenKnown, whenRegistered } from "../operations/hooks/hooks.ts";
import {
  type BootstrapRequest,
  bootstrapProgram,
  joinProgram,
  revertsKey,
} from "../operations/nodes/bootstrap-request.ts";
import { NodeHooks } from "../operations/nodes/node-hooks.ts";
import { NoUpdate } from "../operations/nodes/repairs.ts";
import { controlPlanePredecessors, rolloutPredecessors, rolloutWaves } from "../operations/nodes/rollout.ts";
import { isExpired } from "../operations/rotation/valid-credentials.ts";
import type { PlannedSystems } from "../operations/upgrade/catch-up.ts";
import type { Network } from "./network.ts";
import { type ClusterVersions, type ComposedArgs, type ComposedOptions, versionsOf } from "./stack-plan.ts";
import { type ConfigurationArgs, renderConfigurations } from "./talos-cluster/configurations.ts";
import { readDeployed } from "./talos-cluster/deployed-cluster.ts";
import { frozenConfiguration } from "./talos-cluster/frozen-configuration.ts";
import { metalEndpoint } from "./talos-cluster/metal-endpoint.ts";
import { nodeRecords } from "./talos-cluster/node-records.ts";
import { type NodeSummary, summaryOf } from "./talos-cluster/node-summary.ts";
import { PublicRecords } from "./talos-cluster/public-records.ts";
import type { TalosImage } from "./talos-image.ts";
import { type GivenOptions, wire } from "./wiring.ts";

export type { NodeSummary };

export interface ComposedClusterArgs extends ComposedArgs {
  image: TalosImage;
  network: Network;
}

/** The complete arguments, which Orrery derives from {@link ComposedClusterArgs}. */
export interface TalosClusterArgs extends ConfigurationArgs {
  /** Add-ons whose settings the machines get, unless `requirements` is set. @default none */
  addons?: readonly AddonPlan[];
  /** Resources that must exist before VMs are created and bare-metal machines are configured. */
  network: pulumi.Resource[];
  /** Systems that the nodes must run. @default they are only checked during an upgrade */
  systems?: PlannedSystems;
  /** Folder for snapshots of etcd. @default `.orrery/snapshots` */
  snapshotFolder?: string;
  /** Bucket that also receives them. @default none */
  backupStore?: pulumi.Output<StoreAccess>;
  /** Cilium, if it is upgraded before the nodes. @default it is deployed after the nodes */
  cilium?: Promise<pulumi.Resource[]>;
  /** New workers that can only boot once the cluster's Tinkerbell runs, so that no add-on may wait for them. @default none */
  netboot?: { nodes: readonly string[]; tinkerbell: Promise<pulumi.Resource[]> };
  /** State of the stack. @default empty */
  deployedStack?: DeployedStack;
  /** Whether the fleet program corrects the state before it deploys. @default false */
  correctsState?: boolean;
  /** Whether the run only installs the lost nodes, so that a snapshot of etcd can be restored. @default false */
  awaitsEtcd?: boolean;
  /** @deprecated Use `deployedStack`. */
  destroying?: boolean;
  /** Runs once before the first node gets another configuration, and can reject all changes. @default nothing */
  beforeChanges?: () => Promise<void>;
}

/**
 * A Kubernetes cluster of Talos machines: secrets, virtual machines, machine configurations, bootstrap and credentials.
 * Machine configurations are applied to running nodes one at a time through the gate in `operations`. A removed node
 * first leaves etcd and Kubernetes.
 */
export class TalosCluster extends pulumi.ComponentResource {
  /** Administrator's kubeconfig; secret. */
  readonly kubeconfig: pulumi.Output<string>;
  /** Administrator's talosconfig; secret. */
  readonly talosconfig: pulumi.Output<string>;
  /** Password of the snapshots of etcd that `up` saves before an upgrade; secret. */
  readonly snapshotPassword: pulumi.Output<string>;
  /** URL of the Kubernetes API. */
  readonly endpoint: string;
  readonly nodes: NodeSummary[];
  readonly versions: ClusterVersions;
  /** Exists once etcd and Kubernetes are available. */
  readonly ready: pulumi.Resource;

  /**
   * Waits until the nodes have changed. An update then restores absent ones, and a preview returns their names.
   * @deprecated Internal to Orrery.
   */
  readonly settle: () => Promise<string[]>;
  /**
   * Resolves when {@link settle} has returned.
   * @deprecated Internal to Orrery.
   */
  readonly whenSettled: Promise<void>;
  /**
   * After {@link settle} in a preview: healthy nodes whose settings in Proxmox VE an update corrects.
   * @deprecated Internal to Orrery.
   */
  pendingNodes: readonly string[] = [];
  /**
   * Returns whether the nodes run the release.
   * @deprecated Internal to Orrery.
   */
  readonly isUpgraded: () => Promise<boolean>;
  /** @deprecated Internal to Orrery. */
  readonly upgradeTimes: () => UpgradeTimes | undefined;

  private readonly name: string;
  private readonly state: Promise<MaybeObserved>;
  private readonly netboot: TalosClusterArgs["netboot"];
  private readonly machines = new Map<string, pulumi.Resource>();
  private readonly configured = new Map<string, ConfigurationApply>();

  /** @param name `plan.name` */
  constructor(name: string, args: ComposedClusterArgs, opts?: ComposedOptions);
  /** @deprecated Lacks most guards. Pass the `plan` of the function `compose`. */
  constructor(name: string, args: TalosClusterArgs, opts?: pulumi.ComponentResourceOptions);
  constructor(name: string, given: ComposedClusterArgs | TalosClusterArgs, options?: GivenOptions) {
    const { args: wired, opts, created } = wire<TalosClusterArgs>("TalosCluster", name, given, options);
    const args = { ...wired, requirements: wired.requirements ?? machineRequirements(wired.addons ?? []) };
    super(types.talosCluster, name, {}, opts);
    this.name = name;
    this.netboot = args.netboot;
    this.state = readDeployed(name, args.facts, args.deployed);
    const secrets = this.createSecrets(args);
    this.talosconfig = this.renderTalosconfig(args, secrets);
    const { configurations, forms } = renderConfigurations(args, { secrets, state: this.state, parent: this });
    this.snapshotPassword = pulumi.secret(secrets.machineSecrets.apply(snapshotPassword));
    const guard = machineGuard(name, args.facts.nodes, args.config.protect, args.deployedStack);
    const publicRecords = new PublicRecords(args);
    const hooks = new NodeHooks(this, name, {
      ...args,
      state: this.state,
      snapshots: { folder: args.snapshotFolder ?? ".orrery/snapshots", password: this.snapshotPassword },
      talosconfig: knownCredentials(this.talosconfig, secrets, args.deployed?.talosconfig),
      configurations,
      deployedStack: args.deployedStack ?? new DeployedStack([], args.destroying),
      beforeChanges: args.beforeChanges ?? (async () => {}),
      publicValues: (node) => publicRecords.compared(node),
      resourceOf: (resource) => this.configured.get(resource) ?? this.ready,
      machineOf: (node) => this.machines.get(node),
      isMachineReplaced: (node) => this.machines.has(node) && !guard.registered.has(node),
    });
    withShortTraces(() => this.createMachines(args, secrets, hooks.machine, guard));
    // Such a VM can boot with its host and join again, so it must leave the cluster once more.
    const beforeDelete = [guard.hook, ...(hooks.configuration.beforeDelete ?? [])];
    parkVms(args, { parent: this, dependsOn: [...args.network, secrets], hooks: { beforeDelete } });
    const haRules = protectVms(
      { ...args, facts: { ...args.facts, nodes: nodesWith(types.haResource, args) } },
      this.machines,
      this,
    );
    withShortTraces(() => this.configureNodes(args, secrets, configurations, hooks));
    const bootstrap = this.bootstrap(args, hooks);

    this.kubeconfig = this.createKubeconfig(args, secrets, bootstrap);
    this.endpoint = args.facts.addresses.endpoint;
    this.nodes = nodesWith(types.configurationApply, args).map((node) =>
      summaryOf(node, this.configured.get(node.name)),
    );
    this.versions = versionsOf(args.facts);
    this.ready = bootstrap;
    this.isUpgraded = () => hooks.isUpgraded();
    this.upgradeTimes = () => hooks.upgradeTimes;
    // A preview changes no nodes, so it can already ask them while resources are planned.
    const changing = pulumi.runtime.isDryRun() ? [] : [...this.configured.values(), bootstrap, ...haRules];
    const changed = Promise.all(changing.map(({ urn }) => whenKnown(urn))).then(() => hooks.endRollout());
    const settled = Promise.withResolvers<void>();
    this.whenSettled = settled.promise;
    this.settle = async () => {
      try {
        const { absent = [], pending = [] } = await hooks.rejoin(changed);
        this.pendingNodes = pending;
        settled.resolve();
        return absent;
      } catch (error) {
        if (!(error instanceof NoUpdate)) await rejectUnlessDestroyed(`${name}-nodes`, messageOf(error));
        settled.resolve();
        return [];
      }
    };
    const records = nodeRecords(args.facts, args.deployed, (node) => publicRecords.forState(node), forms);
    this.recordCluster(args, hooks, records);
    created?.(this);
  }

  private recordCluster(args: TalosClusterArgs, hooks: NodeHooks, nodes: ReturnType<typeof nodeRecords>): void {
    const { talos, kubernetes, cilium } = args.facts.release;
    const { schematic } = args.image;
    const release = { name: args.facts.releaseName, talos, kubernetes, cilium, schematic };
    // The previous release must have been read first. A refused run must not record that an upgrade has begun.
    const mayBegin = this.state.then(() => args.deployedStack?.preflight?.whenPassed);
    const due = pulumi.output(hooks.revert ? this.ready.urn : mayBegin.then(() => ""));
    const canaries = args.canaries && { nodes: args.canaries.nodes, release: args.canaries.release };
    const touched = canaries ?? args.deployed?.canaries;
    // The stack has no outputs before the first `up` succeeds. Until then, these describe the cluster.
    this.registerOutputs({
      talosconfig: this.talosconfig,
      release: due.apply(() => ({ ...release, ...hooks.revertedUpgrade })),
      ...(touched ? { canaries: due.apply(() => (hooks.revertedUpgrade ? unfinished(touched) : canaries)) } : {}),
      nodes,
      ...(args.facts.tokenIssuer ? { tokenIssuer: args.facts.tokenIssuer } : {}),
      ...(args.deployedStack?.checkout ? { checkout: args.deployedStack.checkout } : {}),
      ...(args.cilium ? { isCiliumFirst: true } : {}),
    });
  }

  /**
   * Configurations of the nodes, except those that wait for Tinkerbell.
   * @deprecated Internal to Orrery.
   */
  get configurations(): pulumi.Resource[] {
    return [...this.configured].flatMap(([node, resource]) => (this.isNetbooted(node) ? [] : resource));
  }

  private isNetbooted(node: string): boolean {
    return this.netboot?.nodes.includes(node) === true;
  }

  private createSecrets({ facts, config, deployed }: TalosClusterArgs): Secrets {
    return new Secrets(
      `${this.name}-secrets`,
      { talosVersion: deployed?.firstTalos ?? formOfNew(facts.release.talos) },
      {
        parent: this,
        // The provider only marks individual properties as secret. Read as a whole, they would be plain text.
        additionalSecretOutputs: ["machineSecrets", "clientConfiguration"],
        // The first version stays, as the form of the configurations. A lower one would replace the secrets.
        ignoreChanges: ["talosVersion"],
        hooks: { beforeCreate: [keepSecrets(this.name, this.state)] },
        // Without these secrets, the cluster is permanently inaccessible.
        protect: config.protect,
      },
    );
  }

  private renderTalosconfig({ facts }: TalosClusterArgs, secrets: Secrets): pulumi.Output<string> {
    const { talosConfig } = getClientConfiguration(
      {
        clusterName: facts.name,
        clientConfiguration: pulumi.secret(secrets.clientConfiguration),
        endpoints: controlPlanesOf(facts.nodes).map(addressOf),
      },
      { parent: this },
    );
    // The SDK drops the dependencies of a function whose arguments a preview does not know.
    return pulumi.secret(pulumi.all([talosConfig, secrets.urn]).apply(([text]) => text));
  }

  private createMachines(
    args: TalosClusterArgs,
    secrets: Secrets,
    updateHooks: pulumi.ResourceHookBinding,
    guard: ReturnType<typeof machineGuard>,
  ): void {
    const hooks = { ...updateHooks, beforeDelete: [guard.hook] };
    for (const node of nodesWith(types.vm, args)) {
      const machine = machinesOf(node).create?.(node, args, {
        parent: this,
        // As a result, a state without secrets never contains machines. Machines on the hosts belong to another state.
        dependsOn: [...args.network, secrets],
        // The new machine has the same ID as the old one. The hook prevents the deletion, and therefore the
        // replacement.
        deleteBeforeReplace: true,
        hooks,
      });
      if (!machine) continue;
      machine.urn.apply(() => guard.registered.add(node.name));
      this.machines.set(node.name, machine);
    }
  }

  private configureNodes(
    { facts, config, cilium, network, deployed, correctsState }: TalosClusterArgs,
    secrets: Secrets,
    configurations: Map<string, pulumi.Output<string>>,
    hooks: NodeHooks,
  ): void {
    const { machines, configured, state } = this;
    const { nodes, offline = [] } = splitOffline(nodesWith(types.configurationApply, { facts, deployed }));
    const waves = rolloutWaves(nodes, config.rollout.workersAtOnce);
    const predecessors = state.then((deployed) => rolloutPredecessors(waves, deployed));
    // All machines are created and changed before the first node is configured, so that a node only leaves the cluster
    // for one reason at a time. `dependsOn` requires a resource, and every node already depends on the secrets.
    const afterMachines = whenRegistered([...machines.values()]).then(() => secrets);
    const resourcesOf = (names: string[] = []) => names.flatMap((name) => configured.get(name) ?? []);
    // The order of the control planes follows the VIP, so the state must not record it: it could contain a cycle.
    const turns = afterMachines
      .then(() => Promise.all([state, hooks.vipHolder()]))
      .then(([deployed, holder]) => controlPlanePredecessors(nodes, deployed, holder));
    const afterTurn = async ({ name }: NodePlan) => {
      if (this.isNetbooted(name)) await this.netboot?.tinkerbell.then(whenRegistered);
      return whenRegistered(resourcesOf((await turns).get(name))).then(() => secrets);
    };
    const dependenciesOf = async (node: NodePlan) => {
      const vm = machines.get(node.name);
      const names = (await predecessors).get(node.name);
      const before = resourcesOf(names);
      // The state records this order only for the first nodes of a rollout. With all new workers, its size would be
      // quadratic.
      const isNewWorker = node.role === "worker" && !names;
      const after = before.length > 0 || isNewWorker ? before : [...machines.values()];
      const own = vm ? [vm, ...(machineParts.get(vm) ?? [])] : network;
      return [await afterTurn(node), ...own, ...after, ...((await cilium) ?? [])];
    };
    for (const node of [...waves.flat(), ...offline]) {
      const vm = machines.get(node.name);
      const frozen = frozenConfiguration(node, correctsState);
      const apply = new ConfigurationApply(
        node.name,
        {
          node: addressOf(node),
          ...(node.metal ? { endpoint: metalEndpoint(node, state, configurations.get(node.name)) } : {}),
          // Maintenance mode only supports this mode. For a running node, the gate has already checked whether it can
          // reboot.
          applyMode: "auto",
          // This write-only property is only stored once in the state, and a renewed certificate does not change the
          // node.
          clientConfigurationWo: pulumi.secret(secrets.clientConfiguration),
          machineConfigurationInputWo: configurations.get(node.name),
          ...frozen.inputs,
        },
        {
          parent: this,
          dependsOn: dependenciesOf(node),
          hooks: hooks.configuration,
          ...(vm ? { deletedWith: vm } : {}),
          ...frozen.options,
        },
      );
      configured.set(node.name, apply);
    }
  }

  /** The provider's bootstrap cannot be repeated after an interruption, but this program can. */
  private bootstrap({ facts, config, cilium, deployed }: TalosClusterArgs, hooks: NodeHooks): Command {
    const { revert, beforeBootstrap } = hooks;
    const members = controlPlanesOf(nodesWith(types.configurationApply, { facts, deployed }));
    const request: BootstrapRequest = {
      cluster: facts.name,
      talos: facts.release.talos,
      controlPlanes: members.map((node) => ({ name: node.name, address: addressOf(node) })),
      timeoutSeconds: config.rollout.healthTimeoutSeconds,
    };
    // Another number updates the resource, so that the engine calls the hook. A destroy does not.
    const reverts = (deployed?.reverts ?? 0) + (revert ? 1 : 0);
    const before = revert ? this.configurations : members.flatMap(({ name }) => this.configured.get(name) ?? []);
    return new Command(
      `${this.name}-bootstrap`,
      {
        create: bootstrapProgram,
        // If all control planes were new, the cluster would appear to be new.
        update: joinProgram,
        environment: {
          ORRERY_BOOTSTRAP: JSON.stringify(request),
          ORRERY_TALOSCONFIG: this.talosconfig,
          ...(reverts > 0 ? { [revertsKey]: String(reverts) } : {}),
        },
        addPreviousOutputInEnv: false,
      },
      {
        parent: this,
        dependsOn: cilium ? [] : before,
        hooks: { beforeCreate: [beforeBootstrap], ...(revert ? { beforeUpdate: [revert] } : {}) },
      },
    );
  }

  private createKubeconfig({ facts, deployed }: TalosClusterArgs, secrets: Secrets, bootstrap: Command) {
    const [first] = controlPlanesOf(onlineNodes(facts.nodes));
    const kubeconfig = new Kubeconfig(
      `${this.name}-kubeconfig`,
      { clientConfiguration: pulumi.secret(secrets.clientConfiguration), node: first ? addressOf(first) : "" },
      {
        parent: this,
        dependsOn: bootstrap,
        additionalSecretOutputs: ["clientConfiguration", "kubernetesClientConfiguration"],
      },
    );
    const known = knownCredentials(kubeconfig.kubeconfigRaw, kubeconfig, deployed?.kubeconfig);
    return facts.tokenIssuer ? known.apply((text) => withEndpoint(text, facts.addresses.endpoint)) : known;
  }
}

/**
 * Returns credentials as a secret. In the month before they expire, a preview does not know the renewed ones, and every
 * add-on would appear to change. It uses the current ones, with the same dependency.
 *
 * A saved plan therefore cannot contain a renewal. An unknown kubeconfig would not help: the engine then skips the
 * provider's `Check`, and the defaults that it adds to each Helm release during `up` violate the plan.
 * Source: github.com/pulumi/pulumi, v3.279.0: pkg/resource/plugin/provider_plugin.go (`Check`).
 */
function knownCredentials(
  renewed: pulumi.Output<string>,
  source: pulumi.Resource,
  current?: () => string,
): pulumi.Output<string> {
  if (!current) return pulumi.secret(renewed);
  if (pulumi.runtime.isDryRun()) return pulumi.secret(source.urn.apply(current));
  // A refresh and a destroy also run the program, but renew nothing.
  return pulumi.secret(renewed.apply((text) => (isExpired(text) ? current() : text)));
}

function snapshotPassword(machineSecrets: IdentitySecrets): string {
  return passwordOf(revealed(machineSecrets));
}

function nodesWith(type: string, { facts, deployed }: Pick<TalosClusterArgs, "facts" | "deployed">): NodePlan[] {
  return facts.nodes.filter((node) => hasResource(node, type, deployed));
}

function addressOf(node: NodePlan): string {
  return node.addresses[0] ?? "";
}
