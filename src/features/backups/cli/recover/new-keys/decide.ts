/** Decides whether `recover --new-keys` deletes a cluster. Pure functions. */

import type { ClusterState } from "../../../../../cli/cluster-state/cluster-state.ts";
import { hasBootAddress } from "../../../../../cli/run/reset-metal.ts";
import { orrery } from "../../../../../config/command-name.ts";
import { askAll, decided, type GuardName } from "../../../../../model/guards.ts";
import type { Observation } from "../../../../../model/observation.ts";
import { refusedIf, type Verdict } from "../../../../../model/verdict.ts";
import { returnProblem } from "../../../../../operations/nodes/metal-replacement.ts";
import { gateNodesOf } from "../../../../../operations/nodes/running-cluster.ts";
import { keptProblem } from "../../../../../operations/observed/hardware-requirements.ts";
import type { StoredCluster } from "../../../../../operations/observed/stored-state.ts";
import type { StoreAccess } from "../../../../../operations/snapshots/store.ts";
import type { ClusterPlan } from "../../../../../program/plan/plan.ts";
import { backupsIn, isPlaceOf, itemId } from "../../../operations/data/record.ts";
import { bucketOf } from "../../../plan/settings.ts";
import { noSnapshot } from "../../commands.ts";
import type { DataList } from "../../recovery-file/records.ts";
import type { Assessment } from "../assess.ts";
import { isSamePlace } from "../bucket.ts";
import type { Session } from "../session.ts";
import { discardHint, nameOfItem } from "./verify.ts";

/** The first step that remains: test the backups, delete the machines, drop the old keys, or build with the new ones. */
export type KeysStep = "verify" | "delete" | "drop" | "build";

interface Start {
  name: string;
  /** Plan of an ordinary recovery, which keeps the keys. */
  assessment: Assessment;
  /** Names of the nodes in the state. */
  nodes: readonly string[];
  /** The step of an interrupted run. @default none */
  begun?: "deleting" | "building";
  request: Pick<Session["request"], "newKeys" | "at">;
  isRehearsal: boolean;
}

/** Returns no step if the cluster keeps its keys, or if the verdict is a refusal. */
export function firstStep(start: Start): { step?: KeysStep; verdict: Verdict } {
  const { step, problem } = stepOrProblem(start);
  return { step, verdict: decided("new-keys-start", refusedIf(problem)) };
}

function stepOrProblem({ name, assessment, nodes, begun, request, isRehearsal }: Start): {
  step?: KeysStep;
  problem?: string;
} {
  if (begun === "building") return { step: "build" };
  const startsEmpty = assessment.step.action === "rebuild" && assessment.step.etcd === noSnapshot;
  const isLost = startsEmpty && nodes.every((node) => assessment.findings?.loss.nodes.includes(node));
  // A rehearsal gets new keys even without `--new-keys`. It uses production's addresses, so with production's keys, a
  // command that is run in the wrong network would act on production.
  if (isLost && (request.newKeys || isRehearsal)) return { step: "drop" };
  if (!request.newKeys)
    return begun ? { problem: `it is getting new keys; run ${orrery(`recover ${name} --new-keys --key <file>`)}` } : {};

  const isRunning = assessment.step.action === "none";
  if (assessment.step.action === "blocked" && !begun) return {};
  if (!isRunning && !begun)
    return { problem: `new keys need all of its nodes, or none; first run ${orrery(`recover ${name} --key <file>`)}` };
  if (isRehearsal) return { problem: "a rehearsal deletes no machine" };
  if (!isRunning) return { step: "delete" };
  if (assessment.warnings.length > 0) return { problem: assessment.warnings.join("; ") };
  return request.at ? { problem: "it runs, so remove --at, and use restore --at afterwards" } : { step: "verify" };
}

/** The facts about a running cluster on which its deletion depends. */
export interface Deletion {
  name: string;
  plan: ClusterPlan;
  /** Whether `Cluster` or one of the four components had the option `protect` in the last `up`. */
  isProtected: boolean;
  /** The lab ignores `protect`, as it does for a destroy. */
  isLab: boolean;
  /** Outputs of the deployed stack. */
  outputs: ClusterState["outputs"];
  nodes: StoredCluster["nodes"];
  offline: readonly string[];
  /** Names of the downstream clusters that run. Tenants can create clusters that the outputs do not have. */
  downstream: Observation<string[]>;
  data: Observation<DataList["items"]>;
  /** Values of `--discard`. */
  discard: readonly string[];
}

const deletionGuards: Partial<Record<GuardName<"recover">, (deletion: Deletion) => string | undefined>> = {
  "new-keys-protected": ({ plan, isProtected, isLab }) =>
    (plan.config.protect || isProtected) && !isLab
      ? `it is protected; set \`protect: false\` ${plan.config.protect ? "for this command" : "in your program, and run `up`"}`
      : undefined,
  "new-keys-offline": ({ offline }) =>
    offline.length > 0
      ? `${offline.join(", ")} would keep the old keys; repair or remove offline nodes first`
      : undefined,
  "new-keys-bucket": ({ name, outputs, plan }) =>
    isSamePlace(outputs.backupStore as StoreAccess | undefined, bucketOf(plan.config))
      ? undefined
      : `its stack file names another bucket than the deployed one; first run ${orrery(`up ${name}`)}`,
  "new-keys-downstream": downstreamProblem,
  "new-keys-metal": metalProblem,
  "new-keys-data": dataProblem,
};

/** Refuses the deletion unless the cluster would come back with everything that it has. */
export function deletionVerdicts(deletion: Deletion): Verdict[] {
  return askAll(deletionGuards, deletion);
}

function downstreamProblem({ outputs, downstream }: Deletion): string | undefined {
  const { clusters = [] } = (outputs.downstream ?? {}) as { clusters?: string[] };
  const names = [...new Set([...clusters, ...(downstream.isKnown ? downstream.value : [])])];
  if (names.length > 0)
    return `it would lose its downstream clusters ${names.join(", ")}; back them up and remove them first: docs/replace-credentials.md#new-keys`;
  return downstream.isKnown ? undefined : `cannot list its downstream clusters: ${downstream.reason}`;
}

function metalProblem({ name, nodes, plan: { facts, config, addons } }: Deletion): string | undefined {
  const metal = facts.nodes.filter((node) => node.metal);
  const stored = nodes.filter(({ vmId, formerVm }) => vmId === undefined && !formerVm);
  const unplanned = stored.find((node) => !metal.some((each) => each.name === node.name));
  if (unplanned) return `its stack file no longer has ${unplanned.name}; first run ${orrery(`up ${name}`)}`;
  if (metal.length > 0 && addons.some((addon) => addon.name.startsWith("rook-ceph")))
    return "a new Ceph cluster ignores disks with old data, so erase the machines yourself: docs/replace-credentials.md#new-keys";
  for (const node of gateNodesOf(facts)) {
    const planned = metal.find((each) => each.name === node.name);
    if (!planned) continue;
    if (node.isKept) return keptProblem(node.name);
    if (planned.metal?.netboot === name)
      return `${node.name} boots from this cluster; replace its \`netboot\` with \`maintenanceAddress\``;
    const problem = returnProblem(node, hasBootAddress(config, planned));
    if (problem) return `${node.name} cannot be reset: ${problem}`;
  }
  return undefined;
}

function dataProblem(deletion: Deletion): string | undefined {
  const { name, data, discard } = deletion;
  if (!data.isKnown) return `cannot list its PVCs and databases: ${data.reason}`;
  const unnamed = withoutBackup(data.value, deletion).filter((item) => !discard.includes(nameOfItem(item)));
  if (unnamed.length === 0) return undefined;
  return (
    `it would lose ${unnamed.map(itemId).join(", ")}; list that in the setting backup and run ` +
    `${orrery(`up ${name}`)}, or add ${discardHint(unnamed)}`
  );
}

/** Returns the PVCs and databases that would not be restored. */
export function withoutBackup(places: DataList["items"], { outputs, plan }: Deletion): DataList["items"] {
  const deployed = backupsIn(outputs)?.items.map(itemId) ?? [];
  const saved = (plan.backups?.items ?? []).filter((item) => !item.startEmpty && deployed.includes(itemId(item)));
  return places.filter((place) => !saved.some((item) => isPlaceOf(place, item)));
}
