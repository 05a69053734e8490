/** Backs up etcd, the add-ons' data and the states, and recovers them. */
import { createRequire } from "node:module";
import type { Feature } from "../feature.ts";

const require = createRequire(import.meta.url);

export default {
  /** Reads the version that earlier keys were created with. */
  reading: () => require("./operations/reading.ts").default,
  /** Adds the add-ons that backups need, plans what is backed up, and checks who can read the backups. */
  planning: () => require("./plan/planning.ts").default,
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
  /** Reports the age of backups, and data that is lost or not covered. */
  status: () => require("./cli/status.ts").default,
  /** Saves the recovery file, guards the keys, and restores and backs up data around the add-ons. */
  run: () => require("./resources/run.ts").default,
  /** Warns about the bucket's region and endpoint. */
  checks: () => require("./guards/checks.ts").default,
  /** Marks the PVCs that lose their data, so that no backup saves them empty. */
  erasures: () => require("./operations/data/erasure-steps.ts").default,
  /** Gives the databases of all add-ons WAL archiving and a daily backup. */
  addonAdditions: () => require("./plan/postgres-backups.ts").default,
  /** Refuses a state that is older than the recovery file, saves that file, and finds an unfinished restore. */
  stackRecords: () => require("./cli/stack-records.ts").default,
  /** Prefers a given secret for the site's bucket to the one in the state. */
  clusterAccess: () => require("./cli/cluster-access.ts").default,
  /** Backs up add-ons before their upgrade, and keeps the local records that a recovery needs. */
  deploySteps: () => require("./cli/deploy-steps.ts").default,
  /** Shows the tools the alerts about backups. */
  samples: () => require("./plan/samples.ts").default,
  /** Checks the access keys of the bucket, and the recovery file. */
  doctor: () => require("./cli/doctor/doctor.ts").default,
} satisfies Feature;
