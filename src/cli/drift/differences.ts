/**
 * Distinguishes undeployed changes in the stack files from drift. A preview without a refresh only compares the files
 * with the state, so any further difference in a refreshed preview was made outside of Orrery, unless an import or a
 * restore explains it.
 */

import { orrery } from "../../config/command-name.ts";
import { types } from "../../model/resource-types.ts";
import { fullTypeOf, isRepairStep, nameOf } from "../../model/urn.ts";
import { labelOf } from "../../program/summary/labels.ts";
import type { Change } from "../progress/tracker.ts";
import type { StackOutcome } from "../summary/outcome.ts";

export interface Difference {
  /** Without a next step. */
  text: string;
  /** The operation on a resource, and each of its changed fields. */
  parts: string[];
  /** Replaces `text` if the stack files explain the difference. @default `text` */
  inFiles?: string;
  /**
   * Every preview finds a `repair` of nodes by querying the cluster. A `follower` is a step that changes nothing itself,
   * and only runs because of other changes. @default neither
   */
  kind?: "repair" | "follower";
}

/** Result of a preview without a refresh. */
export interface PlainPlan {
  differences: readonly Difference[];
  /** Whether the last `up` has failed or was interrupted. */
  isUnfinished: boolean;
  /** URNs of the Helm releases that await their first `up`. The state lacks their deployed values. @default none */
  imported?: readonly string[];
  /** Whether etcd was restored after the last change of the state. @default false */
  isRestored?: boolean;
}

/** With `unknown`, the preview without a refresh has failed. */
type Origin = "files" | "import" | "unfinished" | "restore" | "outside" | "repair" | "unknown";

const verbs = { create: "is missing", update: "differs", replace: "differs", delete: "is no longer in the stack file" };

/**
 * @param paths of the changed fields, by URN
 * @param warnings of the preview, which explain its repairs
 */
export function differencesOf(
  { result, changes, comparison, unchangedResources }: StackOutcome,
  paths?: ReadonlyMap<string, string[]>,
  warnings: readonly { urn?: string; text: string }[] = [],
): Difference[] {
  if (result !== "planned") return [];
  if (comparison?.after.release && !comparison.before.release && unchangedResources === 0)
    return [{ text: "is not deployed", parts: ["stack"] }];
  if (changes.length === 0) return [{ text: "the stack's outputs are out of date", parts: [] }];
  return changes.flatMap((change): Difference[] => {
    const { urn, operation, properties } = change;
    const parts = [operation, ...properties, ...(paths?.get(urn) ?? [])].map((part) => `${urn} ${part}`);
    if (isRepairStep(urn)) return repairsIn(warnings).map((text) => ({ text, parts, kind: "repair" }));
    const isStep = fullTypeOf(urn) === types.localCommand || fullTypeOf(urn) === types.remoteCommand;
    return [{ ...(isStep && operation !== "delete" ? describeStep(change) : describeResource(change)), parts }];
  });
}

/** Describes the repairs from the preview's warnings, because the inputs of the repair step don't show why it runs. */
function repairsIn(warnings: readonly { urn?: string; text: string }[]): string[] {
  const texts = warnings
    .filter(({ urn = "", text }) => fullTypeOf(urn) === types.talosCluster && /`up` (?!leaves)/.test(text))
    .map(({ text }) => oneLine(text));
  return texts.length > 0 ? [...new Set(texts)] : ["`up` has work left on the nodes"];
}

function describeStep({ urn, effect }: Change): Omit<Difference, "parts"> {
  if (effect) return { text: `${labelOf(urn)} must run: ${oneLine(effect)}` };
  if (nameOf(urn).endsWith("-keys"))
    return { text: `${labelOf(urn)} must run: the state lacks the current keys of a downstream cluster` };
  return { text: `${labelOf(urn)} must run`, kind: "follower" };
}

function describeResource({ urn, operation, properties, effect }: Change): Omit<Difference, "parts"> {
  const textWith = (verb: string): string =>
    [`${labelOf(urn)} ${verb}`, oneLine(effect ?? describeProperties(urn, properties))].filter(Boolean).join(": ");
  if (operation !== "create") return { text: textWith(verbs[operation]) };
  const hasData = /:PersistentVolumeClaim$|:postgresql\.cnpg\.io\/\w+:Cluster$/.test(fullTypeOf(urn));
  return { text: textWith(hasData ? "is missing, and comes back empty" : verbs.create), inFiles: textWith("is new") };
}

function oneLine(text: string): string {
  return text.replace(/\s*\n\s*/g, ", ");
}

/**
 * Describes the changed properties. Orrery changes the `description` of a Helm release to force an upgrade that repairs
 * it, so that property is reported by its meaning.
 */
function describeProperties(urn: string, properties: readonly string[]): string {
  const isRepaired = fullTypeOf(urn) === types.helmRelease && properties.includes("description");
  return isRepaired
    ? "its Helm release has other values, is unfinished, or was changed with helm"
    : properties.join(", ");
}

/**
 * Adds the cause and the command to the differences of a refreshed preview.
 * @param plain @default that preview has failed
 */
export function explain(
  stack: string,
  refreshed: readonly Difference[],
  plain?: PlainPlan,
): { text: string; origin: Origin }[] {
  const known = new Set(plain?.differences.flatMap(({ parts }) => parts));
  const importedIn = (parts: string[]): string | undefined =>
    plain?.imported?.find((urn) => parts.includes(`${urn} update`));
  const originOf = ({ parts, kind }: Difference): Origin => {
    if (kind === "repair") return "repair";
    if (!plain) return "unknown";
    if (importedIn(parts)) return "import";
    if (plain.differences.length === 0 || !parts.every((part) => known.has(part)))
      return plain.isRestored ? "restore" : "outside";
    return plain.isUnfinished ? "unfinished" : "files";
  };
  const [up, refresh] = ["", " --refresh"].map((flag) => `\`${orrery(`up ${stack}${flag}`)}\``);
  const hints: Record<Origin, string> = {
    files: `to deploy the stack files, run ${up}`,
    import: `to deploy it with the values of the stack files, run ${up}`,
    restore: `etcd was restored after the last \`up\`; to deploy what has changed since its snapshot, run ${refresh}`,
    unfinished: `the last \`up\` has not finished; run ${up} again`,
    outside: `it was changed outside of Orrery; to restore it, run ${refresh}`,
    repair: `run ${refresh}`,
    unknown: `to apply the stack files, run ${refresh}`,
  };
  const all = refreshed.map((each) => ({ ...each, origin: originOf(each) }));
  return all
    .filter(
      ({ kind, origin }) =>
        kind !== "follower" || !all.some((other) => other.kind !== "follower" && other.origin === origin),
    )
    .map(({ text, inFiles = text, parts, origin }) => {
      const imported = importedIn(parts);
      const subject = imported ? `${labelOf(imported)} was imported` : origin === "files" ? inFiles : text;
      return { text: `${subject}; ${hints[origin]}`, origin };
    });
}
