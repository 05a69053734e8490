/** Checks the machine configurations of a downstream cluster. Cluster API generates them in the older form. */
import { parse } from "yaml";
import { describe, pathOf } from "../../../config/problems.ts";
import type { DownstreamCluster } from "../../../facts/downstream-cluster.ts";
import { clusterApiMachines } from "../../infrastructures.ts";
import { clusterApiPatches, mergedDownstreamPatches } from "../cluster-api-patches.ts";
import { formOf } from "../forms/versions.ts";
import { patchProblems } from "../patch-problems.ts";
import { placedPatches } from "../stack-patches.ts";
import { type CheckedConfigurations, checkCandidates } from "./index.ts";
import { findingAt } from "./subject.ts";

/** Lists that keep Orrery's entries first. Another text of a patch would replace all machines. */
const defaultLists = { "machine.network.nameservers": "dns.servers", "machine.time.servers": "ntpServers" };

export function checkDownstreamConfigurations(cluster: DownstreamCluster): CheckedConfigurations {
  const { name, config, release, addresses } = cluster;
  const path = pathOf(["downstream", "clusters", name, "patches"]);
  const problems = patchProblems(path, config.patches);
  if (problems.length > 0 || config.patches.length === 0) return { problems, warnings: [] };
  const written = placedPatches(path, config.patches);
  const unpatched = { ...cluster, config: { ...config, patches: [] } };
  const { talos, kubernetes } = release;
  const format = formOf(talos, talos);
  const roles = config.workers === 0 ? (["controlplane"] as const) : (["controlplane", "worker"] as const);
  const candidates = roles.map((role) => {
    const own = clusterApiPatches(unpatched, role, clusterApiMachines[config.infrastructure]);
    return {
      ...{ role, nodes: [], addresses, release },
      patches: [...own.map((text) => ({ content: parse(text) })), ...written],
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
