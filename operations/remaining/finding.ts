/** A setting that some nodes have accepted, and that is not in effect on them. `--json` prints it. */
export interface Remaining {
  nodes: string[];
  /** `unknown` if the nodes could not be checked. */
  kind:
    | "taints"
    | "labels"
    | "annotations"
    | "volume"
    | "install-disk"
    | "vm"
    | "name-servers"
    | "host-name"
    | "unknown";
  reason: string;
  /** The step that ends it. */
  next: string;
}

/** The same for one node. Equal findings share their step. */
export interface Finding extends Pick<Remaining, "kind" | "reason"> {
  node: string;
  next: (nodes: readonly string[]) => string;
}

export function grouped(findings: readonly Finding[]): Remaining[] {
  const groups = Map.groupBy(findings, ({ reason, next }) => `${reason} ${next([])}`);
  return [...groups.values()].map((group) => {
    const [{ kind, reason, next }] = group as [Finding];
    const nodes = group.map(({ node }) => node).sort((a, b) => a.localeCompare(b, "en", { numeric: true }));
    return { nodes, kind, reason, next: next(nodes) };
  });
}

export function describeRemaining({ nodes, kind, reason, next }: Remaining): string {
  const start = kind === "unknown" ? "cannot check whether all settings are in effect" : "not in effect";
  return `${start} on ${nodes.join(", ")}: ${reason}; ${next}`;
}
