import type { Command } from "./command.ts";

interface Entry {
  /** Line in the help text. */
  summary: string;
  /** Imports the file on demand, so that a command does not wait for the code of the others. */
  load: () => Promise<{ default: Command }>;
}

/** Commands with their own options. The commands that deploy stacks share theirs, and are in `arguments.ts`. */
export const commandTable: Record<string, Entry> = {
  init: { summary: "create a project with stack files", load: () => import("../commands/init.ts") },
  import: {
    summary: "give a running Talos cluster a state and a stack file",
    load: () => import("../commands/import.ts"),
  },
  kubeconfig: {
    summary: "merge all clusters into your kubeconfig and talosconfig",
    load: () => import("../commands/kubeconfig.ts"),
  },
  reboot: { summary: "drain, reboot and uncordon nodes, one at a time", load: () => import("../commands/reboot.ts") },
  maintain: {
    summary: "take the nodes of all clusters off a host",
    load: () => import("../commands/maintain.ts"),
  },
  resume: { summary: "return the nodes to a host after `maintain`", load: () => import("../commands/resume.ts") },
  shutdown: { summary: "stop clusters in order", load: () => import("../commands/shutdown.ts") },
  "power-on": { summary: "start clusters in order", load: () => import("../commands/power-on.ts") },
  backup: { summary: "save an encrypted snapshot of etcd", load: () => import("../commands/backup.ts") },
  restore: { summary: "restore etcd from a snapshot", load: () => import("../commands/restore.ts") },
  drill: { summary: "test the newest backup in a temporary etcd", load: () => import("../commands/drill.ts") },
  rotate: {
    summary: "replace the certificate authority of the Talos or Kubernetes API",
    load: () => import("../commands/rotate.ts"),
  },
  drift: {
    summary: "compare the stack files with what runs, and list newer versions",
    load: () => import("../commands/drift.ts"),
  },
  report: {
    summary: "write a page with the clusters, hosts and addresses",
    load: () => import("../commands/report.ts"),
  },
  stages: {
    summary: "list the clusters that CI deploys before and after an approval",
    load: () => import("../commands/stages.ts"),
  },
  setup: { summary: "install the tools that the stack files need", load: () => import("../commands/setup.ts") },
  doctor: {
    summary: "check tools, privileges, hosts and addresses before the first up",
    load: () => import("../commands/doctor.ts"),
  },
  "machine-config": {
    summary: "print the machine configuration of a node, without secrets",
    load: () => import("../commands/machine-config.ts"),
  },
  network: {
    summary: "print the routes, host script or router configuration of a cluster",
    load: () => import("../commands/network.ts"),
  },
};
