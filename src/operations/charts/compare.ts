/** Compares the objects of a chart with those in a cluster. */
import { valueAt } from "../../config/schema-tree.ts";
import type { ChartObject, ObjectChange, RegeneratedObject, ReleaseChanges } from "../../model/chart-changes.ts";
import { groupOf, type KubernetesObject } from "../../model/facts.ts";
import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { blocksOf } from "./blocks.ts";
import { type Difference, differences, isVersionLabel } from "./differences.ts";
import { dryRun, type Lookup, readLive, type Trial } from "./dry-run.ts";
import { idOf, isBuiltIn, isDefinition, nameOf, normalized, titleOf } from "./manifest.ts";
import { patched } from "./merge.ts";
import { type Mask, maskOf, secretsIn, shownField } from "./secrecy.ts";
import { newImages, restartsPods } from "./workloads.ts";

interface ChartObjects {
  /** Namespace of the release. */
  namespace: string;
  wanted: readonly KubernetesObject[];
  /** Objects of the deployed chart. @default nothing is deleted, and every field of `wanted` is compared */
  previous?: readonly KubernetesObject[];
  /** Texts to hide, in addition to the content of the chart's Secrets. @default none */
  secrets?: readonly string[];
  /** A second rendering, which reveals generated values. @default the chart generates none */
  repeated?: readonly KubernetesObject[];
  /** A rendering with other secrets, which reveals the fields that depend on them. @default there are none */
  withOtherSecrets?: readonly KubernetesObject[];
  /** Returns whether a live object stays although the chart drops it. */
  isKept: (live: KubernetesObject) => boolean;
}

/** An object that the API server does not accept. */
export interface Rejection {
  object: ChartObject;
  /** The fields that cannot change, or the error. It contains no secrets. */
  reason: string;
  isImmutable: boolean;
}

/** A rejection that depends on other objects of the cluster, which the same run can still change. */
export interface Denial extends Rejection {
  /** The text that reports this denial in `Comparison.unchecked`. */
  doubt: string;
  /**
   * The objects that could lift the denial. `rules`: only objects such as storage classes and CRDs. `anything`: any
   * object, because a webhook, a quota or a port in use caused the denial.
   */
  reads: "rules" | "anything";
}

/** An object before and after the change. It can contain secrets. */
export interface Transition {
  live?: KubernetesObject;
  /** Absent if the object is deleted. */
  result?: KubernetesObject;
}

interface Comparison extends Pick<ReleaseChanges, "objects" | "images" | "restarts" | "unchecked"> {
  regenerated: RegeneratedObject[];
  /** Objects that the API server rejects as invalid, whatever else the cluster contains. */
  rejected: Rejection[];
  denied: Denial[];
  /** Returns the entry of `unchecked` for a result whose dry run has failed. */
  doubtAbout: (result: KubernetesObject) => string | undefined;
  warnings: string[];
  mask: Mask;
  /** Returns whether the cluster still has the objects that were compared. */
  isCurrent: (kubeconfig: KubeconfigText) => Promise<boolean>;
  /** A function, so that the secrets in these objects cannot appear in logs. */
  transitions: () => Transition[];
}

interface Step extends Transition {
  wanted: KubernetesObject;
  result: KubernetesObject;
  error?: string;
}

/**
 * Returns what applying the chart would create, update and delete. Calls kubectl only once if nothing differs.
 * @param kubeconfig undefined for a cluster that does not exist yet
 * @throws Error if the cluster does not answer
 */
export async function compareObjects(kubeconfig: KubeconfigText | undefined, chart: ChartObjects): Promise<Comparison> {
  const byId = (objects: readonly KubernetesObject[] = []): Map<string, KubernetesObject> =>
    new Map(objects.map((each) => normalized(each, chart.namespace)).map((each) => [idOf(each), each]));
  const [wanted, previous] = [byId(chart.wanted), byId(chart.previous)];
  const all = [...new Map([...previous, ...wanted]).values()];
  const liveOf: Lookup = kubeconfig ? await readLive(kubeconfig, all) : () => undefined;
  const secrets = secretsIn([...all, ...all.flatMap((each) => liveOf(each) ?? [])]);
  const mask = maskOf([...(chart.secrets ?? []), ...secrets]);

  const merged = [...wanted].map(([id, object]): Step => {
    const live = liveOf(object);
    return { wanted: object, live, result: live ? patched(live, object, previous.get(id)) : object };
  });
  const { steps, warnings } = kubeconfig ? await tried(kubeconfig, merged) : { steps: merged, warnings: [] };
  const dropped = all.flatMap((each) => liveOf(each) ?? []).filter((live) => !steps.some((each) => each.live === live));
  const deleted = dropped.filter((live) => !chart.isKept(live));
  const transitions: Transition[] = [...steps, ...deleted.map((live) => ({ live }))];

  const maskName = maskOf(chart.secrets ?? []);
  const shown = (object: KubernetesObject): ChartObject => ({
    ...nameOf(object),
    name: maskName(String(object.metadata.name)),
  });
  const [repeated, withOtherSecrets] = [byId(chart.repeated), byId(chart.withOtherSecrets)];
  const objects: ObjectChange[] = [];
  const restarts: ChartObject[] = [];
  const regenerated: RegeneratedObject[] = [];
  for (const { wanted: object, live, result } of steps) {
    if (!live) objects.push({ ...shown(result), action: "create", fields: [] });
    const changed = live ? differences(live, result) : [];
    if (changed.length === 0) continue;
    if (restartsPods(result, changed)) restarts.push(shown(result));
    const generated = pathsOf(object, repeated.get(idOf(object)));
    const real = changed.filter(({ path }) => !generated.has(path));
    const paths = changed.flatMap(({ path }) => (generated.has(path) ? maskName(path) : []));
    if (paths.length > 0) regenerated.push({ ...shown(result), paths });
    if (real.length === 0) continue;
    const other = withOtherSecrets.get(idOf(object));
    const derived = pathsOf(object, other);
    const fields = real.map((each) => {
      const isDerived = other ? derived.has(each.path) : chart.withOtherSecrets !== undefined;
      return shownField(object.kind, each, mask, isDerived);
    });
    const onlyLabels = paths.length === 0 && real.every(isVersionLabel);
    const blocks = blocksOf(real, fields, mask);
    objects.push({
      ...shown(result),
      action: "update",
      fields,
      ...(blocks.length > 0 && { blocks }),
      ...(onlyLabels && { onlyVersionLabels: true }),
    });
  }
  for (const live of dropped)
    objects.push({ ...shown(live), action: deleted.includes(live) ? "delete" : "keep", fields: [] });

  const images = newImages(transitions).map(({ from, to }) => ({
    ...(from && { from: maskName(from) }),
    to: maskName(to),
  }));
  const ofServer = warnings.map(
    ({ text, objects }) => `Kubernetes warns about ${objects.map(titleOf).join(", ") || "an object"}: ${mask(text)}`,
  );
  return {
    ...{ objects, images, restarts, regenerated, mask },
    ...failuresOf(steps, mask, shown),
    warnings: [...ofServer, ...merged.flatMap(replicaWarnings)].map(maskName),
    transitions: () => transitions,
    isCurrent: async (access) => {
      const now = await readLive(access, all);
      return all.every((each) => isSame(liveOf(each), now(each)));
    },
  };
}

function isSame(one: KubernetesObject | undefined, other: KubernetesObject | undefined): boolean {
  return one && other ? differences(one, other).length === 0 : one === other;
}

/**
 * Warns if a chart sets the replicas of an autoscaled workload. The comparison keeps the autoscaler's value, but Helm
 * resets it in each upgrade.
 */
function replicaWarnings({ wanted, result }: Step): string[] {
  const [planned, scaled] = [wanted, result].map(({ spec }) => valueAt(spec, ["replicas"]));
  if (!isBuiltIn(wanted) || typeof planned !== "number" || planned === scaled) return [];
  return [
    `${titleOf(wanted)} goes from ${scaled} to ${planned} replicas until its autoscaler reacts; to avoid this, use values with which the chart sets no replicas`,
  ];
}

function pathsOf(object: KubernetesObject, other = object): Set<string> {
  return new Set(differences(object, other).map(({ path }: Difference) => path));
}

/** Runs a server-side dry run of the changed objects, which adds defaults and normalizes quantities in each result. */
async function tried(
  kubeconfig: KubeconfigText,
  steps: readonly Step[],
): Promise<{ steps: Step[]; warnings: Trial["warnings"] }> {
  const changed = steps.filter(({ live, result }) => !live || !differences(live, result).every(isVersionLabel));
  const redefined = changed.flatMap(({ result }) => (isDefinition(result) ? [valueAt(result.spec, ["group"])] : []));
  // Skip custom resources whose CRD changes too, because the API server would validate them against the old CRD.
  const open = changed.filter(({ result }) => !redefined.includes(groupOf(result.apiVersion ?? "")));
  const resultsOf = (exists: boolean): KubernetesObject[] =>
    open.flatMap(({ live, result }) => (Boolean(live) === exists ? result : []));
  const [created, replaced] = await Promise.all([
    dryRun(kubeconfig, "create", resultsOf(false)),
    dryRun(kubeconfig, "replace", resultsOf(true)),
  ]);
  const answered = steps.map((step) => {
    const { resultOf, errorOf } = step.live ? replaced : created;
    return { ...step, result: resultOf(step.result) ?? step.result, error: errorOf(step.result) };
  });
  return { steps: answered, warnings: [...replaced.warnings, ...created.warnings] };
}

const immutable = /immutable|updates to .* forbidden|cannot change|may not (be )?change|can ?not be less than/;

/**
 * Matches the errors of validation and admission. Other errors, such as timeouts and conflicts, say nothing about the
 * object.
 */
const judgment = /^Error from server \((Forbidden|Invalid)\)|^The .* is invalid|denied (the )?request/;

/** Matches errors that are transient, or that are about Orrery's own permissions. */
const passing = /being terminated|is terminating|status unknown for quota|not yet ready|User ".*" cannot/;

/**
 * Sorts the errors of the dry run into `rejected`, `denied` and `unchecked`. A denial is also listed in `unchecked`,
 * because only the caller knows whether another change in the run removes its cause.
 */
function failuresOf(
  steps: readonly Step[],
  mask: Mask,
  shown: (object: KubernetesObject) => ChartObject,
): Pick<Comparison, "rejected" | "denied" | "unchecked" | "doubtAbout"> {
  const denials: Omit<Denial, "doubt">[] = [];
  const rejected: Rejection[] = [];
  const doubts = new Map<string, KubernetesObject[]>();
  for (const { live, result, error } of steps) {
    if (!error) continue;
    const reason = mask(reasonIn(error));
    const isInvalid = / is invalid|cannot be handled as/.test(error) && !/allocate|denied/.test(error);
    const isImmutable = live !== undefined && immutable.test(reason);
    // This error means that the value of a label or an annotation is not a string.
    const isMalformed = /unable to decode.*ObjectMeta/.test(error);
    if (isMalformed || (isInvalid && (isImmutable || isBuiltIn(result)))) {
      rejected.push({ object: shown(result), reason, isImmutable });
      continue;
    }
    doubts.set(reason, [...(doubts.get(reason) ?? []), result]);
    // A rejected pod isn't a denial, because its admission also depends on its service account, and on the configuration
    // of the control planes.
    if (!judgment.test(error) || passing.test(error) || result.kind === "Pod") continue;
    const reads = /allocate|denied|quota/.test(error) ? "anything" : "rules";
    denials.push({ object: shown(result), reason, isImmutable: false, reads });
  }
  const doubtOf = (reason: string): string => {
    const titles = doubts.get(reason)?.map((each) => mask(titleOf(each)));
    return `the dry run of ${titles?.join(", ")} failed: ${reason}`;
  };
  const doubtAbout = (result: KubernetesObject): string | undefined => {
    const [reason] = [...doubts].find(([, results]) => results.includes(result)) ?? [];
    return reason === undefined ? undefined : doubtOf(reason);
  };
  const denied = denials.map((each) => ({ ...each, doubt: doubtOf(each.reason) }));
  return { rejected, denied, unchecked: [...doubts.keys()].map(doubtOf), doubtAbout };
}

/** Omits the values that the API server quotes, which can be whole pod templates with their secrets. */
function reasonIn(error: string): string {
  const causes = error.split("\n").filter((line, index) => index === 0 || line.startsWith("* "));
  return causes
    .map((line) =>
      line
        .replace(/^\* |^error: |^.*?" is invalid: ?|^Error from server.*?: (error when \w+: )?/, "")
        .replace(/(Invalid|Unsupported) value: ("(\\.|[^"\\])*"|.*[}\]]): /, ""),
    )
    .filter(Boolean)
    .join("; ");
}
