/** Generates days with housekeeping: a few chores on a node's VM, then an edit of that node, and the same again. */
import * as fc from "fast-check";
import { all, maybe, one, weighted } from "../sequences.ts";
import { type Command, textOf } from "../steps.ts";
import type { Chore } from "./chores.ts";
import type { UserEdit } from "./edits.ts";
import { type SiteName, storages } from "./sites.ts";

export type HousekeepingStep = Chore | UserEdit;

export interface HousekeepingDay {
  site: SiteName;
  /** Decides which of several ways out the user takes. */
  choice: number;
  /** Whether the stack file names the hosts of the nodes, so that `up` migrates them back. */
  pinsHosts: boolean;
  steps: HousekeepingStep[];
}

type Steps = fc.Arbitrary<HousekeepingStep[]>;

const disks = ["scsi0", "scsi1", "scsi2"];

const commands = (orrery: Command["run"], pulumi: Command["run"]): Command[] => [
  { run: orrery },
  { run: orrery },
  { run: pulumi },
  { run: pulumi, refresh: true },
];

function choresOn(node: string): Steps {
  const plain = (...names: Chore["chore"][]): Steps => one(...names.map((chore) => ({ chore, node })));
  const onDisks = (chore: Chore["chore"]): Steps => one(...disks.map((disk) => ({ chore, node, disk })));
  const onStorages = (chore: Chore["chore"], disk?: string): Steps =>
    one(...storages.map((storage) => ({ chore, node, ...(disk && { disk }), storage })));
  const moves = (chore: Chore["chore"]) => fc.oneof(...[undefined, ...disks].map((disk) => onStorages(chore, disk)));
  return weighted(
    [4, plain("migrates", "migrates away and back")],
    [4, moves("moves and keeps the source")],
    [3, moves("moves and deletes the source")],
    [3, onDisks("enlarges")],
    [3, plain("restores")],
    [2, plain("takes a snapshot")],
    [3, plain("sets an SMBIOS serial number", "edits the notes and tags", "sets a start order", "adds a USB device")],
    [2, onStorages("adds a disk")],
    [1, fc.oneof(onStorages("adds a disk and detaches it"), onStorages("creates a volume with the ID"))],
    [
      1,
      all(
        moves("moves and keeps the source"),
        plain("deletes the stale copies", "lends a stale copy to another guest"),
      ),
    ],
    [2, fc.oneof(onDisks("detaches and attaches again"), onDisks("limits the speed"))],
  );
}

function withCommand(edits: fc.Arbitrary<UserEdit>, all: Command[]): Steps {
  return fc.tuple(edits, fc.constantFrom(...all)).map(([edit, command]) => [{ ...edit, command }]);
}

function dayOn(node: string): Steps {
  const isWorker = node.includes("wk");
  const ups: Command[] = [...commands("orrery up", "pulumi up"), { run: "orrery up", refresh: true }];
  const up = (...edits: Omit<UserEdit, "node">[]) =>
    withCommand(fc.constantFrom(...edits.map((edit) => ({ ...edit, node }))), ups);
  const edit = weighted(
    [2, up({ user: "runs up" }, { user: "adds memory" })],
    [3, up(...disks.map((disk) => ({ user: "grows a disk" as const, disk })))],
    [1, up({ user: "adds a data disk" })],
    [2, up(...disks.slice(1).map((disk) => ({ user: "removes a data disk" as const, disk })))],
    [2, up(...storages.map((storage) => ({ user: "moves to another storage" as const, storage })))],
    [isWorker ? 2 : 0, one({ user: "replaces", node })],
  );
  const chores = fc.array(choresOn(node), { minLength: 1, maxLength: 3 }).map((each) => each.flat());
  // A backup or a snapshot only matters if something happens before it is used.
  const around = (first: Chore["chore"], last: Chore["chore"]) =>
    all(
      one({ chore: first, node }),
      fc.oneof(chores, edit),
      one({ chore: last, node }),
      maybe(one({ chore: "deletes the snapshots", node })),
    );
  const work = weighted(
    [5, chores],
    [1, around("backs up", "restores")],
    [1, around("takes a snapshot", "rolls back")],
  );
  const destroy = withCommand(
    fc.constant({ user: "destroys the cluster", node }),
    commands("orrery destroy", "pulumi destroy --run-program").filter(({ refresh }) => !refresh),
  );
  const end = weighted([isWorker ? 2 : 0, up({ user: "removes" })], [1, destroy]);
  return all(maybe(edit), work, edit, maybe(all(work, edit)), maybe(all(maybe(work, 3), end), 4));
}

const days = weighted([4, dayOn("lunawk01")], [1, dayOn("lunacp01")]);

/** Returns the day of a run. The same seed and number always give the same day. */
export async function housekeepingDayOf(seed: number, run: number): Promise<HousekeepingDay> {
  const [steps = []] = await fc.sample(days, { seed: seed * 100_003 + run, numRuns: 1, plugins: [fc.unbiased()] });
  return { site: run % 3 === 0 ? "a site of version 1.8" : "a new site", choice: run, pinsHosts: run % 2 === 1, steps };
}

export function textOfStep(step: HousekeepingStep): string {
  const objects = [step.node, step.disk, step.storage].filter(Boolean).join(" ");
  if ("chore" in step) return `someone ${step.chore}: ${objects}`;
  return `the user ${step.user}: ${objects}${step.command ? ` (${textOf(step.command)})` : ""}`;
}
