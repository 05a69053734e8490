/** Runs programs with Pulumi's mocks and returns all registered resources with their options. */
import { createRequire } from "node:module";
import * as pulumi from "@pulumi/pulumi";
import { acceptHooksInMocks } from "../../src/operations/sdk-patches/mock-monitor.ts";

const settings = createRequire(import.meta.url)("@pulumi/pulumi/runtime/settings.js");

/** A registered resource. */
export interface Registered {
  type: string;
  name: string;
  inputs: Record<string, unknown>;
  /** Names of the resources it depends on, sorted. */
  dependsOn: string[];
  /** The parent's name; empty for the stack. */
  parent: string;
  /** Name of an explicit provider; empty for the default one. */
  provider: string;
  ignoreChanges: string[];
  replacementTrigger: unknown;
  protect: boolean;
  retainOnDelete: boolean;
  /** Name of the resource in `deletedWith`; empty for none. */
  deletedWith: string;
  deleteBeforeReplace: boolean;
  additionalSecretOutputs: string[];
  /** Names of the hooks before creation, in order. */
  createHooks: string[];
  /** Names of the hooks around updates, in order. */
  updateHooks: string[];
  deleteHooks: string[];
}

/** Result of a program with mocks. */
export interface MockedRun<T> {
  result: T;
  resources: Registered[];
}

interface MockedResult {
  id?: string;
  state?: Record<string, unknown>;
}

/** Additional outputs of a mocked resource. */
export type MockedOutputs = Record<string, (inputs: Record<string, unknown>) => MockedResult | Promise<MockedResult>>;

/**
 * Runs a program with mocks and waits until all resources are registered.
 *
 * @param outputs by resource type
 * @param functions results by token, for functions whose arguments are not their results
 * @param preview whether the program runs in a preview
 */
export async function runMocked<T>(
  program: () => T | Promise<T>,
  outputs: MockedOutputs = {},
  stack = "shared",
  functions: Record<string, (inputs: Record<string, unknown>) => Record<string, unknown>> = {},
  preview = false,
): Promise<MockedRun<T>> {
  const newResource = async (args: pulumi.runtime.MockResourceArgs) => {
    const answer = (await outputs[args.type]?.(args.inputs)) ?? {};
    return { id: answer.id ?? `${args.name}-id`, state: { ...args.inputs, ...answer.state } };
  };
  const call = ({ token, inputs }: pulumi.runtime.MockCallArgs) => functions[token]?.(inputs) ?? inputs;
  await pulumi.runtime.setMocks({ newResource, call }, "orrery", stack, preview, "organization");
  const resources = watch(settings.getMonitor());
  try {
    const result = await program();
    await settings.waitForRPCs();
    return { result, resources };
  } finally {
    // Otherwise, later tests of this process would also run in a preview.
    settings._setIsDryRun(false);
  }
}

/** Returns the value of an output once it is known. */
export function resolved<T>(output: pulumi.Input<T>): Promise<T> {
  return new Promise((resolve) => pulumi.output(output).apply((value) => resolve(value as T)));
}

/** The relevant part of the engine's protocol, because the generated classes have no types. */
interface RegisterRequest {
  getType(): string;
  getName(): string;
  getParent(): string;
  getProvider(): string;
  getObject(): { toJavaScript(): Record<string, unknown> } | undefined;
  getDependenciesList(): string[];
  getIgnorechangesList(): string[];
  getReplacementTrigger(): { toJavaScript(): unknown } | undefined;
  getProtect(): boolean;
  getRetainondelete(): boolean | undefined;
  getDeletedwith(): string;
  getDeletebeforereplace(): boolean;
  getAdditionalsecretoutputsList(): string[];
  getHooks():
    | {
        getBeforeCreateList(): string[];
        getBeforeUpdateList(): string[];
        getBeforeDeleteList(): string[];
        getAfterUpdateList(): string[];
      }
    | undefined;
}

interface Monitor {
  registerResource(request: RegisterRequest, callback: unknown): unknown;
}

/** Mocks do not receive parents, dependencies and options, so they are read from the requests to the monitor. */
function watch(monitor: Monitor): Registered[] {
  const resources: Registered[] = [];
  const register = monitor.registerResource.bind(monitor);
  acceptHooksInMocks();
  monitor.registerResource = (request, callback) => {
    if (request.getType() !== "pulumi:pulumi:Stack") resources.push(registered(request));
    return register(request, callback);
  };
  return resources;
}

function registered(request: RegisterRequest): Registered {
  return {
    type: request.getType(),
    name: request.getName(),
    inputs: request.getObject()?.toJavaScript() ?? {},
    dependsOn: [...new Set<string>(request.getDependenciesList().map(nameIn))].sort(),
    parent: request.getParent().includes("::pulumi:pulumi:Stack::") ? "" : nameIn(request.getParent()),
    provider: request.getProvider().split("::").at(-2) ?? "",
    ignoreChanges: request.getIgnorechangesList(),
    replacementTrigger: request.getReplacementTrigger()?.toJavaScript(),
    protect: request.getProtect(),
    retainOnDelete: request.getRetainondelete() ?? false,
    deletedWith: nameIn(request.getDeletedwith()),
    deleteBeforeReplace: request.getDeletebeforereplace(),
    additionalSecretOutputs: request.getAdditionalsecretoutputsList(),
    createHooks: request.getHooks()?.getBeforeCreateList() ?? [],
    updateHooks: [
      ...(request.getHooks()?.getBeforeUpdateList() ?? []),
      ...(request.getHooks()?.getAfterUpdateList() ?? []),
    ],
    deleteHooks: request.getHooks()?.getBeforeDeleteList() ?? [],
  };
}

function nameIn(urn: string): string {
  return urn.split("::").at(-1) ?? "";
}
