import type { Finder, Planning } from "../../../program/plan/planning.ts";
import {
  backupKeyDecisions,
  certificateDecisions,
  firewallDecisions,
  poolDecisions,
} from "../guards/access-decisions.ts";
import { downstreamHazards } from "../guards/hazards.ts";
import { downstreamMachineProblems } from "../guards/new-machines.ts";
import { withNewStorages } from "../guards/new-storages.ts";
import { neighborDecisions, volumeDecisions } from "../guards/shared-disks.ts";
import { secretDecisions } from "../guards/shared-secrets.ts";
import type { DeployedAccess } from "../infrastructure/cluster-api-access.ts";
import { downstreamHostProblems, downstreamPairProblems, downstreamProblems } from "./collisions.ts";
import { downstreamLookups } from "./dns-names.ts";
import type { Downstream } from "./downstream.ts";
import { downstreamSecrets } from "./expected-secrets.ts";
import { gitFiles } from "./git-files.ts";
import { planManagedClusters } from "./managed-clusters.ts";

declare module "../../../program/plan/cluster-plan.ts" {
  interface ClusterPlan {
    /** @default the cluster manages no others */
    downstream?: Downstream;
  }
}

declare module "../../../program/plan/draft.ts" {
  interface Existing {
    /** Installers with digests for downstream clusters. @default those that were published */
    installers?: readonly string[];
    /** The same as in `deployed`, for a plan without a state. */
    downstreamAccess?: DeployedAccess;
    /** Talos versions whose downstream machines have their own form. @default those in `deployed` */
    forms?: () => string[];
  }
}

const movingVolumes =
  (find: Finder): Finder =>
  (plan, ...more) =>
    find(plan, ...more).map((decision) => withNewStorages(decision, plan.shared));

export default {
  collisions: (own, other, shared) =>
    own === other
      ? [...downstreamProblems(own, own, shared), ...downstreamHostProblems(own, shared)]
      : downstreamPairProblems(own, other, shared),
  managed: planManagedClusters,
  lookups: downstreamLookups,
  hazards: downstreamHazards,
  guards(plan, { known, existing, guards }) {
    // Without the published digests of installers, all machines would seem to change.
    if (!known || !existing.published) return [];
    return guards.by("downstream-settings", downstreamMachineProblems(known, plan));
  },
  decisions: [
    firewallDecisions,
    poolDecisions,
    certificateDecisions,
    movingVolumes(volumeDecisions),
    movingVolumes(neighborDecisions),
    secretDecisions,
    backupKeyDecisions,
  ],
  secrets: (plan) => ({ afterAddons: downstreamSecrets(plan) }),
  networkTexts: ({ downstream, facts }) => ({
    downstream: downstream?.router ?? `# cluster ${facts.addresses.clusterName} has no downstream clusters\n`,
  }),
  ...gitFiles,
} satisfies Planning;
