/**
 * Guards everything that users' objects refer to, such as a StorageClass, a Gateway or an Issuer. It only queries a
 * cluster if a change removes something from it, edits an address range or requests an address.
 */

import type { Deployed } from "../../../model/facts.ts";
import type { Finding } from "../../../model/findings.ts";
import { observe } from "../../../model/observation.ts";
import { gateNodesOf } from "../../../operations/nodes/running-cluster.ts";
import { clusterInState } from "../../../operations/observed/deployed-nodes.ts";
import { type LiveReader, liveReader } from "../../../operations/references/read.ts";
import { plannedReleases } from "../../charts/changed-releases.ts";
import { featureChecks } from "../feature-checks.ts";
import { withdrawnPools } from "./ceph-pools.ts";
import { type ChartReader, withChartProviders } from "./chart-providers.ts";
import { type InGit, ownChange, type PlatformChange, type PlatformPlan } from "./deliveries.ts";
import { judge } from "./findings.ts";
import { editedPools, judgeReassignment } from "./reassigned-addresses.ts";
import { holdersOf, judgeRequest, newRequests } from "./taken-addresses.ts";
import { applicationType, releasesOwning, typesFor, usersOf } from "./users.ts";
import { withdrawalsOf } from "./withdrawals.ts";

interface UsedObjectsOptions {
  /** Whether `recover` has started the run. @default false */
  isRecovery?: boolean;
  /** @default Git does not change */
  inGit?: InGit;
  /** @default asks the running clusters */
  read?: LiveReader;
  readChart: ChartReader;
}

/** `addons` are those whose change causes the finding. They are only known for the stack's own cluster. */
type Traced = Finding & { addons?: string[] };

type WithCharts = (change: PlatformChange, owners: readonly string[]) => Promise<PlatformChange>;

export async function checkUsedObjects(
  plan: PlatformPlan,
  deployed: Deployed,
  options: UsedObjectsOptions,
): Promise<Finding[]> {
  if (!deployed.isBootstrapped) return [];
  const {
    isRecovery = false,
    inGit,
    readChart,
    read = liveReader(clusterInState(deployed, plan.facts.name), gateNodesOf(plan.facts)),
  } = options;
  const changes = [
    ownChange(plan, deployed, inGit),
    ...featureChecks().flatMap((part) => part.platformChanges?.(plan, deployed, inGit) ?? []),
  ];
  const withCharts: WithCharts = (change, owners) =>
    withChartProviders(change, plannedReleases(plan), owners, readChart);
  const findings = await Promise.all(
    changes.flatMap((change) => [
      findingsOf(change, { allowDataLoss: plan.config.allowDataLoss, isRecovery }, read, withCharts),
      takenAddresses(change, read),
      reassignedAddresses(change, read),
    ]),
  );
  return findings.flat().map(({ addons, ...found }: Traced) => ({
    ...found,
    prefixes: addons?.map((addon) => `${plan.facts.name}-${addon}`),
  }));
}

async function findingsOf(
  change: PlatformChange,
  { allowDataLoss, isRecovery }: { allowDataLoss: readonly string[]; isRecovery: boolean },
  read: LiveReader,
  withCharts: WithCharts,
): Promise<Traced[]> {
  const pools = withdrawnPools(change);
  const withdrawals = [...withdrawalsOf(change), ...pools];
  if (withdrawals.length === 0) return [];
  const live = await observe(() => read(typesFor(withdrawals), change.cluster));
  const findingsIn = (next: PlatformChange): Traced[] =>
    [...withdrawalsOf(next), ...pools].flatMap((withdrawal) => {
      const users = live.isKnown ? { ...live, value: usersOf(withdrawal, next, live.value) } : live;
      // A recovery may override other refusals, but not the deletion of a Ceph pool with its data.
      const context = { cluster: next.cluster, allowDataLoss, isRecovery: isRecovery && !pools.includes(withdrawal) };
      const addons = next.cluster ? undefined : [withdrawal.addon, withdrawal.rule.enabledBy?.addon ?? []].flat();
      return judge(withdrawal, users, context).map((finding) => ({ ...finding, addons }));
    });
  // Charts are only rendered if their objects can change the result.
  if (findingsIn(change).length === 0) return [];
  return findingsIn(await withCharts(change, live.isKnown ? releasesOwning(withdrawals, live.value) : []));
}

async function takenAddresses(change: PlatformChange, read: LiveReader): Promise<Finding[]> {
  const requests = newRequests(change);
  if (requests.length === 0) return [];
  const live = await observe(() => read(["services", applicationType], change.cluster));
  return requests.flatMap((request) => {
    const holders = live.isKnown ? { ...live, value: holdersOf(request, change, live.value) } : live;
    return judgeRequest(request, holders, change.cluster);
  });
}

async function reassignedAddresses(change: PlatformChange, read: LiveReader): Promise<Finding[]> {
  const pools = editedPools(change);
  if (pools.length === 0) return [];
  const live = await observe(() => read(["services"], change.cluster));
  if (!live.isKnown)
    return [{ kind: "warning", text: `cannot check whether Services keep their addresses: ${live.reason}` }];
  return pools.flatMap((pool) => judgeReassignment(pool, live.value.get("services") ?? [], change.cluster));
}
