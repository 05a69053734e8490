/**
 * Tracks the Kubernetes objects of one Pulumi run: those in the program and in the state, and which of them Pulumi has
 * begun to create or delete. "Own" resources are those that the user's code declares, as opposed to Orrery's.
 */
import * as pulumi from "@pulumi/pulumi";
import type { KubernetesObject } from "../../../model/facts.ts";
import type { KubeconfigText } from "../../../model/kubeconfig.ts";
import { isOfFamily, types } from "../../../model/resource-types.ts";
import { StoredResources } from "../../../model/stored-resources.ts";
import { chainOf, fullTypeOf, nameOf } from "../../../model/urn.ts";
import { kubeconfigOfProvider, type ProviderSettings } from "../../clients/provider-kubeconfig.ts";
import type { Step } from "../../hooks/guard-hooks.ts";
import type { StepOptions } from "../../sdk-patches/step-options.ts";
import { oldestSdk } from "../../sdk-patches/supported-sdk.ts";

/** A resource of the program that owns an object. Its optional fields are set as soon as they are known. */
export interface PlannedObject {
  type: string;
  /** Name of the resource. */
  name: string;
  /** False for the resources of Orrery's components. */
  isOwn: boolean;
  /**
   * Whether it counts as an owner of its object even if this run skips its creation, as a destroy or `--target` can.
   */
  exists: boolean;
  /** False for a namespace that an add-on only uses. @default true */
  isOwner?: boolean;
  object?: KubernetesObject;
  /** Set once the resource is registered. If Pulumi deletes it before that, the deletion is part of a replacement. */
  urn?: string;
  /** Reference to its Pulumi provider. @default the default provider */
  provider?: string;
}

/** The parts of the cluster's plan that the guards need. */
interface PlanOfCluster {
  addons: readonly { name: string; namespace: string }[];
  allowDataLoss: readonly string[];
}

export class ProgramObjects {
  readonly planned: PlannedObject[] = [];
  /** Settings of the providers in the program, by their references. */
  readonly providers = new Map<string, ProviderSettings>();
  /** The user's resources that Pulumi has begun to create, by URN. */
  readonly created = new Map<string, { provider: string; object: KubernetesObject | undefined }>();
  /** URNs of the user's resources that Pulumi has begun to delete. */
  readonly deleted = new Set<string>();
  /** Types and names of the user's Kubernetes resources and own components that have `retainOnDelete`. */
  readonly retained: string[] = [];
  /** The state before the run. */
  state: Promise<StoredResources> = Promise.resolve(StoredResources.none);
  /** Resolves with an empty plan if the stack has no cluster. */
  readonly plan: PromiseWithResolvers<PlanOfCluster> = Promise.withResolvers();
  /** Whether one of Orrery's components is being constructed. */
  isInComponent = false;

  get hasOwn(): boolean {
    return this.planned.some(({ isOwn }) => isOwn);
  }

  /** Like {@link hasOwn}, but also knows the resources that a chart or a callback only constructs later in the run. */
  hasOwnWith(state: StoredResources): boolean {
    return this.hasOwn || state.urns.some((urn) => this.isOwn(urn));
  }

  /** Returns whether a URN is that of one of the user's Kubernetes resources. */
  isOwn(urn: string): boolean {
    const isOutside = !chainOf(urn).some((type) => type === types.platformAddons || type === types.downstreamClusters);
    return isOfFamily(fullTypeOf(urn), "kubernetes") && (isOutside || this.planned.some((each) => each.urn === urn));
  }

  /**
   * Returns the kubeconfig of a provider; undefined if it has no cluster, or a preview does not know it yet.
   * @param reference @default the default provider
   */
  async kubeconfigOf(reference?: string): Promise<KubeconfigText | undefined> {
    const urn = await this.providerUrn(reference);
    const isNew = reference?.endsWith(pulumi.runtime.unknownValue);
    const settings = this.providers.get(reference ?? "") ?? (isNew ? undefined : (await this.state).get(urn)?.outputs);
    return settings && kubeconfigOfProvider(settings);
  }

  /** Returns whether a resource of the program uses the Pulumi provider with this reference. */
  hasProvider({ provider }: PlannedObject, reference: string): boolean {
    return provider === undefined ? isDefault(urnIn(reference)) : provider === reference;
  }

  /** Returns whether all Kubernetes resources in the state have this provider. */
  async isOnlyProvider(reference: string): Promise<boolean> {
    return (await this.storedProviders()).every((urn) => urn === urnIn(reference));
  }

  private async providerUrn(reference: string | undefined): Promise<string> {
    return reference === undefined ? ((await this.storedProviders()).find(isDefault) ?? "") : urnIn(reference);
  }

  private async storedProviders(): Promise<string[]> {
    return (await this.state).ofType(types.kubernetesProvider).map(({ urn }) => urn);
  }
}

function urnIn(reference: string): string {
  return reference.slice(0, reference.lastIndexOf("::"));
}

function isDefault(providerUrn: string): boolean {
  return /^default(_\d|$)/.test(nameOf(providerUrn));
}

/**
 * Returns the resource options of a step.
 * @throws Error if this version of Pulumi does not pass them to hooks
 */
export function optionsOf({ options }: Step): StepOptions {
  if (options) return options;
  throw new Error(
    `this version of Pulumi does not tell hooks the provider of their resource; use version ${oldestSdk} of its CLI and of @pulumi/pulumi`,
  );
}

const ofRuns = new WeakMap<object, ProgramObjects>();

/** Returns the objects of the current run. Call it from the program: inside a hook, the current run is not known. */
export function programObjects(): ProgramObjects {
  const run = pulumi.runtime.getMonitor() ?? {};
  const objects = ofRuns.get(run) ?? new ProgramObjects();
  ofRuns.set(run, objects);
  return objects;
}
