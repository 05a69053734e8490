import { pulumiState, type Step } from "./steps.ts";

/** Longhorn still reports the first replica as healthy when the node of the second one is replaced. */
export const lastReplicaDay: Step[] = [
  { outside: "Longhorn gets a detached volume with two replicas" },
  { outside: "the Talos API of lunawk01 refuses connections" },
  { run: "orrery replace", node: "lunawk01" },
  { run: "orrery replace", node: "lunawk02" },
];

/** One edit restarts all nodes, and the other one would delete a volume. */
export const refusedDay: Step[] = [
  { set: "nodes.memoryMiB", to: 6144 },
  { set: "addons", to: {} },
  { run: "orrery up" },
  { run: "pulumi up" },
];

/** The shortest days that have broken an invariant in the past. They run before random ones. */
export const found: readonly Step[][] = [
  [{ set: "id", to: 103 }, { run: "pulumi up" }],
  [{ set: "name", to: "moon" }, { run: "pulumi up" }],
  [{ set: "workers.wk.firstSuffix", to: 31 }, { run: "pulumi up" }],
  [{ set: "addons", to: {} }, { run: "pulumi up" }],
  [{ set: "protect", to: true }, { run: "pulumi up" }, { run: "pulumi destroy" }],
  [{ lose: "lunacp02" }, { run: "pulumi refresh" }],
  [{ lose: "lunawk01" }],
  [{ lose: pulumiState }],
  lastReplicaDay,
  refusedDay,
  [
    { set: "release", to: "candidate" },
    { set: "machine.patches", to: [{ machine: { env: { MODE: "a" } } }] },
  ],
  [{ set: "releases.stable.kubernetes", to: "1.30.0", file: "shared" }],
  [{ set: "controlPlanes", to: { count: 1 } }, { run: "orrery up", killedAfter: 5 }, { undo: "the last edit" }],
  [{ set: "controlPlanes", to: { suffixes: [12] } }, { run: "orrery up", killedAfter: 3 }, { undo: "the last edit" }],
  [
    { set: "workers.wk", to: { count: 1 } },
    { run: "pulumi up", fault: "deleting VMs fails" },
    { undo: "the last edit" },
  ],
  [
    { set: "overrides", to: { lunacp01: { host: "pve02" }, lunacp02: { host: "pve01" } } },
    { run: "orrery replace", node: "lunacp01", killedAfter: 1 },
  ],
  [
    { set: "nodes.sysctls", to: { "vm.max_map_count": "262144" } },
    { run: "orrery replace", node: "lunawk01", fault: "updating VMs fails" },
  ],
  [
    { set: "releases.stable.kubernetes", to: "1.32.10", file: "shared" },
    { set: "controlPlanes", to: { suffixes: [12, 13, 14] } },
  ],
  [{ lose: "all control planes but lunacp02" }, { set: "controlPlanes", to: { suffixes: [12, 13, 14] } }],
];
