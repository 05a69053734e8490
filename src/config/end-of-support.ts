/** The dates on which Talos and Kubernetes stop supporting their minor versions. */

import { minorOf } from "./compatibility.ts";
import { talosMinors } from "./talos-versions.ts";

/** A version without a final date has no entry. */
const endDates = {
  Talos: Object.fromEntries(Object.entries(talosMinors).map(([minor, { supportEnds }]) => [minor, supportEnds])),
  // Sources: kubernetes.io/releases/<version>; data/releases/eol.yaml of kubernetes/website.
  Kubernetes: {
    "1.29": "2025-02-28",
    "1.30": "2025-07-15",
    "1.31": "2025-11-11",
    "1.32": "2026-02-28",
    "1.33": "2026-06-28",
    "1.34": "2026-10-27",
    "1.35": "2027-02-28",
    "1.36": "2027-06-28",
    "1.37": "2027-10-28",
    "1.38": "2028-02-28",
  } as Record<string, string>,
};

export type Project = keyof typeof endDates;

/** Returns the last day of a version's support, such as `2027-02-28`; undefined if none is published. */
export function endOfSupport(project: Project, version: string): string | undefined {
  return endDates[project][minorOf(version)];
}
