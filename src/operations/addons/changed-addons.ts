/**
 * Checks that the add-ons that a run has changed work. Helm calls a release deployed while as many of its pods are
 * missing as a rollout allows, which can be all of them.
 * Source: github.com/helm/helm, v3.20.2: pkg/kube/ready.go (`deploymentReady`, `daemonSetReady`).
 */
import { throwIfStopped } from "../../util/run-tool.ts";
import { pause, pollClock } from "../../util/wait.ts";
import { type Cause, onDownNode, type PlatformHealth } from "../observed/platform/types.ts";
import { progressText } from "./wait-causes.ts";

/** Time for a starting pod to show a fault, and for an updated add-on to recover from one. */
const settleSeconds = 90;
const pollSeconds = 3;

/**
 * Kinds whose errors only count if the run has applied the object. They depend on other services, such as an OpenBAO
 * that a reboot has sealed. Unless the object itself changes, it keeps its error after the service is repaired:
 * External Secrets retries after up to 7 minutes, and cert-manager after up to 32 hours.
 * Source: github.com/external-secrets/external-secrets (`BuildRateLimiter`); github.com/cert-manager/cert-manager
 * (`shouldBackoffReissuingOnFailure`).
 */
const retriedLate = /^(Certificate|(Cluster)?(Issuer|SecretStore|ExternalSecret|PushSecret)) /;

const workload = /^(DaemonSet|Deployment|StatefulSet) /;

export interface ChangedAddon {
  name: string;
  /** Whether the run has created a part of it. */
  isNew: boolean;
  timeoutSeconds: number;
  /** Kinds and names, as in `Cause.object`, of the objects that have the annotation `pulumi.com/skipAwait`. */
  unawaited: readonly string[];
  /** Kinds and names of the objects outside the add-on's chart that the run has changed. */
  applied: readonly string[];
}

/** Waits for the add-ons, and returns their lasting failures. An add-on that is only slow or unreadable has none. */
export async function lastingFailures(
  changed: readonly ChangedAddon[],
  read: () => Promise<PlatformHealth>,
  show: (text: string) => void,
  hasOfflineNodes: boolean,
): Promise<Cause[]> {
  if (changed.length === 0) return [];
  const elapsed = pollClock();
  let shown: string | undefined;
  for (;;) {
    const causes = withoutConsequences((await read()).causes, hasOfflineNodes);
    const seconds = elapsed();
    const awaited = causes.find((cause) =>
      changed.some((addon) => counts(cause, addon) && seconds < limitOf(cause, addon)),
    );
    if (!awaited) return causes.filter((each) => each.state === "failed" && changed.some((one) => counts(each, one)));
    const text = progressText(awaited);
    if (text !== shown) show(text);
    shown = text;
    throwIfStopped();
    await pause(pollSeconds);
  }
}

/**
 * Omits problems that might only follow from another one: pods that wait for an unavailable node, and the other objects
 * of an add-on whose workloads have a problem.
 */
function withoutConsequences(causes: readonly Cause[], hasOfflineNodes: boolean): Cause[] {
  const lacksNode = hasOfflineNodes || causes.some(({ object }) => object.startsWith("Node "));
  const withoutPods = causes.flatMap(({ object, addons }) => (workload.test(object) ? addons : []));
  return causes.filter(({ object, reason, addons, [onDownNode]: isOnDownNode }) => {
    if (!workload.test(object)) return !addons.every((name) => withoutPods.includes(name));
    if (isOnDownNode || /^Unschedulable.*were unschedulable/.test(reason)) return false;
    return !(lacksNode && reason.startsWith("Unschedulable"));
  });
}

/** Returns whether a problem in the cluster counts against an add-on that the run has changed. */
function counts(
  { addons, object, others = [], state }: Cause,
  { name, isNew, unawaited, applied }: ChangedAddon,
): boolean {
  if (!addons.includes(name)) return false;
  return [object, ...others].some((label) => {
    if (unawaited.includes(label)) return false;
    if (workload.test(label)) return true;
    if (retriedLate.test(label) && !applied.includes(label)) return false;
    // These kinds never count: a failed Job stays after its repair, storage recovers slowly, and the objects of Argo CD
    // and Flux can need a Git push that follows the run.
    if (/^(Job|KopiaMaintenance|CephCluster|Volume|GitRepository|Kustomization|Application(Set)?) /.test(label))
      return false;
    // Failures in a new add-on do not count, because its objects can wait for a step of the user, such as the
    // initialization of OpenBAO.
    return state === "failed" && !isNew;
  });
}

/**
 * Returns how many seconds to wait for a problem to clear. New pods can crash for minutes, until the services that they
 * need have started. A new, pending DaemonSet gets the same time: Helm doesn't wait for it in a small cluster, and its
 * image pull can be slow.
 */
function limitOf({ state, object }: Cause, { isNew, timeoutSeconds }: ChangedAddon): number {
  const needsTime = state === "failed" || (state === "pending" && object.startsWith("DaemonSet "));
  return isNew && needsTime ? timeoutSeconds : Math.min(settleSeconds, timeoutSeconds);
}
