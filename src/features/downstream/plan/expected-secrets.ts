/** The secrets that a stack needs for its downstream clusters. */

import type { ClusterPlan } from "../../../program/plan/cluster-plan.ts";
import { type Expected, neededBy } from "../../../program/plan/expected-secret.ts";
import { downstreamSecretKey } from "../../backups/plan/store-settings.ts";

export function downstreamSecrets({ downstream }: ClusterPlan): Expected[] {
  return [
    ...neededBy("the management of downstream clusters", downstream?.services?.secrets ?? []),
    ...(downstream?.clusters ?? []).flatMap(({ name, secrets }) => neededBy(`the downstream cluster ${name}`, secrets)),
    ...(downstream?.clusters ?? []).flatMap(({ name, backups }) =>
      backups?.accessKeyId
        ? {
            configKey: downstreamSecretKey(name),
            description: `secret of the access key ${backups.accessKeyId} for the bucket with backups`,
            neededBy: `the downstream cluster ${name}`,
          }
        : [],
    ),
  ];
}
