/**
 * Flux' helm-controller.
 *
 * Source: github.com/fluxcd/helm-controller 1.3.0: docs/spec/v2/helmreleases.md, api/v2/condition_types.go,
 * internal/controller/helmrelease_controller.go (deleting uninstalls, unless the object is suspended).
 */
import { parse } from "node:path";
import { parseDuration } from "../../talos/duration.ts";
import type { Yaml } from "../../talos/interface.ts";
import { timestamp } from "../../world/clock.ts";
import type { ClusterApi } from "../api.ts";
import { helmOwner, newestRevision, type ReleaseInputs, writeRevision } from "../helm.ts";
import type { Problem } from "../state.ts";
import { type Engine, type Order, releaseOf } from "./delivery-engine.ts";
import { isApplication } from "./flux-attempts.ts";

const sourceApi = "source.toolkit.fluxcd.io/v1";
const releaseApi = "helm.toolkit.fluxcd.io/v2";

export const flux: Engine = {
  name: "flux",
  controller: "Deployment.apps/flux-system/helm-controller",
  type: "HelmRelease.helm.toolkit.fluxcd.io",
  keepsRecords: true,
  hasTimeout: true,

  orderOf(object, api): Order | undefined {
    const { metadata, spec } = object;
    if (isApplication(object)) return undefined;
    const own = metadata.namespace ?? "default";
    const { targetNamespace: target, suspend = false, values = {}, maxHistory = 5 } = spec;
    const chart = chartOf(spec, own, api);
    return {
      release: {
        name: spec.releaseName ?? (target ? `${target}-${metadata.name}` : metadata.name),
        namespace: target ?? own,
        ...chart.release,
        values,
        maxHistory,
      },
      timeoutSeconds: (parseDuration(spec.timeout ?? "5m") ?? 300_000) / 1000,
      onDelete: suspend ? "keep" : "remove",
      suspended: suspend,
      ...(spec.install?.createNamespace === true ? { createNamespace: {} } : {}),
      blocked: () => chart.problem ?? unmet(spec, own, api),
    };
  },

  // Flux upgrades releases of other tools and adopts their objects.
  beforeInstall(api, release, chart) {
    writeRevision(api, release, chart, (newestRevision(api, release)?.revision ?? 0) + 1, "deployed");
    return true;
  },

  ownerOf: (_key, release) => helmOwner(release),

  problemOf: (error, order) => ({
    reason: "InstallFailed",
    message: `Helm install failed for release ${chartOfRelease(order)}: ${error.message}`,
  }),

  statusOf(order, { phase, problem, sinceMs }) {
    if (order.suspended) return { observedGeneration: 1 };
    const details =
      problem ??
      (phase === "ready"
        ? { reason: "InstallSucceeded", message: `Helm install succeeded for release ${chartOfRelease(order)}` }
        : { reason: "Progressing", message: "Running 'install' action with timeout" });
    const status = problem ? "False" : phase === "ready" ? "True" : "Unknown";
    const lastTransitionTime = timestamp(sinceMs);
    return { observedGeneration: 1, conditions: [{ type: "Ready", status, ...details, lastTransitionTime }] };
  },
};

function chartOfRelease(order: Order): string {
  const { namespace, name, chart, version } = releaseOf(order);
  return `${namespace}/${name} with chart ${chart}@${version}`;
}

/** Returns the chart of a HelmRelease, which is specified directly or by a separate source. */
function chartOf(
  { chart: { spec: template } = {}, chartRef }: Yaml,
  own: string,
  api: ClusterApi,
): { release: Pick<ReleaseInputs, "chart" | "version" | "repository">; problem?: Problem } {
  const [kind, { name }] = chartRef ? ["OCIRepository", chartRef] : ["HelmRepository", template.sourceRef];
  const source = api.get(sourceApi, kind, name, own)?.spec;
  if (!source) return { release: { chart: template?.chart ?? "" }, problem: missing(kind, own, name) };
  if (!chartRef) return { release: { chart: template.chart, version: template.version, repository: source.url } };
  const { dir, base } = parse(source.url);
  return { release: { chart: base, version: source.ref?.tag, repository: dir } };
}

function missing(kind: string, namespace: string, name: unknown): Problem {
  return {
    reason: "SourceNotReady",
    message: `Could not get Source object: ${kind.toLowerCase()}.source.toolkit.fluxcd.io "${namespace}/${name}" not found`,
  };
}

/** A release waits for those it depends on. */
function unmet({ dependsOn = [] }: Yaml, own: string, api: ClusterApi): Problem | undefined {
  for (const { name, namespace: place = own } of dependsOn) {
    const other = api.get(releaseApi, "HelmRelease", name, place);
    const key = other && api.keyFor(other);
    if (key && api.state.deliveries?.[key]?.phase === "ready") continue;
    return { reason: "DependencyNotReady", message: `dependency '${place}/${name}' is not ready` };
  }
  return undefined;
}
