/** The format of `pulumi stack export`, and pure functions that read and change it. */
import { types } from "../../model/resource-types.ts";
import { StoredResources } from "../../model/stored-resources.ts";
import { completedRecord } from "./early-record.compat.ts";

/** A property map in an exported state. Secrets are encrypted objects. */
export type Bag = Record<string, unknown>;

/** A resource in an exported state. Other fields are kept unchanged. */
export interface DeploymentResource extends Bag {
  urn: string;
  type: string;
  id?: string;
  custom?: boolean;
  delete?: boolean;
  inputs?: Bag;
  outputs?: Bag;
}

/** An interrupted operation of the engine with an unknown result. */
export interface PendingOperation {
  resource: DeploymentResource;
  /** `creating`, `updating`, `deleting`, `reading`. */
  type: string;
}

/** A stack's state in the format of `pulumi stack export`. Other fields are kept unchanged. */
export interface ExportedState extends Bag {
  deployment?: Bag & {
    resources?: DeploymentResource[];
    pending_operations?: PendingOperation[];
  };
}

/** Returns the resources in Pulumi's own format, for code that edits a state. Other code uses {@link storedIn}. */
export function resourcesOf({ deployment }: ExportedState): DeploymentResource[] {
  return deployment?.resources ?? [];
}

/** Returns the resources of a state, without those that are about to be deleted. */
export function storedIn(state: ExportedState): StoredResources {
  return StoredResources.of(resourcesOf(state).filter((each) => !each.delete));
}

export function withResources(state: ExportedState, resources: DeploymentResource[]): ExportedState {
  return { ...state, deployment: { ...state.deployment, resources } };
}

/** Returns whether an operation is running or was killed. */
export function hasPendingOperations({ deployment }: ExportedState): boolean {
  return (deployment?.pending_operations ?? []).length > 0;
}

/** Returns the outputs that a `Cluster` has recorded, because its program chooses those of the stack; undefined without one. */
export function recordedOutputs(state: ExportedState): Bag | undefined {
  const { outputs = {} } = resourcesOf(state).find(({ type }) => type === types.deletionGuard) ?? {};
  return "nodes" in outputs ? outputs : undefined;
}

/** Returns the outputs of the stack or of its `Cluster`, with secrets as they are in the state. */
export function outputsIn(state: ExportedState): Bag {
  const stack = resourcesOf(state).find(({ type }) => type === types.stack)?.outputs ?? {};
  const record = recordedOutputs(state);
  if (!record) return stack;
  return "talosconfig" in record ? record : completedRecord(record, stack, resourcesOf(state));
}

/** Removes resources from a state, with the dependencies of other resources on them. */
export function without(state: ExportedState, urns: readonly string[]): ExportedState {
  const gone = new Set<unknown>(urns);
  const resources = resourcesOf(state)
    .filter(({ urn }) => !gone.has(urn))
    .map(({ deletedWith, ...resource }): DeploymentResource => {
      const { dependencies, propertyDependencies } = resource;
      return {
        ...resource,
        ...(deletedWith === undefined || gone.has(deletedWith) ? {} : { deletedWith }),
        ...(Array.isArray(dependencies) ? { dependencies: dependencies.filter((urn) => !gone.has(urn)) } : {}),
        ...(propertyDependencies ? { propertyDependencies: rest(propertyDependencies as Lists, gone) } : {}),
      };
    });
  return withResources(state, resources);
}

type Lists = Record<string, readonly string[]>;

function rest(lists: Lists, gone: ReadonlySet<unknown>): Lists {
  return Object.fromEntries(Object.entries(lists).map(([key, urns]) => [key, urns.filter((urn) => !gone.has(urn))]));
}

/** Returns a resource with other values in both its inputs and its outputs. */
export function withValues(resource: DeploymentResource, values: Bag): DeploymentResource {
  return { ...resource, inputs: { ...resource.inputs, ...values }, outputs: { ...resource.outputs, ...values } };
}
