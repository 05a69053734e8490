/** Checks the machine configurations of a downstream cluster. Cluster API generates them in the older form. */

import { parse } from "yaml";
import { describe, pathOf } from "../../../config/problems.ts";
import { inUse, poolsOf } from "../../../model/machine-groups.ts";
import { type CheckedConfigurations, checkCandidates } from "../../../talos/config/checks/index.ts";
import { findingAt } from "../../../talos/config/checks/subject.ts";
import { formOf } from "../../../talos/config/forms/versions.ts";
import { patchProblems } from "../../../talos/config/patches/patch-problems.ts";
import { placedPatches } from "../../../talos/config/patches/stack-patches.ts";
import { clusterApiMachines } from "../infrastructure/infrastructures.ts";
import { clusterApiPatches, mergedDownstreamPatches } from "./cluster-api-patches.ts";
import type { DownstreamCluster } from "./downstream-cluster.ts";
import { unquotedWarnings } from "./unquoted-patches.compat.ts";

/** Lists that keep Orrery's entries first. Another text of a patch would replace all machines. */
const defaultLists = { "machine.network.nameservers": "dns.servers", "machine.time.servers": "ntpServers" };

export function unquotedPatchWarnings(cluster: DownstreamCluster): string[] {
  const groups = cluster.unquotedPatches ? inUse(poolsOf(cluster.config)) : [];
  const machines = clusterApiMachines[cluster.config.infrastructure];
  return unquotedWarnings(
    cluster,
    groups.flatMap((group) => clusterApiPatches(cluster, group, machines)),
  );
}

export function checkDownstreamConfigurations(cluster: DownstreamCluster): CheckedConfigurations {
  const { name, config, release, addresses } = cluster;
  const pathAt = (keys: string[]): string => pathOf(["downstream", "clusters", name, ...keys, "patches"]);
  const groups = inUse(poolsOf(config));
  const lists = [{ keys: [], settings: config }, ...groups];
  const problems = lists.flatMap(({ keys, settings }) => patchProblems(pathAt(keys), settings.patches ?? []));
  if (problems.length > 0) return { problems, warnings: [] };
  const [common = [], ...ofGroups] = lists.map(({ keys, settings }) =>
    placedPatches(pathAt(keys), settings.patches ?? []),
  );
  const written = [...common, ...ofGroups.flat()];
  if (written.length === 0) return { problems, warnings: [] };
  const unpatched = { ...cluster, config: { ...config, patches: [] } };
  const { talos, kubernetes } = release;
  const format = formOf(talos, talos);
  const candidates = groups.map((group, index) => {
    const { role, settings } = group;
    const own = clusterApiPatches(
      unpatched,
      { ...group, settings: { ...settings, patches: [] } },
      clusterApiMachines[config.infrastructure],
    );
    return {
      ...{ role, nodes: [], addresses, release },
      patches: [...own.map((text) => ({ content: parse(text) })), ...common, ...(ofGroups[index] ?? [])],
      generation: { cluster: name, endpoint: addresses.endpoint, role, talos, format, kubernetes },
      extensions: [...release.extensions, ...release.customExtensions].map((extension) => extension.name),
    };
  });
  const checked = checkCandidates(candidates, (patches, role) => mergedDownstreamPatches(patches, cluster, role));
  const appended = Object.entries(defaultLists).flatMap(([list, key]) =>
    findingAt({ patches: written }, list, { message: `come after ${key} of orrery:shared, and do not replace them` }),
  );
  return { ...checked, warnings: [...checked.warnings, ...appended.map(describe)] };
}
