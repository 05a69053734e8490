/** Maintains, updates and stops the hosts of Proxmox VE, together with the clusters on them. */
import type { Feature } from "../feature.ts";

export default {} satisfies Feature;
