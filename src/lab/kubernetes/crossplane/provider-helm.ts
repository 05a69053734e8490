/**
 * provider-helm: installs the charts of `Release`s in its own cluster. The lab does not render these charts, so wrong
 * values cause no failure.
 * Source: github.com/crossplane-contrib/provider-helm, v1.3.0: pkg/controller/namespaced/release.
 */
import { isDeepStrictEqual } from "node:util";
import { recordsIn } from "../../protocol/properties.ts";
import type { KubernetesObject, Yaml } from "../../talos/interface.ts";
import type { ClusterApi } from "../api.ts";
import { findChart, type LabChart } from "../charts.ts";
import { isSettled } from "../cluster-dns.ts";
import { condition, conditionsOf } from "../fields.ts";
import {
  applyChart,
  assertNoForeignObjects,
  helmOwner,
  newestRevision,
  type ReleaseInputs,
  removeObjects,
  removeRecords,
  workloadKeys,
  writeRevision,
} from "../helm.ts";
import { allows, syncedCondition } from "./managed-resources.ts";

/** @param account name of the provider's service account */
export function installReleases(api: ClusterApi, account: string): void {
  for (const object of api.all("releases.helm.m.crossplane.io")) {
    const isDeleted = object.metadata.deletionTimestamp !== undefined;
    const problem = accessProblem(api, object, account);
    if (isDeleted && !allows(object, "Delete")) api.release(object);
    else if (problem) {
      const others = conditionsOf(object).filter(({ type }) => type !== "Synced");
      api.setStatus(object, { ...object.status, conditions: [syncedCondition(object, problem), ...others] });
    } else if (isDeleted) uninstall(api, object);
    else show(api, object, deploy(api, object));
  }
}

function releaseOf({ metadata, spec }: KubernetesObject): ReleaseInputs {
  const { chart, namespace = metadata.namespace, values = {}, wait } = spec.forProvider;
  const name = metadata.annotations?.["crossplane.io/external-name"] ?? metadata.name;
  const { repository, version } = chart;
  return { name, namespace, chart: chart.name, repository, version, values, skipAwait: !wait };
}

/** The lab does not know which permissions a chart needs, so it requires all. */
function accessProblem(
  api: ClusterApi,
  { apiVersion, metadata, spec }: KubernetesObject,
  account: string,
): string | undefined {
  const { kind = "ClusterProviderConfig", name = "default" } = spec.providerConfigRef ?? {};
  if (!api.get(apiVersion, kind, name, metadata.namespace)) {
    return `connect failed: failed to resolve provider config: ${kind}.helm.m.crossplane.io "${name}" not found`;
  }
  // Before each operation, the provider creates a ProviderConfigUsage next to the release, unless it exists.
  if (api.state.terminating?.[String(metadata.namespace)] !== undefined) {
    return `connect failed: failed to resolve provider config: cannot track provider config usage: unable to create new content in namespace ${metadata.namespace} because it is being terminated`;
  }
  const subject = { kind: "ServiceAccount", name: account, namespace: "crossplane-system" };
  const grantsAll = ({ roleRef, subjects }: Yaml): boolean =>
    roleRef?.name === "cluster-admin" && recordsIn(subjects).some((each) => isDeepStrictEqual(each, subject));
  if (api.all("clusterrolebindings").some(grantsAll)) return undefined;
  return `forbidden: User "system:serviceaccount:${subject.namespace}:${account}" lacks the role cluster-admin`;
}

/** Installs or upgrades the chart, if necessary. Returns why that failed. */
function deploy(api: ClusterApi, object: KubernetesObject): string | undefined {
  const release = releaseOf(object);
  const last = newestRevision(api, release);
  const isCurrent = isDeepStrictEqual(
    [last?.chart.chart, last?.chart.version, last?.values],
    [release.chart, release.version, release.values],
  );
  try {
    if (!isCurrent && allows(object, last ? "Update" : "Create")) {
      const namespace = { apiVersion: "v1", kind: "Namespace", metadata: { name: release.namespace } };
      if (!api.live(namespace)) api.create(namespace);
      const chart = pull(release);
      assertNoForeignObjects(api, release, chart);
      applyChart(api, release, chart);
      writeRevision(api, release, chart, (last?.revision ?? 0) + 1, last ? "pending-upgrade" : "pending-install");
    } else if (last?.status.startsWith("pending")) {
      const chart = pull(release);
      const isDone = release.skipAwait || workloadKeys(release, chart).every((key) => isSettled(api, key));
      if (isDone) writeRevision(api, release, chart, last.revision, "deployed");
    }
    return undefined;
  } catch (error) {
    const step = last ? "update failed: failed to upgrade" : "create failed: failed to install";
    return `${step} release: ${(error as Error).message}`;
  }
}

function pull({ chart, version, repository }: ReleaseInputs): LabChart {
  try {
    return findChart(chart, version, repository);
  } catch (cause) {
    throw new Error(`failed to pull chart: ${(cause as Error).message}`, { cause });
  }
}

function uninstall(api: ClusterApi, object: KubernetesObject): void {
  const release = releaseOf(object);
  removeObjects(api, helmOwner(release));
  removeRecords(api, release);
  api.release(object);
}

function show(api: ClusterApi, object: KubernetesObject, problem: string | undefined): void {
  const last = newestRevision(api, releaseOf(object));
  const isReady = !problem && last?.status === "deployed";
  const reason = isReady ? "Available" : last ? "Unavailable" : "Creating";
  api.setStatus(object, {
    atProvider: last ? { state: last.status, revision: last.revision, version: last.chart.version } : {},
    conditions: [syncedCondition(object, problem), condition("Ready", isReady, { reason })],
  });
}
