/**
 * Gives a stack the state of what already runs, without changing any of it. A preview shows which resources the program
 * would create. Those that exist only in a state, such as components, are created. The others are written into the state
 * with the ID that they would have, and a refresh shows which of them exist. The next `up` creates the rest.
 * Until the last step, the state has a mark with which the program refuses all other operations.
 */

import { userAgent } from "../../../cli/backend/cloud-locks.ts";
import { clusterSerialOf } from "../../../cli/context/last-deployment.ts";
import { EngineStack, type OperationOptions } from "../../../cli/engine/engine.ts";
import {
  type DeploymentResource,
  type ExportedState,
  resourcesOf,
  withResources,
  withValues,
} from "../../../cli/state/format.ts";
import { withNextSerial } from "../../../cli/state/serial.ts";
import { completeFrozenInputs } from "../../../cli/state-repair/frozen-inputs.ts";
import { isOfFamily, types } from "../../../model/resource-types.ts";
import { nameOf, providerReference } from "../../../model/urn.ts";
import type { ClusterPlan } from "../../../program/plan/plan.ts";
import type { RunningNode } from "../operations/running-node.ts";
import { secretsBundleOf } from "../operations/secrets-bundle.ts";
import type { Survey } from "../operations/survey.ts";
import { completed } from "./completed-state.ts";
import {
  candidateOf,
  finishedWork,
  foreignReason,
  type ImportContext,
  isAbsent,
  isOnlyRecorded,
  isVm,
  withoutPodVolumes,
} from "./existing-objects.ts";
import type { ListedGuest } from "./existing-vms.ts";
import { importedFormat } from "./first-changes.ts";
import { markedStack, runningCluster } from "./first-state.ts";
import type { ForeignAddons } from "./foreign-addons.ts";
import { replaceSecrets } from "./secrets-state.ts";

export interface Import {
  stack: EngineStack;
  project: string;
  /** Undefined for the stack `shared`. `hosts` replace those of the plan, by node. */
  cluster?: { plan: ClusterPlan; survey: Survey; hosts?: ReadonlyMap<string, string>; foreign?: ForeignAddons };
  listGuests: () => Promise<ListedGuest[]>;
  /** Runs an operation of the engine. @throws Error with the engine's reasons */
  step: <T>(phase: string, work: (options: OperationOptions) => Promise<T>) => Promise<T>;
}

const quiet = { color: "never", suppressOutputs: true, userAgent } as const;

/** Starts from the beginning, whatever an interrupted import has left. @returns warnings */
export async function buildState(run: Import): Promise<string[]> {
  const { stack, cluster } = run;
  await startState(run);
  const planned = await run.step("planning", (options) => plannedCreations(stack, options));
  await recordComponents(run, planned.filter(isOnlyRecorded));
  const warnings = await addExisting(
    run,
    planned.filter((each) => !isOnlyRecorded(each) && !cluster?.foreign?.has(each)),
  );
  await recordGuards(run);
  // The cluster can have the serial of a lost state, even from a machine whose clock was ahead.
  const last = cluster ? await clusterSerialOf(new EngineStack(stack.engine, stack.name, await stack.state.read())) : 0;
  await stack.state.edit((current) =>
    withNextSerial(completed(current, cluster?.survey.nodes ?? [], planned, cluster?.plan.config), last),
  );
  await completeFrozenInputs(stack, cluster?.plan.facts.nodes ?? []);
  stack.mode = { kind: "up" };
  return warnings;
}

/** Returns whether a stack has resources, and no import of it is unfinished. */
export function isComplete(state: ExportedState = {}): boolean {
  const found = resourcesOf(state).flatMap(({ type }) => (type === types.cluster ? [] : type));
  return found.some((type) => !isOfFamily(type, "pulumi")) && !found.includes(types.unfinishedImport);
}

/** Replaces the state with the mark, and with the nodes and the secrets of the running cluster. */
async function startState(run: Import): Promise<void> {
  const { stack, cluster, step } = run;
  const name = { project: run.project, stack: stack.name };
  const controlPlane = cluster?.survey.nodes.find(({ role }) => role === "controlplane");
  const running =
    cluster && controlPlane
      ? runningCluster(name, cluster.plan, cluster.survey, importedFormat(cluster.plan, controlPlane), cluster.hosts)
      : [];
  const seen = await stack.state.read();
  // An `up` can have run while the nodes were read.
  if (isComplete(seen)) throw stack.state.conflict();
  const { manifest, secrets_providers } = seen.deployment ?? {};
  await stack.state.replace(seen, {
    ...seen,
    deployment: { manifest, secrets_providers, resources: [...markedStack(name), ...running] },
  });
  stack.mode = { kind: "import", controlPlane: controlPlane?.address };
  stack.caller.correctsState = true;
  if (controlPlane) {
    const bundle = secretsBundleOf(controlPlane.configuration, controlPlane.name);
    await step("storing the secrets", (options) => replaceSecrets(stack, bundle, options));
  }
}

/** Returns the resources that `up` would create, from the events of a preview. */
async function plannedCreations(stack: EngineStack, options: OperationOptions): Promise<DeploymentResource[]> {
  const planned: DeploymentResource[] = [];
  const onEvent: OperationOptions["onEvent"] = (event) => {
    options.onEvent(event);
    const { op, new: created } = event.resourcePreEvent?.metadata ?? {};
    if (op !== "create" || !created) return;
    const { urn, type, custom = false, parent, provider, inputs } = created;
    planned.push({ urn, type, custom, parent, provider, inputs });
  };
  await stack.preview({ ...options, onEvent });
  return planned;
}

/** Creates the resources that exist only in the state. */
async function recordComponents({ stack, step }: Import, resources: DeploymentResource[]): Promise<void> {
  const engine = await stack.stack();
  const target = resources.map(({ urn }) => urn);
  await step("recording the components", (options) => engine.up({ ...options, ...quiet, target }));
}

/** A refresh that runs the program stores the hooks and dependencies that guard each resource, and the stack's outputs. */
async function recordGuards(run: Import): Promise<void> {
  const engine = await run.stack.stack();
  const exclude = unreadable(run, resourcesOf(await run.stack.state.read()));
  await run.step("recording the guards", (options) =>
    engine.refresh({ ...options, ...quiet, runProgram: true, exclude }),
  );
}

/** Searches for the objects of planned resources, and adds those of this stack to its state. @returns warnings */
async function addExisting(run: Import, creations: DeploymentResource[]): Promise<string[]> {
  const { stack, cluster, step } = run;
  const before = await stack.state.read();
  const planned = creations.flatMap((each) => withProvider(each, resourcesOf(before)));
  const hasTemplates = planned.some((each) => isVm(each) && each.inputs?.template);
  const found: ImportContext = {
    nodes: cluster?.plan.facts.nodes ?? [],
    releases: cluster?.survey.releases,
    guests: hasTemplates ? await run.listGuests() : [],
  };
  // The refresh removes each candidate whose object does not exist, and reads the others.
  const candidates = planned.flatMap((each) => candidateOf(each, planned, found) ?? []);
  const refreshed = await stack.state.search(before, {
    state: withResources(before, [...resourcesOf(before), ...candidates]),
    urns: candidates.map(({ urn }) => urn).filter((urn) => !unreadable(run, candidates).includes(urn)),
    refresh: (urns) => step("searching for what exists", (options) => stack.refresh(urns, options)),
    fallback: before,
  });
  const { own, foreign } = splitByOwner(planned, resourcesOf(refreshed), found);
  const missing = candidates.filter(({ urn }) => !own.some((each) => each.urn === urn));
  requireVms(cluster?.survey.nodes ?? [], missing, foreign);
  const resources = [...resourcesOf(before), ...own, ...finishedWork(planned, missing)];
  await stack.state.replace(refreshed, withResources(before, resources));
  return [...foreign.values()];
}

/** Returns the objects that belong to the stack, and by URN why another object with a planned ID does not. */
function splitByOwner(
  planned: DeploymentResource[],
  refreshed: DeploymentResource[],
  found: ImportContext,
): { own: DeploymentResource[]; foreign: Map<string, string> } {
  const read = new Map(refreshed.map((each) => [each.urn, withoutPodVolumes(each, found)]));
  const foreign = new Map<string, string>();
  const own: DeploymentResource[] = [];
  // VMs come first: the firewall of a VM follows the VM, which can be on another host than planned.
  for (const each of planned.toSorted((a, b) => Number(isVm(b)) - Number(isVm(a)))) {
    const object = read.get(each.urn);
    const vm = own.find((other) => isVm(other) && nameOf(other.urn) === nameOf(each.urn));
    if (!object || isAbsent(object, vm)) continue;
    const reason = foreignReason(each, object, found);
    const followsVm = vm && isOfFamily(each.type, "proxmox");
    if (reason) foreign.set(each.urn, reason);
    else own.push(followsVm ? withValues(object, { nodeName: vm.outputs?.nodeName }) : object);
  }
  return { own, foreign };
}

/** @throws Error if the VM of a running node is missing, because the next `up` would try to create it */
function requireVms(nodes: RunningNode[], missing: DeploymentResource[], foreign: ReadonlyMap<string, string>): void {
  const lost = missing.find((each) => isVm(each) && nodes.some(({ name }) => name === nameOf(each.urn)));
  if (!lost) return;
  const reason = foreign.get(lost.urn) ?? `Proxmox VE has no VM ${lost.id}`;
  throw new Error(
    `${nameOf(lost.urn)} runs, but its VM was not found: ${reason}; check the stack file and the privileges`,
  );
}

/** Adds the ID of a resource's provider, which a preview lacks. Returns nothing if the state does not have the provider. */
function withProvider(resource: DeploymentResource, recorded: DeploymentResource[]): DeploymentResource[] {
  const provider = recorded.find(({ urn }) => String(resource.provider).startsWith(providerReference({ urn })));
  return provider ? [{ ...resource, provider: providerReference(provider) }] : [];
}

/** Returns the resources that no refresh can read, because Kubernetes does not answer. */
function unreadable({ cluster }: Import, resources: DeploymentResource[]): string[] {
  return cluster?.survey.releases
    ? []
    : resources.filter(({ type }) => type === types.helmRelease).map(({ urn }) => urn);
}
