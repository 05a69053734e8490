import type { TalosApi } from "../../talos/api.ts";
import { table } from "../table.ts";
import type { Session } from "./client.ts";

/** Lists one pod for all of a node. Pods keep running without etcd, but none starts after a boot. */
export function listContainers({ world }: TalosApi, { node, machine }: Session): string {
  const changes = world.state.records.filter(
    ({ kind, subject }) => kind === "etcd.quorum" && subject === machine.active?.clusterName,
  );
  const loss = changes[changes.findLastIndex(({ details }) => details?.quorum === true) + 1];
  const hasPods = loss === undefined || loss.atMs > machine.phaseSinceMs;
  const pod = [node, "k8s.io", "└─ kube-system/cilium:cilium-agent", "quay.io/cilium/cilium", 364, "CONTAINER_RUNNING"];
  return table([["NODE", "NAMESPACE", "ID", "IMAGE", "PID", "STATUS"], ...(hasPods ? [pod] : [])]);
}
