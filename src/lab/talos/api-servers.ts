/**
 * The static pods of the control planes. Talos restarts one after a boot, and when its part of the machine
 * configuration changes. The event log shows every instant at which a cluster has no API server. Source:
 * github.com/siderolabs/talos, v1.11.5: internal/app/machined/pkg/controllers/k8s/control_plane_static_pod.go.
 */
import { minorNumber } from "../../config/compatibility.ts";
import type { World } from "../world/world.ts";
import { isStandbyOnly, type StaticPod, staticPods } from "./components.ts";
import type { Etcd } from "./etcd.ts";
import type { MirrorPod } from "./interface.ts";
import { type Machines, talosVersionOf } from "./machines.ts";
import type { Machine, PodRun, TalosPart } from "./state.ts";

/** Time until the kubelet restarts a pod with another configuration, and until it is ready. */
const noticeMs = 5_000;
const startMs = 10_000;
/** Time from a reboot until the pods are ready: 30 seconds longer than the node needs. */
const rebootMs = 40_000;

/**
 * Returns whether the scheduler of a machine is not ready. This is the worst case of KubePrism, which can connect it to an
 * older API server that lacks some of its kinds. Seen with Talos 1.13.9, from Kubernetes 1.33 to 1.34.
 */
export function waitsForApi(machines: Machines, { active }: Machine): boolean {
  const minorOf = (facts: Machine["active"], name: StaticPod) =>
    minorNumber(facts?.components?.[name]?.image?.split(":v")[1] ?? "");
  const isOlder = (other: Machine) =>
    other.phase === "running" &&
    other.active?.role === "controlplane" &&
    other.active.clusterId === active?.clusterId &&
    minorOf(other.active, "kube-apiserver") < minorOf(active, "kube-scheduler");
  return active?.role === "controlplane" && machines.all().some(isOlder);
}

/** Determines which static pods are ready, and records how many API servers a cluster has. */
export function openApiServers(world: World, part: TalosPart, machines: Machines, etcd: Etcd) {
  world.clock.handle("talos.api-server", () => observe());

  /** Restarts the static pods of a machine if necessary. Must be called after every change of a machine. */
  function changed(key: string): void {
    const machine = machines.get(key);
    if (machine?.phase === "running" && machine.active?.role === "controlplane") {
      for (const name of staticPods) restart(machine, name);
    }
    observe();
  }

  function restart(machine: Machine, name: StaticPod): void {
    const { boots } = machine;
    const { version = "", image, crashes: hasWrongFlag } = machine.active?.components?.[name] ?? {};
    const isBad = (release: string) => release === talosVersionOf(machine) || image?.endsWith(`:${release}`);
    const crashes = hasWrongFlag || (name === "kube-apiserver" && part.badReleases?.some(isBad));
    const last = runOf(machine, name);
    if (last?.boots === boots && last.version === version) return;
    const isReboot = last !== undefined && last.boots !== boots;
    const stopMs = last && !isReboot ? noticeMs : 0;
    const readyMs = isReboot ? rebootMs : stopMs + startMs;
    const { nowMs } = world.clock;
    const wasReady = last !== undefined && last.readyAtMs <= nowMs;
    machine.staticPods = {
      ...machine.staticPods,
      [name]: {
        version,
        boots,
        stopsAtMs: nowMs + (isReboot ? rebootMs : stopMs),
        readyAtMs: crashes ? Number.MAX_SAFE_INTEGER : nowMs + readyMs,
        ...(wasReady ? { previous: { version: last.version, boots: last.boots } } : {}),
      },
    };
    if (name !== "kube-apiserver") return;
    for (const afterMs of [stopMs, readyMs]) world.clock.schedule(afterMs, "talos.api-server", machine.hardware.key);
  }

  /** A lab from before the other pods were simulated has only stored the API server. */
  function runOf({ staticPods: runs, apiServer }: Machine, name: StaticPod): PodRun | undefined {
    return runs?.[name] ?? (apiServer && { ...apiServer, version: "" });
  }

  /** Returns a pod as Kubernetes shows it. After a reboot, that is the one from before, until the new one has started. */
  function mirrorOf(machine: Machine, name: StaticPod): MirrorPod {
    const run = runOf(machine, name);
    const { nowMs } = world.clock;
    const isPrevious = run?.previous !== undefined && nowMs < run.stopsAtMs;
    const { version = "", boots = 0 } = (isPrevious ? run.previous : run) ?? {};
    const isBlocked =
      name === "kube-apiserver" ? !hasEtcd(machine) : name === "kube-scheduler" && waitsForApi(machines, machine);
    const isReady = (isPrevious || nowMs >= (run?.readyAtMs ?? Number.NaN)) && !isBlocked;
    const crashes = !isPrevious && run?.readyAtMs === Number.MAX_SAFE_INTEGER;
    const exitsAsLeader = !isPrevious && isStandbyOnly(machine.active?.components?.[name], talosVersionOf(machine));
    return {
      version,
      isReady,
      crashes,
      exitsAsLeader,
      image: machine.active?.components?.[name]?.image,
      container: `${machine.hardware.key}/${name}/${boots}/${version}`,
    };
  }

  /** An API server only uses the etcd member of its machine, which must vote. */
  function hasEtcd(machine: Machine): boolean {
    return machine.phase === "running" && !machine.disconnected && etcd.votes(machine);
  }

  /** Returns whether the API server of a machine answers requests. */
  function serves(machine: Machine): boolean {
    const run = runOf(machine, "kube-apiserver");
    if (!run || !hasEtcd(machine)) return false;
    const { nowMs } = world.clock;
    return nowMs >= run.readyAtMs || (run.previous?.boots === machine.boots && nowMs < run.stopsAtMs);
  }

  /** Returns whether the endpoint of a cluster answers: the API server of the control plane that holds the VIP. */
  function isReady(clusterId: string): boolean {
    return etcd.of(clusterId).some((cluster) => {
      const holder = machines.get(etcd.vipOf(cluster) ?? "");
      return holder !== undefined && serves(holder);
    });
  }

  function observe(): void {
    for (const cluster of Object.values(part.etcd)) {
      const { quorum, members: controlPlanes } = etcd.health(cluster);
      const own = machines.all().filter((machine) => machine.active?.clusterId === cluster.clusterId);
      const servers = quorum ? own.filter(serves).length : 0;
      if (servers === (cluster.apiServers ?? 0)) continue;
      cluster.apiServers = servers;
      world.record("kubernetes.api", cluster.clusterName, { servers, controlPlanes });
    }
  }

  return { changed, isReady, serves, mirrorOf };
}

export type ApiServers = ReturnType<typeof openApiServers>;
