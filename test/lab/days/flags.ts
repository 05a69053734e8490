/** Runs with Pulumi's flags. Each must do exactly what Pulumi's table shows, or be refused before its first change. */
import type { automation } from "@pulumi/pulumi";
import * as fc from "fast-check";
import type { DeploymentResource } from "../../../cli/state/format.ts";
import type { WorldState } from "../../../lab/world/state.ts";
import { isOfFamily } from "../../../model/resource-types.ts";
import { fullTypeOf, isRepairStep, isUpgradeStep, nameOf, resourceOf } from "../../../model/urn.ts";
import { type Operation, withPulumi } from "../support/automation.ts";
import { pulumiCli } from "../support/pulumi-cli.ts";
import type { TestSite } from "../support/site.ts";

export interface Flagged {
  pulumi: "up" | "destroy";
  /** Patterns of URNs. @default none */
  target?: string;
  exclude?: string;
  replace?: string;
  /** Without it, the Pulumi CLI runs the program in its own process. @default false */
  skipPreview?: boolean;
  continueOnError?: boolean;
}

export interface FlaggedResult {
  failure?: string;
  /** `<operation> <resource>`, according to the state. */
  changes: string[];
  broken: string[];
}

/** Returns runs with at least one selection or `--continue-on-error`. A destroy has no `--replace`. */
export function flagged(patterns: string[]): fc.Arbitrary<Flagged> {
  const pattern = fc.constantFrom(...patterns);
  const withFlag = (pulumi: Flagged["pulumi"], flag: string) => pattern.map((value) => ({ pulumi, [flag]: value }));
  const selection = fc.oneof(
    ...["target", "exclude", "replace"].map((flag) => ({ weight: 4, arbitrary: withFlag("up", flag) })),
    ...["target", "exclude"].map((flag) => ({ weight: 1, arbitrary: withFlag("destroy", flag) })),
    { weight: 1, arbitrary: fc.record({ pulumi: fc.constant("up" as const), replace: pattern, exclude: pattern }) },
    { weight: 1, arbitrary: fc.constant({ pulumi: "up" as const, continueOnError: true }) },
  );
  return fc
    .tuple(selection, fc.boolean(), fc.boolean())
    .map(([each, skipPreview, continueOnError]) => ({ skipPreview, continueOnError, ...each }));
}

export function argsOf({ pulumi, skipPreview, continueOnError, ...selection }: Flagged): string[] {
  return [
    pulumi,
    ...Object.entries(selection).flatMap(([flag, pattern]) => [`--${flag}`, pattern]),
    ...(skipPreview ? ["--skip-preview"] : []),
    ...(continueOnError ? ["--continue-on-error"] : []),
  ];
}

/** Runs a command on the stack `luna`. @param program the user's own, which only runs inline */
export async function runFlagged(site: TestSite, step: Flagged, program?: () => void): Promise<FlaggedResult> {
  const { pulumi: verb, target, exclude, replace, continueOnError } = step;
  const selection = Object.entries({ target, exclude, replace }).flatMap(([key, value]) =>
    value ? [[key, [value]]] : [],
  );
  const flags = { ...Object.fromEntries(selection), ...(verb === "destroy" && { runProgram: true }) };
  const inline = async (operation: Operation): Promise<string> => {
    const withProgram: Operation = (stack, options) => {
      if (program) stack.workspace.program = async () => program();
      return operation(stack, options);
    };
    return (await withPulumi(site, "luna", withProgram)).join("\n");
  };

  const table: automation.StepEventMetadata[] = [];
  const failedPreview = await inline((stack, options) => {
    const onEvent = (event: automation.EngineEvent): void => {
      options.onEvent(event);
      if (event.resourcePreEvent) table.push(event.resourcePreEvent.metadata);
    };
    return stack[verb === "up" ? "preview" : "previewDestroy"]({ ...flags, onEvent });
  });

  const [stored, before] = [resourcesIn(site), site.world()];
  let failure = "";
  if (step.skipPreview || (program && !failedPreview)) {
    failure = await inline((stack, options) => stack[verb]({ ...options, ...flags, continueOnError }));
  } else if (program) failure = failedPreview;
  else {
    const more = [...(verb === "destroy" ? ["--run-program"] : []), "--yes", "--stack", "luna"];
    const { code, output } = await pulumiCli(site, [...argsOf(step), ...more]);
    if (code !== 0) failure = output.split("Diagnostics:").at(-1)?.trim() || `exit code ${code}`;
  }

  const done = stepsBetween(stored, resourcesIn(site));
  const changes = done.map(textOf);
  const nodes = changedNodes(before, site.world());
  if (failure) {
    const made = [...changes, ...nodes.map((node) => `a change of ${node}`)];
    return { failure, changes, broken: made.map((change) => `a refused run has made a change: ${change}`) };
  }
  if (failedPreview) return { changes, broken: [`the run succeeds, but its preview fails: ${failedPreview}`] };
  const shown = table.flatMap(({ op, urn }) => (isStep(op) && isChange(urn) ? { op, urn } : []));
  return { changes, broken: [...tableErrors(shown, done), ...nodeErrors(shown, nodes)] };
}

interface Change {
  op: "create" | "update" | "replace" | "delete";
  urn: string;
}

const isStep = (op: string): op is Change["op"] => ["create", "update", "replace", "delete"].includes(op);

/** Orrery's components and Pulumi's own resources change nothing that runs. */
const isChange = (urn: string): boolean => !isOfFamily(fullTypeOf(urn), "orrery", "pulumi");

const textOf = ({ op, urn }: Change): string => `${op} ${resourceOf(urn)}`;

function resourcesIn(site: TestSite): DeploymentResource[] {
  const { checkpoint } = JSON.parse(site.read(".orrery/lab/state/.pulumi/stacks/orrery/luna.json"));
  return (checkpoint.latest?.resources ?? []).filter(({ urn }: DeploymentResource) => isChange(urn));
}

/** An alias changes the URN of a resource, but not the time of its creation. */
function stepsBetween(before: DeploymentResource[], after: DeploymentResource[]): Change[] {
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
  return [...kept, ...gone.map(({ urn }): Change => ({ op: "delete", urn }))];
}

/** An update in the table can turn out to be none, if it has inputs that a preview does not know. */
function tableErrors(shown: Change[], done: Change[]): string[] {
  const missingIn = (list: Change[]) => (change: Change) => !list.some((each) => textOf(each) === textOf(change));
  return [
    ...done.filter(missingIn(shown)).map((change) => `the table does not show a step: ${textOf(change)}`),
    ...shown
      .filter((change) => change.op !== "update" && missingIn(done)(change))
      .map((change) => `a step of the table was left out: ${textOf(change)}`),
  ];
}

/** Hooks change nodes without a trace in the state. Each needs a step of its own, of the upgrade, or of the repairs. */
function nodeErrors(shown: Change[], nodes: string[]): string[] {
  const hasStep = (node: string): boolean =>
    shown.some(({ urn }) => nameOf(urn).includes(node) || isUpgradeStep(urn) || isRepairStep(urn));
  return nodes.filter((node) => !hasStep(node)).map((node) => `a node without a step has changed: ${node}`);
}

function changedNodes(before: WorldState, after: WorldState): string[] {
  const records = after.records.slice(before.records.length);
  const own = records.filter(({ kind }) => /^node\.(install|configure|drain|reboot|reset|upgrade)$/.test(kind));
  return [...new Set(own.map(({ subject }) => subject))];
}
