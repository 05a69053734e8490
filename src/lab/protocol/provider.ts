import type { Properties } from "./properties.ts";

/** An invalid input, with the property's path and the reason. */
export interface CheckFailure {
  property: string;
  reason: string;
}

interface DiffResult {
  /** Top-level names of the changed properties; empty when nothing changed. */
  changed: string[];
  /** Changed properties that require a replacement. */
  replaces: string[];
  /** True if the old object must be deleted before the new one is created. @default false */
  deleteBeforeReplace?: boolean;
}

export interface ResourceState {
  id: string;
  outputs: Properties;
  /** Inputs that would produce this state; only returned by `read`. @default the old inputs */
  inputs?: Properties;
}

/** Origin of a call, for records and faults. */
export interface CallContext {
  urn: string;
  /** Timeout of the operation in seconds; 0 if there is none. */
  timeoutSeconds: number;
  /** Property paths that the program ignores; only a diff receives them. @default none */
  ignoreChanges?: string[];
}

/** The resource whose inputs are checked. */
export interface CheckContext {
  urn: string;
  /** Its stored inputs; empty for a new resource and for a replacement. */
  olds: Properties;
}

/** A resource type of a provider. Functions receive plain values without markers for secrets. */
export interface ResourceType {
  /**
   * Outputs that the provider's schema marks as secret, in addition to those whose input of the same name was secret.
   * @default none
   */
  secretOutputs?: string[];
  /** Returns the inputs with the provider's defaults, and the problems. */
  check(news: Properties, context?: CheckContext): { inputs: Properties; failures: CheckFailure[] };
  diff(id: string, oldInputs: Properties, oldOutputs: Properties, news: Properties, context: CallContext): DiffResult;
  /** Outputs in a preview for a resource that does not exist yet. @default the inputs */
  previewCreate?(inputs: Properties): Properties;
  /** Runs in the preview of a creation or an update. @throws Error if the server would refuse the inputs */
  dryRun?(inputs: Properties, context: CallContext): void;
  create(inputs: Properties, context: CallContext): Promise<ResourceState>;
  /** Returns undefined if the object no longer exists. */
  read(id: string, inputs: Properties, outputs: Properties, context: CallContext): Promise<ResourceState | undefined>;
  update(
    id: string,
    oldInputs: Properties,
    oldOutputs: Properties,
    news: Properties,
    context: CallContext,
  ): Promise<Properties>;
  delete(id: string, inputs: Properties, outputs: Properties, context: CallContext): Promise<void>;
}

/** A function of a provider; returns its result or the problems of its arguments. */
export type ProviderFunction = (args: Properties) => Promise<{ result: Properties } | { failures: CheckFailure[] }>;

/** A provider of the lab, for `serveProvider`. */
export interface LabProvider {
  /** Name of the package, as in `PULUMI_DEBUG_PROVIDERS`. */
  name: string;
  version: string;
  /** @default accepts everything */
  checkConfig?(config: Properties): CheckFailure[];
  /**
   * Receives the provider's configuration, once for each instance. All instances share one server, and resources do not
   * contain their instance, so it is found by the stack in the URN.
   */
  configure?(config: Properties, context: { urn: string }): Promise<void>;
  /** Runs each call with the configuration of the instance that has received it. @default all instances are alike */
  within?<T>(config: Properties, work: () => T): T;
  resources: Record<string, ResourceType>;
  /** Returns resource types that cannot be listed in advance, by token. @default none */
  otherResources?(token: string): ResourceType | undefined;
  /** Returns the children of a component that the provider constructs, by token. @default none */
  components?: Record<string, (name: string, inputs: Properties) => Child[]>;
  functions: Record<string, ProviderFunction>;
}

export interface Child {
  type: string;
  name: string;
  inputs: Properties;
}

/**
 * A partially created resource. The engine saves it in the state with the error, so that the next run continues from
 * there.
 */
export class PartialFailure extends Error {
  readonly state: ResourceState;

  constructor(message: string, state: ResourceState) {
    super(message);
    this.state = state;
  }
}
