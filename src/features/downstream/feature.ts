/** Lets a management cluster create further clusters through Cluster API. */
import { createRequire } from "node:module";
import type { Feature } from "../feature.ts";

const require = createRequire(import.meta.url);

export default {
  /** Reports the machines, add-ons and backups of downstream clusters. */
  status: () => require("./cli/status.ts").default,
  /** Names the objects of new downstream clusters, and the changes of their add-ons. */
  guardedObjects: () => require("./guards/guarded-objects.ts").default,
  /** Lets commands open a downstream cluster, and read its credentials. */
  clusterAccess: () => require("./cli/cluster-access.ts").default,
  /** Leaves clusters to Git, and keeps `up` from skipping a stack whose clusters wait for it. */
  deploySteps: () => require("./cli/deploy-steps.ts").default,
  /** Lets `network` print the commands for the gateway of the downstream clusters. */
  networkTexts: () => require("./cli/network-texts.ts").default,
} satisfies Feature;
