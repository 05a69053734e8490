/**
 * Gives a stack the state of what already runs. The engine only previews, refreshes, and creates resources that exist in
 * the state alone. Until the last step, the state has a mark with which the program refuses all other operations.
 */

import { isOfFamily, types } from "../../facts/resource-types.ts";
import { nameOf, providerReference } from "../../facts/urn.ts";
import { secretsBundleOf } from "../../operations/import/secrets-bundle.ts";
import type { Survey } from "../../operations/import/survey.ts";
import type { ClusterPlan } from "../../stacks/plan/plan.ts";
import type { EngineStack, OperationOptions } from "../engine/engine.ts";
import {
  type DeploymentResource,
  type ExportedState,
  resourcesOf,
  withResources,
  withValues,
} from "../state/format.ts";
import { completeFrozenInputs } from "../state-repair/frozen-inputs.ts";
import { completed } from "./completed-state.ts";
import {
  candidateOf,
  finishedWork,
  foreignReason,
  isAbsent,
  isOnlyRecorded,
  isVm,
  type Surroundings,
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

const quiet = { color: "never", suppressOutputs: true } as const;

/** Starts from the beginning, whatever an interrupted import has left. @returns warnings */
export async function buildState(run: Import): Promise<string[]> {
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
  stack.purpose.importing = { controlPlane: controlPlane?.address };
  if (controlPlane) {
    const bundle = secretsBundleOf(controlPlane.configuration, controlPlane.name);
    await step("storing the secrets", (options) => replaceSecrets(stack, bundle, options));
  }

  const planned = await step("planning", (options) => plannedCreations(stack, options));
  const engine = await stack.stack();
  const target = planned.filter(isOnlyRecorded).map(({ urn }) => urn);
  await step("recording the components", (options) => engine.up({ ...options, ...quiet, target }));
  const warnings = await addExisting(
    run,
    planned.filter((each) => !isOnlyRecorded(each) && !cluster?.foreign?.has(each)),
  );

  // This stores the hooks and dependencies that guard each resource, and the outputs of the stack.
  const state = await stack.state.read();
  const exclude = unreadable(run, resourcesOf(state));
  await step("recording the guards", (options) => engine.refresh({ ...options, ...quiet, runProgram: true, exclude }));
  await stack.state.edit((current) => completed(current, cluster?.survey.nodes ?? [], planned, cluster?.plan.config));
  await completeFrozenInputs(stack, cluster?.plan.facts.nodes ?? []);
  delete stack.purpose.importing;
  return warnings;
}

/** Returns whether a stack has resources, and no import of it is unfinished. */
export function isComplete(state: ExportedState = {}): boolean {
  const found = resourcesOf(state).flatMap(({ type }) => (type === types.cluster ? [] : type));
  return found.some((type) => !isOfFamily(type, "pulumi")) && !found.includes(types.unfinishedImport);
}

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

/** Searches for the objects of planned resources, and adds those of this stack to its state. @returns warnings */
async function addExisting(run: Import, creations: DeploymentResource[]): Promise<string[]> {
  const { stack, cluster, step } = run;
  const before = await stack.state.read();
  const planned = creations.flatMap((each) => withProvider(each, resourcesOf(before)));
  const hasTemplates = planned.some((each) => isVm(each) && each.inputs?.template);
  const found: Surroundings = {
    nodes: cluster?.plan.facts.nodes ?? [],
    releases: cluster?.survey.releases,
    guests: hasTemplates ? await run.listGuests() : [],
  };
  const candidates = planned.flatMap((each) => candidateOf(each, planned, found) ?? []);
  const refreshed = await stack.state.search(before, {
    state: withResources(before, [...resourcesOf(before), ...candidates]),
    urns: candidates.map(({ urn }) => urn).filter((urn) => !unreadable(run, candidates).includes(urn)),
    refresh: (urns) => step("searching for what exists", (options) => stack.refresh(urns, options)),
    fallback: before,
  });
  const read = new Map(resourcesOf(refreshed).map((each) => [each.urn, withoutPodVolumes(each, found)]));

  const foreign = new Map<string, string>();
  const kept: DeploymentResource[] = [];
  // The firewall of a VM follows the VM, which can be on another host than planned.
  for (const each of planned.toSorted((a, b) => Number(isVm(b)) - Number(isVm(a)))) {
    const object = read.get(each.urn);
    const vm = kept.find((other) => isVm(other) && nameOf(other.urn) === nameOf(each.urn));
    if (!object || isAbsent(object, vm)) continue;
    const reason = foreignReason(each, object, found);
    if (reason) foreign.set(each.urn, reason);
    else
      kept.push(
        vm && isOfFamily(each.type, "proxmox") ? withValues(object, { nodeName: vm.outputs?.nodeName }) : object,
      );
  }
  const warnings = [...foreign.values()];
  const missing = candidates.filter(({ urn }) => !kept.some((each) => each.urn === urn));
  const lost = missing.find(
    (each) => isVm(each) && cluster?.survey.nodes.some(({ name }) => name === nameOf(each.urn)),
  );
  if (lost) {
    const reason = foreign.get(lost.urn) ?? `Proxmox VE has no VM ${lost.id}`;
    throw new Error(
      `${nameOf(lost.urn)} runs, but its VM was not found: ${reason}; check the stack file and the privileges`,
    );
  }
  const resources = [...resourcesOf(before), ...kept, ...finishedWork(planned, missing)];
  await stack.state.replace(refreshed, withResources(before, resources));
  return warnings;
}

/** Providers have no ID in a preview. Returns nothing if the state does not have the provider. */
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
