/**
 * Keeps a deployed Spegel (the peer-to-peer image mirror) with or without its login, until the stack file sets
 * `settings.login`. Pure functions.
 */

import { openSpegelRisk } from "../../../addons/plan/spegel-login.ts";
import { loginSecret } from "../../../catalogue/spegel.ts";
import type { ClusterConfig } from "../../../config/index.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import type { Deployed } from "../../../model/facts.ts";
import { chartIn, downstreamChart } from "../../charts/delivered-addons.ts";
import type { Delivered } from "../../read/delivered.ts";

const addon = "spegel";

interface Place {
  /** A downstream cluster. @default the cluster of the stack */
  cluster?: string;
  /** Whether the stack can create a Secret in the cluster. @default true */
  getsSecrets?: boolean;
}

/**
 * Returns a copy of the settings for planning the add-ons. In it, `acceptRisks.spegel-shares-images` says whether
 * Spegel runs without a login. Don't use this copy to check for unaccepted risks, because the user may not have set
 * that key.
 */
export function withDeployedLogin(
  config: ClusterConfig,
  delivered: Delivered,
  deployed: Deployed | undefined,
  { cluster, getsSecrets = true }: Place = {},
): ClusterConfig {
  const cannotGetOne = !getsSecrets && !valueAt(config.addons, [addon, "existingSecrets"]);
  const isOpen = runsOpen(delivered, deployed, cluster) ?? (cannotGetOne || config.adopt?.includes(addon) || undefined);
  return isOpen === undefined
    ? config
    : { ...config, acceptRisks: { ...config.acceptRisks, [openSpegelRisk]: isOpen } };
}

/**
 * Returns whether the deployed Spegel runs without a login; undefined if Spegel is new, or has the user's own login.
 */
function runsOpen(
  delivered: Delivered,
  deployed: Deployed | undefined,
  cluster: string | undefined,
): boolean | undefined {
  const { values } = (cluster ? downstreamChart(delivered(), cluster, addon) : chartIn(delivered(), { addon })) ?? {};
  if (values) return values.basicAuthSecretName === loginSecret ? false : !values.basicAuthSecretName || undefined;
  // The state lacks Spegel's values, because they come from Git or the cluster was lost. Use the stack outputs instead.
  const {
    addons = [],
    downstream,
    orreryFixes,
  } = (deployed?.outputs?.() ?? {}) as {
    addons?: { name: string }[];
    downstream?: { clusters?: string[] };
    orreryFixes?: string[];
  };
  // Since Orrery's fix `privateImages`, Spegel can only be deployed without a login if the stack file accepts that
  // risk. So if the cluster has the fix, the stack file already gives the right answer.
  if (orreryFixes?.includes("privateImages")) return undefined;
  return (cluster ? downstream?.clusters?.includes(cluster) : addons.some(({ name }) => name === addon)) || undefined;
}
