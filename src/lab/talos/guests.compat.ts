/** In labs up to version 1.2, the clones of Cluster API were nodes without Talos. */
import type { TalosApi } from "./api.ts";
import { talosVersionOfImage } from "./configuration.ts";
import type { ConfigurationFacts, Machine } from "./state.ts";

/** Runs a machine with a configuration at once, so that its cluster is never down. */
export function skipInstallation(
  { world, etcd, machines }: TalosApi,
  machine: Machine,
  facts: ConfigurationFacts,
): void {
  const { key } = machine.hardware;
  const image = facts.installImage ?? "";
  world.clock.cancel("talos.phase", key);
  Object.assign(machine, {
    ...{ phase: "running", phaseSinceMs: 0, boots: 1, bootFinished: true, ready: true },
    ...{ active: facts, persisted: facts, encryptedVolumes: facts.encryptedVolumes },
    installed: { talosVersion: talosVersionOfImage(image) ?? "", image, platform: "nocloud" },
  } satisfies Partial<Machine>);
  if (facts.role === "controlplane") {
    const runs = Object.entries(facts.components ?? {}).map(([name, { version }]) => [
      name,
      { version, boots: 1, stopsAtMs: 0, readyAtMs: 0 },
    ]);
    machine.staticPods = Object.fromEntries(runs);
    if (etcd.of(facts.clusterId).length === 0) etcd.bootstrap(machine);
    etcd.considerJoins(facts.clusterId);
  }
  machines.onChange(key);
}
