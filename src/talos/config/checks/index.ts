/** Checks the machine configurations that the patches of a stack file produce. */

import { orrery } from "../../../config/command-name.ts";
import { emptyPatches } from "../../../config/patch-sources.ts";
import { describe, type Problem } from "../../../config/problems.ts";
import { parseAll } from "../../../config/unique-keys.ts";
import type { ClusterFacts, NodePlan } from "../../../model/facts.ts";
import { folded } from "../forms/fold.ts";
import { formOf } from "../forms/versions.ts";
import { patchWarnings } from "../patches/patch-placeholders.ts";
import { mergedPatches, placedClusterPatches } from "../patches/patches.ts";
import { isWritten, type PlacedPatch, type Plain } from "../patches/stack-patches.ts";
import { validate } from "../talos-validation.ts";
import type { Generation } from "../talosctl-generate.ts";
import type { PatchContext } from "../types.ts";
import { shortKubeconfig } from "./admin-kubeconfig.ts";
import {
  componentFlags,
  dnsService,
  manifestsOf,
  maskFlags,
  missingDependencies,
  missingModules,
  unloadedIpvs,
  unregisteredNodes,
} from "./components.ts";
import { movedContainerdSettings } from "./containerd-sections.ts";
import { missingFiles, unwritableMounts } from "./files.ts";
import { closedPorts } from "./firewall.ts";
import { evictionThresholds, kubeletConflicts, kubeletKeys } from "./kubelet.ts";
import { vlanSelectors } from "./link-selectors.ts";
import { nodeLink } from "./links.ts";
import { otherDns, overridingFlags, taintsOfWorkers, unreachableEtcd, unusedServices } from "./overrides.ts";
import { proxiedCluster } from "./proxy.ts";
import type { Check, MachineConfigProblem, Subject } from "./subject.ts";
import { systemMounts } from "./system-mounts.ts";
import {
  droppedProvisioning,
  outgrownLimits,
  partitionedDisks,
  systemDiskVolumes,
  unencryptedPartitions,
} from "./volumes.ts";

const checks: Check[] = [
  ...[missingFiles, unwritableMounts, kubeletKeys, evictionThresholds, kubeletConflicts, componentFlags],
  ...[unregisteredNodes, closedPorts, systemDiskVolumes, partitionedDisks, unencryptedPartitions, nodeLink],
  ...[overridingFlags, otherDns, taintsOfWorkers, unreachableEtcd, proxiedCluster, maskFlags, vlanSelectors],
  ...[droppedProvisioning, outgrownLimits, systemMounts, movedContainerdSettings, shortKubeconfig, unloadedIpvs],
];

/** Start of the warning for a missing `talosctl`. */
export const skippedPatchCheck = "patches and volumes are not checked";

export interface CheckedConfigurations {
  problems: Problem[];
  warnings: string[];
  /** The warnings that the user must fix or accept in `acceptRisks`. @default none */
  risks?: MachineConfigProblem[];
}

/** A configuration before it is generated. */
interface Candidate extends Omit<Subject, "documents" | "main"> {
  generation: Generation;
  /** Names of the extensions in the machine's image. */
  extensions: readonly string[];
}

/**
 * Checks the nodes that have patches or user volumes. Paths are relative to `orrery:cluster`.
 * @param reported problems of the plan. A patch with such a problem is left out, so that Talos doesn't report it again
 */
export function checkConfigurations(context: PatchContext, reported: readonly Problem[] = []): CheckedConfigurations {
  const { facts, config } = context;
  const { nodes, addresses, release } = facts;
  const patchesOf = placedClusterPatches(context);
  const ofRelease = [...release.extensions, ...release.customExtensions].map(({ name }) => name);
  const isReported = (patch: PlacedPatch) =>
    isWritten(patch) && reported.some(({ path }) => path.startsWith(patch.path));
  const candidates = nodes.map((node) => ({
    ...{ role: node.role, node, nodes, addresses, release },
    patches: patchesOf(node, `installer:${release.talos}`).filter((patch) => !isReported(patch)),
    generation: generationOf(facts, node),
    extensions: node.image?.extensions ?? ofRelease,
  }));
  // An imported cluster (one with `kept`) already has a DNS service, so a patch can disable CoreDNS without a warning.
  const provided = [...config.provided, ...(config.kept ? [dnsService] : [])];
  const checked = checkCandidates(candidates, (patches, role) => mergedPatches(patches, context, role), provided);
  return { ...checked, warnings: [...checked.warnings, ...emptyPatches(config).map(describe)] };
}

export function generationOf(facts: ClusterFacts, { role }: NodePlan): Generation {
  const { talos, kubernetes } = facts.release;
  const format = formOf(talos, facts.configurationVersion);
  return { cluster: facts.name, endpoint: facts.addresses.endpoint, role, talos, format, kubernetes };
}

/** Generates and checks each configuration. @param merge merges the user's patches with Orrery's, as for a real node */
export function checkCandidates(
  candidates: readonly Candidate[],
  merge: (patches: readonly PlacedPatch[], role: Subject["role"]) => readonly PlacedPatch[],
  provided: readonly string[] = [],
): CheckedConfigurations {
  const findings: MachineConfigProblem[] = [];
  const generated = new Map<string, Plain[] | undefined>();
  const subjects = candidates.flatMap((candidate) => {
    const { generation, patches } = candidate;
    if (patches.every(({ path }) => path === undefined)) return [];
    const shape = shapeOf(candidate);
    if (!generated.has(shape)) {
      const { text, problems, isSkipped, failure } = validate(generation, patches, (list) =>
        merge(list, candidate.role),
      );
      const message = `${skippedPatchCheck}, because ${failure ?? `talosctl ${generation.talos} is not installed`}`;
      const hint = failure ? "run the command again" : `run \`${orrery("setup")}\``;
      if (isSkipped) findings.push({ path: "", message, hint, isWarning: true });
      findings.push(...problems, ...patches.filter(isWritten).flatMap(patchWarnings));
      const documents = text === undefined ? undefined : parseAll(text).map((each) => each.toJS());
      generated.set(shape, documents && folded(documents));
    }
    const documents = generated.get(shape);
    return documents ? [{ ...candidate, documents, main: documents.find(({ kind }) => !kind) ?? {} }] : [];
  });
  const manifests = subjects
    .flatMap((subject) => (subject.role === "worker" ? [] : manifestsOf(subject)))
    .concat(provided)
    .join("\n");
  for (const subject of subjects) {
    findings.push(...checks.flatMap((check) => check(subject)));
    findings.push(...missingDependencies(subject, manifests), ...missingModules(subject, subject.extensions));
    findings.push(...unusedServices(subject, subject.extensions));
  }
  const unique = [...new Map(findings.map((finding) => [`${finding.path} ${finding.message}`, finding])).values()];
  const risks = unique.filter(({ risk }) => risk);
  return {
    ...(risks.length > 0 && { risks }),
    problems: unique.filter(({ isWarning }) => !isWarning),
    warnings: unique.filter(({ isWarning }) => isWarning).map(describe),
  };
}

/** Returns a key for nodes with the same patches, whose configurations only differ in values such as their names. */
function shapeOf({ role, patches }: Candidate): string {
  const keysOnly = (_key: string, value: unknown) => (typeof value === "string" ? "" : value);
  return [role, ...patches.map(({ path, content }) => path ?? JSON.stringify(content, keysOnly))].join("\n");
}
