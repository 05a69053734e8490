/** Machines that fail by themselves, and return later. */
import type { Clock } from "../world/clock.ts";
import type { World } from "../world/world.ts";
import type { Machines } from "./machines.ts";

/** `crash` powers a machine off, and `cut` only interrupts its network. */
type Outage = "crash" | "cut";

/** Returns a function that starts an outage of machines, for a fault of the kind `meanwhile`. */
export function outage(kind: Outage, keys: string[], forMs: number): (clock: Clock) => Promise<void> {
  return (clock) => {
    for (const key of keys) clock.schedule(0, "talos.outage", JSON.stringify([kind, key, forMs]));
    return clock.sleep(1);
  };
}

export function handleOutages(world: World, machines: Machines): void {
  world.clock.handle("talos.outage", (subject) => {
    const [kind, key, forMs] = JSON.parse(subject) as [Outage, string, number];
    const machine = machines.get(key);
    if (machine?.phase !== "running") return;
    world.record("node.outage", machine.active?.nodeName ?? key, { kind });
    if (kind === "cut") return machines.disconnect(key, forMs);
    machines.powerOff(key);
    world.clock.schedule(forMs, "talos.outage-ends", key);
  });
  world.clock.handle("talos.outage-ends", (key) => {
    const machine = machines.get(key);
    if (machine) machines.powerOn(machine.hardware);
  });
}
