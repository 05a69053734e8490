/** Changes of VMs that Pulumi does not know about. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { readStackFiles } from "../../../src/config/load.ts";
import { type Lab, openLab, siteOf } from "../../../src/lab/lab.ts";
import { ProxmoxApi } from "../../../src/proxmox/api.ts";
import type { TestSite } from "./site.ts";

/** Opens the lab between two runs. */
export async function withLab<T>({ folder }: TestSite, work: (lab: Lab) => T | Promise<T>): Promise<T> {
  const lab = await openLab({ folder: join(folder, ".orrery/lab"), site: siteOf(readStackFiles(folder)) });
  try {
    return await work(lab);
  } finally {
    await lab.close();
  }
}

/** Powers VMs off, or also deletes them. @param env variables of the lab */
export async function stopVms(env: Record<string, string>, names: string[], then?: "delete"): Promise<void> {
  const api = new ProxmoxApi({ insecure: false }, env);
  const vms = await api.call<{ name: string; node: string; vmid: number }[]>("GET", "/cluster/resources?type=vm");
  for (const name of names) {
    const { node, vmid } = vms.find((vm) => vm.name === name) ?? assert.fail(`there is no VM ${name}`);
    await api.call("POST", `/nodes/${node}/qemu/${vmid}/status/stop`);
    if (then) await api.call("DELETE", `/nodes/${node}/qemu/${vmid}`);
  }
}

/** @param env variables of the lab */
export async function startVms(env: Record<string, string>, names: string[]): Promise<void> {
  const api = new ProxmoxApi({ insecure: false }, env);
  const vms = await api.call<{ name: string; node: string; vmid: number }[]>("GET", "/cluster/resources?type=vm");
  for (const { node, vmid } of vms.filter(({ name }) => names.includes(name))) {
    await api.call("POST", `/nodes/${node}/qemu/${vmid}/status/start`);
  }
}
