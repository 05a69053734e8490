/** Checks whether what is left of a cluster can get its stack file. Without a node and without etcd, any valid file fits. */

import type { ClusterState } from "../../../../cli/cluster-state/cluster-state.ts";
import { deployedOf } from "../../../../cli/state/deployed.ts";
import type { StackFiles } from "../../../../config/load.ts";
import { ConfigError } from "../../../../config/problems.ts";
import { decided } from "../../../../model/guards.ts";
import { messageOf } from "../../../../model/message.ts";
import { allowed, refused, type Verdict } from "../../../../model/verdict.ts";
import { dependsOnNodes } from "../../../../operations/observed/running-release.ts";
import { type ClusterPlan, checkCluster } from "../../../../program/plan/plan.ts";
import { requireCurrentStartEmpty } from "../../operations/data/hold-step.ts";
import { deployedSteps } from "../../operations/data/step-record.ts";
import type { NodeRemains } from "../../operations/restore/surviving-nodes.ts";
import { itemsIn } from "./losses.ts";
import { type Loss, withoutLost } from "./prune-state.ts";

const hint = "use the deployed stack files for the recovery, and change them afterwards";

/**
 * Refuses a recovery early if its `up` would refuse the stack file later, when the recovery has already made changes.
 */
export function fitVerdicts(
  clusterState: ClusterState,
  files: StackFiles,
  plan: ClusterPlan,
  { loss, nodes }: { loss: Loss; nodes: readonly NodeRemains[] },
): Verdict[] {
  return [
    decided("recover-removed-nodes", removalVerdict(clusterState, plan, nodes)),
    decided("recover-settings", stackFileVerdict(clusterState, files, plan, loss)),
  ];
}

function stackFileVerdict(clusterState: ClusterState, files: StackFiles, plan: ClusterPlan, loss: Loss): Verdict {
  const { release, ...rest } = deployedOf(withoutLost(clusterState.state, loss));
  // The program asks the nodes after an interrupted upgrade, and keeps the release of a cluster that waits for another one.
  const isOpen = plan.config.after || (rest.upgradingTo && dependsOnNodes({ ...rest, release }, plan.facts.release));
  const { problems } = checkCluster(clusterState.stack.name, files, { deployed: isOpen ? rest : { ...rest, release } });
  if (problems.length > 0) return refused(`${hint}:\n${new ConfigError(problems).message}`);
  if (!loss.isEmpty) return allowed;
  const { items, downstream } = itemsIn(plan);
  for (const step of deployedSteps(clusterState.deployed).filter(({ clusterUid }) => clusterUid)) {
    const next = step.downstream ? downstream.find(({ name }) => name === step.downstream)?.items : items;
    try {
      requireCurrentStartEmpty({ items: next ?? [] }, step);
    } catch (error) {
      return refused(messageOf(error));
    }
  }
  return allowed;
}

/** The laptop can have been ahead of Git, and `recover` has no preview. So it deletes no machine that can have data. */
function removalVerdict({ stored, deployed }: ClusterState, plan: ClusterPlan, found: readonly NodeRemains[]): Verdict {
  const removed = (deployed.isRebuilt ? [] : (stored?.nodes ?? [])).filter(({ name, isMetal }) => {
    const { state } = found.find((node) => node.name === name) ?? {};
    const isSafe = state === "lost" || state === "idle" || (isMetal && state === "unknown");
    return !isSafe && !plan.facts.nodes.some((node) => node.name === name);
  });
  if (removed.length === 0) return allowed;
  const names = removed.map(({ name }) => name).join(", ");
  return refused(
    `its stack file no longer has ${names}, which can still have data; add that again, and remove it afterwards`,
  );
}

/** Returns a warning if the cluster comes back with other versions. */
export function releaseWarnings({ stored }: ClusterState, { facts, config }: ClusterPlan, loss: Loss): string[] {
  const isNew = loss.isEmpty && stored?.nodes.every(({ name }) => loss.nodes.includes(name));
  if (!stored?.release || (config.after && !isNew)) return [];
  const [had, wanted] = [stored.release, facts.release].map(
    ({ talos, kubernetes }) => `Talos ${talos} and Kubernetes ${kubernetes}`,
  );
  return had === wanted ? [] : [`it had ${had}, and gets ${wanted}`];
}
