/** Judges a run with Pulumi's flags. It must do exactly what Pulumi's table shows, or be refused before its first change. */
import type { DeploymentResource } from "../../../src/cli/state/format.ts";
import type { WorldRecord } from "../../../src/lab/world/state.ts";
import { isOfFamily, types } from "../../../src/model/resource-types.ts";
import { matchesAny } from "../../../src/model/selection.ts";
import { chainOf, fullTypeOf, isRepairStep, isUpgradeStep, nameOf, resourceOf } from "../../../src/model/urn.ts";

export interface Change {
  op: "create" | "update" | "replace" | "delete";
  urn: string;
  /** Whether the preview does not know all inputs, so that an update can turn out to be none. @default false */
  isUncertain?: boolean;
}

export interface FlaggedRun {
  /** Patterns of URNs. @default none */
  target?: string | undefined;
  exclude?: string | undefined;
  /** @default false */
  skipPreview?: boolean | undefined;
  /** Steps of the preview. */
  table: Change[];
  /** Errors of the preview and of the run; empty after a success. */
  failedPreview: string;
  failure: string;
  /** Resources in the state. */
  before: DeploymentResource[];
  after: DeploymentResource[];
  /** Events of the lab during the run. */
  records: WorldRecord[];
}

/**
 * The program learns of the user's resources one by one, and can't hold them back, because later ones can wait for their
 * outputs. Without a preview, such a refusal only comes at its step, and other steps of the table can precede it.
 */
const ofOwnResource = /^before hook "own-(object|namespace)-\w+" failed/;

export function flagErrors(run: FlaggedRun): string[] {
  const { failure, failedPreview, records } = run;
  const done = stepsBetween(run.before, run.after);
  const shown = run.table.filter(({ urn }) => isChange(urn));
  if (run.skipPreview && failedPreview && ofOwnResource.test(failure))
    return [...hiddenSteps(shown, done), ...nodeErrors(run, shown)];
  if (failure) {
    // The guards read the next machine configurations, so the Image Factory gets a new schematic before they decide.
    const ofCluster = done.filter(({ op, urn }) => op !== "create" || fullTypeOf(urn) !== types.schematic);
    const events = records.filter(({ kind }) => kind !== "schematic.create");
    const made = [...ofCluster.map(textOf), ...events.map(({ kind, subject }) => `${kind} ${subject}`)];
    return [
      ...(made.length > 0 ? [`a refused run has made changes: ${made.join(", ")}`] : []),
      ...(failedPreview ? [] : [`the run fails, but its preview passes: ${failure}`]),
      ...outputErrors(run),
    ];
  }
  if (failedPreview) return [`the run succeeds, but its preview fails: ${failedPreview}`];
  const isPartial = run.before.some(({ urn }) => isChange(urn) && isOfOrrery(urn) && !isSelected(run, urn));
  return [...tableErrors(shown, done), ...nodeErrors(run, shown), ...(isPartial ? outputErrors(run) : [])];
}

export const textOf = ({ op, urn }: Change): string => `${op} ${resourceOf(urn)}`;

/** Orrery's components and Pulumi's own resources change nothing that runs. */
const isChange = (urn: string): boolean => !isOfFamily(fullTypeOf(urn), "orrery", "pulumi");

const isOfOrrery = (urn: string): boolean => chainOf(urn).some((type) => isOfFamily(type, "orrery"));

function isSelected({ target, exclude }: FlaggedRun, urn: string): boolean {
  return (!target || matchesAny([target], urn)) && !(exclude && matchesAny([exclude], urn));
}

/** An alias changes the URN of a resource, but not the time of its creation. */
export function stepsBetween(before: DeploymentResource[], after: DeploymentResource[]): Change[] {
  const isSame = (a: DeploymentResource, b: DeploymentResource): boolean =>
    a.type === b.type && a.id === b.id && a.created === b.created;
  const kept = after.flatMap((each): Change | [] => {
    const { urn } = each;
    const old = before.find((other) => other.urn === urn) ?? before.find((other) => isSame(other, each));
    if (!old) return { op: "create", urn };
    if (!isSame(old, each)) return { op: "replace", urn };
    return old.modified === each.modified ? [] : { op: "update", urn };
  });
  const gone = before.filter((old) => !after.some((each) => each.urn === old.urn || isSame(each, old)));
  return [...kept, ...gone.map(({ urn }): Change => ({ op: "delete", urn }))].filter(({ urn }) => isChange(urn));
}

const missingIn = (list: Change[]) => (change: Change) => !list.some((each) => textOf(each) === textOf(change));

function hiddenSteps(shown: Change[], done: Change[]): string[] {
  return done.filter(missingIn(shown)).map((change) => `the table does not show a step: ${textOf(change)}`);
}

function tableErrors(shown: Change[], done: Change[]): string[] {
  return [
    ...hiddenSteps(shown, done),
    ...shown
      .filter((change) => !(change.op === "update" && change.isUncertain) && missingIn(done)(change))
      .map((change) => `a step of the table was left out: ${textOf(change)}`),
  ];
}

/**
 * Hooks change nodes without a trace in the state. Each needs its own step. The step of the upgrade or of the
 * repairs only covers the nodes that the run selects.
 */
function nodeErrors(run: FlaggedRun, shown: Change[]): string[] {
  const changing = /^node\.(install|configure|cordon|uncordon|drain|reboot|reset|upgrade|delete)$/;
  const nodes = new Set(run.records.filter(({ kind }) => changing.test(kind)).map(({ subject }) => subject));
  const isIncluded = (node: string): boolean =>
    run.before.some(
      ({ urn, type }) => type === types.configurationApply && nameOf(urn) === node && isSelected(run, urn),
    );
  const hasStep = (node: string): boolean =>
    shown.some(({ urn }) => nameOf(urn) === node || ((isUpgradeStep(urn) || isRepairStep(urn)) && isIncluded(node)));
  return [...nodes].filter((node) => !hasStep(node)).map((node) => `a node without a step has changed: ${node}`);
}

/** Outputs that other stacks and the next run read as deployed. */
const planOutputs = ["nodes", "release", "endpoint", "addons"];

function outputErrors({ before, after }: FlaggedRun): string[] {
  const outputIn = (resources: DeploymentResource[], name: string): string =>
    JSON.stringify(resources.find(({ type }) => type === types.stack)?.outputs?.[name]);
  return planOutputs
    .filter((name) => outputIn(before, name) !== outputIn(after, name))
    .map((name) => `a run that leaves out resources has changed an output: ${name}`);
}
