import { Namespace } from "@pulumi/kubernetes/core/v1/namespace.js";
import { Secret } from "@pulumi/kubernetes/core/v1/secret.js";
import { Release } from "@pulumi/kubernetes/helm/v3/release.js";
import * as pulumi from "@pulumi/pulumi";
import type { AddonPlan, Chart, ExpectedSecret, KubernetesObject } from "../../src/addons/addon.ts";
import { archivePath } from "../../src/addons/charts/archive.ts";
import type { EngineObjects } from "../../src/addons/delivery/delivery.ts";
import { type DeliveryHooks, deliveryHooks } from "../../src/addons/delivery/delivery-hooks.ts";
import { engineObjectsOf } from "../../src/addons/delivery/engine-objects.ts";
import { leftDrivers } from "../../src/addons/delivery/left-drivers.ts";
import { formerApiVersion, movedObjects } from "../../src/addons/delivery/moved-objects.ts";
import { inputsOfObject } from "../../src/addons/delivery/new-definitions.ts";
import {
  keptNamespaceResource,
  objectResourceName,
  secretResourceName,
} from "../../src/addons/delivery/object-names.ts";
import { updatedProvider } from "../../src/addons/delivery/provider-updates.ts";
import { withResetProfiles } from "../../src/addons/delivery/release-options.ts";
import { isKeptNamespace, namespacesOf } from "../../src/addons/plan/namespaces.ts";
import { entryOf } from "../../src/addons/versions/upgrade-rules.ts";
import { valueAt } from "../../src/config/schema-tree.ts";
import { annotated } from "../../src/model/annotated.ts";
import { groupOf } from "../../src/model/facts.ts";
import { sendReport, whenRegistered } from "../../src/operations/hooks/hooks.ts";
import { resolveValues, secretInputs } from "../secrets/secret-references.ts";
import type { AddonSteps, AroundAddons } from "./addon-steps.ts";
import { type Options, withWaits } from "./addon-wait.ts";
import type { PlatformAddonsArgs } from "./args.ts";
import { KubernetesResource } from "./kubernetes-object.ts";

type Dependency = pulumi.Input<pulumi.Resource>;

/** Creates the Kubernetes resources of add-ons, and keeps them, so that later add-ons can depend on earlier ones. */
export class AddonResources {
  readonly hooks: DeliveryHooks;
  private readonly name: string;
  private readonly args: PlatformAddonsArgs;
  private readonly parent: pulumi.Resource;
  private readonly kubernetes: pulumi.ProviderResource;
  private readonly opts: pulumi.CustomResourceOptions;
  /** Objects that hand a chart to Argo CD, Flux or Sveltos, by add-on. */
  private readonly handed: ReadonlyMap<string, EngineObjects>;
  /** Former names of resources, by their new names. */
  private readonly moved: ReadonlyMap<string, string>;
  private readonly namespaces = new Map<string, pulumi.Resource>();
  /** The Secrets by namespace and name, because add-ons can share a Secret. */
  private readonly secrets = new Map<string, Secret>();
  private readonly applied = new Map<string, pulumi.Resource[]>();

  constructor(
    name: string,
    args: PlatformAddonsArgs,
    opts: { parent: pulumi.Resource; provider: pulumi.ProviderResource },
  ) {
    this.name = name;
    this.args = args;
    this.parent = opts.parent;
    this.kubernetes = opts.provider;
    this.opts = opts;
    this.moved = movedObjects(name, args.addons, args.storedInputs);
    // Pulumi shows no change for a renamed resource, so tell `orrery up` not to end after its preview.
    if (this.moved.size > 0) sendReport({ kind: "outdated-records" });
    this.hooks = deliveryHooks(name, { ...args, movedFrom: [...this.moved.values()] });
    this.handed = engineObjectsOf(args.addons, args.facts);
  }

  createNamespaces(): void {
    for (const { name, labels } of namespacesOf(this.args.addons)) {
      // The hooks can refuse to delete a namespace, because that deletes everything in it, including objects from Git.
      const waits = this.args.waits?.filter(({ namespace }) => namespace === name) ?? [];
      const opts = { ...this.opts, ...withWaits({ hooks: this.hooks.namespaces }, waits, this.kubernetes) };
      const resource = `${this.name}-namespace-${name}`;
      const made = isKeptNamespace(name, this.args.addons)
        ? this.useNamespace(name, resource)
        : new Namespace(resource, { metadata: { name, labels } }, { ...opts, aliases: this.aliasesOf(resource) });
      this.namespaces.set(name, made);
    }
  }

  /**
   * Registers an existing namespace that the stack must neither change nor delete. It applies only the name.
   * @param owned the Pulumi name that the namespace has if the stack has owned it until now; it becomes an alias
   */
  private useNamespace(name: string, owned: string): Namespace {
    // Pulumi shows no change for a new name and new options, so tell `orrery up` not to end after its preview.
    if (this.args.deployed.has(owned)) sendReport({ kind: "outdated-records" });
    const kept = {
      retainOnDelete: true,
      ignoreChanges: ["metadata"],
      aliases: [{ name: this.moved.get(owned) ?? owned }],
    };
    const opts = { ...this.opts, ...kept, hooks: this.hooks.keptNamespaces };
    return new Namespace(keptNamespaceResource(this.name, name), { metadata: { name } }, opts);
  }

  createSteps(create: AroundAddons): AddonSteps {
    return create(this.name, {
      parent: this.parent,
      uidOf: (namespace) =>
        (this.namespaces.get(namespace) as Namespace | undefined)?.metadata.uid ?? pulumi.output(""),
      resourcesOf: (addons) => this.resourcesOf(...addons),
      contentsOf: (namespace) => [
        ...this.inNamespace(namespace),
        ...[...this.secrets].flatMap(([place, secret]) => (place.startsWith(`${namespace}/`) ? secret : [])),
      ],
    });
  }

  /** Applies the Secrets, release and objects of an add-on. Its dependencies must be applied first. */
  apply(addon: AddonPlan, steps: readonly AddonSteps[]): void {
    const { nodes = [] } = this.args;
    const before = addon.after.flatMap((name) => [...this.resourcesOf(name), ...(name === "cilium" ? nodes : [])]);
    const secrets = addon.secrets.map((secret) => this.createSecret(addon, secret));
    if (addon.fromGit) {
      // Pulumi can't detect when an add-on from Git is ready, so later add-ons wait for its dependencies instead.
      // Planning ensures that no add-on that Pulumi applies needs one from Git.
      this.applied.set(addon.name, before);
      return;
    }
    before.push(...steps.flatMap((each) => each.before(addon.name)));
    const ready = [...before, ...this.inNamespace(addon.namespace.name), ...secrets, ...this.firstSecrets(addon)];
    const early = addon.objectsBefore.map((object) => this.createObject(addon, object, ready));
    const chart = this.createChart(addon, [...ready, ...early, ...this.afterNodes(addon)]);
    const dependsOn = chart.length > 0 ? chart : [...ready, ...early];
    const objects = this.createObjects(addon, dependsOn);
    const made = [...early, ...chart, ...objects];
    // An add-on without resources passes its dependencies on.
    this.applied.set(addon.name, made.length > 0 ? made : before);
  }

  /**
   * Keeps Cilium's address pools and BGP settings when another tool takes Cilium over. `retainOnDelete` only works once
   * it is in the state, so this run sets the option, and the next run removes the objects from the state.
   */
  retainCiliumObjects(): void {
    if (this.applied.has("cilium")) return;
    const opts = { ...this.opts, retainOnDelete: true, ignoreChanges: ["metadata", "spec", "specs"] };
    for (const object of this.args.ciliumObjects ?? []) {
      const resource = `${this.name}-cilium-${object.kind.toLowerCase()}-${object.metadata.name}`;
      if (![...this.moved.values()].includes(resource)) new KubernetesResource(resource, object, opts);
    }
  }

  /** Keeps the CSI drivers of Ceph that another add-on takes over, and stops changing them. */
  retainCephDrivers(): void {
    const ignoreChanges = ["metadata", "spec", "rules", "roleRef", "subjects"];
    const opts = { ...this.opts, retainOnDelete: true, ignoreChanges };
    for (const [resource, object] of leftDrivers(this.name, this.args.addons, this.args.storedInputs)) {
      if (![...this.moved.values()].includes(resource)) new KubernetesResource(resource, object, opts);
    }
  }

  /** Resources of all add-ons that were applied. */
  get all(): pulumi.Resource[] {
    return [...this.applied.values()].flat();
  }

  /** Returns the resources of add-ons; empty for those that the cluster does not have. */
  resourcesOf(...addons: string[]): pulumi.Resource[] {
    return addons.flatMap((addon) => this.applied.get(addon) ?? []);
  }

  /**
   * Makes Spegel wait for the last node, because Talos deletes Spegel's files when a node gets other registry mirrors,
   * and Spegel's pods must then restart. The wait resolves to the Kubernetes provider, so the state gets no dependency
   * on a node: the Helm release must outlive any node.
   */
  private afterNodes({ name }: AddonPlan): Dependency[] {
    return name === "spegel" ? [whenRegistered(this.args.configurations).then(() => this.kubernetes)] : [];
  }

  private createChart(addon: AddonPlan, dependsOn: Dependency[]) {
    if (!addon.chart) return [];
    const handed = this.handed.get(addon.name);
    return handed ? this.createHanded(addon, handed, dependsOn) : [this.createRelease(addon, addon.chart, dependsOn)];
  }

  /**
   * Returns the Secrets from the `manifests` of all add-ons, if this add-on must wait for them. That applies to Argo
   * CD, Flux, Sveltos and the user's own add-ons, because they can start GitOps, which may need those Secrets.
   */
  private firstSecrets({ name, provides }: AddonPlan): Secret[] {
    if (entryOf(name) && !provides.some((capability) => capability.startsWith("delivery:"))) return [];
    return this.args.addons.flatMap((addon) =>
      addon.secrets.filter(({ manifest }) => manifest).map((secret) => this.createSecret(addon, secret)),
    );
  }

  private createSecret(addon: AddonPlan, secret: ExpectedSecret): Secret {
    const { name, namespace } = secret;
    const place = `${namespace}/${name}`;
    const shared = this.secrets.get(place);
    if (shared) return shared;
    const made = new Secret(secretResourceName(this.name, secret), secretInputs(secret, this.args.secrets), {
      ...this.opts,
      dependsOn: this.inNamespace(namespace),
      hooks: this.hooks.secrets,
      // A Secret in `manifests` gets another resource name once it uses `${secret:<name>}`. The alias is its name
      // without such a reference.
      ...(secret.manifest && { aliases: [{ name: objectResourceName(this.name, addon, secret.manifest) }] }),
      // Keep a Secret with an encryption key, because with `existingSecrets` the cluster can have the only copy. If the
      // add-on is removed, the Secret is still deleted with its namespace.
      retainOnDelete: secret.encrypts !== undefined,
    });
    this.secrets.set(place, made);
    return made;
  }

  private chartOptions({ name }: AddonPlan, opts: Options): Options {
    return withWaits(opts, this.args.waits?.filter(({ charts }) => charts.includes(name)) ?? [], this.kubernetes);
  }

  private createRelease(addon: AddonPlan, chart: Chart, dependsOn: Dependency[]): Release {
    return new Release(
      `${this.name}-${addon.name}`,
      {
        name: addon.name,
        namespace: addon.namespace.name,
        chart: archivePath(chart),
        version: chart.version,
        values: resolveValues(addon.values, this.args.secrets),
        timeout: addon.timeoutSeconds,
        ...(addon.awaited ? {} : { skipAwait: true }),
        // Keep few revisions, because Helm stores each in a Secret of up to 1 MB in etcd.
        maxHistory: 3,
        // Adopts the objects that Argo CD, Flux or Sveltos has installed. Otherwise, Helm refuses to install over them.
        takeOwnership: true,
        ...this.args.releases?.get(addon.name)?.inputs,
      },
      this.chartOptions(addon, { ...this.opts, dependsOn, hooks: this.hooks.direct }),
    );
  }

  /**
   * Creates the objects for Argo CD, Flux or Sveltos in order. Dependent add-ons wait until the last object is ready.
   */
  private createHanded(addon: AddonPlan, { objects, waitFor }: EngineObjects, dependsOn: Dependency[]) {
    const made: pulumi.Resource[] = [];
    for (const [index, object] of withResetProfiles(objects, this.args.storedInputs).entries()) {
      const name = `${this.name}-${addon.name}-${object.kind.toLowerCase()}`;
      const opts = { ...this.opts, dependsOn: [...dependsOn, ...made] };
      if (index < objects.length - 1) {
        const hooks = object.kind === "ConfigMap" ? { hooks: this.hooks.values } : {};
        made.push(new KubernetesResource(name, object, { ...opts, ...hooks }));
        continue;
      }
      const last = annotated(object, {
        "pulumi.com/timeoutSeconds": String(addon.timeoutSeconds),
        ...(addon.awaited && waitFor ? { "pulumi.com/waitFor": waitFor } : {}),
      });
      made.push(
        new KubernetesResource(name, last, this.chartOptions(addon, { ...opts, hooks: this.hooks[addon.delivery] })),
      );
    }
    return made;
  }

  /** Creates an add-on's additional objects. Custom resources wait for their CRDs if those are in the same list. */
  private createObjects(addon: AddonPlan, dependsOn: pulumi.Resource[]): pulumi.Resource[] {
    const definitions = addon.objects.filter(isDefinition).map((object) => ({
      group: valueAt(object, ["spec", "group"]),
      made: this.createObject(addon, object, dependsOn),
    }));
    const others = addon.objects
      .filter((object) => !isDefinition(object))
      .map((object) => {
        const own = definitions.filter(({ group }) => group === groupOf(object.apiVersion));
        return this.createObject(addon, object, [...dependsOn, ...own.map(({ made }) => made)]);
      });
    return [...definitions.map(({ made }) => made), ...others];
  }

  private createObject(addon: AddonPlan, object: KubernetesObject, dependsOn: pulumi.Resource[]): KubernetesResource {
    const { kind, metadata } = object;
    const { name, namespace = addon.namespace.name } = metadata;
    const resource = objectResourceName(this.name, addon, object);
    const { addons, storedInputs: stored } = this.args;
    // A Secret's resource gets another name when its last reference to a secret key is removed. Without an alias,
    // Pulumi would then delete the Secret.
    const secret = secretResourceName(this.name, { name, namespace });
    const wasFirstSecret =
      kind === "Secret" &&
      stored.has(secret) &&
      !stored.has(resource) &&
      !addons.some(({ secrets }) => secrets.some((each) => secretResourceName(this.name, each) === secret));
    const updated = updatedProvider(object, stored.get(resource), this.args.finishedCharts);
    const made = new KubernetesResource(
      resource,
      inputsOfObject(updated ?? object, addon, { cluster: this.name, addons, stored }),
      {
        ...this.opts,
        aliases: wasFirstSecret
          ? [{ name: secret }]
          : [...this.aliasesOf(resource), ...formerApiVersion(object, stored.get(resource))],
        hooks: kind === "Namespace" ? this.hooks.namespaces : this.hooks.objects(resource, updated !== undefined),
        dependsOn: namespace === addon.namespace.name ? dependsOn : [...dependsOn, ...this.inNamespace(namespace)],
      },
    );
    // Later objects of the add-on can be in this namespace.
    if (kind === "Namespace") this.namespaces.set(name, made);
    return made;
  }

  private aliasesOf(resource: string): pulumi.Alias[] {
    const name = this.moved.get(resource);
    return name === undefined ? [] : [{ name }];
  }

  private inNamespace(name: string): pulumi.Resource[] {
    const namespace = this.namespaces.get(name);
    return namespace ? [namespace] : [];
  }
}

function isDefinition({ kind }: KubernetesObject): boolean {
  return kind === "CustomResourceDefinition";
}
