import type { World } from "../world/world.ts";
import type { Etcd } from "./etcd.ts";
import type { Machines } from "./machines.ts";
import type { Machine } from "./state.ts";

/** Time for a node to become ready after a boot. Then Talos reboots it. */
const bootTimeoutMs = 600_000;

/** Time for a kubelet to report that it is ready. */
const kubeletMs = 10_000;

/** Interval at which an unfinished boot checks its node. */
const watchMs = 5_000;

/**
 * Determines which nodes are ready, records changes in the event log, and reboots nodes that do not become ready after
 * a boot.
 */
export function openReadiness(
  world: World,
  machines: Machines,
  etcd: Etcd,
  cniRunning: (clusterId: string) => boolean,
) {
  world.clock.handle("talos.node.watch", (key) => watch(key));

  /** Updates a machine after a change. */
  function changed(key: string): void {
    const machine = machines.get(key);
    world.clock.cancel("talos.node.watch", key);
    if (!machine) return;
    update(machine);
    if (machine.phase === "running" && !machine.bootFinished) {
      world.clock.schedule(watchMs, "talos.node.watch", key);
    }
  }

  function watch(key: string): void {
    const machine = machines.get(key);
    if (machine?.phase !== "running" || machine.bootFinished) return;
    update(machine);
    if (machine.bootFinished) return;
    // The timeout starts when the API is available, because the node cannot become ready before.
    if (machine.active && etcd.hasQuorum(machine.active.clusterId)) {
      machine.bootDeadlineMs ??= world.clock.nowMs + bootTimeoutMs;
      if (world.clock.nowMs >= machine.bootDeadlineMs) {
        machines.failBoot(machine, "node did not become ready");
        return;
      }
    }
    world.clock.schedule(watchMs, "talos.node.watch", key);
  }

  function update(machine: Machine): void {
    const facts = machine.active;
    if (!facts) return;
    const ready = isReady(machine);
    // Without a quorum, the node's status cannot change.
    if (ready === machine.ready || !etcd.hasQuorum(facts.clusterId)) return;
    machine.ready = ready;
    if (ready) {
      machine.bootFinished = true;
      delete machine.fallback;
    }
    world.record(ready ? "node.ready" : "node.not-ready", facts.nodeName, { cluster: facts.clusterName });
  }

  function isReady(machine: Machine): boolean {
    const facts = machine.active;
    if (machine.phase !== "running" || machine.disconnected || !facts) return false;
    if (world.clock.nowMs < machine.phaseSinceMs + kubeletMs) return false;
    return !facts.externalCni || cniRunning(facts.clusterId);
  }

  return { changed };
}
