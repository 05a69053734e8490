import { UsageError } from "../../../../cli/command-line/arguments.ts";
import { commonOptions, defineCommand, exitCodes, verbose } from "../../../../cli/command-line/command.ts";
import { printable } from "../../../../config/printable.ts";

export default defineCommand({
  names: "[clusters...]",
  details: `Decrypts the latest recovery file, checks what still exists, and shows a plan. It then restores missing
state, rebuilds lost clusters with their data, and verifies the result. It never overwrites a newer state or existing
data. In a fresh clone, set ORRERY_BACKUP_SECRET_KEY to the bucket's secret access key. After an interruption, run the
same command again.`,
  // The backend may not exist yet.
  tools: "all",
  examples: [
    ["Show what is lost, and the recovery plan", "recover --key ~/backup-key.txt --dry-run"],
    ["Recover everything that is lost", "recover --key ~/backup-key.txt"],
    ["Restore only the states and credentials, such as on a new laptop", "recover --key ~/backup-key.txt --state-only"],
    [
      "Rebuild the lost cluster luna with its data from an earlier point in time",
      "recover luna --key ~/backup-key.txt --at 2026-05-04T13:30Z",
    ],
  ],
  options: {
    key: { type: "string", value: "file", description: "your age private key (default: the key in ORRERY_BACKUP_KEY)" },
    from: {
      type: "string",
      value: "file",
      description: "a recovery file, or its name in the bucket (default: latest)",
    },
    etcd: {
      type: "string",
      value: "snapshot",
      description: "snapshot for a lost etcd (default: latest, or none if all nodes and volumes are lost)",
    },
    at: { type: "string", value: "time", description: "restore lost data and etcd as of a time (default: latest)" },
    line: {
      type: "string",
      value: "earlier|later",
      description: "which backups to use if two clusters have backed up the same data",
    },
    "new-keys": {
      type: "boolean",
      description: "rebuild one cluster with new keys; a running one is backed up and deleted",
    },
    discard: {
      type: "string",
      value: "namespace/name",
      multiple: true,
      description: "data that --new-keys may delete without a tested backup",
    },
    "state-only": { type: "boolean", description: "only restore state and credentials, without contacting any node" },
    rehearsal: {
      type: "boolean",
      description: "recover on spare hosts, with separate state and without writing to the bucket",
    },
    "dry-run": { type: "boolean", description: "only show the plan" },
    yes: { type: "boolean", short: "y", description: "do not ask for confirmation" },
    verbose,
    ...commonOptions,
  },
  check({ names, options }) {
    if (options.key === undefined && !process.env.ORRERY_BACKUP_KEY) {
      throw new UsageError("recover needs the private key; add --key <file>, or set ORRERY_BACKUP_KEY");
    }
    if (options.etcd !== undefined && names.length !== 1) throw new UsageError("--etcd requires exactly one cluster");
    if (options.line !== undefined && !lineOf(options.line))
      throw new UsageError(`--line must be earlier or later, got "${options.line}"`);
    if (options["state-only"] && options.at !== undefined) throw new UsageError("--state-only accepts no --at");
    if (options["new-keys"] && names.length !== 1) throw new UsageError("--new-keys requires exactly one cluster");
    if (options["new-keys"] && (options.etcd ?? "none") !== "none")
      throw new UsageError("--new-keys only accepts --etcd none, because a snapshot needs the old keys");
    if (options.discard.length > 0 && !options["new-keys"]) throw new UsageError("--discard requires --new-keys");
    const invalid = options.discard.find((name) => !/^[^/\s]+\/[^/\s]+$/.test(name));
    if (invalid !== undefined)
      throw new UsageError(`--discard must be a namespace and a name, such as photos/library, got "${invalid}"`);
    if (options["state-only"] && names.length > 0)
      throw new UsageError("--state-only restores all stacks, and accepts no names");
  },
  async run({ names, options }) {
    const [{ confirm }, { openStoppable, report }, { recover }, { resultLines }] = await Promise.all([
      import("../../../../cli/progress/terminal.ts"),
      import("../../../../cli/progress/result.ts"),
      import("../recover/recover.ts"),
      import("../recover/outcome.ts"),
    ]);
    const renamed = { stateOnly: options["state-only"], dryRun: options["dry-run"], line: lineOf(options.line) };
    const request = { ...options, ...renamed, clusters: names, newKeys: options["new-keys"] };
    const ask = async () => options.yes || options.lab || confirm("This carries out the plan above.", "recover");
    const work = recover(request, openStoppable(options), ask);
    const code = await report(options.json, work, (result) =>
      printable(`\n${request.dryRun ? "nothing was changed" : resultLines(result).join("\n")}`),
    );
    return code === exitCodes.ok && (await work).ok ? code : exitCodes.failed;
  },
});

function lineOf(text: string | undefined): "earlier" | "later" | undefined {
  return text === "earlier" || text === "later" ? text : undefined;
}
