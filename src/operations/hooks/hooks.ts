/** Common parts of resource hooks: log messages, previews and waiting for values. */

import { AsyncResource } from "node:async_hooks";
import * as pulumi from "@pulumi/pulumi";
import { aboutThisStack } from "../../config/hint-context.ts";
import {
  describeChange,
  describeUpgrade,
  type Meaning,
  type PlannedChange,
  type PlannedUpgrade,
  type WarningLog,
} from "../../model/effects.ts";
import { bestEffort } from "../../model/observation.ts";
import { encodeProgress, encodeReport, type Report } from "../../model/reports.ts";
import { withStepOptions } from "../sdk-patches/step-options.ts";
import { endsWithEngine } from "./ends-with-engine.ts";
import { withPlainInputs } from "./plain-inputs.ts";
import { previewRecord, recorded } from "./preview-record.ts";
import { failIfStrict } from "./strict-preview.ts";

/**
 * Creates a log function for hooks. The program itself must create it, because Pulumi's engine ignores messages that
 * are logged from within a hook.
 * @param resource that messages are about. @default the stack
 */
export function hookLog(level: "info" | "warn", resource?: pulumi.Resource): WarningLog {
  return AsyncResource.bind((text: string, meaning?: Meaning) => {
    void pulumi.log[level](text, resource);
    if (meaning) sendReport({ kind: "warning", warning: { ...meaning, text } }, resource);
  });
}

/** Sends data to the Orrery CLI, or to the summary of a preview. Hooks must use one of the log functions instead. */
export function sendReport(report: Report, about?: pulumi.Resource): void {
  void pulumi.log.debug(encodeReport(report), about);
  failIfStrict(report);
  const record = previewRecord();
  if (record && about) {
    // If the resource's registration fails, the engine reports that, so the error is ignored here.
    void bestEffort(whenSettled(about.urn).then((urn) => record.reports.push({ report, urn })));
  } else record?.reports.push({ report });
}

/** Like {@link hookLog}, but the function sends a report. It also logs a text if the run has no closing summary. */
function reportLog(): (text: string, report: Report, about?: pulumi.Resource) => void {
  return AsyncResource.bind((text: string, report: Report, about?: pulumi.Resource) => {
    if (!previewRecord()) void pulumi.log.info(text, about);
    sendReport(report, about);
  });
}

export function reportFix(text: string): void {
  reportLog()(`fix: ${text}`, { kind: "fix", text });
}

export function changeLog(): (change: PlannedChange, about: pulumi.Resource | undefined) => void {
  const log = reportLog();
  return (change, about) => log(`changes ${describeChange(change)}`, { kind: "change", change }, about);
}

/** Creates a log function for resources that the program no longer has. The SDK only reads their URN. */
export function deletionLog(): (change: PlannedChange, urn: string) => void {
  const log = reportLog();
  return (change, urn) =>
    log(describeChange(change), { kind: "change", change }, { urn: pulumi.output(urn) } as pulumi.Resource);
}

/**
 * Creates a log function for the progress of a step. It takes a URN, because the SDK would delay a message about a
 * resource, and all later messages, until that resource's step has ended.
 */
export function progressLog(): (message: string, urn: pulumi.Input<string>) => void {
  return AsyncResource.bind((message: string, urn: pulumi.Input<string>) => {
    void pulumi.log.info(encodeProgress(message), { urn: pulumi.output(urn) } as pulumi.Resource);
  });
}

export function upgradeLog(cluster: pulumi.Resource): (upgrade: PlannedUpgrade) => void {
  const log = reportLog();
  return (upgrade) => log(describeUpgrade(upgrade), { kind: "upgrade", upgrade }, cluster);
}

/** Creates a log function for the old and new values of a resource in a preview. They must not contain secrets. */
export function valuesLog(
  resourceOf: (name: string) => pulumi.Resource | undefined,
): (name: string, lines: string[]) => void {
  const log = reportLog();
  return (name, lines) => {
    if (lines.length > 0)
      log(["old and new values:", ...lines].join("\n"), { kind: "values", lines }, resourceOf(name));
  };
}

/** Returns the value of an output. In an update, every output gets a value; in a preview, some do not. */
export function whenKnown<T>(output: pulumi.Output<T>): Promise<T> {
  return new Promise((resolve) => {
    output.apply((value) => resolve(value as T));
  });
}

/** Waits for resources and fails with them like `dependsOn`, but adds no dependencies to the state. */
export async function whenRegistered(resources: pulumi.Resource[]): Promise<void> {
  await Promise.all(resources.map(({ urn }) => whenSettled(urn)));
}

/** Like {@link whenKnown}, but fails if the output fails. */
export function whenSettled<T>(output: pulumi.Output<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    const recovered = pulumi.recover(output, (error) => {
      reject(error);
      return undefined as T;
    });
    whenKnown(recovered).then(resolve);
  });
}

/** Returns a function for hooks that returns the value of an output; at preview undefined if there is none yet. */
export function valueForHook<T>(output: pulumi.Output<T>): () => Promise<T | undefined> {
  if (!pulumi.runtime.isDryRun()) return () => whenKnown(output);
  let value: T | undefined;
  output.apply((known) => {
    value = known as T;
  });
  return async () => value;
}

/** Creates a hook. The tools that it starts are terminated when the engine ends. @param name unique in the stack */
export function resourceHook(
  name: string,
  callback: pulumi.ResourceHookFunction,
  options?: pulumi.ResourceHookOptions,
): pulumi.ResourceHook {
  const bound = endsWithEngine(aboutThisStack(withPlainInputs(recorded(callback))));
  return new pulumi.ResourceHook(name, withStepOptions(bound), options);
}

/**
 * Creates a `beforeUpdate` hook that describes the effect of an update in a preview.
 * @param name unique in the stack
 * @param effectOf returns the effect without secret values; undefined if there is none
 * @param resourceOf returns the resource that the update is about, by its name
 */
export function previewHook(
  name: string,
  effectOf: (args: pulumi.ResourceHookArgs) => Promise<PlannedChange | undefined>,
  resourceOf: (name: string) => pulumi.Resource | undefined,
): pulumi.ResourceHook {
  const report = changeLog();
  return resourceHook(
    name,
    async (args) => {
      const effect = await effectOf(args);
      if (effect !== undefined) report(effect, resourceOf(args.name));
    },
    { onDryRun: true },
  );
}
