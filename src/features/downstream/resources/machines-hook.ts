/** Guards the steps that make Cluster API delete machines. Each step asks about its whole cluster, so none stops halfway. */

import { isDeepStrictEqual } from "node:util";
import * as pulumi from "@pulumi/pulumi";
import { aboutStack, hintedStack } from "../../../config/hint-context.ts";
import { downstreamRollout } from "../../../config/rollout.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import type { WarningLog } from "../../../model/effects.ts";
import type { KubernetesObject } from "../../../model/facts.ts";
import { explained } from "../../../model/message.ts";
import { types } from "../../../model/resource-types.ts";
import { isPartOf } from "../../../model/urn.ts";
import { allowed, type Verdict } from "../../../model/verdict.ts";
import { resourceTypes } from "../../../operations/clients/custom-objects.ts";
import { LiveCluster } from "../../../operations/clients/live-cluster.ts";
import { type Guard, guardHook, kubeconfigFor, type Step } from "../../../operations/hooks/guard-hooks.ts";
import { hookLog } from "../../../operations/hooks/hooks.ts";
import { waitUntil } from "../../../util/wait.ts";
import { describeMachineDeletion, type LossSettings, type MachineDeletion } from "../operations/machine-loss.ts";
import { type ManagementView, managementView } from "../operations/management-view.ts";
import { type ClusterObject, pauseVerdict } from "../operations/pause.ts";
import { type PreflightRequest, runPreflight } from "../operations/preflight.ts";
import type { ReplaceRequest } from "../operations/replace-request.ts";
import { tenantType } from "../operations/tenant-clusters.ts";
import type { DeletionArgs } from "./cluster-deletion.ts";
import { type DownstreamPlan, machineOwners } from "./cluster-plan.ts";
import type { RolloutArgs } from "./control-plane-hooks.ts";
import { groupKeys } from "./crossplane/groups.ts";
import { plannedDeletions } from "./machine-deletions.ts";
import {
  type Inputs,
  type Machines,
  replacedBy,
  replacedMachines,
  replacedOfTenants,
  withoutDefaults,
} from "./new-machines.ts";
import { isRemovedPool, removedPools } from "./removed-pools.ts";
import type { StepInputs } from "./step-inputs.ts";

/** Time for the API of a cluster to answer again after an earlier step has replaced its control plane. */
const answerSeconds = 90;

export interface MachinePreflightArgs extends Partial<Pick<PreflightRequest, "proxmox" | "templateHosts">> {
  /** Whether the run waits for the machines. @default false */
  wait?: boolean;
}

export function machinesHook(
  name: string,
  args: DeletionArgs & LossSettings & RolloutArgs & MachinePreflightArgs,
  inputs: StepInputs,
): pulumi.ResourceHook {
  const plans = (args.downstream?.clusters ?? []).filter(({ isParked }) => !isParked);
  const tenants = plans.flatMap(({ tenant }) => tenant ?? []);
  const kubeconfigOf = kubeconfigFor(args.kubeconfig);
  const isPreview = pulumi.runtime.isDryRun();
  const log = onceLog();
  const guard: Guard = async (step) => {
    inputs.note(step);
    // The inputs of this command are secret, so a hook only gets them as outputs.
    const request = plans.find((plan) => step.name === `${name}-${plan.name}-replace`)?.replace;
    const isDeletion = !request && !step.newInputs?.kind;
    const isRemoved =
      isDeletion && !args.deployed.isDestroyed && plans.some((plan) => isRemovedPool(plan, step.oldInputs ?? {}));
    const kubeconfig = request || isRemoved || canDeleteMachines(step) ? await kubeconfigOf(step) : undefined;
    if (kubeconfig === undefined) return allowed;
    const expected =
      step.early || isRemoved ? [] : replacedMachines(step.oldInputs ?? {}, step.newInputs ?? {}, tenants);
    const purpose = [...expected, "cannot check which downstream machines are deleted"].join("; ");
    const view = managementView(LiveCluster.at(kubeconfig).kubectl);
    const decide = async () => {
      const found = await (request ? requestedDeletions(view, request) : deletionsAt(view, step, plans, inputs));
      const pause = pauseVerdict(await view.list<ClusterObject>(resourceTypes.cluster), [...found.keys()]);
      if (pause.kind !== "allowed") return pause;
      const verdicts = [...found].map(([cluster, deletions]) => {
        if (!step.early) for (const deletion of deletions) announce(cluster, deletion, log);
        const plan = plans.find((each) => each.name === cluster);
        const preflightRequest: PreflightRequest = {
          ...args,
          ...downstreamRollout(args.policy, cluster),
          ...{ cluster, deletions, log, isRequested: request !== undefined, isEarly: step.early !== undefined },
          awaited: args.wait && plan && !plan.isByTenant ? plan.steps.flat().map(({ metadata }) => metadata.name) : [],
          updatesWorkers:
            (isPreview || step.early !== undefined) &&
            ["MachineDeployment", "TenantCluster"].includes(step.oldInputs?.kind),
          templateHosts: args.templateHosts ?? [],
        };
        const judge = () => runPreflight(view, preflightRequest);
        const ask = () => (isPreview || step.early ? judge() : untilKnown(judge));
        return plan ? aboutStack({ name: `${hintedStack()}/${cluster}` }, ask) : ask();
      });
      return worstOf(await Promise.all(verdicts));
    };
    return explained(purpose, decide());
  };
  args.deployed.preflight?.beforeDeletions(async (step) =>
    isPartOf(step.urn, types.downstreamClusters) ? guard(step) : allowed,
  );
  return guardHook("downstream-machines", `${name}-new-machines`, guard, "preflight");
}

/** The preflight also asks about unchanged objects, which must cost no request. */
function canDeleteMachines({ oldInputs, newInputs, early }: Step): boolean {
  const { kind = "", spec, metadata }: Inputs = newInputs ?? {};
  const isOfTenants = kind === "Composition" && valueAt(spec, ["compositeTypeRef", "kind"]) === "TenantCluster";
  if (!isOfTenants && !machineOwners.includes(kind)) return false;
  // A pool or a setting that is removed must not be taken for a default of the API server.
  if (groupKeys.some((key) => !isDeepStrictEqual(valueAt(oldInputs, ["spec", key]), spec?.[key]))) return true;
  return !early || !isDeepStrictEqual(withoutDefaults(oldInputs, { spec, metadata }), { spec, metadata });
}

async function requestedDeletions(
  view: ManagementView,
  request: ReplaceRequest,
): Promise<Map<string, MachineDeletion[]>> {
  const machines = (await view.stayingMachines(request.cluster)).filter(({ name }) => request.machines.includes(name));
  return new Map(machines.length > 0 ? [[request.cluster, [{ machines, cause: "listed in `replace`" }]]] : []);
}

/** Returns the machines that a step deletes, by cluster. */
export async function deletionsAt(
  view: ManagementView,
  { oldInputs, newInputs }: Pick<Step, "oldInputs" | "newInputs">,
  plans: readonly DownstreamPlan[],
  inputs: StepInputs,
): Promise<Map<string, MachineDeletion[]>> {
  const found = new Map<string, MachineDeletion[]>();
  const next: Inputs = (newInputs?.kind ? newInputs : oldInputs) ?? {};
  const isComposition = next.kind === "Composition";
  for (const plan of plans) {
    const isConcerned = isComposition ? plan.tenant && !plan.isByTenant : plan.name === next.metadata?.namespace;
    const isUnplanned = inputs.hasUnplannedMachines(plan);
    if (!isConcerned || (isComposition && isUnplanned)) continue;
    const planned = [
      ...(await plannedDeletions(view, plan.name, inputs.objectsOf(plan))),
      ...(await removedPools(view, plan)),
    ];
    const shrinking = planned.filter(({ surplus }) => surplus !== undefined);
    const replaced = () =>
      replacedIn(view, plan.name, replacedBy(oldInputs ?? {}, next), "change of its TenantCluster");
    found.set(plan.name, isUnplanned ? [await replaced(), ...shrinking] : planned);
  }
  if (!isComposition) return found;
  // The composition also creates the machines of clusters that tenants have applied.
  const others = (await view.list<KubernetesObject>(tenantType)).filter(
    ({ metadata, spec }) => !found.has(metadata.name) && !valueAt(spec, ["keep"]),
  );
  for (const replaced of replacedOfTenants(oldInputs ?? {}, next, others)) {
    const cause = "change of the settings that all clusters share";
    found.set(replaced.name, [await replacedIn(view, replaced.name, replaced, cause)]);
  }
  return found;
}

async function replacedIn(
  view: ManagementView,
  cluster: string,
  { controlPlanes, workers, upgrade }: Machines,
  cause: string,
): Promise<MachineDeletion> {
  const all = controlPlanes || workers ? await view.stayingMachines(cluster) : [];
  return {
    machines: all.filter(({ controlPlane }) => (controlPlane ? controlPlanes : workers)),
    cause: upgrade ?? cause,
  };
}

/** Creates a log function that reports each text once. */
function onceLog(): WarningLog {
  const warn = hookLog("warn");
  const reported = new Set<string>();
  return (text, meaning) => {
    if (!reported.has(text)) warn(text, meaning);
    reported.add(text);
  };
}

function announce(cluster: string, deletion: MachineDeletion, log: WarningLog): void {
  const nodes = deletion.machines.map(({ name }) => name);
  if (nodes.length === 0) return;
  log(
    describeMachineDeletion(cluster, deletion),
    deletion.surplus === undefined ? { effects: ["new-machine"], nodes } : { effects: ["data-loss"] },
  );
}

async function untilKnown(judge: () => Promise<Verdict>): Promise<Verdict> {
  let verdict = allowed;
  await waitUntil(async () => {
    verdict = await judge();
    return verdict.kind === "unknown" ? [verdict.text] : [];
  }, answerSeconds);
  return verdict;
}

function worstOf(verdicts: readonly Verdict[]): Verdict {
  const findings = verdicts.filter((verdict) => verdict.kind !== "allowed");
  for (const kind of ["refused", "unknown", "overridden"]) {
    const same = findings.filter((finding) => finding.kind === kind);
    const first = same.find((finding) => "losesData" in finding) ?? same[0];
    if (first) return { ...first, text: same.map(({ text }) => text).join("\n") };
  }
  return allowed;
}
