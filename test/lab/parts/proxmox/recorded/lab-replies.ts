import { openRest } from "../../../../../src/lab/proxmox/rest.ts";
import { newDataCenter } from "../data-center.ts";
import { Client } from "./client.ts";
import { play, type Recorded } from "./scenario.ts";

/** Plays the scenario with the lab's Proxmox VE, and a token like that of the manual. */
export async function labReplies(): Promise<Record<string, Recorded>> {
  const { dataCenter, vms, apiToken } = newDataCenter();
  Object.assign(dataCenter.state, { pools: ["orrery"], tokenPool: "orrery" });
  const rest = await openRest(dataCenter, vms);
  try {
    const names = { host: "pve01", pool: "orrery", vm: "250900", storage: "rbd-vm", bridge: "vmbr0" };
    return await play(new Client(rest.url, apiToken), names);
  } finally {
    rest.close();
  }
}
