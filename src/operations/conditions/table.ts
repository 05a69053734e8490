/**
 * Defines which commands can run during each condition of a cluster, such as a shutdown or an unfinished upgrade. The
 * command that ends a condition is only refused in the columns to the left of that condition, so the user always has a
 * command that can run.
 */
import type { Condition } from "./conditions.ts";

/**
 * The conditions in the table.
 * A host's maintenance has two columns, `drained` and `migrated`, because a cluster whose VMs were all migrated to
 * other hosts still has all its nodes.
 */
export const columns = ["shutdown", "drained", "migrated", "import", "restore", "rotation", "upgrade"] as const;

export type Column = (typeof columns)[number];

/**
 * Whether a command can run during a condition.
 * `any`: refused if the condition affects one of the nodes that the command needs. `all`: if it affects all of them.
 */
export type Cell = "yes" | "no" | "any" | "all";

const [yes, no, any, all] = ["yes", "no", "any", "all"] as const;

// biome-ignore format: a table
export const table = {
  //                        shutdown drained migrated import restore rotation upgrade
  "up":                    [yes,     yes,    yes,     no,    yes,    no,      yes],
  "up with changes":       [no,      yes,    yes,     no,    yes,    no,      yes],
  "up that changes nodes": [no,      no,     any,     no,    yes,    no,      yes],
  "up --refresh":          [no,      yes,    yes,     no,    yes,    no,      yes],
  "upgrade":               [no,      no,     no,      no,    yes,    no,      yes],
  "destroy":               [yes,     no,     no,      no,    yes,    yes,     yes],
  "replace":               [no,      no,     any,     no,    yes,    no,      yes],
  "reboot":                [no,      no,     yes,     no,    yes,    yes,     yes],
  "maintain":              [yes,     no,     any,     no,    no,     no,      no],
  "update-hosts":          [yes,     no,     no,      no,    no,     no,      no],
  "rotate":                [no,      no,     no,      no,    no,     no,      no],
  "rotate, to continue":   [no,      no,     no,      no,    yes,    yes,     yes],
  "backup":                [all,     all,    yes,     no,    yes,    yes,     yes],
  "defragment":            [all,     all,    yes,     no,    yes,    yes,     yes],
  "restore":               [any,     any,    yes,     no,    yes,    yes,     yes],
  "credentials":           [all,     all,    yes,     no,    no,     no,      yes],
  "always":                [yes,     yes,    yes,     yes,   yes,    yes,     yes],
} as const satisfies Record<string, readonly [Cell, Cell, Cell, Cell, Cell, Cell, Cell]>;

export type Action = keyof typeof table;

const ofUp: Action[] = ["up", "up with changes", "up that changes nodes", "up --refresh", "upgrade"];

/** The table rows that apply to each Orrery command. Plain `pulumi` uses the rows of `preview`, `up` and `destroy`. */
export const rowsOf: Record<string, readonly Action[]> = {
  preview: ofUp,
  up: ofUp,
  start: ofUp,
  drift: ["up --refresh"],
  upgrade: ["upgrade"],
  destroy: ["destroy"],
  replace: ["replace"],
  reboot: ["reboot"],
  maintain: ["maintain"],
  "update-hosts": ["update-hosts"],
  rotate: ["rotate", "rotate, to continue"],
  backup: ["backup"],
  defragment: ["defragment"],
  restore: ["restore"],
  recover: ["up --refresh", "restore", "rotate"],
  credentials: ["credentials"],
  shutdown: ["always"],
  "power-on": ["always"],
  "forget-host": ["always"],
  resume: ["always"],
  import: ["always"],
  status: ["always"],
  report: ["always"],
  outdated: ["always"],
  kubeconfig: ["always"],
  support: ["always"],
  drill: ["always"],
  doctor: ["always"],
  images: ["always"],
  render: ["always"],
  "machine-config": ["always"],
  network: ["always"],
  stages: ["always"],
  validate: ["always"],
  tokens: ["always"],
  secrets: ["always"],
  init: ["always"],
  exec: ["always"],
  setup: ["always"],
  completion: ["always"],
};

/** Row of the command that ends each condition. */
export const wayOut: Record<Condition["kind"], Action> = {
  shutdown: "always",
  maintenance: "always",
  import: "always",
  restore: "restore",
  rotation: "rotate, to continue",
  upgrade: "upgrade",
};

/**
 * Returns the conditions that must end before an action can run, in the order in which to end them. This includes
 * conditions that only block the command that ends another listed condition.
 * @param nodes that the action needs or changes
 */
export function obstaclesTo(action: Action, conditions: readonly Condition[], nodes: readonly string[] = []) {
  const found: Condition[] = [];
  for (const condition of conditions.toReversed()) {
    // If a later shutdown is an obstacle, this condition is one too: `conditionsOf` only puts a maintenance before a
    // shutdown if the cluster can't start without that host.
    const isFirst = found.some(
      ({ kind }) => kind === "shutdown" || refuses(condition, wayOut[kind], condition.stopped ?? []),
    );
    if (isFirst || refuses(condition, action, nodes)) found.unshift(condition);
  }
  return found;
}

/** Returns why an action is refused, and the commands that lead out; undefined if it is allowed. */
export function refusalOf(action: Action, conditions: readonly Condition[], nodes: readonly string[] = []) {
  const obstacles = obstaclesTo(action, conditions, nodes);
  if (obstacles.length === 0) return undefined;
  const commands = obstacles.map(({ next }) => `\`${next}\``).join(" and then ");
  const lost = obstacles.flatMap(({ host, isHostOffline }) =>
    isHostOffline ? [`; if ${host} does not return, see docs/lost-nodes.md#a-host-is-lost`] : [],
  );
  return `${obstacles.map(({ text }) => text).join(", and ")}; run ${commands} first${lost.join("")}`;
}

function refuses(condition: Condition, action: Action, nodes: readonly string[]): boolean {
  return columnsOf(condition).some(([column, held]) => {
    const cell: Cell | undefined = table[action][columns.indexOf(column)];
    const count = nodes.filter((node) => held.includes(node)).length;
    return cell === no || (count > 0 && (cell === any || (cell === all && count === nodes.length)));
  });
}

/** Returns the columns of a condition, each with the nodes that it affects. */
function columnsOf({ kind, stopped = [], drained = [], migrated = [] }: Condition): [Column, string[]][] {
  if (kind !== "maintenance") return [[kind, stopped]];
  const found: [Column, string[]][] = [];
  // In the `drained` column, only stopped nodes count as affected. A node that `resume` has started stays drained until
  // it is healthy, and might need a restore to get there, so it must not block `restore`.
  if (stopped.length + drained.length > 0) found.push(["drained", stopped]);
  if (migrated.length > 0) found.push(["migrated", migrated]);
  return found;
}
