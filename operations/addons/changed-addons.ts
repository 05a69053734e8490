/**
 * Checks that the add-ons that a run has changed work. Helm calls a release deployed while as many of its pods are
 * missing as a rollout allows, which can be all of them.
 * Source: github.com/helm/helm, v3.20.2: pkg/kube/ready.go (`deploymentReady`, `daemonSetReady`).
 */
import { throwIfStopped } from "../../machines/tools/run-tool.ts";
import { pause, pollClock } from "../../machines/wait.ts";
import type { Cause, PlatformHealth } from "../picture/platform/types.ts";
import { progressText } from "./wait-causes.ts";

/** Time for a starting pod to show a fault, and for an updated add-on to recover from one. */
const settleSeconds = 90;
const pollSeconds = 3;

export interface ChangedAddon {
  name: string;
  /** Whether the run has created a part of it. */
  isNew: boolean;
  timeoutSeconds: number;
  /** Labels of the objects that have the annotation `pulumi.com/skipAwait`. */
  unawaited: readonly string[];
}

/** Waits for the add-ons, and returns their lasting failures. An add-on that is only slow or unreadable has none. */
export async function lastingFailures(
  changed: readonly ChangedAddon[],
  read: () => Promise<PlatformHealth>,
  show: (text: string) => void,
): Promise<Cause[]> {
  if (changed.length === 0) return [];
  const elapsed = pollClock();
  let shown: string | undefined;
  for (;;) {
    const { causes } = await read();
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

function counts({ addons, object, others = [], state }: Cause, { name, isNew, unawaited }: ChangedAddon): boolean {
  if (!addons.includes(name)) return false;
  return [object, ...others].some((label) => {
    if (unawaited.includes(label)) return false;
    if (/^(DaemonSet|Deployment|StatefulSet) /.test(label)) return true;
    // A failed Job stays after its repair, storage recovers slowly, and a push can follow the run.
    if (/^(Job|KopiaMaintenance|CephCluster|Volume|GitRepository|Kustomization|Application(Set)?) /.test(label))
      return false;
    // A new object can wait for a step of the user, such as the initialization of OpenBAO.
    return state === "failed" && !isNew;
  });
}

/** New pods can crash for minutes, until the services that they need have started. */
function limitOf({ state }: Cause, { isNew, timeoutSeconds }: ChangedAddon): number {
  return isNew && state === "failed" ? timeoutSeconds : Math.min(settleSeconds, timeoutSeconds);
}
