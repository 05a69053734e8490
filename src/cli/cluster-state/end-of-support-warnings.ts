/** Warns about versions of Talos and Kubernetes whose support has ended, or ends soon. */

import { kubernetesRange, minorNumber, minorOf } from "../../config/compatibility.ts";
import { endOfSupport, type Project } from "../../config/end-of-support.ts";
import { talosMinors } from "../../config/talos-versions.ts";
import type { Versions } from "../../model/facts.ts";
import { inTests } from "../../setup/in-tests.ts";

const noticeDays = 60;
const dayMs = 86_400_000;

/** Tests run before all dates unless they set the variable, so that the calendar does not change their results. */
function today(): string {
  const forTests = process.env[inTests] && (process.env.ORRERY_TEST_DATE ?? "2024-01-01");
  return forTests || new Date().toISOString().slice(0, 10);
}

/**
 * Returns one warning for each minor version and its advice, however many downstream clusters have it.
 * @param downstream by name
 */
export function supportWarnings(
  own: Versions | undefined,
  downstream: Iterable<readonly [string, Versions]>,
): string[] {
  const others = [...downstream];
  return (["Talos", "Kubernetes"] as const).flatMap((project) => {
    const warningOf = (versions: Versions, place = ""): string | undefined => {
      const version = minorOf(project === "Talos" ? versions.talos : versions.kubernetes);
      const end = nearEnd(project, version);
      if (!end) return undefined;
      const support = project === "Talos" ? "community support" : "support";
      const when = `${end < today() ? "ended" : "ends"} on ${end}`;
      const advice = project === "Talos" ? talosAdvice(versions) : kubernetesAdvice(versions);
      return `${project} ${version}${place}: its ${support} ${when}; ${advice}: docs/upgrade.md`;
    };
    const ofOthers = [...Map.groupBy(others, ([, versions]) => warningOf(versions)).values()].map((same) => {
      const [[, versions]] = same as [(typeof same)[number]];
      return warningOf(versions, ` in ${same.map(([name]) => name).join(", ")}`);
    });
    return [own && warningOf(own), ...ofOthers].filter((text) => text !== undefined);
  });
}

/** Also names a Kubernetes version if the newer Talos does not support the cluster's. */
function talosAdvice({ talos, kubernetes }: Versions): string {
  const wanted = successorOf("Talos", talos);
  const lowest = talosMinors[wanted]?.kubernetes.lowest ?? 0;
  return `upgrade to ${wanted}${minorNumber(kubernetes) < lowest ? `, with Kubernetes 1.${lowest} or newer` : ""}`;
}

/** Only names a version that the cluster's Talos supports. */
function kubernetesAdvice({ talos, kubernetes }: Versions): string {
  const wanted = successorOf("Kubernetes", kubernetes);
  const range = kubernetesRange(talos);
  if (range?.holds(wanted)) return `upgrade to ${wanted}`;
  for (let minor = minorNumber(wanted) - 1; minor > minorNumber(kubernetes); minor -= 1) {
    if (range?.holds(`1.${minor}`))
      return `upgrade to 1.${minor}, the newest that Talos ${minorOf(talos)} supports, then upgrade Talos`;
  }
  return `upgrade Talos first, because Talos ${minorOf(talos)} supports no newer version`;
}

function nearEnd(project: Project, version: string): string | undefined {
  const end = endOfSupport(project, version);
  return end && Date.parse(end) - Date.parse(today()) <= noticeDays * dayMs ? end : undefined;
}

/** Returns the first later minor version that has no warning. */
function successorOf(project: Project, version: string): string {
  const next = `1.${minorNumber(version) + 1}`;
  return nearEnd(project, next) ? successorOf(project, next) : next;
}
