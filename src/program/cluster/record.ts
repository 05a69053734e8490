/** Lists the outputs of a cluster's stack, and selects those that later runs and commands read from the state. */
import * as pulumi from "@pulumi/pulumi";
import type { Outputs } from "../options.ts";

const plain = [
  "nodes",
  "release",
  "orreryDefaults",
  "orreryFixes",
  "endpoint",
  "addons",
  "chartChanges",
  "clusterApiProviders",
  "healthChecks",
  "upgradeTimes",
  "canaries",
  "releasePaused",
  "purpose",
  "owner",
  "contacts",
  "tokenIssuer",
  "downstream",
  "backups",
  "retiredKeys",
];
const secret = ["kubeconfig", "talosconfig", "backupStore", "downstreamBackupKeys"];

/** Names of all outputs that a cluster can have. */
export const outputNames: readonly string[] = [
  ...plain,
  ...secret,
  ...["snapshotPassword", "backupPassword", "earlierBackupPasswords", "routerConfiguration", "tenantClusters"],
  ...["absentNodes", "pendingNodes", "nodeChanges"],
];

/**
 * Returns the outputs that the next run and the commands read. It marks the secret ones again, because values read from
 * a state have lost that mark.
 */
export function recordOf(outputs: Outputs): Outputs {
  const known = Object.entries(outputs).filter(([name]) => plain.includes(name) || secret.includes(name));
  return Object.fromEntries(known.map(([name, value]) => [name, secret.includes(name) ? pulumi.secret(value) : value]));
}

/**
 * Outputs that even a partial run, such as `up --target`, updates, because they don't claim that a change is deployed:
 * credentials, the findings of a preview, and text for the user to apply.
 */
const current = [
  "kubeconfig",
  "talosconfig",
  "snapshotPassword",
  "backupPassword",
  "earlierBackupPasswords",
  "absentNodes",
  "pendingNodes",
  "routerConfiguration",
  "tenantClusters",
];

/** Returns the outputs of a partial run: those that describe the plan keep their stored values. */
export function withStoredPlan(planned: Outputs, stored: Outputs): Outputs {
  const isOfPlan = ([name]: [string, unknown]): boolean => outputNames.includes(name) && !current.includes(name);
  const kept = Object.fromEntries(Object.entries(stored).filter(isOfPlan));
  return {
    ...Object.fromEntries(Object.entries(planned).filter((each) => !isOfPlan(each))),
    ...kept,
    ...recordOf(kept),
  };
}

/** Returns the recorded outputs that are known before the nodes change, without secrets. Absent ones are undefined. */
export function plannedRecords(outputs: Outputs): Outputs {
  const names = plain.filter((name) => name !== "upgradeTimes" && name !== "canaries");
  return Object.fromEntries(names.map((name) => [name, outputs[name]]));
}
