/**
 * The kubelets. Talos restarts one when its configuration changes, and again five seconds after each crash.
 * Source: github.com/siderolabs/talos, v1.13.9: internal/app/machined/pkg/controllers/k8s/kubelet_service.go.
 */
import type { World } from "../world/world.ts";
import type { Etcd } from "./etcd.ts";
import type { Machines } from "./machines.ts";
import type { Machine } from "./state.ts";

/** Time in which the previous kubelet still runs after a change: longer than a request takes. */
const noticeMs = 7_000;

/** Time until Kubernetes notices that a kubelet has stopped reporting. */
const gracePeriodMs = 60_000;

export function openKubelets(world: World, machines: Machines, etcd: Etcd) {
  world.clock.handle("talos.kubelet", (key) => machines.onChange(key));

  /** Restarts the kubelet of a machine if necessary. Must be called after every change of a machine. */
  function changed(key: string): void {
    const machine = machines.get(key);
    const facts = machine?.active?.components?.kubelet;
    if (machine?.phase !== "running" || !facts) return;
    const { boots, kubelet: last } = machine;
    const isRestart = last?.boots === boots;
    if (isRestart && last.version === facts.version) return;
    const { nowMs } = world.clock;
    const startsAtMs = nowMs + (isRestart && !last.crashes ? noticeMs : 0);
    const silentAtMs = isRestart ? (last.crashes ? last.silentAtMs : startsAtMs + gracePeriodMs) : nowMs;
    machine.kubelet = { ...facts, boots, startsAtMs, silentAtMs };
    if (!isRestart) return;
    // Without a kubelet, Talos has no status of the API server, and gives up the VIP.
    etcd.releaseVip(machine);
    if (facts.crashes) world.clock.schedule(Math.max(0, silentAtMs - nowMs), "talos.kubelet", key);
  }

  return { changed };
}

/** Returns whether Kubernetes has noticed that the kubelet of a machine does not run. */
export function isSilent({ kubelet, waitsForTime, waitsForVolume }: Machine, nowMs: number): boolean {
  if (waitsForTime || waitsForVolume) return true;
  return kubelet?.crashes === true && nowMs >= kubelet.silentAtMs;
}

export const waitingForRuntime = { state: "Waiting", health: "?", event: 'Waiting for service "cri" to be "up"' };

export function kubeletServiceOf({ kubelet, waitsForTime, waitsForVolume }: Machine, nowMs: number) {
  if (waitsForTime) return { state: "Waiting", health: "?", event: "Waiting for time sync" };
  if (waitsForVolume) return waitingForRuntime;
  const { startsAtMs = 0, crashes = false } = kubelet ?? {};
  const started = (pid: number) => `Started task kubelet (PID ${2000 + (pid % 30_000)}) for container kubelet`;
  const healthy = { state: "Running", health: "OK", event: "Health check successful" };
  if (nowMs < startsAtMs) return { ...healthy, earlier: started(0) };
  if (!crashes) return { ...healthy, earlier: started(1 + Math.floor(startsAtMs / 1000)) };
  const round = Math.floor((nowMs - startsAtMs) / 6000);
  if ((nowMs - startsAtMs) % 6000 < 1000) return { state: "Running", health: "?", event: started(round) };
  const event = 'Error running Containerd(kubelet), going to restart forever: task "kubelet" failed: exit code 1';
  return { state: "Waiting", health: "Fail", event, earlier: started(round) };
}
