import { type Action, type Cell, type Column, columns, rowsOf, table } from "../../src/operations/conditions/table.ts";
import { markdownTable } from "./markdown.ts";

const conditions: Record<Column, [name: string, meaning: string, wayOut: string]> = {
  shutdown: ["shut down", "`shutdown` stopped nodes, and they are still powered off", "power-on <cluster>"],
  drained: [
    "maintenance, drained",
    "`maintain` drained nodes and shut them down, or found them already off",
    "resume <host>",
  ],
  migrated: ["maintenance, migrated", "`maintain` migrated nodes to other hosts", "resume <host>"],
  import: ["importing", "an `import` was interrupted", "import <cluster>"],
  restore: ["restoring", "a `restore` was interrupted in the last six hours", "restore <cluster> --from <snapshot>"],
  rotation: ["rotating", "a `rotate` has not finished", "rotate <cluster> <same options>"],
  upgrade: ["half upgraded", "`up` started an upgrade, but has not completed it", "up <cluster>"],
};

const titles: Record<Action, string> = {
  up: "`up` without changes",
  "up with changes": "`up` that changes add-ons, adds workers or repairs nodes",
  "up that changes nodes": "`up` that changes or removes nodes, or adds control plane nodes",
  "up --refresh": "`up --refresh`, `drift`, `recover`³",
  upgrade: "`upgrade`, and `up` with a different release",
  destroy: "`destroy`",
  replace: "`replace`",
  reboot: "`reboot`",
  maintain: "`maintain`",
  "update-hosts": "`update-hosts`",
  rotate: "`rotate`",
  "rotate, to continue": "`rotate` that continues a rotation",
  backup: "`backup`",
  defragment: "`defragment`",
  restore: "`restore`",
  credentials: "`credentials`",
  always: "`shutdown`, `power-on`, `resume` and all others",
};

const cells: Record<Cell, string> = { yes: "yes", no: "**no**", any: "partly¹", all: "partly²" };

/** Returns the generated sections on conditions in docs/reference/guards.md, by marker name. */
export function conditionsSections(): Record<string, string> {
  const meanings = columns.map((column) => {
    const [name, meaning, wayOut] = conditions[column];
    return [name, meaning, `\`${wayOut}\``];
  });
  const rows = (Object.keys(table) as Action[]).map((action) => [
    titles[action],
    ...table[action].map((cell) => cells[cell]),
  ]);
  return {
    conditions: markdownTable(["condition", "meaning", "clear it with"], meanings),
    commands: markdownTable(["command", ...columns.map((column) => conditions[column][0])], rows),
    "always-allowed": `These commands are allowed in every condition: ${rowsWith("always")}.`,
  };
}

function rowsWith(action: Action): string {
  return Object.keys(rowsOf)
    .filter((command) => rowsOf[command]?.includes(action))
    .map((command) => `\`${command}\``)
    .join(", ");
}
