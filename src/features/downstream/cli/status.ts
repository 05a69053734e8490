import type { Status } from "../../../cli/run/status/feature-status.ts";
import { leavesOf } from "../../../config/leaf-values.ts";
import { authorityInBundle, parseBundle, readBundle } from "../operations/keys.ts";
import { downstreamCheck } from "./chart-check.ts";
import { withDeployedPools } from "./doctor/deployed-pools.ts";
import { checkLateStorage } from "./doctor/late-storage.ts";
import { machinesOf } from "./doctor/place.ts";
import { ownPrivileges, tokenUses } from "./doctor/privileges.ts";
import { reportDownstreamAddons } from "./downstream-addons.ts";
import { downstreamDrift, downstreamPauses } from "./downstream-drift.ts";
import { addDownstreamNodes } from "./downstream-nodes.ts";
import { addDownstreamPlatforms } from "./downstream-platforms.ts";
import { downstreamLines, plannedClusters } from "./status-text.ts";
import { reportTenantIds } from "./tenant-ids.ts";

export default {
  async finishStatus({ run, clusterState, summary, store }) {
    await reportDownstreamAddons(run, clusterState.stack);
    await reportTenantIds(run);
    await addDownstreamNodes(run, summary, clusterState, store);
    await addDownstreamPlatforms(run, clusterState.stack, summary);
  },
  // Imported on demand, because `tokens` and `secrets` also load this file, and the code of `up` hashes the whole program.
  finishUp: async (run, stack) => (await import("./up-report.ts")).reportDownstreamClusters(run, stack),
  chartCheck: (_run, plan, kubeconfig) => downstreamCheck(plan, kubeconfig),
  async drift({ stack, context }, { outputs }, kubeconfig) {
    // Before the first `up` with downstream clusters, Cluster API can be missing.
    if (!outputs.downstream) return {};
    const { clusters = {} } = context.selection.files.clusters[stack]?.downstream ?? {};
    // The preview reports a cluster that no `up` has deployed yet.
    const { clusters: names } = outputs.downstream as { clusters?: string[] };
    const deployed = Object.entries(clusters).filter(([name]) => names?.includes(name) ?? true);
    const { drift, failures } = await downstreamDrift(kubeconfig, stack, Object.fromEntries(deployed));
    const pauses = await downstreamPauses(kubeconfig, stack, Object.keys(clusters));
    return { drift: [...pauses.drift, ...drift], failures: [...failures, ...pauses.failures] };
  },
  async keysOf({ kubectl }, name) {
    const bundle = await readBundle(kubectl, name);
    const secrets = leavesOf(parseBundle(bundle, name)).flatMap(({ leaf }) => (typeof leaf === "string" && leaf) || []);
    return { authority: authorityInBundle(bundle, name, "talos"), secrets };
  },
  describe: ({ downstream }) => ({ clusters: downstream.flatMap(downstreamLines) }),
  plannedClusters,
  amendPlans: (planned, read) => withDeployedPools(planned, async (stack) => (await read(stack))?.downstreamAccess),
  otherVms: machinesOf,
  privileges: ownPrivileges,
  podTokens: tokenUses,
  checkStorages: checkLateStorage,
  checkClusters: async (planned, checks) => (await import("./doctor/platform.ts")).checkPlatform(planned, checks),
} satisfies Status;
