/** All infrastructures for Cluster API. docs/development/contributing.md lists the steps to add one. */
import type { Infrastructure } from "../../../config/downstream.ts";
import { harvester } from "./harvester.ts";
import type { ClusterApiMachines } from "./infrastructure.ts";
import { proxmox } from "./proxmox.ts";

export const clusterApiMachines: Record<Infrastructure, ClusterApiMachines> = { proxmox, harvester };
