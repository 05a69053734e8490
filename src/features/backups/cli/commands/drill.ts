import { UsageError } from "../../../../cli/command-line/arguments.ts";
import { commonOptions, defineCommand, exitCodes } from "../../../../cli/command-line/command.ts";
import { projectFolder } from "../../../../cli/project/folders.ts";
import { resultJson } from "../../../../config/locations.ts";
import { ConfigError } from "../../../../config/problems.ts";
import { messageOf } from "../../../../model/message.ts";
import type { Drilled } from "../commands.ts";
import type { DrilledItem } from "../drill-data.ts";

type Result = { cluster: string; data?: DrilledItem[] } & (Drilled | { error: string });

const nothingTested = "nothing was tested, because no deployed cluster has backups; set them up: docs/backups.md";

export default defineCommand({
  names: "[clusters...]",
  details: `Restores the latest snapshot into a temporary etcd on this machine, counts its objects, and checks that
the recovery file can be decrypted. The drill fails if the snapshot is from another cluster, or if the scheduled job
has missed two snapshots. It also restores each volume and database listed under \`backup\` next to the original, and
then deletes the copy. It skips a volume that has no backup because it is empty.

Without names, it tests every deployed cluster that has backups, including downstream clusters, and fails if there is
none. The etcd binaries must be on your PATH.`,
  examples: [
    ["Test the newest backups of all clusters", "drill --key ~/backup-key.txt"],
    ["Test luna's backups, but skip application data", "drill luna --key ~/backup-key.txt --no-data"],
    ["Limit the data test to the volume photos/library", "drill luna --key ~/backup-key.txt --item photos/library"],
  ],
  options: {
    from: {
      type: "string",
      value: "snapshot",
      description: "only test this snapshot of one cluster (default: latest)",
    },
    key: { type: "string", value: "file", description: "your age private key (default: the key in ORRERY_BACKUP_KEY)" },
    item: {
      type: "string",
      value: "namespace/name",
      multiple: true,
      description: "only test this volume or database (needs one cluster)",
    },
    "no-data": { type: "boolean", description: "skip application data, and create nothing in the cluster" },
    ...commonOptions,
  },
  check({ names, options }) {
    if (options.from !== undefined && names.length !== 1) throw new UsageError("--from requires exactly one cluster");
    if (options.item.length > 0 && (names.length !== 1 || options["no-data"] || options.from !== undefined)) {
      throw new UsageError("--item requires exactly one cluster, and excludes --from and --no-data");
    }
  },
  async run({ names, options }) {
    const [{ openTerminal, print }, { interruptible }, { drill }, { clustersWithStore }, deployed] = await Promise.all([
      import("../../../../cli/progress/terminal.ts"),
      import("../../../../cli/progress/result.ts"),
      import("../commands.ts"),
      import("../scheduled-clusters.ts"),
      import("../../../../cli/context/with-cluster.ts"),
    ]);
    const terminal = interruptible(openTerminal({ ...options, json: true }));
    const cwd = process.cwd();
    const { drillData, drilledText } = await import("../drill-data.ts");
    const failure = (error: unknown): { error: string } => {
      if (error instanceof ConfigError || (error instanceof UsageError && names.length === 1)) throw error;
      return { error: messageOf(error) };
    };
    for (const name of names) deployed.requireAnyCluster(projectFolder(options), name);
    const clusters: Result[] = [];
    for (const cluster of names.length > 0 ? names : await clustersWithStore(options, terminal)) {
      const source = { from: options.from ?? "latest", key: options.key };
      const result = await deployed
        .withStoredCluster(cluster, options, terminal, async (found) => {
          const etcd = await drill(found, source, cwd).catch(failure);
          const data = options["no-data"] || options.from !== undefined ? [] : await drillData(found, options.item);
          return { ...etcd, ...(data.length > 0 && { data }) };
        })
        .catch(failure);
      if (result) clusters.push({ cluster, ...result });
      else if (names.length > 0) deployed.notDeployed(cluster);
    }
    if (clusters.length === 0) throw new Error(nothingTested);
    const { drillRecoveryFile, drilledFileLines } = await import("../recovery-file.ts");
    const recoveryFile = options.from === undefined ? await drillRecoveryFile(options) : undefined;
    const ok =
      !recoveryFile?.error &&
      clusters.flatMap((result) => [result, ...(result.data ?? [])]).every((each) => !("error" in each));
    const lines = clusters.flatMap((result) => [
      lineOf(result),
      ...(result.data ?? []).map((item) => `${result.cluster}: ${drilledText(item)}`),
    ]);
    const text = [...lines, ...drilledFileLines(recoveryFile ?? {})].join("\n");
    await print(`${options.json ? resultJson({ ok, clusters, recoveryFile }) : text}\n`);
    return ok ? exitCodes.ok : exitCodes.failed;
  },
});

function lineOf(result: Result): string {
  if ("error" in result) return `${result.cluster}: failed: ${result.error}`;
  const { cluster, snapshot, objects, kinds, seconds } = result;
  const some = ["namespaces", "pods", "secrets"].map((kind) => `${kind}: ${kinds[kind] ?? 0}`).join(", ");
  return `${cluster}: restored ${objects} objects (${some}) from ${snapshot} in ${seconds} s`;
}
