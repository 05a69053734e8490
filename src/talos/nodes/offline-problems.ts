import type { ClusterConfig } from "../../config/cluster.ts";
import { type Problem, problemIf } from "../../config/problems.ts";
import type { NodePlan } from "../../model/facts.ts";
import { splitOffline } from "../../model/offline.ts";
import { settingsLayers } from "./node-settings.ts";

/** Reports nodes that cannot be marked `offline`, because etcd would lose its quorum or because they are canaries. */
export function offlineProblems(config: ClusterConfig, all: readonly NodePlan[]): Problem[] {
  const { nodes, offline = [] } = splitOffline(all.filter(({ role }) => role === "controlplane"));
  const majority = offline.slice(-1).flatMap((node) =>
    problemIf(offline.length >= nodes.length, {
      path: `${settingsLayers(config, node).at(-1)?.path}.offline`,
      value: true,
      message: `leaves ${nodes.length} of ${nodes.length + offline.length} control plane nodes, and etcd needs more than half`,
      hint: "remove it; if the control plane nodes are lost, see docs/recovery.md#etcd-has-no-quorum",
    }),
  );
  const canaries = (config.rollout.canaries ?? []).flatMap((name, index) =>
    problemIf(
      all.some((node) => node.name === name && node.isOffline),
      {
        path: `rollout.canaries[${index}]`,
        value: name,
        message: "is offline, so it cannot try a release",
        hint: "name another node",
      },
    ),
  );
  return [...majority, ...canaries];
}
