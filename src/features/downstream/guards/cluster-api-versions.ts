import type { AddonPlan, ClusterFacts, KubernetesRange } from "../../../addons/addon.ts";
import { minorsOutside, rangeText } from "../../../addons/versions/limits.ts";
import { bootstrapProvider, coreProvider, providerVersions } from "../../../addons/versions/providers.ts";
import { compareVersions, minorOf } from "../../../config/compatibility.ts";
import type { ClusterConfig, SharedConfig } from "../../../config/index.ts";
import { type Problem, pathOf, problemIf } from "../../../config/problems.ts";

/**
 * Supported Kubernetes versions by the first version of the core provider that has them, oldest first. Source:
 * docs/book/src/reference/versions.md of the main branch. The release notes of v1.12.10 end at 1.35, but its tests use 1.36.
 */
const kubernetesByCore: Readonly<Record<string, Record<"management" | "workload", KubernetesRange>>> = {
  "1.12": { management: { from: "1.31", to: "1.36" }, workload: { from: "1.29", to: "1.36" } },
  "1.13": { management: { from: "1.32", to: "1.37" }, workload: { from: "1.30", to: "1.37" } },
  "1.14": { management: { from: "1.33", to: "1.37" }, workload: { from: "1.31", to: "1.37" } },
  "1.14.6": { management: { from: "1.33", to: "1.38" }, workload: { from: "1.31", to: "1.38" } },
  "1.15": { management: { from: "1.34", to: "1.37" }, workload: { from: "1.32", to: "1.37" } },
  "1.15.1": { management: { from: "1.34", to: "1.38" }, workload: { from: "1.32", to: "1.38" } },
};

/** Returns the management and downstream clusters whose Kubernetes the planned Cluster API does not support. */
export function clusterApiProblems(
  { facts, addons }: { facts: ClusterFacts; addons: readonly AddonPlan[] },
  config: ClusterConfig,
  shared: SharedConfig,
  version: string = providerVersions(addons)[coreProvider] ?? "",
): Problem[] {
  const downstream = Object.entries(config.downstream?.clusters ?? {}).flatMap(
    ([name, { release = config.release }]) => {
      const { kubernetes } = shared.releases[release] ?? {};
      const path = pathOf(["downstream", "clusters", name, "release"]);
      return kubernetes && release !== config.release ? { path, kubernetes, role: "workload" as const } : [];
    },
  );
  const own = { path: "release", kubernetes: facts.release.kubernetes, role: "management" as const };
  const [, ranges] =
    Object.entries(kubernetesByCore).findLast(
      ([first]) => minorOf(first) === minorOf(version) && compareVersions(version, first) >= 0,
    ) ?? [];
  return [own, ...downstream].flatMap(({ path, kubernetes, role }) => {
    const range = ranges?.[role];
    return problemIf(minorsOutside(kubernetes, range) > 0, {
      path,
      message: `has Kubernetes ${minorOf(kubernetes)}, which Cluster API ${version} does not support`,
      allowed: `a release with Kubernetes ${range && rangeText(range)}`,
      hint: `or set charts.${coreProvider} in the release ${config.release} to a version that supports it`,
    });
  });
}

/**
 * Refuses providers for Talos that are too old for Cluster API.
 * Cluster API 1.16 ends the contract v1beta1, which the providers for Talos have. Source: its versions.md of v1.14.2.
 */
export function contractProblems(addons: readonly AddonPlan[]): Problem[] {
  const versions = providerVersions(addons);
  const core = versions[coreProvider];
  if (!core || compareVersions(core, "1.16") < 0) return [];
  return Object.entries({ [bootstrapProvider]: "0.7", "cluster-api-control-plane-talos": "0.6" }).flatMap(
    ([name, next]) =>
      problemIf(compareVersions(versions[name] ?? next, next) < 0, {
        path: "release",
        message: `has Cluster API ${core}, which no longer supports ${name} ${versions[name]}`,
        allowed: `charts.${coreProvider} up to 1.15`,
      }),
  );
}
