/** Generates and plays runs with Pulumi's flags. flag-checks.ts judges them. */
import type { automation } from "@pulumi/pulumi";
import * as fc from "fast-check";
import type { DeploymentResource } from "../../../src/cli/state/format.ts";
import { strictVariable } from "../../../src/model/preview-variables.ts";
import { type Operation, withPulumi } from "../support/automation.ts";
import { pulumiCli } from "../support/pulumi-cli.ts";
import type { TestSite } from "../support/site.ts";
import { type Change, flagErrors, stepsBetween, textOf } from "./flag-checks.ts";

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
  /** Each flag with the outcome: `up --target: refused`. */
  played: string[];
}

const switches = { skipPreview: fc.boolean(), continueOnError: fc.boolean() };

/** Returns runs with a selection, or with `--continue-on-error`. Pulumi's `destroy` has no `--replace`. */
export function flagged(patterns: string[]): fc.Arbitrary<Flagged> {
  const pattern = fc.constantFrom(...patterns);
  const run = (weight: number, pulumi: Flagged["pulumi"], flags: Record<string, fc.Arbitrary<unknown>>) => ({
    weight,
    arbitrary: fc.record({ pulumi: fc.constant(pulumi), ...switches, ...flags }) as fc.Arbitrary<Flagged>,
  });
  return fc.oneof(
    ...["target", "exclude", "replace"].map((flag) => run(4, "up", { [flag]: pattern })),
    ...["target", "exclude"].map((flag) => run(2, "destroy", { [flag]: pattern })),
    ...["target", "exclude"].map((flag) => run(1, "up", { [flag]: pattern, replace: pattern })),
    run(1, "up", { continueOnError: fc.constant(true) }),
  );
}

/** Destroys of the whole stack. */
export const wholeDestroys: fc.Arbitrary<Flagged> = fc.record(
  { pulumi: fc.constant("destroy" as const), ...switches, exclude: fc.constant("**::no-such-resource") },
  { requiredKeys: ["pulumi", "skipPreview", "continueOnError"] },
);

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
  const { pulumi: verb, target, exclude, replace, skipPreview, continueOnError } = step;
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

  const table: Change[] = [];
  const failedPreview = await strictly(() =>
    inline((stack, options) => {
      const onEvent = (event: automation.EngineEvent): void => {
        options.onEvent(event);
        if (event.resourcePreEvent) table.push(...changeIn(event.resourcePreEvent.metadata));
      };
      return stack[verb === "up" ? "preview" : "previewDestroy"]({ ...flags, onEvent });
    }),
  );

  const [before, mark] = [resourcesIn(site), site.mark()];
  let failure = "";
  if (skipPreview || (program && !failedPreview)) {
    failure = await inline((stack, options) => stack[verb]({ ...options, ...flags, continueOnError }));
  } else if (program) failure = failedPreview;
  else {
    const more = [...(verb === "destroy" ? ["--run-program"] : []), "--yes", "--suppress-outputs", "--stack", "luna"];
    const { code, output } = await pulumiCli(site, [...argsOf(step), ...more]);
    if (code !== 0 && !output.includes("Diagnostics:")) throw new Error(`Pulumi did not start: ${output}`);
    if (code !== 0) failure = output.split("Diagnostics:").at(-1)?.trim() || `exit code ${code}`;
  }

  const [after, records] = [resourcesIn(site), site.recordsSince(mark)];
  const changes = stepsBetween(before, after).map(textOf);
  const broken = flagErrors({ target, exclude, skipPreview, table, failedPreview, failure, before, after, records });
  const [ifChanged, otherwise] = failure ? ["stopped at its step", "refused"] : ["applied", "nothing to do"];
  const outcome = changes.length > 0 ? ifChanged : otherwise;
  const given = argsOf(step).filter((word) => word.startsWith("--"));
  return { ...(failure && { failure }), changes, broken, played: given.map((flag) => `${verb} ${flag}: ${outcome}`) };
}

/** Fails a preview of the Automation API for the same refusals as `pulumi preview`. */
async function strictly(preview: () => Promise<string>): Promise<string> {
  process.env[strictVariable] = "certain";
  try {
    return await preview();
  } finally {
    delete process.env[strictVariable];
  }
}

const isStep = (op: string): op is Change["op"] => ["create", "update", "replace", "delete"].includes(op);

/** Pulumi's placeholder for an unknown value. */
const unknownValue = "04da6b54-80e4-46f7-96ec-b56ff0331ba9";

function changeIn({ op, urn, new: planned }: automation.StepEventMetadata): Change[] {
  return isStep(op) ? [{ op, urn, isUncertain: JSON.stringify(planned?.inputs ?? {}).includes(unknownValue) }] : [];
}

function resourcesIn(site: TestSite): DeploymentResource[] {
  const { checkpoint } = JSON.parse(site.read(".orrery/lab/state/.pulumi/stacks/orrery/luna.json"));
  return checkpoint.latest?.resources ?? [];
}
