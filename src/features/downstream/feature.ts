/** Lets a management cluster create further clusters through Cluster API. */
import { createRequire } from "node:module";
import type { Feature } from "../feature.ts";

const require = createRequire(import.meta.url);

export default {
  /** Finds the downstream clusters in a state, and checks their add-ons for staging and for pending settings. */
  reading: () => require("./operations/reading.ts").default,
  /** Plans the downstream clusters, and finds their conflicts, hazards, decisions and secrets. */
  planning: () => require("./plan/planning.ts").default,
  /** Reports the machines, add-ons and backups of downstream clusters. */
  status: () => require("./cli/status.ts").default,
  /** Builds the component `DownstreamClusters`, and postpones the changes of clusters that are off. */
  run: () => require("./resources/run.ts").default,
  /** Adds the templates, versions, hazards and warnings of downstream clusters to the checks. */
  checks: () => require("./guards/checks.ts").default,
  /** Names the objects of new downstream clusters, and the changes of their add-ons. */
  guardedObjects: () => require("./guards/guarded-objects.ts").default,
  /** Lets commands open a downstream cluster, and read its credentials. */
  clusterAccess: () => require("./cli/cluster-access.ts").default,
  /** Leaves clusters to Git, and keeps `up` from skipping a stack whose clusters wait for it. */
  deploySteps: () => require("./cli/deploy-steps.ts").default,
  /** Lets `network` print the commands for the gateway of the downstream clusters. */
  networkTexts: () => require("./cli/network-texts.ts").default,
  /** Restores downstream clusters, and protects their machines while the management cluster is recovered. */
  recovering: () => require("./cli/recovering.ts").default,
  /** Writes the downstream clusters and the charts of their add-ons to Git. */
  furtherFiles: () => require("./plan/git-files.ts").default,
  /** Refuses commits that would harm downstream clusters, and waits for their machines. */
  renderSteps: () => require("./cli/render/steps.ts").default,
  /** Finds, migrates and starts the VMs that Cluster API has created. */
  managedMachines: () => require("./operations/hosted-machines.ts").default,
  /** Reboots the nodes of a downstream cluster, and ends its pause. */
  managedNames: () => require("./cli/host-commands.ts").default,
  /** Keeps the former defaults of downstream clusters that already run. */
  importing: () => require("./cli/importing.ts").default,
  /** Installs an autoscaler for each cluster that has a range of workers. */
  charts: () => require("./plan/helper-charts.ts").default,
  /** Gives the lab the pools of Cluster API, and the script that keeps machines with data. */
  lab: () => require("./plan/lab-support.ts").default,
  /** Shows the tools the objects of Cluster API, and the versions of the autoscaler. */
  samples: () => require("./plan/samples.ts").default,
  /** Adds the machines, the tokens of Cluster API, and the checks of the steps in docs/platform.md. */
  doctor: () => require("./cli/doctor/doctor.ts").default,
} satisfies Feature;
