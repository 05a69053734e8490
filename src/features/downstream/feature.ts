/** Lets a management cluster create further clusters through Cluster API. */
import { createRequire } from "node:module";
import type { Feature } from "../feature.ts";

const require = createRequire(import.meta.url);

export default {
  /** Finds the downstream clusters in a state or an import, and checks them for staging and for pending settings. */
  reading: () => require("./operations/reading.ts").default,
  /** Plans the downstream clusters and their files in Git, and finds their conflicts, hazards, decisions and secrets. */
  planning: () => require("./plan/planning.ts").default,
  /** Installs an autoscaler for each cluster that has a range of workers. */
  addons: () => require("./plan/helper-charts.ts").default,
  /** Adds the templates, versions, objects, hazards and warnings of downstream clusters to the checks. */
  checks: () => require("./guards/checks.ts").default,
  /** Builds the component `DownstreamClusters`, and postpones the changes of clusters that are off. */
  run: () => require("./resources/run.ts").default,
  /** Opens a downstream cluster for a command, and reads its credentials. */
  context: () => require("./cli/context.ts").default,
  /** Leaves clusters to Git, and keeps `up` from skipping a stack whose clusters wait for it. */
  deploySteps: () => require("./cli/deploy-steps.ts").default,
  /** Reports the machines, add-ons and backups of downstream clusters, and checks what Cluster API needs. */
  status: () => require("./cli/status.ts").default,
  /** Shows the lab and the tools the objects, pools and scripts of Cluster API, and the versions of the autoscaler. */
  samples: () => require("./plan/samples.ts").default,
  /** Restores downstream clusters, and protects their machines while the management cluster is recovered. */
  recovering: () => require("./cli/recovering.ts").default,
  /** Refuses commits that would harm downstream clusters, and waits for their machines. */
  renderSteps: () => require("./cli/render/steps.ts").default,
  /** Finds, migrates, starts and reboots the VMs that Cluster API has created, and ends the pause of a cluster. */
  hosting: () => require("./cli/hosting.ts").default,
} satisfies Feature;
