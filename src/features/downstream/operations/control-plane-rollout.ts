/**
 * Replaces and removes control planes of a downstream cluster: before Pulumi applies a new specification, or after Git
 * or a tenant has. Their provider would delete a machine that has failed to leave etcd, and never checks the API server of its successor.
 * Each step follows from what runs, so the same call finishes an interrupted rollout, and a call with the earlier
 * specification undoes it.
 * Source: github.com/siderolabs/cluster-api-control-plane-provider-talos, v0.5.13: controllers/scale.go;
 * github.com/etcd-io/etcd, server/etcdserver/server.go (`mayAddMember`: only while all members are connected).
 */

import { describeSetting } from "../../../model/answers.ts";
import type { KubernetesObject } from "../../../model/facts.ts";
import { messageOf } from "../../../model/message.ts";
import { bestEffort, observe } from "../../../model/observation.ts";
import { resourceTypes } from "../../../operations/clients/custom-objects.ts";
import type { Kubectl } from "../../../operations/clients/kubectl.ts";
import { reporting } from "../../../operations/clients/progress.ts";
import { withCauses } from "../../../operations/health/wait-causes.ts";
import type { Management } from "../../../operations/managed/downstream-cluster.ts";
import { describeMachines, type Machine, machinesOf } from "../../../operations/managed/machines.ts";
import { requireWithin, tryUntil } from "../../../util/wait.ts";
import { ControlPlaneSteps, isMemberOf, type RolloutSettings, type StepOptions } from "./control-plane-steps.ts";
import {
  type ControlPlane,
  type ControlPlaneObject,
  type ControlPlaneSpec,
  hold,
  isHeld,
  readControlPlanes,
  readOwner,
  release,
  trialAnnotation,
  waitsForUp,
} from "./control-planes.ts";
import { releaseKeptMachines } from "./kept-machines.ts";
import { diagnoseMachines } from "./machine-causes.ts";
import { type LossSettings, machineDeletionVerdict, readDownstreamVolumes } from "./machine-loss.ts";
import { createControlPlane } from "./new-control-plane.ts";
import { patchMachine } from "./patch-machine.ts";
import type { SnapshotPlace } from "./snapshot.ts";

const deletionSeconds = 600;
const isDrained = {
  "machine.cluster.x-k8s.io/exclude-node-draining": "true",
  "machine.cluster.x-k8s.io/exclude-wait-for-node-volume-detach": "true",
};
const usualSettings: RolloutSettings = { healthTimeoutSeconds: 900, drainTimeoutSeconds: 300, requireReady: true };

export interface ControlPlaneRequest extends Pick<StepOptions, "log" | "progress">, LossSettings {
  /** Specification of the TalosControlPlane that is applied next. @default the current one */
  wanted?: ControlPlaneSpec;
  /** Objects that are applied next, with its machine template. @default the template exists */
  planned?: readonly KubernetesObject[];
  /** Names of machines that are replaced even if they match. @default none */
  replace?: readonly string[];
  /** Whether the provider takes over if this computer reaches no machine, whatever `rollout` says. @default false */
  isOptional?: boolean;
  snapshotFolder: string;
  /** Bucket for a second copy of the snapshot. @default none */
  store?: SnapshotPlace["store"];
  /** Time for a new machine to join etcd. @default 1200 */
  startTimeoutSeconds?: number;
  /** @default those of the stack file's `rollout` */
  rollout?: Partial<RolloutSettings>;
}

/**
 * Returns whether the provider runs. If not, it stays paused until `wanted` is applied and this is called again.
 * @throws Error with the reason. A new machine that does not work has been removed, or the error says that it has not.
 */
export async function rollControlPlanes(
  management: Management,
  cluster: string,
  request: ControlPlaneRequest,
): Promise<boolean> {
  const { kubectl } = management;
  const owner = await readOwner(kubectl, cluster);
  if (!owner) return true;
  // A cluster that has never worked has no etcd that a machine could join.
  if (!owner.status?.initialized) {
    if (request.wanted || request.replace || !waitsForUp(owner.spec)) return true;
    throw new Error(
      `control plane nodes of the cluster ${cluster}: they have not started yet; run \`up\` again when they have, or delete the cluster and create it again`,
    );
  }
  const rollout = new Rollout(management, owner, request);
  try {
    await rollout.run();
  } catch (error) {
    // The next `up` ends a pause that remains.
    await bestEffort(release(kubectl, cluster));
    throw new Error(
      `control plane nodes of the cluster ${cluster}: ${messageOf(error)}; fix the cause or revert the change, then run \`up\` again`,
    );
  }
  return release(kubectl, cluster, request.wanted?.replicas);
}

class Rollout {
  private readonly wanted: ControlPlaneSpec;
  private readonly kubectl: Kubectl;
  private readonly owner: ControlPlaneObject;
  private readonly cluster: string;
  private readonly request: ControlPlaneRequest;
  private readonly options: StepOptions;
  private readonly steps: ControlPlaneSteps;

  constructor(management: Management, owner: ControlPlaneObject, request: ControlPlaneRequest) {
    const { wanted = owner.spec, rollout, log, progress } = request;
    this.wanted = wanted;
    this.kubectl = management.kubectl;
    this.owner = owner;
    this.cluster = owner.metadata.namespace;
    this.request = request;
    this.options = { ...usualSettings, ...rollout, log, progress };
    this.steps = new ControlPlaneSteps(management, this.cluster, this.options);
  }

  async run(): Promise<void> {
    const first = await readControlPlanes(this.kubectl, this.owner);
    const hasWork = first.length > this.wanted.replicas || first.some((machine) => this.isOld(machine));
    if (!hasWork && !isHeld(this.owner)) return;
    if (await this.isLeftToProvider(first)) return;
    await this.refuseLoss(first);
    await hold(this.kubectl, this.owner);
    if (hasWork) await this.saveSnapshot(first);
    while (await this.step());
  }

  /** If Cluster API reaches the machines and this computer does not, only the provider can replace them. */
  private async isLeftToProvider(machines: ControlPlane[]): Promise<boolean> {
    const { isOptional } = this.request;
    if (isHeld(this.owner) || !(isOptional || machines.every(({ ready }) => ready))) return false;
    if (await this.steps.reaches(machines)) return false;
    const reason = "this computer cannot reach port 50000 on the control plane nodes";
    const unchecked = "without a snapshot and without the health gate";
    if (waitsForUp(this.wanted))
      throw new Error(
        `${reason} (with ${describeSetting("downstream.controlPlaneUpdates", "provider")}, it replaces them ${unchecked})`,
      );
    if (this.options.requireReady && !isOptional)
      throw new Error(
        `${reason} (with ${describeSetting("rollout.requireReady", false)}, their provider replaces them ${unchecked})`,
      );
    this.options.log(`warning: ${reason} of ${this.cluster}, so their provider replaces them ${unchecked}`);
    return true;
  }

  /**
   * Refuses to lose data on machines that differ from the live specification. The guard of Pulumi's steps misses them,
   * because it only compares the old and the new specification. Unreadable volumes do not stop an interrupted change
   * from being finished or reverted, because its machines may be why the cluster is down. The loop in the management
   * cluster (`last-copy.sh`) then protects their disks.
   */
  private async refuseLoss(all: ControlPlane[]): Promise<void> {
    const machines = all.filter((each) => !each.deleting && this.isOld(each) && !each.matches(this.owner.spec));
    const read = () => observe(() => readDownstreamVolumes(this.kubectl, this.cluster));
    const isGoal = waitsForUp(this.owner.spec);
    const deletion = { machines, cause: isGoal ? "change of their settings" : "revert of an interrupted change" };
    const verdict = await machineDeletionVerdict(this.cluster, [deletion], read, this.request);
    if (verdict.kind === "refused" || (verdict.kind === "unknown" && isGoal && !isHeld(this.owner)))
      throw new Error(verdict.text);
  }

  private async saveSnapshot(machines: ControlPlane[]): Promise<void> {
    const { snapshotFolder: folder, store } = this.request;
    const location = await this.steps.snapshot(machines, { folder, store }).catch((error: unknown) => {
      const hint =
        "etcd must have its quorum, and this computer must reach ports 50000 and 6443 on the control plane nodes";
      throw new Error(`cannot save an etcd snapshot: ${messageOf(error)}; ${hint}`);
    });
    this.options.log(`saved an etcd snapshot of the cluster ${this.cluster} as ${location}`);
  }

  /** Returns false if nothing is left to do. */
  private async step(): Promise<boolean> {
    const machines = await readControlPlanes(this.kubectl, this.owner);
    const old = machines.filter((machine) => this.isOld(machine));
    const [deleting, trial] = [machines.find((each) => each.deleting), machines.find((each) => each.isOnTrial)];
    // The provider adds the others, because that deletes nothing.
    const least = Math.min(this.wanted.replicas, this.owner.spec.replicas);
    if (deleting) await this.waitUntilGone(deleting, machines);
    else if (trial && this.isOld(trial)) await this.withdraw(trial);
    else if (trial) await this.examine(trial.name);
    else if (machines.length > this.wanted.replicas) await this.shrink(machines, old);
    else if (old.length > 0 || machines.length < least) await this.grow(machines, old);
    else return false;
    return true;
  }

  private isOld(machine: ControlPlane): boolean {
    return !machine.matches(this.wanted) || (this.request.replace ?? []).includes(machine.name);
  }

  /** etcd only accepts a member while all others work, so an old one that does not is removed first. */
  private async grow(machines: ControlPlane[], old: ControlPlane[]): Promise<void> {
    let broken: ControlPlane[] = [];
    await requireWithin(this.options.healthTimeoutSeconds, async () => {
      broken = await this.steps.withoutEtcd(machines);
      const blocking = broken.length === machines.length ? broken : broken.filter((each) => !old.includes(each));
      return blocking.map(({ name }) => `etcd on ${name} is not healthy, so no control plane can join`);
    });
    if (broken[0]) return this.remove(broken[0], machines, true);
    const name = await createControlPlane(this.kubectl, this.owner, this.wanted, this.request.planned ?? []);
    this.options.progress?.(`adding the control plane ${name}`);
    await this.examine(name);
    const added = (await readControlPlanes(this.kubectl, this.owner)).find((machine) => machine.name === name);
    // It would be replaced again without end.
    if (added && this.isOld(added)) throw new Error(`the management cluster has changed the objects of ${name}`);
  }

  private async shrink(machines: ControlPlane[], old: ControlPlane[]): Promise<void> {
    const members = await this.steps.members(machines);
    // An interrupted run has removed it from etcd.
    const left = machines.find((machine) => !members.some((member) => isMemberOf(machine, member)));
    if (left) return left.node ? this.remove(left, machines, true) : this.withdraw(left);
    const candidates = old.length > 0 ? old : machines;
    const [broken] = await this.steps.withoutEtcd(candidates);
    const leaving = (broken ?? candidates.find(({ goesFirst }) => goesFirst) ?? candidates[0]) as ControlPlane;
    // The newest one stays longest, and an interrupted run can have seen it healthy long ago.
    const heir = machines.findLast((machine) => machine !== leaving) as ControlPlane;
    const reasons = await this.steps.gate(heir, machines);
    if (reasons.length > 0) throw new Error(`${leaving.name} was not removed: ${reasons.join("; ")}`);
    await this.remove(leaving, machines, broken !== undefined);
  }

  /** @throws Error if the machine does not pass the health gate */
  private async examine(name: string): Promise<void> {
    const { reasons: unmet, machine, machines } = await this.waitForMember(name);
    const reasons = unmet.length > 0 ? unmet : await this.steps.gate(machine, machines);
    if (reasons.length === 0) return patchMachine(this.kubectl, machine, { annotations: { [trialAnnotation]: null } });
    const result = await this.remove(machine, machines, true).then(
      () => "it was removed, and the others are unchanged",
      (error: unknown) => `keep its VM running, because etcd can need it for the quorum: ${messageOf(error)}`,
    );
    throw new Error(`the new machine ${name} does not work: ${reasons.join("; ")}; ${result}`);
  }

  /** Removes a new machine. One that has started can become a member at any moment, so that must happen first. */
  private async withdraw({ name, address }: ControlPlane): Promise<void> {
    const { machine, machines } = await this.waitForMember(name, address ? undefined : 0);
    await this.remove(machine, machines, true);
  }

  private async waitForMember(name: string, seconds = this.request.startTimeoutSeconds ?? 1200) {
    const read = async () => {
      const machines = (await machinesOf(this.kubectl, this.cluster)).filter(({ controlPlane }) => controlPlane);
      const machine = machines.find((each) => each.name === name);
      if (!machine) throw new Error(`${name} was deleted`);
      return { machine, machines };
    };
    const check = async (): Promise<string[]> => {
      const { machine } = await read();
      const isWaiting = !machine.address || (await this.steps.withoutEtcd([machine])).length > 0;
      return isWaiting ? [`${describeMachines([machine])} has not joined etcd`] : [];
    };
    const poll = withCauses(() => diagnoseMachines(this.kubectl, this.cluster), check);
    const reasons = await tryUntil(reporting(`waiting for ${name}`, this.options.progress, poll), seconds);
    return { reasons, ...(await read()) };
  }

  private async remove(machine: Machine, all: Machine[], isBroken: boolean): Promise<void> {
    const staying = all.filter(({ name }) => name !== machine.name);
    this.options.progress?.(`removing the control plane ${machine.name}`);
    await this.steps.leave(machine, staying, isBroken);
    await patchMachine(this.kubectl, machine, { annotations: isDrained });
    await this.kubectl("delete", resourceTypes.machine, machine.name, "--namespace", this.cluster, "--wait=false");
    await this.waitUntilGone(machine, all);
  }

  /** Its successor can get its memory and its address. */
  private async waitUntilGone(machine: Machine, all: Machine[]): Promise<void> {
    await requireWithin(deletionSeconds, async () => {
      const machines = await machinesOf(this.kubectl, this.cluster);
      const refusals = await releaseKeptMachines(this.kubectl, machines);
      const left = machines.filter(({ name }) => name === machine.name);
      return left.length > 0 ? [`${describeMachines(left)} still exists`, ...refusals] : [];
    });
    const staying = all.filter(({ name }) => name !== machine.name);
    await this.steps.removeRemains(machine, staying);
  }
}
