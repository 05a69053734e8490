/** Finds downstream clusters that get a secret of the stack with which their admins reach others. Pure functions. */
import type { Decision } from "../../../model/decisions.ts";
import type { ClusterPlan } from "../../../program/plan/cluster-plan.ts";
import type { StackSecret } from "../plan/stack-secrets.ts";
import { volumeDrivers } from "./shared-disks.ts";

export function secretDecisions({ config, downstream }: ClusterPlan): Decision[] {
  const all = (downstream?.stackSecrets ?? []).filter(isConfidential);
  return (downstream?.clusters ?? []).flatMap(({ name, isByTenant, backups }): Decision | [] => {
    const listed = config.downstream?.clusters[name]?.sharedSecrets ?? [];
    const reachesOthers = ({ key, secret }: StackSecret): boolean =>
      all.some((other) => other.key === key && other.cluster !== name && (secret.random || other.secret.random));
    // Only the stack file can give a recreated cluster the key of its backups again.
    const opensBackups = ({ secret }: StackSecret): boolean => Boolean(secret.encrypts && backups?.items.length);
    const open = all
      .filter(({ cluster, key, isDerived }) => cluster === name && !isDerived && !listed.includes(key))
      .filter((use) => isByTenant || reachesOthers(use) || opensBackups(use));
    if (open.length === 0) return [];
    const keys = [...new Set(open.map(({ key }) => key))];
    const path = `downstream.clusters.${name}`;
    return {
      risk: `the ${isByTenant ? "tenant" : "admins"} of the downstream cluster ${name} can read ${keys.map((key) => `orrery:${key}`).join(", ")}, which ${keys.length > 1 ? "are" : "is"} for all downstream clusters`,
      fix: {
        set: Object.fromEntries(open.map(({ addon }) => [`${path}.addons.${addon}.existingSecrets`, true])),
        note: "you then manage these Secrets in the cluster: docs/downstream-clusters.md#secrets-of-add-ons",
      },
      accept: { set: { [`${path}.sharedSecrets`]: [...listed, ...keys] } },
    };
  });
}

/** CA certificates are public, and the credentials of CSI drivers have their own decisions. */
function isConfidential({ addon, key, secret }: StackSecret): boolean {
  return !key.endsWith("Authority") && secret.random !== "placeholder" && !volumeDrivers.includes(addon);
}
