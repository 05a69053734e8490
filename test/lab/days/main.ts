/**
 * Plays random days on a running cluster in the lab: `npm run days -- --runs 1000 --seed 1`.
 * A day is a random sequence of edits, commands, killed engines, failing providers, lost VMs, backups and a lost state
 * (steps.ts). On some days, a node, its host or its network fails during a drain, a reboot or a rotation, or
 * another user reboots a node (meanwhile.ts). The invariants must hold after each command (invariants.ts).
 * On others, the cluster has replicated volumes, foreign Helm releases, manual changes or failing Talos APIs (others.ts).
 * On every fifth day, commands meet conditions such as a maintenance, and the advice of each refusal must lead out.
 * At the end of a day, a lost etcd is restored as in docs/recovery.md. Then another `up` must succeed, and a second one
 * must report no changes. Each node must then equal a new one, unless `status` names the difference.
 * `drift` must be silent after each successful command until the first mishap, and at the end of the day (drift.ts).
 * Finally, each snapshot that Orrery has written must restore after all control planes are
 * lost.
 * Every tenth day belongs to a downstream cluster with data (downstream.ts), and as many end in a loss and `recover` (recovery.ts).
 * After every third day comes an additional one, on which an administrator works in Proxmox VE and on the router (bystanders).
 * After the next one comes a day with an administrator's housekeeping on the VMs of the nodes (housekeeping).
 * After the third comes one with Pulumi's flags (flags.ts), renames in the user's own program (renames.ts), or an older copy of the state (copies.ts).
 */
import "../../support/engine.ts";
import { fork } from "node:child_process";
import { once } from "node:events";
import { availableParallelism } from "node:os";
import { parseArgs } from "node:util";
import { mochaGlobalSetup, mochaGlobalTeardown } from "../../support/run-folder.ts";
import { expecting } from "../support/unexpected-output.ts";
import { BystanderDays } from "./bystanders/day.ts";
import { type BystanderDay, bystanderDayOf } from "./bystanders/steps.ts";
import { DaysCluster } from "./cluster.ts";
import { type Day, playDay } from "./day.ts";
import { DownstreamDays, type DownstreamStep, downstreamDayOf } from "./downstream.ts";
import { found } from "./found.ts";
import { HousekeepingDays } from "./housekeeping/day.ts";
import { type HousekeepingDay, housekeepingDayOf } from "./housekeeping/steps.ts";
import { RecoveryDays, type RecoveryStep, recoveryDayOf } from "./recovery.ts";
import { RenameDays, type RenameStep, renameDayOf } from "./renames.ts";
import { dayOf, isRepetition, pulumiDayOf, shorten } from "./search.ts";
import type { Step } from "./steps.ts";

const help = `Plays random days on a running cluster in the lab and prints the shortest day for each problem.

Usage
  npm run days [-- options]

Options
  --runs <n>      number of random days (default 100); those that once failed come first
  --minutes <n>   starts no day after this time (default: no limit)
  --seed <n>      decides which days (default: the date)
  --first <n>     number of the first day; with --runs 1 it repeats a day (default 1)
  --jobs <n>      days to run in parallel (default: one per processor)
  --bystanders    only days on which an administrator changes guests, disks, rules and the router
  --housekeeping  only days on which an administrator migrates, moves, resizes and restores nodes
  --pulumi        only days with Pulumi's flags, renamed resources and older copies of the state
  --verbose       prints every day
  --help          show this text`;

const { values } = parseArgs({
  options: {
    runs: { type: "string", default: "100" },
    seed: { type: "string", default: new Date().toISOString().slice(0, 10).replaceAll("-", "") },
    minutes: { type: "string" },
    first: { type: "string", default: "1" },
    jobs: { type: "string", default: String(availableParallelism()) },
    bystanders: { type: "boolean", default: false },
    housekeeping: { type: "boolean", default: false },
    pulumi: { type: "boolean", default: false },
    verbose: { type: "boolean", default: false },
    help: { type: "boolean", short: "h" },
  },
});

/** A large young generation saves workers a fifth of their time. */
const workerFlags = ["--max-semi-space-size=128", "--single-threaded-gc"];

/** A day to run. */
interface Task {
  /** Options that repeat the day. */
  options: string;
  steps: Step[];
  /** Replaces `steps`. @default none */
  downstream?: DownstreamStep[];
  /** Replaces `steps`. @default none */
  recovery?: RecoveryStep[];
  /** Replaces `steps`. @default none */
  bystanders?: BystanderDay;
  /** Replaces `steps`. @default none */
  housekeeping?: HousekeepingDay;
  /** Replaces `steps`. @default none */
  renames?: RenameStep[];
}

/** A known problem. */
interface Problem {
  day: Day<unknown>;
  count: number;
}

if (values.help) console.log(help);
else if (process.send) await work();
else await lead();

/** Distributes days to workers and collects the results. */
async function lead(): Promise<void> {
  const startedMs = performance.now();
  const tasks = await tasksOf(number(values.first), number(values.runs, 0), number(values.seed));
  const count = tasks.length;
  const limitMs = values.minutes === undefined ? Number.POSITIVE_INFINITY : number(values.minutes) * 60_000;
  const problems: Problem[] = [];
  const played: string[] = [];
  let done = 0;
  const take = ({ options }: Task, day: Day<unknown>) => {
    done += 1;
    played.push(...(day.played ?? []));
    if (values.verbose) console.log(`${options}: ${day.broken.join("; ") || "good"}\n${indent(day.log)}`);
    if (done % 50 === 0) tell(`${done} of ${count} days, ${problems.length} problems`);
    if (day.broken.length === 0) return;
    const known = problems.find((problem) => isRepetition(day, problem.day));
    if (known) known.count += 1;
    else {
      problems.push({ day, count: 1 });
      console.log(`\n${day.broken.join("\n")}\n${indent(day.log)}\n  again: npm run days -- ${options}`);
    }
  };
  /** Plays days in a separate process, and in a new one after a crash. */
  const play = async (): Promise<void> => {
    const worker = fork(import.meta.filename, process.argv.slice(2), { execArgv: workerFlags });
    let task: Task | undefined;
    worker.on("message", (day: Day<unknown> | "ready") => {
      if (task && day !== "ready") take(task, day);
      task = performance.now() - startedMs < limitMs ? tasks.shift() : undefined;
      worker.send({ ...task, known: problems.map((problem) => problem.day) });
    });
    const [code] = await once(worker, "close");
    if (!task && code !== 0) throw new Error("the cluster of the days cannot be deployed");
    if (!task) return;
    take(task, { steps: task.steps, broken: [`the process crashed with exit code ${code}`], log: [task.options] });
    await play();
  };
  await Promise.all(Array.from({ length: Math.min(number(values.jobs), count) }, play));
  const seconds = Math.round((performance.now() - startedMs) / 1000);
  const counts = [...Map.groupBy(played.sort(), (each) => each)].map(([each, { length }]) => `${length} x ${each}`);
  if (counts.length > 0) console.log(`\nPlayed:\n${indent(counts)}`);
  console.log(`\n${done} days with seed ${values.seed} in ${seconds} s: ${problems.length} problems`);
  for (const { day, count } of problems) console.log(`${count} x ${day.broken[0]?.split("\n")[0]}`);
  process.exitCode = problems.length > 0 ? 1 : 0;
}

/** Runs days that have broken an invariant in the past first, unless a day is repeated. */
async function tasksOf(first: number, runs: number, seed: number): Promise<Task[]> {
  const numbers = Array.from({ length: runs }, (_, index) => first + index);
  const optionsOf = (run: number) => `--seed ${seed} --first ${run} --runs 1`;
  const usual = async (run: number): Promise<Task> => ({ options: optionsOf(run), ...(await stepsOf(seed, run)) });
  const withBystanders = async (run: number): Promise<Task> => ({
    options: `--bystanders ${optionsOf(run)}`,
    steps: [],
    bystanders: await bystanderDayOf(seed, run),
  });
  const withHousekeeping = async (run: number): Promise<Task> => ({
    options: `--housekeeping ${optionsOf(run)}`,
    steps: [],
    housekeeping: await housekeepingDayOf(seed, run),
  });
  const withPulumi = async (run: number): Promise<Task> => ({
    options: `--pulumi ${optionsOf(run)}`,
    ...(run % 4 === 2
      ? { steps: [], renames: await renameDayOf(seed, run) }
      : { steps: await pulumiDayOf(seed, run, run % 4 === 0 ? "copy" : "flags") }),
  });
  if (values.pulumi) return Promise.all(numbers.map(withPulumi));
  if (values.housekeeping) return Promise.all(numbers.map(withHousekeeping));
  if (values.bystanders) return Promise.all(numbers.map(withBystanders));
  if (runs === 1) return Promise.all(numbers.map(usual));
  const random = numbers.flatMap((run) => [
    usual(run),
    ...(run % 3 === 0 ? [withBystanders(run / 3)] : []),
    ...(run % 3 === 1 ? [withHousekeeping((run + 2) / 3)] : []),
    ...(run % 3 === 2 ? [withPulumi((run + 1) / 3)] : []),
  ]);
  return [...found.map((steps) => ({ options: "--runs 0", steps })), ...(await Promise.all(random))];
}

async function stepsOf(seed: number, run: number): Promise<Omit<Task, "options">> {
  if (run % 10 === 0) return { steps: [], downstream: await downstreamDayOf(seed, run) };
  return run % 10 === 4 ? { steps: [], recovery: await recoveryDayOf(seed, run) } : { steps: await dayOf(seed, run) };
}

/** Plays days from the main process. */
async function work(): Promise<void> {
  mochaGlobalSetup();
  const options = { checksDrift: true };
  const cluster = new DaysCluster();
  const downstreamDays = new DownstreamDays(options);
  const recoveryDays = new RecoveryDays(options);
  const bystanderDays = new BystanderDays(options);
  const housekeepingDays = new HousekeepingDays(options);
  const renameDays = new RenameDays();
  const end = () => {
    renameDays.remove();
    housekeepingDays.remove();
    bystanderDays.remove();
    recoveryDays.remove();
    cluster.remove();
    downstreamDays.remove();
    mochaGlobalTeardown();
    process.exit(0);
  };
  process.on("disconnect", end);
  if (!values.bystanders && !values.housekeeping) await cluster.prepare();
  process.on("message", async (task: Partial<Task> & { known: Day<unknown>[] }) => {
    const { steps, downstream, recovery, bystanders, housekeeping, renames, known } = task;
    if (!steps) return end();
    const search = async <S>(all: S[], play: (steps: S[]) => Promise<Day<S>>): Promise<Day<S>> => {
      const attempt = (some: S[]) =>
        play(some).catch((error: unknown) => ({ steps: some, broken: [`the day cannot be run: ${error}`], log: [] }));
      const day = await attempt(all);
      const isNew = day.broken.length > 0 && !known.some((each) => isRepetition(day, each));
      return isNew ? shorten(day, attempt) : day;
    };
    // Days have outages and failing calls, but must have no stack traces.
    await expecting(/unknown: /, async () => {
      const special = () =>
        (downstream && downstreamDays.play(downstream)) ?? (recovery && recoveryDays.play(recovery));
      const day = await (bystanders
        ? search(bystanders.steps, (some) => bystanderDays.play({ ...bystanders, steps: some }))
        : housekeeping
          ? search(housekeeping.steps, (some) => housekeepingDays.play({ ...housekeeping, steps: some }))
          : renames
            ? search(renames, (some) => renameDays.play(some))
            : search(steps, (some) => special() ?? playDay(cluster, some, options)));
      process.send?.(day);
    });
  });
  process.send?.("ready");
}

function indent(lines: string[]): string {
  return lines.map((line) => `  ${line.replaceAll("\n", "\n    ")}`).join("\n");
}

function number(text: string, least = 1): number {
  const value = Number(text);
  if (!Number.isInteger(value) || value < least) throw new Error(`"${text}" is not a whole number from ${least}`);
  return value;
}

function tell(text: string): void {
  console.error(`days: ${text}`);
}
