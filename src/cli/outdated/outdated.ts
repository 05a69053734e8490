import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { neededDefaults } from "../../addons/versions/limits.ts";
import { entryOf } from "../../addons/versions/upgrade-rules.ts";
import { compareVersions, minorOf } from "../../config/compatibility.ts";
import { clusterKey, sharedKey, stackFileName } from "../../config/load.ts";
import { pathOf } from "../../config/problems.ts";
import { readText } from "../../config/text-file.ts";
import { defaultsOf } from "../../model/defaults/defaults.ts";
import type { Deployed } from "../../model/facts.ts";
import { messageOf } from "../../model/message.ts";
import { observe } from "../../model/observation.ts";
import { sharedStack } from "../../program/names.ts";
import { select } from "../cluster-state/stack-selection.ts";
import { readSiteDefaults } from "../cluster-state/stored-defaults.ts";
import type { ProjectRequest } from "../command-line/arguments.ts";
import { withEngine } from "../context/with-engine.ts";
import { projectFolder } from "../project/folders.ts";
import { addStoredClusters } from "../run/stored-selection.ts";
import { deployedUpdates } from "./deployed-defaults.ts";
import { editedYaml } from "./edit-yaml.ts";
import { caveatOf } from "./known-compatible.ts";
import { type DefaultsRow, defaultsRows } from "./newer-defaults.ts";
import { preparations } from "./preparations.ts";
import { type Choice, newerOf, Proposal, type Reach } from "./proposal.ts";
import { runningVersion } from "./running.ts";
import { VersionSources } from "./sources.ts";
import { clusterOf, clustersOf, planIn, type Survey, type Update, withUpdate } from "./survey.ts";
import { defaultsUpdates } from "./upgrade-defaults.ts";
import type { Part } from "./versioned-parts.ts";

export interface VersionRow {
  /** The stack, or `<stack>/<downstream cluster>`. */
  cluster: string;
  release: string;
  name: string;
  /** `held` means that newer versions exist, and none of them fits. */
  status: "current" | "outdated" | "held" | "unknown";
  /** Null if the state has no version, and `unknown` if it cannot be read. */
  running: string | null;
  /** Version that the stack files select. */
  wanted: string;
  /** The place that decides `wanted`. */
  origin: Part["origin"];
  /** This and the next two are `unknown` without an answer. */
  patch: string;
  fits: string;
  latest: string;
  /** Whether Orrery knows that `fits` fits. False if it only finds no reason against it. */
  known: boolean;
  /** Doubt about `fits`. */
  caveat?: string;
  /** Why something is unknown, or why a newer version does not fit. */
  reason?: string;
}

interface Change extends Omit<Update, "place"> {
  file: string;
  path: string;
}

/** `defaults` and `deployed` do not look for the newest versions. */
export type UpdateKind = Reach | "defaults" | "deployed";

/** Result of `outdated`; `--json` prints it. */
export interface Outdated {
  /** False if anything is unknown. */
  ok: boolean;
  versions: VersionRow[];
  /** Only without `--update`. */
  defaults?: DefaultsRow[];
  /** Only with `--update`. */
  changes?: Change[];
  /** Notes to read before `up`, by stack: for the column `fits`, or for the written changes. Absent if there are none. */
  preparations?: Record<string, string[]>;
  /** Stacks that have no rows, and versions that were not written, with the reason. */
  skipped: string[];
}

const unknown = "unknown";

/** @throws UsageError or ConfigError before any request */
export async function findOutdated(
  request: ProjectRequest & { stacks: string[]; update?: UpdateKind },
): Promise<Outdated> {
  const project = projectFolder(request);
  const reading = { verb: "status", lab: request.lab, readsStates: true } as const;
  // Every cluster limits the release that it uses.
  const selection = select(project, { ...reading, stacks: [] });
  const named =
    request.stacks.length > 0 ? select(project, { ...reading, stacks: request.stacks }).stacks : [sharedStack];
  const { files, texts } = selection;
  return withEngine(request, { files }, async (engine) => {
    await addStoredClusters(engine, selection, request.stacks);
    const clusters = selection.stacks.filter((stack) => stack !== sharedStack);
    const [deployed, unreadable] = [new Map<string, Deployed>(), new Map<string, string>()];
    for (const stack of clusters) {
      try {
        const opened = await engine.open(stack);
        if (!(stack in files.clusters)) throw new Error("it has no readable settings");
        if (opened) deployed.set(stack, opened.deployed);
      } catch (error) {
        unreadable.set(stack, `cannot read the state of ${stack}: ${messageOf(error)}`);
      }
    }
    const stacks = named.includes(sharedStack) ? clusters : named;
    const programs = [...selection.withoutCluster.keys()];
    // Only clusters that are not deployed yet use the site's defaults, so a failure only affects them.
    const defaults = await readSiteDefaults(engine).catch((error: unknown): undefined => {
      for (const stack of clusters.filter((each) => !deployed.get(each)?.outputs && !unreadable.has(each)))
        unreadable.set(stack, `cannot read the state of ${sharedStack}: ${messageOf(error)}`);
    });
    const survey = { project, files, stacks, deployed, unreadable, programs, defaults, sources: new VersionSources() };
    const result = await compare(survey, texts, request.update);
    return { ...result, skipped: [...selection.skipped, ...result.skipped] };
  });
}

/** @param texts of the stack files from which the survey was read, by stack */
export async function compare(survey: Survey, texts: Record<string, string>, update?: UpdateKind): Promise<Outdated> {
  if (update === "defaults" || update === "deployed") {
    const { updates, skipped } =
      update === "deployed" ? deployedUpdates(survey) : await defaultsUpdates(survey, survey.files, true);
    const notes = preparationsFor(survey, updates);
    return {
      ok: skipped.length === 0,
      versions: [],
      skipped,
      changes: write(survey.project, texts, updates),
      ...notes,
    };
  }
  const proposal = await Proposal.find(survey, update ?? "newest");
  const rows = survey.stacks.flatMap((stack) =>
    proposal.choices.flatMap((choice) =>
      choice.parts.filter((part) => part.stack === stack).map((part) => rowOf(part, proposal, choice, survey)),
    ),
  );
  const versions = await Promise.all(rows);
  const skipped = survey.stacks.flatMap((stack) =>
    stack in survey.files.clusters ? [] : (survey.unreadable.get(stack) ?? []),
  );
  const ok = skipped.length === 0 && versions.every(({ status }) => status !== unknown);
  const last = update === "newest" ? await defaultsUpdates(survey, proposal.files, false) : undefined;
  const updates = [...updatesOf(proposal), ...(last?.updates ?? [])];
  const notes = preparationsFor(survey, updates);
  if (!update) return { ok, versions, defaults: defaultsRows(survey), skipped, ...notes };
  const changes = write(survey.project, texts, updates);
  return { ok, versions, skipped: [...skipped, ...(last?.skipped ?? [])], changes, ...notes };
}

/** Includes the clusters that the command does not name, because they can share the release. */
function preparationsFor(survey: Survey, updates: readonly Update[]): Pick<Outdated, "preparations"> {
  const files = updates.reduce(withUpdate, survey.files);
  const changed = updates.flatMap(({ clusters }) => clusters.map((name) => name.replace(/\/.*/, "")));
  const entries = [...new Set([...survey.stacks, ...changed])].flatMap((stack) => {
    if (survey.unreadable.has(stack)) return [];
    const [now, then] = [planIn(survey, stack).plan, planIn(survey, stack, files).plan];
    const texts = now && then ? preparations(now, then, survey.deployed.get(stack)) : [];
    return texts.length > 0 ? [[stack, texts]] : [];
  });
  return entries.length > 0 ? { preparations: Object.fromEntries(entries) } : {};
}

async function rowOf(part: Part, proposal: Proposal, { error, refused }: Choice, survey: Survey): Promise<VersionRow> {
  const { name, stack, version: wanted } = part;
  const fits = proposal.now(part).version;
  const caveat = error ? undefined : caveatIn(proposal, part);
  const published = await observe(() => newerOf(part, survey.sources));
  // If the source has failed, `error` has the reason.
  const newer = published.isKnown ? published.value : undefined;
  const unreadable = survey.unreadable.get(stack);
  const isHeld = refused !== undefined && compareVersions(fits, wanted) <= 0;
  return {
    cluster: clusterOf(part),
    release: part.facts.releaseName,
    name,
    status: (error ?? unreadable) ? unknown : isHeld ? "held" : newer?.length ? "outdated" : "current",
    running: unreadable ? unknown : (runningVersion(part, survey.deployed.get(stack)) ?? null),
    wanted,
    origin: part.origin,
    patch: newer ? (newer.find((version) => minorOf(version) === minorOf(wanted)) ?? wanted) : unknown,
    fits: error ? unknown : fits,
    latest: newer ? (newer[0] ?? wanted) : unknown,
    known: !error && caveat === undefined,
    ...(caveat ? { caveat } : {}),
    reason: error ?? unreadable ?? (refused && refusalText(part, refused)),
  };
}

function refusalText({ name, chart, facts }: Part, { version, reason }: NonNullable<Choice["refused"]>): string {
  const defaults = chart && neededDefaults(entryOf(name) ?? {}, version, defaultsOf(facts));
  return defaults ? `${version} needs the defaults ${defaults}` : `${version} does not fit: ${reason}`;
}

function caveatIn(proposal: Proposal, part: Part): string | undefined {
  return caveatOf(proposal.now(part), proposal.partsNow(part.stack));
}

function updatesOf(proposal: Proposal): Update[] {
  return proposal.choices.flatMap(({ place, parts, version }) => {
    if (!version) return [];
    const caveat = parts.map((part) => caveatIn(proposal, part)).find(Boolean);
    const from = parts[0]?.version ?? "";
    return { place, from, to: version, clusters: clustersOf(parts), ...(caveat ? { caveat } : {}) };
  });
}

/** Writes the updates to the stack files. If any file cannot be edited, none is written. */
function write(project: string, texts: Record<string, string>, updates: readonly Update[]): Change[] {
  const edits = updates.flatMap(({ place: { stack, paths }, ...update }) =>
    paths.map((path) => ({
      stack,
      path: ["config", stack === sharedStack ? sharedKey : clusterKey, ...path],
      value: update.to,
      change: { file: stackFileName(stack), path: pathOf(path), ...update },
    })),
  );
  const edited = [...Map.groupBy(edits, ({ stack }) => stack)].map(([stack, own]) => {
    const file = stackFileName(stack);
    if (readText(join(project, file)) !== texts[stack])
      throw new Error(`${file} has changed meanwhile; nothing was written, so run the command again`);
    const text = editedYaml(readText(join(project, file), { keepMark: true }), own);
    if (text !== undefined) return { file, text };
    const values = own.map(({ change }) => `${change.path}: ${change.to}`).join(", ");
    throw new Error(
      `cannot edit ${file}, because a merge key (<<) would also change other values; nothing was written; replace the merge key with its values, or set these by hand: ${values}`,
    );
  });
  // Writing into a file keeps its mode and its links.
  for (const { file, text } of edited) writeFileSync(join(project, file), text);
  return edits.map(({ change }) => change);
}
