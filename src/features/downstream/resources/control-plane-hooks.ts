/**
 * Replaces control planes before the step that would make their provider do it. If that fails, the step is not taken,
 * so the provider never gets a specification that does not work. Those that Git or a tenant has changed are replaced
 * in the last step.
 */

import { join } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { aboutStack } from "../../../config/hint-context.ts";
import { downstreamRollout, type RolloutSource } from "../../../config/rollout.ts";
import { messageOf } from "../../../model/message.ts";
import { enforce } from "../../../model/verdict.ts";
import { LiveCluster } from "../../../operations/clients/live-cluster.ts";
import type { Step } from "../../../operations/hooks/guard-hooks.ts";
import { hookLog, resourceHook, whenKnown } from "../../../operations/hooks/hooks.ts";
import { statusLog } from "../../../operations/hooks/status-log.ts";
import type { BackupOptions } from "../../../operations/snapshots/backup-options.ts";
import { sha256 } from "../../../util/checksums.ts";
import { downstreamPrefix } from "../../backups/plan/store-settings.ts";
import type { ControlPlaneRequest } from "../operations/control-plane-rollout.ts";
import { rollControlPlanes } from "../operations/control-plane-rollout.ts";
import { readWaits } from "../operations/control-plane-waits.ts";
import { type ControlPlaneSpec, waitsForUp } from "../operations/control-planes.ts";
import type { LossSettings } from "../operations/machine-loss.ts";
import type { PreflightRequest } from "../operations/preflight.ts";
import { handOver, runPreflightForWait } from "../operations/rollout-steps.ts";
import { type SnapshotPlace, snapshotOf } from "../operations/snapshot.ts";
import type { DeletionArgs } from "./cluster-deletion.ts";
import type { DownstreamObjects, DownstreamPlan } from "./cluster-plan.ts";
import { type Inputs, replacedBy, replacedOfTenants } from "./new-machines.ts";
import type { StepInputs } from "./step-inputs.ts";

export interface RolloutArgs {
  /** Has the `rollout` of each cluster. @default the default settings */
  policy?: RolloutSource;
  /** The management cluster with its settings. @default the provider replaces control planes */
  management?: { cluster: BackupOptions["cluster"]; snapshots: SnapshotPlace };
}

/**
 * Registers the hooks that roll out downstream control planes.
 * `before` belongs to the steps that change machines, and the others to a step after all of them.
 */
export function controlPlaneHooks(
  name: string,
  {
    downstream,
    kubeconfig,
    component,
    management,
    ...settings
  }: DeletionArgs & LossSettings & RolloutArgs & Partial<Pick<PreflightRequest, "proxmox" | "templateHosts">>,
  inputs: StepInputs,
): Record<"before" | "finish" | "snapshot", pulumi.ResourceHook> {
  const plans = downstream?.clusters ?? [];
  const [log, warn, progress] = [hookLog("info"), hookLog("warn"), statusLog(component)];
  const stack = pulumi.getStack();
  /** Rollouts that wait for their specification, by cluster. Each ends with its problem, if it has one. */
  const handOvers = new Map<string, Promise<string | undefined>>();

  const roll = async (
    plan: Pick<DownstreamPlan, "name" | "startTimeoutSeconds" | "leftToProvider">,
    request: Partial<ControlPlaneRequest>,
  ): Promise<boolean> => {
    if (!management || plan.leftToProvider === "always") return true;
    const { cluster, snapshots } = management;
    const rollout = downstreamRollout(settings.policy, plan.name);
    const store = async () => {
      const access = await snapshots.store?.();
      return access && { ...access, prefix: downstreamPrefix(access.prefix, plan.name) };
    };
    const place = { snapshotFolder: join(snapshots.folder, stack, plan.name), store };
    const { allowDataLoss, trustedVolumeDrivers } = { ...settings, ...rollout };
    const limits = { rollout, startTimeoutSeconds: plan.startTimeoutSeconds, allowDataLoss, trustedVolumeDrivers };
    const all = { ...place, ...limits, isOptional: plan.leftToProvider !== undefined, log, progress, ...request };
    const access = await whenKnown(kubeconfig);
    const hints = { name: `${stack}/${plan.name}`, hasArguments: false };
    const { kubectl } = LiveCluster.at(access);
    return aboutStack(hints, () => rollControlPlanes({ talos: cluster.talos, kubectl }, plan.name, all));
  };
  const handedOver = async (cluster: string): Promise<void> => {
    const problem = await handOvers.get(cluster);
    if (problem) throw new Error(problem);
  };

  const before = resourceHook(`${name}-roll-control-planes`, async (step) => {
    const replacing = plans.find((plan) => step.name === `${name}-${plan.name}-replace`);
    if (replacing) {
      await handedOver(replacing.name);
      await roll(replacing, { replace: replacing.replace?.machines });
    }
    const waiting: [string, ControlPlaneSpec][] = [];
    for (const plan of plans.filter((each) => isConcerned(each, step))) {
      const planned = inputs.objectsOf(plan);
      const wanted = planned.find(({ kind }) => kind === "TalosControlPlane")?.spec as ControlPlaneSpec;
      if (inputs.hasUnplannedMachines(plan)) {
        // These control planes are only replaced in the last step, so this step would wait in vain for their new
        // version.
        if (waitsForUp(wanted) && replacedBy(step.oldInputs ?? {}, step.newInputs ?? {}).upgrade)
          throw new Error(
            `cannot upgrade the cluster ${plan.name}, because a transform changes its machines; set downstream.controlPlaneUpdates to provider`,
          );
      } else if (!(await roll(plan, { wanted, planned }))) waiting.push([plan.name, wanted]);
    }
    // Pulumi waits for the status of the step's object, so the pause must end during the step.
    for (const [cluster, { replicas }] of waiting) {
      const ended = handOver(await whenKnown(kubeconfig), cluster, replicas);
      handOvers.set(
        cluster,
        ended.then(() => undefined, messageOf),
      );
    }
  });
  // After a revert, no object changes, but an interrupted rollout must be undone.
  const finish = resourceHook(`${name}-finish-control-planes`, async () => {
    if (!management || plans.length === 0) return;
    for (const cluster of handOvers.keys()) await handedOver(cluster);
    const problems: string[] = [];
    const [access, listed] = [await whenKnown(kubeconfig), plans.map((plan) => plan.name)];
    for (const wait of await readWaits(LiveCluster.at(access).kubectl, listed)) {
      const plan = plans.find((each) => each.name === wait.cluster);
      if (plan?.isParked) continue;
      const preflight = { ...settings, ...downstreamRollout(settings.policy, wait.cluster), log: warn };
      try {
        enforce(await runPreflightForWait(access, wait, { ...preflight, templateHosts: settings.templateHosts ?? [] }));
        await roll(plan ?? { name: wait.cluster }, {});
      } catch (error) {
        // A cluster that fails does not hold back the others.
        problems.push(messageOf(error));
      }
    }
    if (problems.length > 0) throw new Error(problems.join("\n"));
  });
  // An older snapshot has machines that no longer exist.
  const snapshot = resourceHook(`${name}-snapshot-machines`, async () => {
    if (!management) return;
    await snapshotOf(management.cluster, management.snapshots).then(
      (location) => log(`saved an etcd snapshot with the current downstream machines as ${location}`),
      (error: unknown) =>
        warn(`cannot save an etcd snapshot with the current downstream machines: ${messageOf(error)}`),
    );
  });
  return { before, finish, snapshot };
}

/** Returns a digest of all that makes `up` create or delete machines. */
export function machinesDigest({ clusters, delivery }: DownstreamObjects): string {
  const parts = clusters.flatMap(({ steps, replace, isByTenant }) => [
    ...(replace?.machines ?? []),
    ...(delivery === "git" || isByTenant ? [] : steps.flat())
      .filter(({ kind }) => kind === "TalosControlPlane" || kind === "MachineDeployment")
      .map(({ spec }) => spec),
  ]);
  return sha256(JSON.stringify(parts)).slice(0, 16);
}

function isConcerned({ name, tenant, isByTenant }: DownstreamPlan, { oldInputs, newInputs }: Step): boolean {
  const next: Inputs = newInputs ?? {};
  if (next.kind === "TalosControlPlane" || next.kind === "TenantCluster") return next.metadata?.namespace === name;
  if (!tenant || isByTenant) return false;
  return replacedOfTenants(oldInputs ?? {}, next, [tenant]).some(({ controlPlanes }) => controlPlanes);
}
