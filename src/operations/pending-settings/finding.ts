/** Types and messages for settings that are deployed, but not in effect yet. The checks in checks.ts find them. */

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
  /** Names of the affected nodes; empty if the entry is about `subjects`. */
  nodes: string[];
  /** Affected objects other than nodes, such as `PVC shop/data`. @default only nodes are affected */
  subjects?: string[];
  /** A custom add-on can have its own kinds. */
  kind: KnownKind | (string & {});
  reason: string;
  /** The user's next step, which puts the setting into effect. */
  next: string;
  /** Add-on whose check has found it. @default none */
  addon?: string;
  /** Name of the affected downstream cluster. @default the stack's own cluster is affected */
  cluster?: string;
}

/** A setting that is not in effect on one node or object. Findings with the same `reason` and `next` are grouped. */
export interface Finding extends Pick<Remaining, "kind" | "reason" | "addon"> {
  /** Name of the affected node. @default the finding is about `subject` */
  node?: string;
  /** Affected object, if it is not a node: `PVC shop/data`. */
  subject?: string;
  /** Name that is passed to `next`, for use in a command. @default `node` or `subject` */
  name?: string;
  /** Returns the action that the user must take, for all nodes or objects of a group. */
  next: (names: readonly string[]) => string;
  /** Puts the setting into effect without risk to data. `up` runs it instead of showing `next`. @default none */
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
