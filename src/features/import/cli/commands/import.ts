import { UsageError } from "../../../../cli/command-line/arguments.ts";
import { commonOptions, defineCommand } from "../../../../cli/command-line/command.ts";
import { orrery } from "../../../../config/command-name.ts";

export default defineCommand({
  names: "<cluster>",
  details: `Creates the Pulumi state for a running Talos cluster, and a stack file if there isn't one. It doesn't
change any node or VM, and never overwrites a file or a state. After an interruption, run the same command again.`,
  examples: [
    ["Show the stack file for a running cluster, and write nothing", "import home --talosconfig talosconfig --dry-run"],
    [
      "Import it as the stack home, through a control plane node",
      "import home --talosconfig talosconfig --node 192.168.1.50",
    ],
    ["Rebuild the lost state of a cluster that Orrery has created", "import luna"],
  ],
  options: {
    talosconfig: {
      type: "string",
      value: "file",
      description:
        "talosconfig with the os:admin role (default: the one from the last up, TALOSCONFIG, or ~/.talos/config)",
    },
    node: {
      type: "string",
      value: "address",
      multiple: true,
      description: "address of a control plane node (default: the talosconfig's endpoints)",
    },
    release: {
      type: "string",
      value: "name",
      description: "release for a new stack file (default: the first that fits)",
    },
    id: { type: "string", value: "number", description: "cluster ID for a new stack file (default: a free one)" },
    metal: {
      type: "boolean",
      description: "describe all nodes as bare metal, so that Orrery does not manage their VMs",
    },
    patch: {
      type: "string",
      value: "file",
      multiple: true,
      description: "patch file in the site, which a new stack file references for the nodes that match it",
    },
    "dry-run": {
      type: "boolean",
      description: "print the stack file and what the first up changes, and write nothing",
    },
    ...commonOptions,
  },
  check({ options: { id } }) {
    if (id !== undefined && !(Number.isInteger(Number(id)) && Number(id) >= 1 && Number(id) <= 254)) {
      throw new UsageError(`--id must be a number from 1 to 254, got "${id}"`);
    }
  },
  async run({ names: [stack = ""], options }) {
    const [{ openTerminal }, { runImport }, { report }] = await Promise.all([
      import("../../../../cli/progress/terminal.ts"),
      import("../run-import.ts"),
      import("../../../../cli/progress/result.ts"),
    ]);
    const { node: nodes, patch: patches, "dry-run": dryRun, json, lab } = options;
    const id = options.id === undefined ? undefined : Number(options.id);
    // Standard output of a dry run is only the file.
    const { options: run, log } = openTerminal({ json: json || dryRun, lab });
    const work = runImport({ ...options, stack, nodes, patches, id, dryRun }, run, log);
    return report(json, work, ({ stacks, file, patchFiles = [], text, problems }) => {
      for (const line of problems?.split("\n") ?? []) log(line);
      if (text !== undefined) return text.trimEnd();
      const written = [
        ...(file ? [[file, ...patchFiles].join(", ")] : []),
        `the state of ${stacks.join(" and ")}`,
      ].join(" and ");
      const next = orrery(`preview ${stack}`);
      return `wrote ${written}; no node was changed\nto see what the first up changes, run ${next}`;
    });
  },
});
