import type { TalosLab } from "../../talos/open.ts";
import { table } from "../table.ts";
import type { Session } from "./client.ts";

/** Lists the API server, and one pod for all others. Pods keep running without etcd, but none starts after a boot. */
export function listContainers({ api: { world }, apiServers }: TalosLab, { node, machine }: Session): string {
  const changes = world.state.records.filter(
    ({ kind, subject }) => kind === "etcd.quorum" && subject === machine.active?.clusterName,
  );
  const loss = changes[changes.findLastIndex(({ details }) => details?.quorum === true) + 1];
  const hasPods = loss === undefined || loss.atMs > machine.phaseSinceMs;
  const pod = [node, "k8s.io", "└─ kube-system/cilium:cilium-agent", "quay.io/cilium/cilium", 364, "CONTAINER_RUNNING"];
  const { image = "", crashes } = apiServers.mirrorOf(machine, "kube-apiserver");
  const id = `└─ kube-system/kube-apiserver-${machine.active?.nodeName}:kube-apiserver:5c1f0e7a9b3d`;
  const server = [node, "k8s.io", id, image, ...(crashes ? [0, "CONTAINER_EXITED"] : [212, "CONTAINER_RUNNING"])];
  const servers = machine.active?.role === "controlplane" ? [server] : [];
  return table([["NODE", "NAMESPACE", "ID", "IMAGE", "PID", "STATUS"], ...(hasPods ? [pod] : []), ...servers]);
}
