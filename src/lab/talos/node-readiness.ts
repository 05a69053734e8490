import { talosHas } from "../../config/talos-versions.ts";
import type { World } from "../world/world.ts";
import type { Etcd } from "./etcd.ts";
import { waitingServices } from "./extension-services.ts";
import { isSilent } from "./kubelets.ts";
import type { Machines } from "./machines.ts";
import { talosVersionOf } from "./machines.ts";
import type { Machine } from "./state.ts";

/**
 * Time for all services to start. Then Talos reboots. It does not wait for the node to become ready in Kubernetes.
 * Source: github.com/siderolabs/talos, v1.11.5 and v1.13.9: v1alpha1_sequencer_tasks.go (`StartAllServices`).
 */
const bootTimeoutMs = 70 * 60_000;

/** Time for a kubelet to report that it is ready. */
const kubeletMs = 10_000;

/** Interval at which a node that is not ready is checked. */
const watchMs = 5_000;

/**
 * Determines which nodes are ready, records changes in the event log, and reboots nodes whose services do not
 * start.
 */
export function openReadiness(
  world: World,
  machines: Machines,
  etcd: Etcd,
  cniRunning: (clusterId: string) => boolean,
) {
  world.clock.handle("talos.node.watch", (key) => changed(key));

  /** Updates a machine after a change. */
  function changed(key: string): void {
    const machine = machines.get(key);
    world.clock.cancel("talos.node.watch", key);
    if (!machine) return;
    update(machine);
    if (machine.phase !== "running" || (machine.bootFinished && machine.ready)) return;
    if (!machine.bootFinished && world.clock.nowMs >= machine.phaseSinceMs + bootTimeoutMs) {
      machines.failBoot(machine, "services did not start");
    } else world.clock.schedule(watchMs, "talos.node.watch", key);
  }

  function update(machine: Machine): void {
    const facts = machine.active;
    if (!facts) return;
    const waitsForEtcd = facts.role !== "worker" && !talosHas(talosVersionOf(machine), "etcdMembership");
    const hasEtcd = !waitsForEtcd || (etcd.votes(machine) && etcd.hasQuorum(facts.clusterId));
    machine.bootFinished ||= hasKubelet(machine) && hasEtcd && waitingServices(world, machine).length === 0;
    const ready = hasKubelet(machine) && !machine.disconnected && (!facts.externalCni || cniRunning(facts.clusterId));
    if (ready && machine.bootFinished && !machine.written) delete machine.fallback;
    // Without a quorum, the node's status cannot change.
    if (ready === machine.ready || !etcd.hasQuorum(facts.clusterId)) return;
    machine.ready = ready;
    world.record(ready ? "node.ready" : "node.not-ready", facts.nodeName, { cluster: facts.clusterName });
  }

  function hasKubelet(machine: Machine): boolean {
    const { nowMs } = world.clock;
    return machine.phase === "running" && nowMs >= machine.phaseSinceMs + kubeletMs && !isSilent(machine, nowMs);
  }

  return { changed };
}
