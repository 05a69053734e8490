/** Maintains, updates and stops the hosts of Proxmox VE, together with the clusters on them. */
import type { CommandLines } from "../../cli/dispatch/command-lines.ts";
import type { Feature } from "../feature.ts";

export default {
  commands: (): CommandLines[] => [
    {
      heading: "Maintain nodes and hosts",
      before: "defragment",
      lines: {
        reboot: ["drain, reboot and uncordon nodes, one at a time", () => import("./cli/commands/reboot.ts")],
      },
    },
    {
      heading: "Maintain nodes and hosts",
      before: "images",
      lines: {
        maintain: ["take the nodes of all clusters off a host", () => import("./cli/commands/maintain.ts")],
        resume: ["end a host's maintenance, or a downstream cluster's pause", () => import("./cli/commands/resume.ts")],
        "update-hosts": ["update and reboot all hosts, one at a time", () => import("./cli/commands/update-hosts.ts")],
        shutdown: ["stop clusters in order", () => import("./cli/commands/shutdown.ts")],
        "power-on": ["start clusters in order", () => import("./cli/commands/power-on.ts")],
      },
    },
    {
      heading: "Back up and recover",
      before: "replace",
      lines: {
        "forget-host": ["remove a lost standalone host from the states", () => import("./cli/commands/forget-host.ts")],
      },
    },
  ],
} satisfies Feature;
