/**
 * Replaces machines of a downstream cluster one at a time: deletes the `Machine`, whose owner creates a new one, and
 * waits until that is a node. The `replace` command of a cluster runs this program. It ignores machines that no longer
 * exist, so it can be repeated. Source: github.com/kubernetes-sigs/cluster-api, v1.12.10: internal/controllers/machine
 * (drains the node first), internal/controllers/machineset (a new machine is created when the old one is deleted);
 * siderolabs/cluster-api-control-plane-provider-talos, v0.5.12: controllers/etcd.go (the other members remove one whose
 * machine no longer exists), controllers/taloscontrolplane_controller.go (does not support health checks).
 */

import { optionalDetail } from "../../../model/observation.ts";
import { resourceTypes } from "../../../operations/clients/custom-objects.ts";
import { type Kubectl, watch, watchSeconds } from "../../../operations/clients/kubectl.ts";
import type { ObjectCondition } from "../../../operations/clients/objects.ts";
import { describeMachines, type Machine, machinesOf, successorHook } from "../../../operations/managed/machines.ts";
import { describeCause } from "../../../operations/observed/node-causes.ts";
import { waitUntil } from "../../../util/wait.ts";
import { diagnoseMachines } from "./machine-causes.ts";
import { patchMachine } from "./patch-machine.ts";
import type { ReplaceRequest } from "./replace-request.ts";
import { advanceDeletions } from "./worker-drains.ts";

const drainHint = "if its drain does not end, see docs/downstream-clusters.md#a-drain-is-stuck";

/**
 * Replaces the machines of a request that still exist.
 * @throws Error if a machine cannot be replaced, before it is changed; or if no new one is ready in time
 */
export async function replaceMachines(
  kubectl: Kubectl,
  request: ReplaceRequest,
  log: (text: string) => void = () => {},
): Promise<string[]> {
  const done: string[] = [];
  for (const name of request.machines) {
    const machines = await machinesOf(kubectl, request.cluster);
    const machine = machines.find((each) => each.name === name);
    if (!machine) continue;
    await replace(kubectl, machine, machines, request, log);
    done.push(name);
  }
  return done;
}

async function replace(
  kubectl: Kubectl,
  machine: Machine,
  machines: readonly Machine[],
  { cluster, timeoutSeconds, drains }: ReplaceRequest,
  log: (text: string) => void,
): Promise<void> {
  const place = ["--namespace", cluster];
  const owner = [machine.controlPlane ? resourceTypes.controlPlane : resourceTypes.deployment, machine.group];
  const read = async () => JSON.parse(await kubectl("get", ...owner, ...place, "--output", "json")) as Owner;
  const before = await read();
  // Does not wait for other machines that are not ready, because they can be next.
  const others = machines.filter(({ name, group }) => name !== machine.name && group === machine.group);
  const isOnlyWorker = !machine.controlPlane && !others.some(({ ready }) => ready);
  if (!machine.deleting) {
    const reason = refusal(machine, machines, etcdProblem(before));
    if (reason) throw new Error(`${machine.name}: ${reason}; it was not changed`);
    if (isOnlyWorker && machine.ready) await setSuccessorHook(kubectl, machine, "its successor is not ready yet");
    await kubectl("delete", resourceTypes.machine, machine.name, ...place, "--wait=false");
  }
  if (isOnlyWorker && (machine.ready || machine.deleting)) await waitForSuccessor(kubectl, machine, timeoutSeconds);
  if (!machine.controlPlane) await setSuccessorHook(kubectl, machine, null);
  const goal = Math.min(before.spec?.replicas ?? 1, others.filter(({ ready }) => ready).length + 1);
  const poll = async () => {
    const obstacles = await advanceDeletions(kubectl, await machinesOf(kubectl, cluster), drains && { ...drains, log });
    if (await watch(kubectl, [resourceTypes.machine, machine.name, ...place], "delete")) {
      await watch(kubectl, [...owner, ...place], `jsonpath={.status.readyReplicas}=${goal}`);
    }
    const now = (await machinesOf(kubectl, cluster)).filter(({ group }) => group === machine.group);
    const ready = now.filter((each) => each.ready);
    if (ready.length >= goal && !now.some(({ name }) => name === machine.name)) return [];
    const state = `${ready.length} of ${goal} machines are ready after ${timeoutSeconds} seconds: ${describeMachines(now)}`;
    return [
      !machine.controlPlane && now.some(({ deleting }) => deleting) ? `${state}; ${drainHint}` : state,
      ...obstacles,
    ];
  };
  const problem = await waitForMachines(kubectl, cluster, poll, timeoutSeconds, watchSeconds);
  if (problem) throw new Error(`${machine.name}: ${problem}; fix the cause, then run the same command again`);
}

/**
 * The pods of a pool's only worker need another one before its drain can end. A MachineSet counts a machine that is being
 * deleted, unless it lacks a label of the selector.
 */
async function waitForSuccessor(
  kubectl: Kubectl,
  { name, cluster, group }: Machine,
  timeoutSeconds: number,
): Promise<void> {
  const poll = async (): Promise<string[]> => {
    const workers = (await machinesOf(kubectl, cluster)).filter((each) => each.group === group);
    if (workers.some(({ ready }) => ready) || !workers.some((each) => each.name === name)) return [];
    // The MachineSet can restore the label with an older copy of the machine.
    await patchMachine(kubectl, { name, cluster }, { labels: { "cluster.x-k8s.io/deployment-name": null } });
    return [describeMachines(workers.filter((each) => each.name !== name)) || "none was created"];
  };
  const problem = await waitForMachines(kubectl, cluster, poll, timeoutSeconds);
  if (!problem) return;
  const without = `to drain it without one, remove its annotation ${successorHook}`;
  throw new Error(
    `${name} has no ready successor: ${problem}; fix the cause, then run the same command again; ${without}`,
  );
}

/** Returns what is missing after the timeout, with its causes; empty if nothing is. */
async function waitForMachines(
  kubectl: Kubectl,
  cluster: string,
  ...wait: Parameters<typeof waitUntil>
): Promise<string> {
  const missing = await waitUntil(...wait);
  const causes = missing.length > 0 ? ((await optionalDetail(diagnoseMachines(kubectl, cluster))) ?? []) : [];
  return [...missing, ...causes.map((cause) => `${cause.node}: ${describeCause(cause)}`)].join("; ");
}

function setSuccessorHook(kubectl: Kubectl, machine: Machine, reason: string | null): Promise<void> {
  return patchMachine(kubectl, machine, { annotations: { [successorHook]: reason } });
}

interface Owner {
  spec?: { replicas?: number };
  status?: { conditions?: ObjectCondition[] };
}

/** Returns the message of the Talos provider about etcd; undefined if etcd is healthy. */
function etcdProblem({ status }: Owner): string | undefined {
  const condition = status?.conditions?.find(({ type }) => type === "EtcdClusterHealthyCondition");
  return condition?.status === "False" ? (condition.message ?? "") : undefined;
}

/**
 * Returns why a machine cannot be replaced now; undefined if it can. Workers can always be replaced, because their pods
 * move to other nodes. A control plane is also an etcd member, and the others must keep the quorum without it.
 * @param etcdProblem message of the Talos provider about etcd; it contains one machine with an unhealthy member
 */
function refusal(machine: Machine, machines: readonly Machine[], etcdProblem: string | undefined): string | undefined {
  if (!machine.controlPlane) return undefined;
  const planes = machines.filter(({ controlPlane }) => controlPlane);
  if (planes.length === 1) {
    return "it is the only control plane, and its etcd data would be lost; change renewal to create a new one first, or set controlPlanes: 3";
  }
  const quorum = Math.floor(planes.length / 2) + 1;
  const healthy = planes.filter(({ name, ready }) => ready && name !== machine.name).length;
  if (healthy < quorum) {
    return `${healthy} of the other control plane nodes ${healthy === 1 ? "is" : "are"} ready, but etcd needs ${quorum} of ${planes.length}`;
  }
  const unhealthy = planes.find(({ name }) => name !== machine.name && etcdProblem?.includes(`"${name}"`));
  return unhealthy ? `etcd is also unhealthy on ${unhealthy.name}: ${etcdProblem}` : undefined;
}
