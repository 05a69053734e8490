/** The reboot of a host. Its stages last for a number of requests, because the program waits by polling. */
import type { HostBoot } from "./state.ts";
import type { VirtualMachines } from "./vm.ts";

/** After `requested`, a host still looks as before. While `starting`, its API answers, but not its storages and OSDs. */
const stages = ["requested", "stopping", "off", "starting"] as const;
const requestsPerStage = 8;

export function bootOf({ dataCenter: { state } }: VirtualMachines, host: string): HostBoot {
  state.boots ??= {};
  state.boots[host] ??= {};
  return state.boots[host];
}

export function requestReboot(vms: VirtualMachines, host: string): void {
  Object.assign(bootOf(vms, host), { stage: "requested", requests: requestsPerStage });
  vms.dataCenter.world.touch();
}

/** Counts a request. A host stops all its guests, and later starts those with `onboot`. */
export async function advanceReboots(vms: VirtualMachines): Promise<void> {
  const { state, world } = vms.dataCenter;
  for (const [host, boot] of Object.entries(state.boots ?? {})) {
    if (!boot.stage) continue;
    boot.requests = (boot.requests ?? 0) - 1;
    if (boot.requests > 0) continue;
    const stage = stages[stages.indexOf(boot.stage) + 1];
    Object.assign(boot, { stage, requests: requestsPerStage });
    const guests = Object.values(state.vms).filter((vm) => vm.host === host);
    if (stage === "stopping") {
      for (const { vmId, status } of guests) if (status === "running") await vms.shutdown(vmId);
    } else if (stage === "off") {
      state.offlineHosts = [...(state.offlineHosts ?? []), host];
      world.record("host.reboot", host);
    } else if (stage === "starting") {
      state.offlineHosts = state.offlineHosts?.filter((each) => each !== host);
      boot.atMs = Date.now();
    } else {
      for (const { vmId, status, config } of guests) if (config.onBoot && status === "stopped") await vms.start(vmId);
    }
    world.touch();
  }
}
