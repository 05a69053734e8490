import type { Command } from "../command-line/command.ts";
import type { Described } from "../command-line/completion.ts";
import { type Heading, type Line, withFeatureCommands } from "./command-lines.ts";

export interface Entry {
  /** Heading in the help text. */
  group: string;
  /** Line in the help text. */
  summary: string;
  /** Imports the file on demand, so that a command does not wait for the code of the others. */
  load: () => Promise<Command>;
}

const everyday: Record<string, Line> = {
  init: ["create a site with stack files", () => import("../commands/init.ts")],
  preview: ["show the changes that up would make", () => import("../commands/preview.ts")],
  up: ["deploy the stacks", () => import("../commands/up.ts")],
  status: ["show the deployed stacks", () => import("../commands/status.ts")],
  kubeconfig: ["merge all clusters into your kubeconfig and talosconfig", () => import("../commands/kubeconfig.ts")],
};

export const everydayCommands: readonly string[] = Object.keys(everyday);

/** The core's commands. Those of a feature are in its `feature.ts`. */
const groups: Record<Heading, Record<string, Line>> = {
  "Get started": everyday,
  "Try and set up": {
    start: ["try a cluster in the lab, a simulated data center", () => import("../commands/start.ts")],
    tokens: ["print a script that creates the API tokens in Proxmox VE", () => import("../commands/tokens.ts")],
    secrets: ["generate the random secrets, and prompt for the others", () => import("../commands/secrets.ts")],
    doctor: ["check tools, privileges, hosts and addresses", () => import("../commands/doctor.ts")],
    setup: ["install the tools that the stack files need", () => import("../commands/setup.ts")],
    completion: [
      "print the completion script for a shell",
      async () => ({ default: (await import("../commands/completion.ts")).completion(loadCommands) }),
    ],
  },
  "Change clusters": {
    validate: ["check the stack files, without credentials or network", () => import("../commands/validate.ts")],
    outdated: ["show newer versions, or write them to the stack files", () => import("../commands/outdated.ts")],
    upgrade: ["upgrade a cluster through several minor versions", () => import("../commands/upgrade.ts")],
    destroy: ["delete clusters", () => import("../commands/destroy.ts")],
  },
  "Inspect and connect": {
    credentials: ["issue a kubeconfig and a talosconfig for a colleague", () => import("../commands/credentials.ts")],
    exec: ["run pulumi, kubectl or talosctl with the site's settings", () => import("../commands/exec.ts")],
    support: ["write a support bundle for a bug report, without secrets", () => import("../commands/support.ts")],
    report: ["write a page with the clusters, hosts and addresses", () => import("../commands/report.ts")],
    "machine-config": ["print a node's machine configuration", () => import("../commands/machine-config.ts")],
    network: ["print routes, a host script or a router configuration", () => import("../commands/network.ts")],
  },
  "Maintain nodes and hosts": {
    defragment: ["defragment etcd, and disarm its NOSPACE alarm", () => import("../commands/defragment.ts")],
    images: ["show the boot images, or delete unused ones", () => import("../commands/images.ts")],
  },
  "Back up and recover": {
    replace: ["recreate a broken node", () => import("../commands/replace.ts")],
  },
  "Automate with Git and CI": {
    drift: ["detect drift between the stack files and the clusters", () => import("../commands/drift.ts")],
    stages: ["list the clusters that CI deploys before and after approval", () => import("../commands/stages.ts")],
  },
};

/** All commands by name, in the order of the help text. */
export const commandTable: ReadonlyMap<string, Entry> = new Map(
  Object.entries(groups).flatMap(([group, lines]) =>
    withFeatureCommands(group, lines).map(([name, [summary, load]]): [string, Entry] => [
      name,
      { group, summary, load: async () => (await load()).default },
    ]),
  ),
);

/** Commands that only generated files or other commands call. Help, completion and the manual omit them. */
export const internalCommands: ReadonlyMap<string, Omit<Entry, "group">> = new Map([
  ["ci", { summary: "run a step of a GitHub workflow", load: async () => (await import("../commands/ci.ts")).default }],
  [
    "read-program",
    {
      summary: "read a cluster from the program",
      load: async () => (await import("../commands/read-program.ts")).default,
    },
  ],
]);

export function loadCommands(): Promise<Described[]> {
  return Promise.all([...commandTable].map(async ([name, { load }]) => ({ name, command: await load() })));
}
