/** The options of `init` for a running cluster. */
import type { Option } from "../../../../cli/command-line/command.ts";

export const clusterOptions = {
  talosconfig: {
    type: "string",
    value: "file",
    description: "start from the running cluster of this talosconfig, which needs the os:admin role",
  },
  node: {
    type: "string",
    value: "address",
    multiple: true,
    description: "address of one of its control plane nodes (default: the talosconfig's endpoints)",
  },
} as const satisfies Record<string, Option>;

/** The questions about Proxmox VE that its VMs leave open. */
export const hostQuestions = ["hosts", "image-storage", "disk-storage", "pool"] as const;
