/** Generates days with bystanders. Each act on an object meets a command that would change or delete that object. */
import * as fc from "fast-check";
import { all, maybe, one, weighted } from "../sequences.ts";
import { type Command, type Edit, textOf } from "../steps.ts";
import { siteActs, template, vmActs } from "./acts.ts";
import type { SiteName } from "./sites.ts";

export interface BystanderDay {
  site: SiteName;
  steps: BystanderStep[];
}

export type BystanderStep = Act | Edit | Removal | Attempt;

export type Act = { bystander: keyof typeof vmActs; target: string } | { bystander: keyof typeof siteActs };

/** Removes a node from the stack file. A control plane node is exchanged for a new one. */
export interface Removal {
  remove: string;
}

export interface Attempt extends Command {
  /** Whether the user follows each refusal until the command succeeds, instead of going on with the day. @default false */
  insists?: boolean;
}

type Steps = fc.Arbitrary<BystanderStep[]>;

const matching = <Name extends string>(acts: Record<Name, unknown>, pattern: RegExp) =>
  (Object.keys(acts) as Name[]).filter((name) => pattern.test(name));
const on = (target: string, pattern: RegExp): Steps =>
  one(...matching(vmActs, pattern).map((bystander) => ({ bystander, target })));
const around = (pattern: RegExp): Steps => one(...matching(siteActs, pattern).map((bystander) => ({ bystander })));

const attempt = (...commands: Command[]): Steps =>
  one(...commands.flatMap((command) => [command, { ...command, insists: true }]));
const withAndWithoutRefresh = (run: Command["run"]): Command[] => [{ run }, { run, refresh: true }];

const up = attempt(...withAndWithoutRefresh("orrery up"), ...withAndWithoutRefresh("pulumi up"));
const destroy = attempt({ run: "orrery destroy" }, ...withAndWithoutRefresh("pulumi destroy"));
const refresh = one({ run: "pulumi refresh" }, { run: "pulumi refresh --run-program" });
const fill = around(/each free ID/);
const upgrade = all(one({ set: "release", to: "candidate" }), fc.oneof(up, attempt({ run: "orrery upgrade" })));

function vmIdentity(target: string): Steps {
  return weighted(
    [4, all(on(target, /^deletes/), maybe(refresh), maybe(fill, 5))],
    [4, all(on(target, /^restores/), maybe(fill))],
    [2, on(target, /^(renames|clones)/)],
    [1, all(on(target, /^clones/), on(target, /^deletes/), maybe(fill))],
  );
}

const dataDisks = "nodes.dataDisksGiB";

/** Hosts of the nodes that the bystanders work on. One control plane node is enough to keep the quorum. */
const hosts = { lunacp02: "pve02", lunawk01: "pve01", lunawk02: "pve02" };

/** One thing that the bystanders do, and a command that can harm it. */
function episode(node: keyof typeof hosts, network: Steps): Steps {
  const host = hosts[node];
  const removal = all(one({ remove: node }), up);
  const replacement = attempt({ run: "orrery replace", node });
  const newNode = one({ set: "workers.db", to: { count: 1, firstSuffix: 41 } });
  const ofVm = weighted(
    [2, up],
    [2, all(one({ set: "nodes.memoryMiB", to: 6144 }, { set: "nodes.tags", to: ["edited"] }), up)],
    [3, removal],
    [2, replacement],
    [1, upgrade],
    [2, destroy],
    [2, attempt({ run: "orrery reboot", node }, { run: "orrery update-hosts", host }, { run: "orrery shutdown" })],
    [1, attempt({ run: "orrery maintain", host }, { run: "orrery maintain", host, migrates: true })],
  );
  const diskEdit = fc.oneof(
    one({ set: dataDisks, to: [20] }, { set: dataDisks, to: [10, 10] }, { set: "nodes.diskGiB", to: 64 }),
    all(one({ set: `overrides.${node}.dataDisksGiB`, to: [] }), one({ set: "allowDataLoss", to: [`${node}/scsi1`] })),
  );
  const ofDisks = weighted([3, all(diskEdit, up)], [1, removal], [1, replacement], [1, destroy]);
  const newRange = all(
    one({ file: "shared", set: "firewall.managementRanges", to: ["fd00:0:0:10::/64", "10.0.10.0/24", "10.0.20.0/24"] }),
    attempt(...withAndWithoutRefresh("orrery up")),
  );
  const ofLists = fc.oneof(up, newRange, all(newNode, up), removal, replacement, destroy);
  const pauses: [Command, Command][] = [
    [{ run: "orrery shutdown" }, { run: "orrery power-on" }],
    [
      { run: "orrery maintain", host },
      { run: "orrery resume", host },
    ],
  ];
  return weighted(
    [8, all(vmIdentity(node), maybe(refresh), ofVm)],
    [4, all(on(node, /disk/), maybe(refresh), ofDisks)],
    [2, all(fc.oneof(on(node, /firewall/), around(/security group/)), maybe(refresh), ofLists)],
    [2, all(network, maybe(refresh), ofLists)],
    [1, all(newNode, fill, up)],
    [1, all(removal, fill, maybe(refresh), up)],
    [2, fc.oneof(...pauses.map(([pause, end]) => all(one(pause), vmIdentity(node), one(end))))],
  );
}

function ofNodes(network: Steps): Steps {
  const any = fc.oneof(...(Object.keys(hosts) as (keyof typeof hosts)[]).map((node) => episode(node, network)));
  // A second edit could shrink a disk, or replace one in a single step.
  const editsDisks = (step: BystanderStep) => "set" in step && step.set.endsWith("dataDisksGiB");
  return all(any, maybe(any), maybe(destroy)).filter((steps) => steps.filter(editsDisks).length < 2);
}

const days: Record<SiteName, Steps> = {
  "a VLAN with a router": ofNodes(around(/VLAN|DHCP/)),
  "a VNet with high availability": ofNodes(around(/VNet/)),
  "a downstream cluster": all(
    weighted([3, all(on(template, /^deletes/), maybe(refresh), fill)], [2, vmIdentity(template)]),
    maybe(refresh),
    weighted([1, up], [2, upgrade], [1, destroy]),
    maybe(destroy),
  ),
};

/** Returns the day of a run. The same seed and number always give the same day. */
export async function bystanderDayOf(seed: number, run: number): Promise<BystanderDay> {
  const nodeSite = run % 2 === 1 ? "a VLAN with a router" : "a VNet with high availability";
  const site = run % 5 === 0 ? "a downstream cluster" : nodeSite;
  const [steps = []] = await fc.sample(days[site], {
    seed: seed * 100_003 + run,
    numRuns: 1,
    plugins: [fc.unbiased()],
  });
  return { site, steps };
}

export function textOfStep(step: BystanderStep): string {
  if ("bystander" in step) return `someone ${step.bystander}${"target" in step ? ` ${step.target}` : ""}`;
  if ("remove" in step) return `remove ${step.remove}`;
  return `${textOf(step)}${"insists" in step ? " until it succeeds" : ""}`;
}
