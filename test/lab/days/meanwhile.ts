/** Events in the middle of a step: outages, and a second command. */
import { outage } from "../../../src/lab/talos/outages.ts";
import type { FaultRule } from "../../../src/lab/world/faults.ts";
import type { WorldState } from "../../../src/lab/world/state.ts";
import { rebootMeanwhile } from "../support/second-command.ts";
import type { TestSite } from "../support/site.ts";

/** Calls after which an event can happen. */
export const moments = {
  "a drain": { provider: "kubectl", operation: "drain" },
  "a cordon": { provider: "kubectl", operation: "cordon" },
  "a reboot": { provider: "talosctl", operation: ["reboot", "upgrade"] },
  "a configuration": { operation: ["update", "apply-config"] },
} satisfies Record<string, Partial<FaultRule>>;

export interface Meanwhile {
  during: keyof typeof moments;
  /** Number of such moments before it. */
  skip: number;
  event: "crashes" | "loses its network" | "loses its host" | "is rebooted by another user";
  node: string;
  /** Duration of an outage. */
  seconds: number;
}

/** Time after which every outage has ended, and its node is back. */
export const recoverySeconds = 1200;

export function ruleOf({ during, skip, event, node, seconds }: Meanwhile, site: TestSite): FaultRule {
  const keys = machinesOf(site.world(), node, event === "loses its host");
  const happens =
    event === "is rebooted by another user"
      ? () => rebootMeanwhile(site, node)
      : outage(event === "loses its network" ? "cut" : "crash", keys, seconds * 1000);
  return { ...moments[during], kind: "meanwhile", skip, times: 1, happens };
}

function machinesOf({ parts }: WorldState, node: string, isWholeHost: boolean): string[] {
  const vms = Object.values(parts.proxmox?.vms ?? {});
  const own = vms.find(({ config }) => config.name === node);
  return vms.filter((vm) => vm === own || (isWholeHost && vm.host === own?.host)).map(({ vmId }) => `vm/${vmId}`);
}

export function textOfEvent({ during, skip, event, node, seconds }: Meanwhile): string {
  const duration = event === "is rebooted by another user" ? "" : ` for ${seconds} s`;
  return `${node} ${event}${duration} during ${during} (number ${skip + 1})`;
}
