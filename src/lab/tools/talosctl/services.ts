import { talosHas } from "../../../config/talos-versions.ts";
import { hostOfEndpoint } from "../../../model/endpoint.ts";
import type { TalosApi } from "../../talos/api.ts";
import { waitsForApi } from "../../talos/api-servers.ts";
import { isSilent, kubeletServiceOf, waitingForRuntime } from "../../talos/kubelets.ts";
import { talosVersionOf } from "../../talos/machines.ts";
import type { Machine } from "../../talos/state.ts";
import { goDuration, table } from "../table.ts";
import type { Session } from "./client.ts";

/**
 * Returns the state of a control plane's etcd: it prepares until it has a cluster, fails its health check as a
 * learner or without a quorum, and stops after it has left the cluster. With the data of a removed member, it restarts indefinitely.
 */
export function etcdServiceOf({ etcd }: TalosApi, machine: Machine) {
  if (machine.waitsForTime) return { state: "Waiting", health: "?", event: "Waiting for time sync" };
  if (machine.waitsForVolume) return waitingForRuntime;
  if (machine.etcdStopped) return { state: "Finished", health: "?", event: "Service finished successfully" };
  if (machine.etcdExits && machine.etcd) {
    const event = 'Error running Containerd(etcd), going to restart forever: task "etcd" failed: exit code 2';
    return { state: "Waiting", health: "Fail", event };
  }
  const cluster = etcd.at(machine);
  if (!cluster && machine.etcd) {
    return {
      state: "Waiting",
      health: "Fail",
      event: "Runner Containerd(etcd) exited without error, going to restart it",
    };
  }
  if (!cluster) return { state: "Preparing", health: "?", event: "Running pre state" };
  if (!etcd.votes(machine)) {
    return {
      state: "Running",
      health: "Fail",
      event: "Health check failed: etcdserver: rpc not supported for learner",
    };
  }
  return etcd.health(cluster).quorum
    ? { state: "Running", health: "OK", event: "Health check successful" }
    : { state: "Running", health: "Fail", event: "Health check failed: context deadline exceeded" };
}

/** Returns the resource EtcdMembershipStatus; undefined on a machine that does not have it. */
export function etcdMembershipOf({ etcd }: TalosApi, machine: Machine) {
  if (machine.active?.role !== "controlplane" || !talosHas(talosVersionOf(machine), "etcdMembership")) return undefined;
  if (machine.waitsForTime) return { phase: "preparing" };
  if (machine.etcdStopped) return { phase: "left" };
  if (!machine.etcd) return { phase: "joining", error: "error adding etcd member: context deadline exceeded" };
  return { phase: etcd.at(machine) && !etcd.votes(machine) ? "learner" : "member", memberID: machine.etcd.memberId };
}

export function hasEtcdService(api: TalosApi, machine: Machine): boolean {
  const phase = etcdMembershipOf(api, machine)?.phase;
  return machine.active?.role === "controlplane" && phase !== "preparing" && phase !== "joining";
}

/** `talosctl services`, with the services that the lab has. */
export function listServices(api: TalosApi, { node, machine }: Session): string {
  const { nowMs } = api.world.clock;
  const services = {
    apid: { state: "Running", health: "OK", event: "Health check successful" },
    ...(hasEtcdService(api, machine) && { etcd: etcdServiceOf(api, machine) }),
    ...(machine.active && { kubelet: kubeletServiceOf(machine, nowMs) }),
  };
  const age = `${goDuration(nowMs - machine.phaseSinceMs)} ago`;
  return table([
    ["NODE", "SERVICE", "STATE", "HEALTH", "LAST CHANGE", "LAST EVENT"],
    ...Object.entries(services).map(([id, { state, health, event }]) => [node, id, state, health, age, event]),
  ]);
}

/** Returns the resource MachineStatus: the machine's stage, and why it is not ready. */
export function machineStatusOf(api: TalosApi, machine: Machine) {
  const { phase, active, bootFinished } = machine;
  if (phase === "maintenance" || phase === "installing") {
    return { stage: phase, status: { ready: true, unmetConditions: [] } };
  }
  const unmetConditions: { name: string; reason: string }[] = [];
  if (machine.waitsForTime) unmetConditions.push({ name: "time", reason: "time is not synced" });
  if (isSilent(machine, api.world.clock.nowMs)) {
    unmetConditions.push({ name: "services", reason: "kubelet not running" });
  } else if (active?.role === "controlplane" && etcdServiceOf(api, machine).health !== "OK") {
    unmetConditions.push({
      name: "services",
      reason: `etcd not ${hasEtcdService(api, machine) ? "healthy" : "running"}`,
    });
  }
  const server = machine.staticPods?.["kube-apiserver"];
  if (server?.readyAtMs === Number.MAX_SAFE_INTEGER && server.stopsAtMs <= api.world.clock.nowMs) {
    unmetConditions.push({ name: "staticPods", reason: `kube-system/kube-apiserver-${active?.nodeName} not ready` });
  } else if (waitsForApi(api.machines, machine)) {
    unmetConditions.push({ name: "staticPods", reason: `kube-system/kube-scheduler-${active?.nodeName} not ready` });
  }
  if (!machine.ready) {
    unmetConditions.push({ name: "nodeReady", reason: `node "${active?.nodeName ?? ""}" is not ready` });
  }
  const stage = bootFinished ? "running" : "booting";
  return { stage, status: { ready: bootFinished && unmetConditions.length === 0, unmetConditions } };
}

/** Returns the cluster's VIP if the machine holds it. */
export function heldVip({ etcd }: TalosApi, machine: Machine): string | undefined {
  const cluster = etcd.at(machine);
  if (!cluster || !machine.active || etcd.vipOf(cluster) !== machine.hardware.key) return undefined;
  return machine.active.vip ?? hostOfEndpoint(machine.active.endpoint);
}
