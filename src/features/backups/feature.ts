/** Backs up etcd, the add-ons' data and the states, and recovers them. */
import { createRequire } from "node:module";
import type { Feature } from "../feature.ts";

const require = createRequire(import.meta.url);

export default {
  /** Reads the version that earlier keys were created with. */
  reading: () => require("./operations/reading.ts").default,
  /** Adds the add-ons that backups need, plans what is backed up, and checks who can read the backups. */
  planning: () => require("./plan/planning.ts").default,
  /** Gives the databases of all add-ons WAL archiving and a daily backup. */
  addons: () => require("./plan/postgres-backups.ts").default,
  /** Warns about the bucket's region and endpoint. */
  checks: () => require("./guards/checks.ts").default,
  /** Saves the recovery file, guards the keys, restores and backs up data, and marks the PVCs that lose theirs. */
  run: () => require("./resources/run.ts").default,
  commands: () => [
    {
      heading: "Back up and recover",
      before: "replace",
      lines: {
        backup: ["back up etcd and the data, and save the recovery file", () => import("./cli/commands/backup.ts")],
        drill: ["test that the latest backups can be restored", () => import("./cli/commands/drill.ts")],
        recover: ["recover lost state, clusters and data", () => import("./cli/commands/recover.ts")],
        restore: ["restore etcd, a volume, a database or OpenBAO", () => import("./cli/commands/restore.ts")],
      },
    },
  ],
  /** Saves the recovery file, refuses an older state, finds an unfinished restore, and prefers a given bucket key. */
  context: () => require("./cli/context.ts").default,
  /** Backs up add-ons before their upgrade, and keeps the local records that a recovery needs. */
  deploySteps: () => require("./cli/deploy-steps.ts").default,
  /** Reports the age of backups and data that is lost or not covered, and checks the bucket's keys. */
  status: () => require("./cli/status.ts").default,
  /** Shows the tools the alerts about backups. */
  samples: () => require("./plan/samples.ts").default,
} satisfies Feature;
