/** The results of the checks in checks.ts, and their text. */

import { joinTruncated } from "../../model/truncate-list.ts";
import type { Kubectl } from "../clients/kubectl.ts";

/** The kinds of Orrery's own checks. `unknown` means that a check has failed. */
type KnownKind =
  | "taints"
  | "labels"
  | "annotations"
  | "volume"
  | "install-disk"
  | "disk-name"
  | "secure-boot"
  | "vm"
  | "name-servers"
  | "host-name"
  | "machine-configuration"
  | "network-plugin"
  | "reclaim-policy"
  | "replicas"
  | "addon-setting"
  | "volume-parameters"
  | "volume-affinity"
  | "unused-disk"
  | "osd"
  | "placement"
  | "unknown";

/** A setting that is deployed, but not in effect. `--json` prints it. */
export interface Remaining {
  /** Empty if it is about other objects. */
  nodes: string[];
  /** The other objects: `PVC shop/data`. @default it is about nodes */
  subjects?: string[];
  /** A custom add-on can have its own kinds. */
  kind: KnownKind | (string & {});
  reason: string;
  /** What the user must do for the setting to take effect. */
  next: string;
  /** Add-on whose check has found it. @default none */
  addon?: string;
  /** Name of a downstream cluster. @default the cluster of the stack */
  cluster?: string;
}

/** A setting that is not in effect on one node or object. Findings with the same reason and step are listed together. */
export interface Finding extends Pick<Remaining, "kind" | "reason" | "addon"> {
  /** @default it is about `subject` */
  node?: string;
  /** Another object, as people know it: `PVC shop/data`. */
  subject?: string;
  /** Name of that object in commands. @default the node or the subject */
  name?: string;
  /** Returns the step for all nodes or objects that are listed together. */
  next: (names: readonly string[]) => string;
  /** A change that cannot lose anything, and that `up` makes instead of listing the step. @default none */
  repair?: (kubectl: Kubectl) => Promise<unknown>;
}

const shownSubjects = 10;

const starts = new Map([
  ["unknown", "cannot check whether all settings are in effect"],
  ["disk-name", "unstable disk name"],
]);

export function grouped(findings: readonly Finding[]): Remaining[] {
  const groups = Map.groupBy(findings, ({ addon, reason, next }) => `${addon} ${reason} ${next([])}`);
  const labelOf = ({ node, subject = "" }: Finding): string => node ?? subject;
  return [...groups.values()].map((group) => {
    const [{ kind, reason, next, addon }] = group as [Finding];
    const sorted = group.toSorted((a, b) => labelOf(a).localeCompare(labelOf(b), "en", { numeric: true }));
    const subjects = sorted.flatMap(({ subject }) => subject ?? []);
    return {
      nodes: sorted.flatMap(({ node }) => node ?? []),
      ...(subjects.length > 0 && { subjects }),
      kind,
      reason,
      next: next(sorted.map((each) => each.name ?? labelOf(each))),
      ...(addon && { addon }),
    };
  });
}

export function describeRemaining({ nodes, subjects = [], kind, reason, next, cluster }: Remaining): string {
  const start = starts.get(kind) ?? "not in effect";
  const where = nodes.length > 0 ? `on ${nodes.join(", ")}` : `for ${joinTruncated(subjects, shownSubjects)}`;
  return `${cluster ? `downstream cluster ${cluster}: ` : ""}${start} ${where}: ${reason}; ${next}`;
}
