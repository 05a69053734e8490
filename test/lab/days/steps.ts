/** Steps of random days: edits, commands, and faults. */

import * as fc from "fast-check";
import type { FaultRule } from "../../../src/lab/world/faults.ts";
import type { Column } from "../../../src/operations/conditions/table.ts";
import { argsOf, type Flagged, flagged, wholeDestroys } from "./flags.ts";
import { type Meanwhile, moments, textOfEvent } from "./meanwhile.ts";
import { type Deed, deeds } from "./others.ts";
import { all, weighted } from "./sequences.ts";

/** One step of a day. */
export type Step = Edit | Undo | Command | Loss | Outside | Flagged | Copy | OnCopy;

/** Something that a user or another tool does, or a fault that lasts. */
export interface Outside {
  outside: Deed;
}

/** A change of one key in a stack file. */
export interface Edit {
  /** Path in the file: `workers.wk.count`. */
  set: string;
  /** The new value; null removes the key. */
  to: unknown;
  /** @default luna */
  file?: "shared";
}

/** A second machine gets the state and the stack files. */
interface Copy {
  copy: "the state";
}

/** A command on the second machine. */
interface OnCopy {
  onCopy: Command;
}

/** Reverts the last edit. */
export interface Undo {
  undo: "the last edit";
}

/** A command with faults. */
export interface Command {
  run:
    | "pulumi up"
    | "pulumi preview"
    | "pulumi refresh"
    | "pulumi refresh --run-program"
    | "pulumi destroy"
    // Unlike in the one above, the program does not know that it runs for a destroy.
    | "pulumi destroy --run-program"
    | "orrery up"
    | "orrery replace"
    | "orrery reboot"
    | "orrery rotate"
    | "orrery backup"
    | "orrery defragment"
    | "orrery restore"
    | "orrery import"
    | "orrery upgrade"
    | "orrery destroy"
    | "orrery drift"
    | "orrery maintain"
    | "orrery update-hosts"
    | "orrery resume"
    | "orrery shutdown"
    | "orrery power-on";
  /** Host of `orrery maintain`, `orrery update-hosts` and `orrery resume`. */
  host?: string;
  /** Whether `orrery maintain` migrates VMs. @default false */
  migrates?: boolean;
  /** Option of `orrery resume`. @default false */
  abandon?: boolean;
  /** Option of `orrery up`, `pulumi up` and `pulumi destroy`. @default false */
  refresh?: boolean;
  /** Node that `orrery replace` creates again, or that `orrery reboot` reboots. */
  node?: string;
  /** @default luna */
  stack?: "shared";
  /** Kills the engine after this number of changes to the lab. */
  killedAfter?: number;
  /** Name in {@link faults}, {@link backupFaults} or {@link interruptions}. */
  fault?: keyof typeof faults | keyof typeof backupFaults | keyof typeof interruptions;
  /** @default nothing */
  meanwhile?: Meanwhile;
}

/** A node's VM or a group of {@link disasters} is lost, or Pulumi is logged in to an empty backend. */
export interface Loss {
  lose: string;
}

/** Name that {@link Loss} uses for the state of all stacks. */
export const pulumiState = "the state of Pulumi";

/** Groups of nodes without which etcd needs a restore. */
export const disasters: Record<string, RegExp> = {
  "all control planes": /cp\d+$/,
  "all control planes but lunacp02": /cp(?!02)\d+$/,
  "all nodes": /./,
};

/** Operations that change something, first those of providers, then those of talosctl and kubectl. */
const changing = ["create", "update", "delete", "etcd", "bootstrap", "reset", "cordon", "drain"];

/** Faults that can occur during a command. */
export const faults = {
  "creating VMs fails": [{ provider: "proxmoxve", operation: "create", token: "Vm", kind: "error" }],
  "updating VMs fails": [{ provider: "proxmoxve", operation: "update", token: "Vm", kind: "error" }],
  "deleting VMs fails": [{ provider: "proxmoxve", operation: "delete", token: "Vm", kind: "error" }],
  "some responses are lost": [{ operation: ["create", "update", "delete"], kind: "lost", probability: 0.2 }],
  "nodes reject configurations": [{ provider: "talos", operation: ["create", "update"], kind: "error" }],
  "drains fail": [{ provider: "kubectl", operation: "drain", kind: "error", message: "error: a disruption budget" }],
  "one etcd call fails": [{ provider: "talosctl", operation: "etcd", kind: "error", skip: 2, times: 1 }],
} satisfies Record<string, FaultRule[]>;

/** Faults that can occur during a backup or a restore. */
export const backupFaults = {
  "snapshots fail": [{ provider: "talosctl", operation: ["etcd", "copy"], kind: "error", skip: 1 }],
  "the response to a reset is lost": [{ provider: "talosctl", operation: "reset", kind: "lost", times: 1 }],
  "the response to the bootstrap is lost": [{ provider: "talosctl", operation: "bootstrap", kind: "lost", times: 1 }],
  "reboots fail": [{ provider: "talosctl", operation: "reboot", kind: "error" }],
} satisfies Record<string, FaultRule[]>;

/** Faults that leave a command unfinished. */
const interruptions = {
  "the third configuration fails": [{ provider: "talosctl", operation: "apply-config", kind: "error", skip: 2 }],
  "the search for VMs is killed": [{ operation: "read", token: "VmLegacy", kind: "kill", times: 1 }],
} satisfies Record<string, FaultRule[]>;

/** Returns the lab's rules for the faults of a command. */
export function rulesOf({ killedAfter, fault }: Command): FaultRule[] {
  const kill: FaultRule = { operation: changing, kind: "kill", skip: killedAfter, times: 1 };
  return [
    ...(killedAfter === undefined ? [] : [kill]),
    ...(fault ? { ...faults, ...backupFaults, ...interruptions }[fault] : []),
  ];
}

/** Keys of a stack file with possible values. */
type Values = Record<string, unknown[]>;

/** Changes that `up` can apply. */
export const changes: Values = {
  release: ["candidate"],
  controlPlanes: [{ count: 1 }, { suffixes: [12] }, { suffixes: [12, 13, 14] }, { count: 3, memoryMiB: 6144 }],
  "workers.wk": [{ count: 0 }, { count: 1 }, { count: 3 }, { suffixes: [22] }, { count: 2, cores: 6 }],
  "workers.db": [{ count: 1, firstSuffix: 41 }],
  protect: [true],
  network: [{ mode: "sdn", snat: false }],
  "nodes.diskGiB": [64],
  "nodes.dataDisksGiB": [[10]],
  "nodes.cpuType": ["x86-64-v3"],
  "nodes.sysctls": [{ "vm.max_map_count": "262144" }],
  "nodes.labels": [{ rack: "a1" }, { "node-role.kubernetes.io/edge": "" }],
  "workers.wk.taints": [[{ key: "slow", effect: "PreferNoSchedule" }], []],
  "workers.wk.diskGiB": [100],
  "machine.certificateNames": [["luna.example.net"]],
  "machine.patches": [[{ machine: { udev: { rules: ['SUBSYSTEM=="drm", MODE="0660"'] } } }]],
  overrides: [{ lunacp01: { host: "pve02" }, lunacp02: { host: "pve01" } }, { lunawk01: { memoryMiB: 9216 } }],
  allowDataLoss: [["minio"]],
  addons: [{ minio: { settings: { driveGiB: 20 } } }, { flux: true, minio: { delivery: "flux" } }],
};

/** Changes that would lose a cluster or its data, or that are invalid. */
const mistakes: Values = {
  controlPlanes: [{ count: 2 }],
  "workers.wk.firstSuffix": [31],
  id: [103],
  name: ["moon"],
  network: [{ mode: "vlan" }],
  "nodes.diskGiB": [20],
  "machine.diskEncryption": ["nodeID", "tpm"],
  addons: [{}],
};

/** Changes of `Pulumi.shared.yaml`. */
const sharedChanges: Values = {
  "sdn.mtu": [1400],
  "releases.stable.kubernetes": ["1.32.10", "1.30.0", "1.34.1"],
  "releases.stable.talos": ["v1.12.0"],
  "firewall.inputPolicy": ["DROP"],
};

export function edits(values: Values, file?: "shared"): fc.Arbitrary<Edit> {
  const each = Object.entries(values).flatMap(([set, options]) =>
    options.map((to): Edit => ({ set, to, ...(file ? { file } : {}) })),
  );
  return fc.constantFrom(...each);
}

const losses: Loss[] = ["lunacp02", "lunawk01", pulumiState].map((lose) => ({ lose }));
export const up = fc.constantFrom<Command["run"]>("pulumi up", "orrery up");
const change: fc.Arbitrary<Step> = fc.oneof(
  { weight: 12, arbitrary: edits(changes) },
  { weight: 2, arbitrary: edits(mistakes) },
  { weight: 1, arbitrary: edits(sharedChanges, "shared") },
  { weight: 1, arbitrary: fc.constantFrom(...losses) },
  { weight: 2, arbitrary: fc.constant<Undo>({ undo: "the last edit" }) },
);
export const kills = fc.constantFrom(0, 1, 2, 3, 5, 8, 13, 21);
export const faulty = fc.constantFrom(...(Object.keys(faults) as (keyof typeof faults)[]));
const replacement = fc.record(
  {
    run: fc.constant<Command["run"]>("orrery replace"),
    node: fc.constantFrom("lunacp01", "lunacp02", "lunawk01"),
    killedAfter: kills,
    fault: faulty,
  },
  { requiredKeys: ["run", "node"] },
);
const command: fc.Arbitrary<Step> = fc.oneof(
  { weight: 2, arbitrary: up.map((run) => ({ run })) },
  { weight: 6, arbitrary: fc.record({ run: up, killedAfter: kills }) },
  { weight: 3, arbitrary: fc.record({ run: up, fault: faulty }) },
  { weight: 2, arbitrary: replacement },
  {
    weight: 2,
    arbitrary: fc.constantFrom<Step>(
      { run: "pulumi refresh" },
      { run: "pulumi preview" },
      { run: "pulumi destroy" },
      {
        run: "pulumi destroy",
        stack: "shared",
      },
    ),
  },
);

/** Days with one to six steps: changes, and commands that apply them. */
const ordinaryDays: fc.Arbitrary<Step[]> = fc
  .array(fc.tuple(fc.array(change, { minLength: 1, maxLength: 2 }), fc.array(command, { maxLength: 1 })), {
    minLength: 1,
    maxLength: 2,
  })
  .map((episodes) => episodes.flat(2))
  // There is no edit yet that could be reverted.
  .filter(([first = { run: "pulumi up" }]) => !("undo" in first));

const backupFault = fc.constantFrom(...(Object.keys(backupFaults) as (keyof typeof backupFaults)[]));
const maybe = (step: fc.Arbitrary<Step>) => fc.array(step, { maxLength: 1 });
const withFault = (run: Command["run"]) =>
  fc.record({ run: fc.constant(run), fault: backupFault }, { requiredKeys: ["run"] });

/** A backup, a loss, and the first steps of a recovery. Each can be missing. */
const recovery: fc.Arbitrary<Step[]> = fc
  .tuple(
    maybe(withFault("orrery backup")),
    fc.constantFrom<Step[]>(...Object.keys(disasters).map((lose) => [{ lose }]), []),
    maybe(
      fc.record(
        { run: fc.constant<Command["run"]>("orrery up"), refresh: fc.constant(true), killedAfter: kills },
        { requiredKeys: ["run", "refresh"] },
      ),
    ),
    maybe(withFault("orrery restore")),
  )
  .map((parts) => parts.flat());

/** The state is lost permanently. */
export const importedState: Step[] = [{ lose: pulumiState }, { run: "orrery import" }];

/** Ordinary days, some of them with a recovery or an import before or between their steps. */
export const days: fc.Arbitrary<Step[]> = fc
  .tuple(ordinaryDays, fc.nat(23), recovery, fc.nat(3))
  .map(([steps, place, more, kind]) =>
    place < 6 ? steps.toSpliced(place % (steps.length + 1), 0, ...(kind === 2 ? importedState : more)) : steps,
  );

/** Changes that drain nodes or restart control planes. */
const disruptions: Values = {
  release: ["candidate"],
  controlPlanes: [{ count: 1 }, { suffixes: [12, 13, 14] }, { count: 3, memoryMiB: 6144 }],
  "workers.wk": [{ count: 1 }],
  "machine.patches": changes["machine.patches"] ?? [],
  "machine.controlPlanePatches": [[{ cluster: { scheduler: { extraArgs: { profiling: "false" } } } }]],
};

const controlPlane = fc.constantFrom("lunacp01", "lunacp02", "lunacp03");
const meanwhile: fc.Arbitrary<Meanwhile> = fc.record({
  during: fc.constantFrom("a drain", ...(Object.keys(moments) as Meanwhile["during"][])),
  skip: fc.constantFrom(0, 0, 0, 1, 2),
  event: fc.constantFrom("crashes", "loses its network", "loses its host", "is rebooted by another user"),
  node: fc.oneof({ weight: 4, arbitrary: controlPlane }, { weight: 1, arbitrary: fc.constant("lunawk01") }),
  seconds: fc.constantFrom(20, 90, 900),
});

const ownCommand = (run: Command["run"]) =>
  fc.tuple(controlPlane, meanwhile).map(([node, event]): Step[] => [{ run, node, meanwhile: { ...event, skip: 0 } }]);

/** Days on which something happens in the middle of a step. */
export const stormyDays: fc.Arbitrary<Step[]> = fc
  .tuple(
    fc.oneof(
      { weight: 5, arbitrary: fc.tuple(edits(disruptions), fc.record({ run: up, meanwhile })) },
      { weight: 1, arbitrary: ownCommand("orrery reboot") },
      { weight: 1, arbitrary: ownCommand("orrery replace") },
      { weight: 2, arbitrary: meanwhile.map((event): Step[] => [{ run: "orrery rotate", meanwhile: event }]) },
    ),
    maybe(fc.constant<Step>({ run: "pulumi refresh --run-program" })),
  )
  .map((parts) => parts.flat());

/** Steps that lead a cluster into each column of the table of conditions. */
export const entrances: Record<Column, Step[]> = {
  shutdown: [{ run: "orrery shutdown" }],
  drained: [{ run: "orrery maintain", host: "pve01" }],
  migrated: [{ run: "orrery maintain", host: "pve01", migrates: true }],
  import: [{ lose: pulumiState }, { run: "orrery import", fault: "the search for VMs is killed" }],
  restore: [
    { lose: "all control planes" },
    { run: "orrery up", refresh: true },
    { run: "orrery restore", fault: "reboots fail" },
  ],
  rotation: [{ run: "orrery rotate", fault: "the third configuration fails" }],
  upgrade: [
    { set: "release", to: "candidate" },
    { run: "orrery up", fault: "drains fail" },
  ],
};

const attempt = fc.oneof(
  fc.tuple(
    edits(changes),
    up.map((run): Step => ({ run })),
  ),
  fc.constantFrom<Step[]>(
    [{ run: "orrery up", refresh: true }],
    [{ run: "orrery replace", node: "lunawk01" }],
    [{ run: "orrery reboot", node: "lunacp02" }],
    [{ run: "orrery maintain", host: "pve02" }],
    [{ run: "orrery update-hosts", host: "pve02" }],
    [{ run: "orrery rotate" }],
    [{ run: "orrery backup" }],
    [{ run: "orrery drift" }],
    [{ run: "pulumi destroy --run-program" }],
  ),
);

/** Days on which a command meets one or two conditions. The state and the control planes are only lost at the start. */
export const conditionDays: fc.Arbitrary<Step[]> = fc
  .tuple(
    fc.constantFrom(...Object.values(entrances)),
    fc.constantFrom([], ...Object.values(entrances).filter((steps) => steps.every((step) => !("lose" in step)))),
    attempt,
  )
  .map((parts) => parts.flat());

const outside = (pattern: RegExp): fc.Arbitrary<Step> =>
  fc.constantFrom(
    ...(Object.keys(deeds) as Deed[]).filter((deed) => pattern.test(deed)).map((deed) => ({ outside: deed })),
  );

const applied = (values: Values): fc.Arbitrary<Step[]> =>
  fc.tuple(edits(values), fc.record({ run: up, killedAfter: kills }, { requiredKeys: ["run"] }));

/** Steps that delete a disk. */
const erasure: fc.Arbitrary<Step[]> = fc.oneof(
  applied({ "workers.wk": [{ count: 0 }, { count: 1 }, { suffixes: [22] }, { suffixes: [23, 24] }] }),
  fc.constantFrom("lunawk01", "lunawk02", "lunacp02").map((node): Step[] => [{ run: "orrery replace", node }]),
);

/** Days of a cluster that has replicated volumes, and that others change too. Each change meets a step that can harm it. */
export const sharedDays: fc.Arbitrary<Step[]> = fc
  .tuple(
    fc.uniqueArray(outside(/gets a .*volume/), { minLength: 1, maxLength: 2 }),
    fc.oneof(
      fc.tuple(outside(/^Helm/), applied({ addons: [{ minio: true, reloader: true, "cert-manager": true }] })),
      fc.tuple(
        outside(/gets a disk/),
        applied({ "nodes.diskGiB": [64], "workers.wk.diskGiB": [200], "nodes.dataDisksGiB": [[10]] }),
      ),
      fc.tuple(outside(/^the Talos API/), fc.oneof(erasure, applied(disruptions))),
      fc.tuple(fc.oneof(outside(/evicts/), fc.constant<Step>({ lose: "lunawk01" })), erasure),
    ),
    maybe(fc.constant<Step>({ undo: "the last edit" })),
    erasure,
  )
  .map((parts) => parts.flat(2));

/** One resource of each kind, all of a node or an add-on, and all of a kind or a component. */
const selectable = [
  ...["**::lunawk01", "**::lunacp02", "**VmLegacy::lunawk02", "**:ConfigurationApply::lunacp01"],
  ...["**::luna-secrets", "**::luna-bootstrap", "**::luna-upgrade", "**::luna-minio", "**::luna-*minio*"],
  ...["**::lunawk*", "**:ConfigurationApply::*", "**VmLegacy::*"],
  ...["**:Network$**", "**:TalosCluster$**", "**:PlatformAddons$**"],
];

/** Edits of all nodes, so that a selection divides the work. */
const broadChanges: Values = {
  release: ["candidate"],
  "nodes.memoryMiB": [6144],
  "nodes.labels": [{ rack: "a1" }],
  "machine.patches": changes["machine.patches"] ?? [],
};

const flagEdits = fc.array(
  fc.oneof(
    // Alone, this key is invalid, and no later command of the day would reach the engine.
    { weight: 6, arbitrary: edits({ ...changes, allowDataLoss: [] }) },
    { weight: 3, arbitrary: edits(broadChanges) },
    { weight: 1, arbitrary: edits(mistakes) },
  ),
  { minLength: 1, maxLength: 2 },
);

/** Days on which Pulumi's flags select parts of an edit. Every third ends with a destroy. */
export const flagDays: fc.Arbitrary<Step[]> = all<Step>(
  flagEdits,
  fc.array(flagged(selectable), { minLength: 1, maxLength: 2 }),
  weighted<Step>([1, flagEdits], [1, fc.constant([])]),
  fc.array(flagged(selectable), { minLength: 1, maxLength: 1 }),
  weighted<Step>([1, wholeDestroys.map((step) => [step])], [2, fc.constant([])]),
);

/** Formats a step: `set workers.wk.count to 3`. */
export function textOf(step: Step): string {
  if ("outside" in step) return step.outside;
  if ("pulumi" in step) return `pulumi ${argsOf(step).join(" ")}`;
  if ("copy" in step) return `copy ${step.copy}`;
  if ("onCopy" in step) return `on the copy: ${textOf(step.onCopy)}`;
  if ("undo" in step) return `take back ${step.undo}`;
  if ("lose" in step) return `lose ${step.lose}`;
  if ("set" in step) {
    const where = step.file ? `Pulumi.${step.file}.yaml: ` : "";
    return `${where}${step.to === null ? `remove ${step.set}` : `set ${step.set} to ${JSON.stringify(step.to)}`}`;
  }
  const event = step.meanwhile ? ` while ${textOfEvent(step.meanwhile)}` : "";
  const place = step.node ?? step.host;
  const killed = step.killedAfter === undefined ? "" : `, killed after ${step.killedAfter} changes`;
  return `${step.run}${step.refresh ? " --refresh" : ""}${step.abandon ? " --abandon" : ""}${place ? ` ${place}` : ""}${step.migrates ? " with migration" : ""}${step.stack ? ` -s ${step.stack}` : ""}${killed}${step.fault ? ` while ${step.fault}` : ""}${event}`;
}
