/** Runs the test: finishes earlier cleanups, asks, runs the steps, cleans up and reports. */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { secretsInEnvironment } from "../../../src/cli/cluster-state/known-secrets.ts";
import { UsageError } from "../../../src/cli/command-line/arguments.ts";
import { exitCodes } from "../../../src/cli/command-line/command.ts";
import { agrees, type Dialog } from "../../../src/cli/command-line/dialog.ts";
import type { Session } from "../../../src/cli/init/connect.ts";
import { type IsAnswering, isAnswering } from "../../../src/cli/init/free-addresses.ts";
import { VersionSources } from "../../../src/cli/outdated/sources.ts";
import { messageOf } from "../../../src/model/message.ts";
import { shellWord } from "../../../src/model/shell-word.ts";
import { projectFolder } from "../../../src/setup/places.js";
import { isolatedEnvironment, type RunOrrery } from "./commands.ts";
import { HostObjects } from "./host-objects.ts";
import { chooseEndpoint, freshApi, logIn } from "./login.ts";
import { command, type Options } from "./options.ts";
import { describePlan, planTest, type TestPlan } from "./plan.ts";
import { backendsOf, folderOf, leftRecords, removeFiles, type TestRecord, writeRecord } from "./record.ts";
import { Report, type StepResult } from "./report.ts";
import { Steps, stepsOf } from "./steps.ts";
import type { PublishedVersions } from "./versions.ts";

export interface Surroundings {
  env: NodeJS.ProcessEnv;
  withDialog<T>(work: (dialog: Dialog) => Promise<T>): Promise<T>;
  print(text: string): void;
  signals: NodeJS.EventEmitter;
  runOrrery: RunOrrery;
  /** @default opens a connection to the address */
  probe?: IsAnswering;
  /** @default asks the Image Factory and the registry */
  published?: PublishedVersions;
}

/** @returns the exit code */
export async function testHost(options: Options, around: Surroundings): Promise<number> {
  const { env, print, probe = isAnswering } = around;
  const confirmed = await around.withDialog(async (dialog) => {
    const sessions: Record<string, Session> = {};
    const sessionAt = async (url: string) => (sessions[url] ??= await logIn(url, options, env, dialog));
    const isCleanup = options["clean-up"];
    if (!isCleanup && !dialog.ask && !options.yes) {
      throw new UsageError("cannot ask for confirmation without a terminal; add --yes");
    }
    const records = leftRecords(env);
    const endpoint = isCleanup && options.address === undefined ? undefined : await chooseEndpoint(options, dialog);
    // The login and --insecure are meant for the named host, so another one must not get them.
    const others = records.filter((record) => endpoint && record.endpoint !== endpoint);
    for (const record of records) {
      if (!others.includes(record)) await finishCleanup(record, sessionAt, around);
      else print(`${unfinished(record)} To finish it, run: ${command} -- ${shellWord(record.endpoint)} --clean-up\n`);
    }
    if (isCleanup || !endpoint) {
      print(`No test has anything left to remove${endpoint ? ` at ${endpoint}` : ""}.\n`);
      return undefined;
    }
    const session = await sessionAt(endpoint);
    const plan = await planTest(session, options, dialog, probe);
    print(`${describePlan(plan, env).join("\n")}\n`);
    if (options.yes || (await agrees(dialog, "Start the test?", "no"))) return { session, plan };
    print("Nothing was created.\n");
    return undefined;
  });
  if (!confirmed) return options["clean-up"] ? exitCodes.ok : exitCodes.failed;

  const stopped = new AbortController();
  const stop = () => {
    print("\nStopping; please wait until the test has removed what it has created.\n");
    stopped.abort(new Error("interrupted"));
  };
  const signals = ["SIGINT", "SIGTERM", "SIGHUP"];
  for (const signal of signals) around.signals.on(signal, stop);
  try {
    const { session, plan } = confirmed;
    const file = options.report ?? join(projectFolder, ".orrery", `host-test-${plan.record.id}.txt`);
    const report = new Report(file, [...stepsOf(plan), "cleanup"]);
    await runSteps(plan, session, report, stopped.signal, around);
    const { isPassed } = report;
    print(`\n${report.table()}\n\nThe test has ${isPassed ? "passed" : "not passed"}. Its report is ${file}\n`);
    print("The report has no secrets, but it has names and addresses, so read it before you attach it to an issue.\n");
    if (isPassed) return exitCodes.ok;
    return stopped.signal.aborted ? 130 : exitCodes.failed;
  } finally {
    for (const signal of signals) around.signals.off(signal, stop);
  }
}

async function runSteps(plan: TestPlan, session: Session, report: Report, signal: AbortSignal, around: Surroundings) {
  const { record } = plan;
  const { env, print, runOrrery, published = new VersionSources() } = around;
  report.secrets.push(...secretsInEnvironment(env), ...secretsOf(session));
  report.facts["Proxmox VE"] = (await session.get<{ version: string }>("/version")).version;
  // Fails before anything is created if the report cannot be written.
  report.save();

  let current: StepResult;
  const log = (text: string) => {
    current.output += text;
    print(text);
  };
  const perform = async (name: string, work: () => Promise<void>): Promise<boolean> => {
    const step = report.begin(name);
    current = step;
    const started = Date.now();
    print(`\n==> ${name} <==\n`);
    try {
      await work();
      step.result = "passed";
    } catch (error) {
      step.result = signal.aborted && name !== "cleanup" ? "interrupted" : "failed";
      log(`error: ${messageOf(error)}\n`);
    }
    step.minutes = (Date.now() - started) / 60_000;
    report.secrets.push(...passphrasesOf(record, env));
    return step.result === "passed";
  };

  const objects = new HostObjects(record, () => freshApi(session));
  try {
    writeRecord(record, env);
    const folder = folderOf(record.id, env);
    const site = { site: join(folder, "site"), env: isolatedEnvironment(folder, env) };
    const steps = new Steps({ ...plan, ...site, session, objects, report, signal, runOrrery, published, log });
    for (const name of stepsOf(plan)) {
      if (signal.aborted) break;
      const isPassed = await perform(name, () => {
        report.save();
        return steps[name]();
      });
      if (isPassed) continue;
      // The bundle and the cleanup can take so long that the user kills the test.
      report.save();
      if (!signal.aborted) await steps.collectBundle().catch((error) => log(`error: ${messageOf(error)}\n`));
      report.save();
      break;
    }
  } finally {
    await perform("cleanup", () => cleanUp(record, objects, env, log));
    report.save();
  }
}

async function finishCleanup(record: TestRecord, sessionAt: (url: string) => Promise<Session>, around: Surroundings) {
  const { env, print } = around;
  print(`${unfinished(record)}\n`);
  // The token and the state go first, because the host can be gone.
  removeFiles(record.id, env, true);
  try {
    const session = await sessionAt(record.endpoint);
    await cleanUp(record, new HostObjects(record, () => freshApi(session)), env, print);
  } catch (error) {
    const folder = folderOf(record.id, env);
    if (existsSync(folder)) print(`If that host or its storage no longer exists, delete ${folder}.\n`);
    throw error;
  }
}

function unfinished({ id, endpoint }: TestRecord): string {
  return `The test ${id} has not finished its cleanup at ${endpoint}.`;
}

/** @throws Error if something can be left */
async function cleanUp(record: TestRecord, objects: HostObjects, env: NodeJS.ProcessEnv, log: (text: string) => void) {
  const { removed, problems, kept } = await objects.removeAll();
  for (const name of removed) log(`removed ${name}\n`);
  removeFiles(record.id, env, problems.length > 0);
  const lines = [
    ...kept.map((name) => `cannot prove that the test has created ${name}; delete it if you do not need it`),
    ...problems,
    ...(problems.length > 0 ? [`fix the cause, then run: ${command} -- --clean-up`] : []),
  ];
  if (lines.length > 0) throw new Error(lines.join("\n"));
  log("Nothing of the test is left.\n");
}

function secretsOf({ credentials, token }: Session): string[] {
  return [credentials.PROXMOX_VE_PASSWORD, token?.replace(/^.*?=/, "")].flatMap((secret) => secret || []);
}

function passphrasesOf({ id }: TestRecord, env: NodeJS.ProcessEnv): string[] {
  const files = backendsOf(id, env).map((folder) => join(folder, "passphrase"));
  return files.filter((file) => existsSync(file)).map((file) => readFileSync(file, "utf8"));
}
