import { hostOfEndpoint } from "../../model/endpoint.ts";
import type { Clusters } from "../kubernetes/clusters.ts";
import type { World } from "../world/world.ts";
import { annotationsOf } from "./annotations.compat.ts";
import { openTalosApi, type TalosApi } from "./api.ts";
import { type ApiServers, openApiServers } from "./api-servers.ts";
import { decode, issuedBy } from "./client-credentials.ts";
import { staticPods } from "./components.ts";
import { openContents } from "./contents.ts";
import { openEtcd } from "./etcd.ts";
import type { ClusterMachines, MachinePower, RunningNode } from "./interface.ts";
import { isSilent, openKubelets } from "./kubelets.ts";
import { addressesOf, type Machines, openMachines, talosVersionOf } from "./machines.ts";
import { openNetboot } from "./netboot.ts";
import { openReadiness } from "./node-readiness.ts";
import { handleOutages } from "./outages.ts";
import { talosProvider } from "./provider.ts";
import { openShutdown } from "./shutdown.ts";
import { emptyTalosPart } from "./state.ts";
import { kubernetesCas, kubernetesRefusal, lockedOutKubelets } from "./trust.ts";

export type TalosLab = ReturnType<typeof openTalos>;

/**
 * Opens the Talos part of the world.
 * @param folder the lab's folder, which contains machine configurations and results of `talosctl` in separate files
 * @param kubeconfig that every cluster returns instead of its own. @default none
 */
export function openTalos(world: World, folder: string, kubeconfig?: string) {
  const part = world.part("talos", emptyTalosPart);
  const contents = openContents(folder);
  const etcd = openEtcd(world, part);
  const machines = openMachines(world, part, etcd);
  handleOutages(world, machines);
  let kubernetes: Clusters | undefined;
  const readiness = openReadiness(world, machines, etcd, (clusterId) => kubernetes?.cniRunning(clusterId) ?? false);
  const apiServers = openApiServers(world, part, machines, etcd);
  const kubelets = openKubelets(world, machines, etcd);
  machines.onChange = (key) => {
    kubelets.changed(key);
    apiServers.changed(key);
    readiness.changed(key);
    const { clusterId = "" } = machines.get(key)?.active ?? {};
    for (const node of lockedOutKubelets(clusterId, part)) world.record("kubelet.refused", node);
    if (!machines.get(key)) kubernetes?.keepOnly(clustersOnDisks(machines));
  };
  const api = openTalosApi(world, part, machines, etcd, contents, kubeconfig);
  return {
    provider: talosProvider(api),
    power: Object.assign(machines, { beginShutdown: openShutdown(world, machines, () => kubernetes) }) as MachinePower,
    netboot: openNetboot(world, machines, () => kubernetes),
    clusters: clusterMachines(api, apiServers, contents.get),
    /** API of the machines, for the command-line tools. */
    api,
    apiServers,
    /** Connects the machines with the Kubernetes API that runs on them. */
    connectKubernetes(connected: Clusters) {
      kubernetes = connected;
    },
    kubernetes: () => kubernetes,
  };
}

/** Returns the clusters that at least one machine belongs to, running or not. */
function clustersOnDisks(machines: Machines): Set<string> {
  const facts = machines.all().flatMap((machine) => [machine.active, machine.persisted]);
  return new Set(facts.flatMap((known) => (known ? [known.clusterId] : [])));
}

function clusterMachines(api: TalosApi, apiServers: ApiServers, textOf: (hash: string) => string): ClusterMachines {
  const { machines } = api;
  const running = () =>
    machines.all().filter((machine) => machine.phase === "running" && !machine.disconnected && machine.active);
  return {
    hasApi: (clusterId) => apiServers.isReady(clusterId),
    runningNodes(clusterId) {
      const lockedOut = lockedOutKubelets(clusterId, api.part);
      return running()
        .filter((machine) => machine.active?.clusterId === clusterId)
        .map((machine): RunningNode => {
          const facts = machine.active;
          return {
            name: facts?.nodeName ?? "",
            addresses: addressesOf(machine),
            role: facts?.role ?? "worker",
            labels: facts?.labels ?? {},
            kubeletLabels: facts?.kubeletLabels,
            annotations: facts && annotationsOf(facts, textOf),
            taints: facts?.taints ?? {},
            talosTaints: facts?.talosTaints,
            rejectsPods: facts?.rejectsPods,
            podSubnets: facts?.podSubnets,
            kubeletVersion: facts?.kubeletVersion ?? "",
            talosVersion: talosVersionOf(machine),
            runningSinceMs: machine.phaseSinceMs,
            hardware: machine.hardware,
            isSilent: isSilent(machine, api.world.clock.nowMs) || lockedOut.includes(facts?.nodeName ?? ""),
            ...(facts?.role === "controlplane" && !facts.keepsRootCa
              ? { publishedCa: decode(api.part.authorities[facts.kubernetesCa] ?? "") }
              : {}),
            ...(facts?.role === "controlplane"
              ? { staticPods: Object.fromEntries(staticPods.map((name) => [name, apiServers.mirrorOf(machine, name)])) }
              : {}),
          };
        });
    },
    clusterAt(server, clientCertificatePem) {
      for (const machine of running()) {
        const facts = machine.active;
        if (facts?.role !== "controlplane") continue;
        if (facts.endpoint !== server && ![facts.vip, ...addressesOf(machine)].includes(hostOfEndpoint(server)))
          continue;
        const isIssuer = (key: string) => issuedBy(clientCertificatePem, api.part.authorities[key] ?? "");
        if (kubernetesCas(facts).some(isIssuer)) return facts.clusterId;
      }
      return undefined;
    },
    refusalAt(server, client, address) {
      const servers = running().filter(({ active }) => active?.role === "controlplane" && active.endpoint === server);
      const holders = Object.values(api.part.etcd).map((cluster) => api.etcd.vipOf(cluster));
      const asked = servers.find((machine) =>
        address === undefined ? holders.includes(machine.hardware.key) : addressesOf(machine).includes(address),
      );
      return asked?.active && kubernetesRefusal(asked.active, client, api.part);
    },
  };
}
