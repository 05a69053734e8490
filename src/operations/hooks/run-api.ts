import * as pulumi from "@pulumi/pulumi";
import type { ProxmoxServer } from "../../config/host-groups.ts";
import { ProxmoxApi } from "../../proxmox/api.ts";
import { currentRun, type RunStore } from "../sdk-patches/run-store.ts";

const previewReads = new WeakMap<RunStore, Map<string, Promise<unknown>>>();

/** Returns a client of Proxmox VE for the current run. The clients of a preview read each guest's configuration once. */
export function apiOfRun(server: ProxmoxServer): ProxmoxApi {
  const api = new ProxmoxApi(server);
  if (!pulumi.runtime.isDryRun()) return api;
  api.previewReads = previewReads.get(currentRun()) ?? new Map();
  previewReads.set(currentRun(), api.previewReads);
  return api;
}
