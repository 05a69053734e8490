import { VmLegacy } from "@muhlba91/pulumi-proxmoxve/vmLegacy.js";
import { Command } from "@pulumi/command/local/command.js";
import { Namespace } from "@pulumi/kubernetes/core/v1/namespace.js";
import { Secret } from "@pulumi/kubernetes/core/v1/secret.js";
import { Release } from "@pulumi/kubernetes/helm/v3/release.js";
import * as pulumi from "@pulumi/pulumi";
import { KubernetesResource } from "../../../../components/platform-addons/kubernetes-object.ts";
import { type SecretKeys, secretInputs } from "../../../../components/secrets/secret-references.ts";
import { backupAddon } from "../../../addons/backup-store.ts";
import { archivePath } from "../../../addons/charts/archive.ts";
import { aboutStack } from "../../../config/hint-context.ts";
import { servicesNamespace } from "../../../model/downstream-names.ts";
import type { ExpectedSecret, KubernetesObject } from "../../../model/facts.ts";
import { bestEffort } from "../../../model/observation.ts";
import { types } from "../../../model/resource-types.ts";
import { liveQuery } from "../../../operations/hooks/ends-with-engine.ts";
import { hookLog, progressLog, resourceHook, whenKnown, whenRegistered } from "../../../operations/hooks/hooks.ts";
import type { ProxmoxApi } from "../../../proxmox/api.ts";
import { type GroupProvider, providerOn } from "../../../proxmox/group-providers.ts";
import type { DataStepsArgs } from "../../backups/plan/backup-args.ts";
import { filterTemplate, type TemplateFirewall } from "../infrastructure/template-firewall.ts";
import { type MachineTemplate, vmTemplateArguments, waitUntilListed } from "../infrastructure/vm-template.ts";
import { reportMachines } from "../operations/machine-progress.ts";
import { replaceProgram } from "../operations/replace-request.ts";
import { type AutoscalerPlan, chartOfAutoscaler } from "./autoscaler.ts";
import { type DownstreamObjects, type DownstreamPlan, definesMachines, machineOwners } from "./cluster-plan.ts";
import { machinesDigest } from "./control-plane-hooks.ts";
import { DataSteps } from "./data-steps.ts";
import type { RemovalHooks } from "./deletion-hooks.ts";
import { awaited, awaitedTenant } from "./readiness.ts";
import { deletedInBackground } from "./removed-pools.ts";
import { SavedKeys, type SavedKeysArgs } from "./saved-keys.ts";
import { changedSourceHooks } from "./services/changed-source.ts";

export interface DownstreamClustersArgs
  extends DownstreamObjects,
    Pick<SavedKeysArgs, "keys" | "asksAgain" | "isDestroyed"> {
  templates: MachineTemplate[];
  /** @default nothing waits for new templates */
  proxmox?: ProxmoxApi;
  /** Values of the clusters' secrets, by configuration key. */
  secrets: SecretKeys;
  kubernetes: pulumi.ProviderResource;
  /** Credentials of the management cluster; secret. */
  kubeconfig: pulumi.Output<string>;
  /** Hooks that run before objects are deleted. */
  removal: RemovalHooks;
  /** Resources that must exist first: Cluster API with its providers, and the engine that installs the platform. */
  after: pulumi.Resource[];
  /** Add-ons whose namespaces and kinds the services use. @default none */
  servicesAfter?: pulumi.Resource[];
  /** The add-on in whose namespace the jobs for snapshots of etcd run. @default none */
  snapshotsAfter?: pulumi.Resource[];
  /** Returns undefined if no data of a cluster has ever had backups. */
  dataOf: (plan: DownstreamPlan) => DataStepsArgs | undefined;
  /** Changes whenever control planes wait for `up`. @default none has ever waited */
  round?: Promise<string | undefined>;
  wait: boolean;
  /** Providers of hosts with different endpoints. @default the provider of the component reaches all hosts */
  groups?: readonly GroupProvider[];
}

/**
 * Clusters that a management cluster creates with Cluster API. Pulumi applies the objects. The controllers in the
 * management cluster create the machines and maintain them when Pulumi does not run.
 */
export class DownstreamClusters extends pulumi.ComponentResource {
  private readonly name: string;
  private readonly args: DownstreamClustersArgs;
  private readonly opts: pulumi.CustomResourceOptions;
  private readonly keys: SavedKeys;
  private readonly start: Command;
  /** Resources whose steps can change machines. */
  private readonly changing: pulumi.Resource[] = [];

  constructor(name: string, args: DownstreamClustersArgs, opts: pulumi.ComponentResourceOptions = {}) {
    super(types.downstreamClusters, name, {}, opts);
    this.name = name;
    this.args = args;
    this.opts = { parent: this, provider: args.kubernetes };
    this.keys = new SavedKeys(name, args);

    const templates: pulumi.Resource[] = [];
    for (const template of args.templates) templates.push(this.createTemplate(template, templates.slice(-1)));
    this.start = this.createStart(templates);
    const interfaces = args.delivery === "direct" ? this.createPlatform() : [];
    const services = this.createServices();
    for (const plan of args.clusters) this.createCluster(plan, [...templates, ...interfaces, this.start], services);
    this.createFinish();

    this.registerOutputs({});
  }

  private createTemplate(template: MachineTemplate, previous: pulumi.Resource[]): pulumi.Resource {
    const name = `${this.name}-template-${template.name}`;
    const { proxmox } = this.args;
    const listed =
      proxmox && resourceHook(`${name}-listed`, ({ id }) => waitUntilListed(proxmox.of(template.host), Number(id)));
    const vm = new VmLegacy(name, vmTemplateArguments(template), {
      parent: this,
      ...providerOn(this.args, template.host),
      // Proxmox VE does not reserve the next free VM ID, so two templates at the same time could get the same one.
      dependsOn: previous,
      // It is replaced if the first host changes. Cluster API does not clone while two templates have the same tags.
      deleteBeforeReplace: true,
      // The provider reports default speed limits as changes. As a result, manually set limits are kept. Existing
      // templates stay in their pool, because the API token cannot move them, and are not updated for the way of their deletion.
      ignoreChanges: ["disks[0].speed", "poolId", "deleteUnreferencedDisksOnDestroy"],
      hooks: listed && { afterCreate: [listed] },
    });
    return template.firewall ? this.createFirewall(name, vm, template.host, template.firewall) : vm;
  }

  /** An import could not adopt the provider's firewall resources, because the ID of a template is not planned. */
  private createFirewall(name: string, vm: VmLegacy, host: string, firewall: TemplateFirewall): Command {
    const { proxmox } = this.args;
    if (!proxmox) throw new Error("the firewall of downstream machines needs the argument proxmox");
    const filter = resourceHook(`${name}-filter`, ({ newInputs }) =>
      filterTemplate(proxmox.of(host), host, String(newInputs?.triggers[0]), firewall),
    );
    // A new template can get the ID of a lost one, but not its MAC address.
    const triggers = [vm.id, vm.networkDevices.apply((devices) => devices?.[0]?.macAddress ?? "")];
    return new Command(
      `${name}-filter`,
      { triggers, addPreviousOutputInEnv: false },
      { parent: this, dependsOn: vm, hooks: { beforeCreate: [filter] } },
    );
  }

  /** Stores that a change of machines has begun. Its output changes each time, even when the change is reverted. */
  private createStart(templates: pulumi.Resource[]): Command {
    const environment = { ORRERY_MACHINES: machinesDigest(this.args) };
    return new Command(
      `${this.name}-machines-start`,
      { create: 'echo "$(date +%s) $$"', environment, logging: "none", addPreviousOutputInEnv: false },
      { parent: this, dependsOn: templates },
    );
  }

  /** Has a step in each run, until one has finished the change that {@link createStart} has stored. */
  private createFinish(): void {
    const start = { ORRERY_START: this.start.stdout };
    const environment =
      this.args.round?.then((round) => ({ ...start, ...(round && { ORRERY_ROUND: round }) })) ?? start;
    new Command(
      `${this.name}-machines-finish`,
      { environment, addPreviousOutputInEnv: false },
      { parent: this, dependsOn: [...this.args.after, ...this.changing], hooks: this.args.removal.finish },
    );
  }

  /** Creates the objects that install the clusters' platform, and the definitions. Returns the definitions. */
  private createPlatform(): pulumi.Resource[] {
    const { platform, interfaces, after, removal } = this.args;
    for (const object of platform) this.createObject(object, after);
    const isDefinition = ({ kind }: KubernetesObject) => kind === "CompositeResourceDefinition";
    const others = interfaces
      .filter((object) => !isDefinition(object))
      .map((object) => this.createObject(object, [...after, this.start], { hooks: removal.machines }));
    this.changing.push(...others);
    // Definitions are created last, so that they are deleted first: everything that they need exists while they are in
    // use.
    const definitions = interfaces.filter(isDefinition).map((object) =>
      this.createObject(awaited(object), [...after, ...others], {
        // A hook deletes the definition, but only if no objects of its kind exist. Without the program, nothing deletes
        // it.
        retainOnDelete: true,
        hooks: removal.definition,
      }),
    );
    return [...others, ...definitions];
  }

  /** Creates what the services of all clusters share. Returns their namespace, if they need one. */
  private createServices(): pulumi.Resource[] {
    const { services, after, servicesAfter = [], delivery } = this.args;
    if (!services) return [];
    const labels = { "pod-security.kubernetes.io/enforce": "restricted" };
    const namespace = new Namespace(
      `${this.name}-${servicesNamespace}`,
      { metadata: { name: servicesNamespace, labels } },
      { ...this.opts, dependsOn: [...after, ...servicesAfter] },
    );
    for (const secret of services.secrets) {
      const kept = services.kept?.filter(({ source }) => source.name === secret.name) ?? [];
      const hooks = secret.encrypts
        ? this.args.removal.encryptionKey
        : changedSourceHooks(`${this.name}-changed-${secret.name}`, kept);
      this.createSecret(secret, { dependsOn: [namespace], hooks });
    }
    if (delivery === "direct") for (const object of services.objects) this.createObject(object, [namespace]);
    return [namespace];
  }

  private createSecret(secret: ExpectedSecret, opts: pulumi.CustomResourceOptions): pulumi.Resource {
    const inputs = secretInputs(secret, this.args.secrets);
    const hooks = this.keys.before(opts.hooks);
    return new Secret(`${this.name}-secret-${secret.namespace}-${secret.name}`, inputs, {
      ...this.opts,
      ...opts,
      hooks,
    });
  }

  private createCluster(plan: DownstreamPlan, before: pulumi.Resource[], services: pulumi.Resource[]): void {
    const { after, removal, delivery } = this.args;
    if (plan.fromGit) {
      this.createHelpers({ ...plan, autoscaler: undefined }, after);
      this.createBackups(plan, [...after, ...services]);
      return;
    }
    const namespace = new Namespace(
      `${this.name}-${plan.name}`,
      { metadata: { name: plan.name } },
      { ...this.opts, dependsOn: after, hooks: removal.namespace },
    );
    // Machines can only be deleted with the credentials, and Pulumi does not delete a tenant's cluster first.
    const hooks = { ...removal.secret, ...(plan.isByTenant ? { beforeDelete: removal.namespace.beforeDelete } : {}) };
    const secretOpts = { dependsOn: [namespace], hooks };
    const secrets = plan.secrets.map((secret) => this.createSecret(secret, secretOpts));
    if (delivery === "git") {
      this.createHelpers(plan, [namespace]);
      this.createBackups(plan, [namespace, ...secrets]);
      return;
    }
    for (const object of plan.services ?? []) {
      const others = object.metadata.namespace === backupAddon ? (this.args.snapshotsAfter ?? []) : services;
      this.createObject(object, [namespace, ...others]);
    }
    if (plan.isByTenant) {
      for (const object of plan.registration) this.createObject(object, [namespace]);
      this.createBackups(plan, [namespace]);
      return;
    }
    const ready = [namespace, ...secrets, ...before];
    const last = plan.tenant ? this.createTenant(plan, plan.tenant, ready) : this.createObjects(plan, ready);
    this.createHelpers(plan, last);
  }

  /** @param after resources after which the cluster's API starts, or after which another tool creates the cluster */
  private createDataSteps(plan: DownstreamPlan, after: pulumi.Resource[]): DataSteps | undefined {
    const args = this.args.dataOf(plan);
    const { delivery, wait } = this.args;
    return args && new DataSteps(this.name, plan, args, { parent: this, delivery, wait, after });
  }

  /** Creates the backups of a cluster whose machines are created without Pulumi's order. */
  private createBackups(plan: DownstreamPlan, after: pulumi.Resource[], ready: pulumi.Resource[] = after): void {
    this.createDataSteps(plan, after)?.finish(ready);
    this.keys.save(plan, this, ready);
  }

  /** Creates the `TenantCluster`, from which Crossplane creates all other objects. */
  private createTenant(
    plan: DownstreamPlan,
    object: KubernetesObject,
    dependsOn: pulumi.Resource[],
  ): pulumi.Resource[] {
    const tenant = this.createObject(this.args.wait ? awaitedTenant(object) : object, dependsOn, {
      // A hook deletes the cluster, unless it only changes to another API. Without the program, nothing deletes it.
      retainOnDelete: true,
      hooks: this.keys.before(this.args.removal.tenant),
    });
    for (const each of plan.registration) this.createObject(each, [tenant]);
    this.createBackups(plan, dependsOn, [tenant]);
    return [tenant];
  }

  /** Creates the Cluster API objects. Returns those of the last step. */
  private createObjects(plan: DownstreamPlan, dependsOn: pulumi.Resource[]): pulumi.Resource[] {
    const { cluster: object, steps, registration } = plan;
    // As for a TenantCluster, a hook deletes the cluster.
    const cluster = this.createObject(object, dependsOn, {
      retainOnDelete: true,
      hooks: this.keys.before(this.args.removal.cluster),
    });
    // The registration is deleted first, so that the engine stops before the cluster is deleted.
    for (const each of registration) this.createObject(each, [cluster]);
    // Cluster API deletes the objects of a cluster in the right order. With `deletedWith`, Pulumi only deletes the
    // `Cluster` and removes the other objects from its state.
    let last: pulumi.Resource[] = [cluster];
    let data: DataSteps | undefined;
    const firstWorkers = steps.find((step) => step.some(({ kind }) => kind === "MachineDeployment"));
    for (const step of steps) {
      const isWorkers = step === firstWorkers;
      if (isWorkers) {
        this.keys.save(plan, this, last);
        data = this.createDataSteps(plan, last);
      }
      // Without workers, no application can start before its lost data is held.
      const before = isWorkers && data ? [...last, data.hold] : last;
      last = step.map((each) =>
        this.createObject(
          deletedInBackground(this.args.wait && !plan.unsettled?.includes(each.metadata.name) ? awaited(each) : each),
          before,
          {
            deletedWith: cluster,
            hooks: this.args.removal.machines,
          },
        ),
      );
    }
    data?.finish(last);
    return last;
  }

  /** Creates the resources that work with a cluster's objects, regardless of which tool has applied them. */
  private createHelpers({ name, autoscaler, replace, drains }: DownstreamPlan, dependsOn: pulumi.Resource[]): void {
    if (autoscaler) this.createAutoscaler(autoscaler, dependsOn);
    if (!replace) return;
    const environment = {
      ORRERY_REPLACE: JSON.stringify({ ...replace, drains }),
      ORRERY_KUBECONFIG: this.args.kubeconfig,
    };
    const command = new Command(
      `${this.name}-${name}-replace`,
      { create: replaceProgram, environment, addPreviousOutputInEnv: false },
      { parent: this, dependsOn: [...dependsOn, this.start], hooks: this.args.removal.replace },
    );
    this.changing.push(command);
    this.showMachines(`${this.name}-${name}-replace`, types.localCommand, name, command, dependsOn);
  }

  private createAutoscaler(plan: AutoscalerPlan, dependsOn: pulumi.Resource[]): void {
    const { name, namespace, values } = plan;
    const chart = chartOfAutoscaler(plan);
    new Release(
      `${this.name}-${name}`,
      {
        name,
        namespace,
        chart: archivePath(chart),
        version: chart.version,
        values,
        maxHistory: 3,
        // The autoscaler starts as soon as the cluster's API is available.
        ...(this.args.wait && this.args.delivery === "direct" ? { timeout: 300 } : { skipAwait: true }),
      },
      { ...this.opts, dependsOn, hooks: this.args.removal.release },
    );
  }

  private createObject(
    object: KubernetesObject,
    dependsOn: pulumi.Resource[],
    opts: pulumi.CustomResourceOptions = {},
  ): KubernetesResource {
    const { kind, metadata } = object;
    const name = `${this.name}-${kind.toLowerCase()}-${metadata.name}`;
    const plan = this.args.clusters.find((each) => each.name === metadata.namespace);
    const ignoreChanges = plan?.unsettled?.includes(metadata.name) ? ["spec"] : ["metadata", "spec"];
    const resource = new KubernetesResource(name, object, {
      ...(plan?.isParked && definesMachines(object) ? { ignoreChanges } : {}),
      ...this.opts,
      hooks: this.args.removal.object,
      ...opts,
      dependsOn,
    });
    if (!machineOwners.includes(kind)) return resource;
    this.changing.push(resource);
    if (this.args.wait)
      this.showMachines(
        name,
        `kubernetes:${object.apiVersion}:${kind}`,
        String(metadata.namespace),
        resource,
        dependsOn,
        plan?.drains,
      );
    return resource;
  }

  /** Shows the machines of a cluster while the provider waits for a resource. */
  private showMachines(
    name: string,
    type: string,
    cluster: string,
    resource: pulumi.Resource,
    dependsOn: pulumi.Resource[],
    drains?: DownstreamPlan["drains"],
  ): void {
    if (pulumi.runtime.isDryRun()) return;
    const [log, warn] = [progressLog(), hookLog("warn", this)];
    const urn = pulumi.createUrn(name, type, this);
    const show = liveQuery(undefined, async () => {
      await whenRegistered(dependsOn);
      const kubeconfig = await whenKnown(this.args.kubeconfig);
      await reportMachines(
        kubeconfig,
        cluster,
        whenRegistered([resource]),
        (text) => log(text, urn),
        undefined,
        warn,
        drains,
      );
    });
    // The engine reports the failure of a dependency.
    void bestEffort(aboutStack({ name: `${pulumi.getStack()}/${cluster}`, hasArguments: false }, show));
  }
}
