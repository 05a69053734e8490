/**
 * Reads the status of the add-ons of downstream clusters. Sveltos or Argo CD installs them, and continues after `up`.
 * Source: github.com/projectsveltos/addon-controller, v1.13.0: api/v1beta1/clustersummary_types.go;
 * github.com/argoproj/argo-cd, v3.2.3: pkg/apis/application/v1alpha1/types.go.
 */

import type { AddonPlan } from "../../../addons/addon.ts";
import type { EngineStack } from "../../../cli/engine/engine.ts";
import type { StackRun } from "../../../cli/run/stack-run.ts";
import { listForCheck } from "../../../cli/run/status/list-for-check.ts";
import { secretsOf } from "../../../cli/run/status/platform.ts";
import type { KubernetesObject } from "../../../model/facts.ts";
import { observe } from "../../../model/observation.ts";
import type { ApplicationObject } from "../../../operations/clients/custom-objects.ts";
import { foreignText } from "../../../operations/observed/platform/foreign-text.ts";
import type { Progress } from "../../../operations/observed/platform/types.ts";
import type { ProfileSpec } from "../../gitops/delivery/sveltos.ts";
import {
  type ProfileChart,
  type ClusterSummary as ProfileSummary,
  progressOf,
  summaryType,
} from "../../gitops/operations/sveltos-status.ts";
import type { Downstream } from "../plan/downstream.ts";

type DownstreamAddon = { name: string } & Progress;

type Platform = Pick<Downstream, "addons" | "platform">;
type Listed<T> = { items?: (T & Pick<KubernetesObject, "metadata">)[] };

const hiddenReason = "the message is hidden, because it can contain secrets, and those of the stack cannot be read";

/** Adds the add-ons of downstream clusters to the summary of their management cluster, and warns about failed ones. */
export async function reportDownstreamAddons({ plan, outcome }: StackRun, stack: EngineStack): Promise<void> {
  const { downstream, config } = plan ?? {};
  const { summary } = outcome;
  if (!downstream || summary?.kind !== "cluster" || summary.downstream.length === 0) return;
  const isArgo = config?.downstream?.platform === "argocd";
  const query = isArgo ? ["applications.argoproj.io", "--namespace", "argocd"] : [summaryType, "--all-namespaces"];
  const text = await listForCheck(outcome, "the add-ons of the downstream clusters", ...query);
  if (text === undefined) return;
  const addons = (isArgo ? addonsByArgo : addonsBySveltos)(downstream, text);
  // The errors of Helm and Kubernetes can quote the values of a chart.
  const explained = [...addons.values()].flat().filter(({ reason }) => reason);
  const secrets = await observe(async () => (explained.length > 0 ? secretsOf(stack) : []));
  const redact = secrets.isKnown ? foreignText(secrets.value).line : () => hiddenReason;
  for (const addon of explained) addon.reason = redact(`${addon.reason}`);
  for (const cluster of summary.downstream) cluster.addons = addons.get(cluster.name);
  outcome.warnings.push(...addonWarnings(addons));
}

/** @param text list of ClusterSummary objects in JSON */
export function addonsBySveltos({ addons, platform }: Platform, text: string): Map<string, DownstreamAddon[]> {
  const { items = [] } = JSON.parse(text) as Listed<ProfileSummary>;
  const summaries = new Map(items.map((item) => [`${item.metadata.namespace}/${item.metadata.name}`, item]));
  const profiles = new Map(
    platform.flatMap(({ kind, metadata, spec }) =>
      kind === "ClusterProfile" ? [[metadata.name, spec as ProfileSpec]] : [],
    ),
  );
  return new Map(
    Object.entries(addons).map(([cluster, plans]) => {
      const ownOf = ({ name }: AddonPlan) =>
        [`${name}-before`, name, `${name}-objects`].flatMap((part) => {
          // A cluster with its own version of an add-on has no part of the shared one.
          const isOwn = [name, `${name}-objects`].some((each) => profiles.has(`${cluster}-${each}`));
          return [`${isOwn ? cluster : "downstream"}-${part}`].filter((each) => profiles.has(each));
        });
      const ofAddons = new Set(plans.flatMap(ownOf));
      const needed = new Set([...ofAddons].flatMap((each) => [each, ...(profiles.get(each)?.dependsOn ?? [])]));
      const summaryOf = (profile: string) => summaries.get(`${cluster}/${profile}-capi-${cluster}`);
      // Sveltos removes profiles one after another, beginning with the dependents.
      const isLeaving = (profile: string) => {
        const summary = summaryOf(profile);
        return !summary || "deletionTimestamp" in summary.metadata || (profiles.has(profile) && !needed.has(profile));
      };
      const progress = (profile: string): Progress => {
        const chart = profiles.get(profile)?.helmCharts?.[0] as ProfileChart | undefined;
        const found = progressOf(summaryOf(profile), chart);
        const owner = otherOwner(found, cluster);
        // A cluster that moves to another profile has a conflict until the previous one is gone.
        return owner && isLeaving(owner) ? { ...found, state: "pending" } : found;
      };
      const states = plans.map((addon) => {
        const own = ownOf(addon);
        const namespaces = own
          .flatMap((each) => profiles.get(each)?.dependsOn ?? [])
          .filter((each) => !ofAddons.has(each));
        return { name: addon.name, ...worstOf([...namespaces, ...own].map(progress)) };
      });
      return [cluster, states];
    }),
  );
}

/** Returns the name of the other profile in a conflict about a release or an object. */
function otherOwner({ reason = "" }: Progress, cluster: string): string | undefined {
  const ofRelease = new RegExp(`ClusterSummary (\\S+)-capi-${cluster} managing it`);
  return (ofRelease.exec(reason) ?? /currently deploying this resource is ClusterProfile (\S+);/.exec(reason))?.[1];
}

/** @param text list of Applications in JSON */
function addonsByArgo({ addons }: Platform, text: string): Map<string, DownstreamAddon[]> {
  const { items = [] } = JSON.parse(text) as Listed<ApplicationObject>;
  const applications = new Map(items.map((item) => [item.metadata.name, item]));
  return new Map(
    Object.entries(addons).map(([cluster, plans]) => [
      cluster,
      plans.map(({ name, chart, objects, objectsBefore }) => {
        const hasObjects = objects.length + objectsBefore.length > 0;
        const parts = [...(chart ? [name] : []), ...(hasObjects ? [`${name}-objects`] : [])];
        return { name, ...worstOf(parts.map((part) => applicationProgress(applications.get(`${cluster}-${part}`)))) };
      }),
    ]),
  );
}

function applicationProgress(application: ApplicationObject | undefined): Progress {
  if (!application?.status) return { state: "pending", reason: "Argo CD has not started" };
  const { sync, health, conditions = [], operationState: operation } = application.status;
  if (sync?.status === "Synced" && health?.status === "Healthy") return { state: "delivered" };
  const error = conditions.find(({ type }) => type.endsWith("Error"));
  if (error) return { state: "failed", reason: error.message ?? error.type };
  if (operation?.phase === "Failed" || operation?.phase === "Error")
    return { state: "failed", reason: operation.message };
  // Argo CD retries until the dependencies of an add-on exist, so a failed attempt is expected.
  const attempt = operation?.phase === "Running" ? operation.message : undefined;
  const reason = attempt ?? `${sync?.status ?? "Unknown"}, ${health?.status ?? "Unknown"}`;
  return { state: health?.status === "Degraded" ? "failed" : "pending", reason };
}

function worstOf(parts: readonly Progress[]): Progress {
  const find = (wanted: Progress["state"]) => parts.find(({ state }) => state === wanted);
  return find("failed") ?? find("pending") ?? { state: "delivered" };
}

export function addonWarnings(addons: ReadonlyMap<string, readonly DownstreamAddon[]>): string[] {
  return [...addons].flatMap(([cluster, states]) =>
    states
      .filter(({ state }) => state === "failed")
      .map(({ name, reason }) => `the add-on ${name} failed in the downstream cluster ${cluster}: ${reason}`),
  );
}
