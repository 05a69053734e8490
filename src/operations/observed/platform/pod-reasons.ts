/** Finds the reason in the pod, the claim and the events of an object that is not ready. Pure functions. */
import { conditionOf, failed, pending, type Unready, wordsOf } from "./conditions.ts";
import type { Evidence, SeenContainer, SeenEvent, SeenPod } from "./types.ts";

/** Time in which it is normal that the probes of a new pod fail. */
const startMs = 300_000;

function containersOf({ status }: SeenPod): SeenContainer[] {
  return [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])].filter(({ ready }) => !ready);
}

/** Returns the container that has ended with an error, or keeps ending. */
export function crashOf(pod: SeenPod): SeenContainer | undefined {
  if (pod.status?.reason || pod.metadata.deletionTimestamp) return undefined;
  return containersOf(pod).find(({ state, lastState }) => {
    if (state?.waiting) return state.waiting.reason === "CrashLoopBackOff";
    const { exitCode, reason } = state?.terminated ?? lastState?.terminated ?? {};
    // Ignore the reason `Unknown`, which all containers of a node get after a reboot.
    return Boolean(exitCode) && reason !== "Unknown";
  });
}

/** Explains from its pod and events why an object is not ready; undefined if they add nothing to its status. */
export function reasonIn({ pod, claim, events = [] }: Evidence, nowMs: number): Unready | undefined {
  if (!pod) {
    const [last] = events;
    return last?.type === "Warning" ? failed(wordsOf(last)) : undefined;
  }
  if (pod.metadata.deletionTimestamp) return undefined;
  if (pod.status?.reason) return failed(wordsOf(pod.status));
  const ofClaim = claim && claimReason(claim.metadata.name, events);
  if (ofClaim) return ofClaim;
  const unscheduled = conditionOf(pod, "PodScheduled", "False");
  // Cut off the end of the message, which only says that evicting other pods would not help.
  if (unscheduled) return failed(wordsOf(unscheduled).replace(/\.? (no new claims to|preemption:) .*/, ""));
  return containerReason(pod, events) ?? eventReason(pod, events, nowMs);
}

/** Explains why a PVC is pending; undefined if it only waits for its pod. */
export function claimReason(name: string, events: readonly SeenEvent[]): Unready | undefined {
  const failure = events.find(({ type, reason }) => type === "Warning" || reason === "FailedBinding");
  const event = failure ?? events.find(({ reason }) => !reason?.startsWith("WaitFor"));
  return event && (failure ? failed : pending)(`PVC ${name} is pending: ${wordsOf(event)}`);
}

/** Returns why a container has crashed or cannot start. */
export function containerReason(pod: SeenPod, events: readonly SeenEvent[]): Unready | undefined {
  const crash = crashOf(pod);
  if (crash) {
    const { exitCode, reason, message } = crash.state?.terminated ?? crash.lastState?.terminated ?? {};
    // Only show the message of a `StartError`. The container itself writes other messages, which can contain secrets.
    const words = wordsOf({ reason, message: reason === "StartError" ? message : undefined });
    return failed(`container ${crash.name} has crashed with exit code ${exitCode ?? "unknown"} (${words})`);
  }
  const waiting = containersOf(pod)
    .flatMap(({ state }) => state?.waiting ?? [])
    .find(({ reason = "" }) => !/^(ContainerCreating|PodInitializing|)$/.test(reason));
  if (!waiting) return undefined;
  // Prefer the event of a failed pull, because the status can lack the registry's answer between two attempts.
  const pull = /Pull/.test(waiting.reason ?? "") && events.find(({ message }) => message?.startsWith("Failed to pull"));
  return failed(pull ? `${pull.message}` : wordsOf(waiting));
}

function eventReason(pod: SeenPod, events: readonly SeenEvent[], nowMs: number): Unready | undefined {
  // Only the newest event counts, because it shows that the pod has got past earlier problems.
  const last = events.find(({ reason = "" }) => !/^(FailedScheduling|Scheduled|DNSConfigForming)$/.test(reason));
  if (last?.type !== "Warning") return last?.reason === "Pulling" ? pending(`${last.message}`) : undefined;
  const isStarting = last.reason === "Unhealthy" && nowMs - Date.parse(pod.metadata.creationTimestamp ?? "") < startMs;
  return (isStarting ? pending : failed)(wordsOf(last));
}
