import {
  compareVersions,
  isCiliumTestedWith,
  kubernetesRange,
  latestPatch,
  minorNumber,
  minorOf,
} from "../../../config/compatibility.ts";
import type { Release } from "../../../config/shared.ts";
import type { Versions } from "../../../model/facts.ts";
import { type ClusterVersions, upgradeOrder } from "../../../operations/upgrade/upgrade-order.ts";

export type ReleaseVersions = Required<ClusterVersions>;

const parts = ["talos", "kubernetes", "cilium"] as const;

/**
 * Plans the steps of an upgrade. Talos, Kubernetes and Cilium are upgraded one minor version at a time, to the latest
 * patch of each.
 * @returns the versions after each step; the last ones are the requested ones
 * @throws Error if no sequence of steps is possible
 */
export function upgradePath(from: ReleaseVersions, to: ReleaseVersions): ReleaseVersions[] {
  const steps: ReleaseVersions[] = [];
  let current = from;
  while (parts.some((part) => minorOf(current[part]) !== minorOf(to[part]))) {
    const next = nextStep(current, to);
    if (!next) {
      throw new Error(
        `no upgrade leads from Talos ${current.talos} with Kubernetes ${current.kubernetes} to Talos ${to.talos} with Kubernetes ${to.kubernetes}`,
      );
    }
    steps.push(next);
    current = next;
  }
  // A patch upgrade needs no intermediate step.
  return steps.length > 0 ? steps : [to];
}

type Start = Versions & { cilium?: string };

/**
 * Returns the steps that remain. They begin with the versions that the nodes run, unless a step was interrupted. That
 * step is repeated, because it can have upgraded all nodes, but not the add-ons.
 * @param started versions of the interrupted step, if the state records one
 */
export function remainingPath(stored: Start, running: Start, target: Release, started?: Versions): ReleaseVersions[] {
  const from = ({ talos, kubernetes, cilium = target.cilium }: Start) =>
    upgradePath({ talos, kubernetes, cilium }, target);
  const isInStep = (["talos", "kubernetes"] as const).every((part) => {
    const [before, now] = [minorNumber(stored[part]), minorNumber(running[part])];
    if (started) return minorNumber(started[part]) - before <= 1 && now <= minorNumber(started[part]);
    // A killed run may not have recorded its step.
    return now >= before && compareVersions(running[part], (from(stored)[0] ?? target)[part]) <= 0;
  });
  return from(isInStep ? stored : running);
}

function nextStep(current: ReleaseVersions, to: ReleaseVersions): ReleaseVersions | undefined {
  const talos = [following("talos", current.talos, to.talos), current.talos];
  const kubernetes = [following("kubernetes", current.kubernetes, to.kubernetes), current.kubernetes];
  const moves = talos.flatMap((one) => kubernetes.map((other) => [one, other]));
  for (const [nextTalos, nextKubernetes] of moves) {
    if (!nextTalos || !nextKubernetes) continue;
    const next = { talos: nextTalos, kubernetes: nextKubernetes, cilium: ciliumFor(nextKubernetes, current, to) };
    const isSupported = kubernetesRange(next.talos)?.holds(next.kubernetes) ?? false;
    const isChanged = parts.some((part) => next[part] !== current[part]);
    if (isChanged && isSupported && upgradeOrder(current, next)) return next;
  }
  return undefined;
}

/**
 * Returns the requested version if it is at most one minor version ahead, otherwise the latest patch of the next minor
 * version. Returns undefined if there is nothing to upgrade.
 */
function following(part: (typeof parts)[number], current: string, wanted: string): string | undefined {
  const [now = 0, goal = 0] = [current, wanted].map(minorNumber);
  if (now === goal) return wanted === current ? undefined : wanted;
  if (now > goal) return undefined;
  return now + 1 === goal ? wanted : latestPatch(part, `1.${now + 1}`);
}

/** Keeps the running Cilium until Kubernetes reaches its target minor version, or one that Cilium is untested with. */
function ciliumFor(kubernetes: string, current: ReleaseVersions, to: ReleaseVersions): string {
  const isLast = minorOf(kubernetes) === minorOf(to.kubernetes);
  if (!isLast && isCiliumTestedWith(current.cilium, kubernetes) !== false) return current.cilium;
  return following("cilium", current.cilium, to.cilium) ?? to.cilium;
}
