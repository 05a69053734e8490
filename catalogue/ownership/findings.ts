/** Compares new add-ons with the running cluster, and words the refusals. */
import { plainVersion } from "../../config/addons.ts";
import { settingsPlace } from "../../config/command-name.ts";
import { type Problem, problemIf } from "../../config/problems.ts";
import { valueAt } from "../../config/schema-tree.ts";
import { engineTypes } from "../../operations/addons/engines.ts";
import { engineNames } from "../../operations/addons/git-readers.ts";
import type { Inventory, InventoryReader } from "../../operations/picture/owner-inventory.ts";
import { engineNamespace } from "../delivery/argocd.ts";
import { fluxNamespaceName } from "../delivery/flux.ts";
import { versionGroup } from "../versions/upgrade-rules.ts";
import { type Conflict, conflictsOf, withoutOwn } from "./conflicts.ts";
import { type Footprint, type StoredObjects, storedIds } from "./footprints.ts";
import { Owners } from "./owners.ts";

export interface Question {
  footprints: readonly Footprint[];
  stored: StoredObjects;
  /** The keys of the stack file with these names. */
  adopt: readonly string[];
  provided: readonly string[];
  /** Add-ons that have this key. @default none */
  existingSecrets?: readonly string[];
  /** The key `addons` of the stack file. @default none */
  entries?: Readonly<Record<string, unknown>>;
  /** @default false */
  isImport?: boolean;
}

export interface Findings {
  /** Add-ons that would take over something, whether the stack file allows that or not. */
  foreign: Footprint[];
  refusals: Problem[];
  warnings: Problem[];
}

const manual = 'see "Software that already runs" in docs/import.md';

/** @throws Error if the cluster does not answer */
export async function findForeign(read: InventoryReader, question: Question): Promise<Findings> {
  const { footprints, stored, adopt, existingSecrets = [], isImport = false } = question;
  const planned = footprints.flatMap(({ release }) => release ?? []);
  const needsWorkloads = planned.length > 0 || footprints.some(({ name }) => existingSecrets.includes(name));
  const inventory = await read({
    objects: [...footprints.flatMap(({ objects }) => objects), ...planned.flatMap(({ others }) => others)],
    records: isImport ? "all" : needsWorkloads ? "current" : "none",
  });
  const owners = new Owners(inventory, { stored: storedIds(stored), planned, isImport });
  const findings: Findings = { foreign: [], refusals: missingEngines(question, inventory), warnings: [] };
  for (const footprint of footprints.map((each) => withoutOwn(each, owners))) {
    const conflicts = conflictsOf(footprint, owners);
    if (conflicts.length === 0) continue;
    findings.foreign.push(footprint);
    const { name, path } = footprint;
    const message = `the cluster already has ${listOf(conflicts)}, which this stack has not installed`;
    // Users must create the namespace before they can create the Secrets.
    if (existingSecrets.includes(name) && conflicts.length === 1 && hasIdleNamespace(footprint, inventory)) {
      findings.warnings.push({ path, message: `${message}; removing the add-on will delete it with its Secrets` });
      continue;
    }
    const steps = [...new Set(conflicts.filter((each) => !isAllowedStep(each, question)).flatMap(stepBefore))];
    const effect = effectOf(footprint, conflicts);
    if (adopt.includes(name) && steps.length === 0) {
      findings.warnings.push({ path, message: `${message}; adopt has ${name}, so ${effect}` });
      continue;
    }
    const all = [...steps, ...(adopt.includes(name) ? [] : [`add ${name} to adopt`])].join(", and ");
    findings.refusals.push({ path, message, hint: `${keepHint(footprint)}. Otherwise, ${all}: ${effect}; ${manual}` });
  }
  return findings;
}

/** Returns whether the add-on's namespace exists, and has no workloads. */
function hasIdleNamespace({ objects }: Footprint, { namespaces, workloads }: Inventory): boolean {
  return objects.some(
    ({ kind, metadata: { name } }) =>
      kind === "Namespace" && namespaces.has(name) && !workloads.some(({ metadata }) => metadata.namespace === name),
  );
}

function listOf(conflicts: Conflict[]): string {
  const names = [...new Set(conflicts.map(({ subject }) => `the ${subject}`))];
  const shown = names.length > 9 ? [...names.slice(0, 8), `${names.length - 8} more objects`] : names;
  return new Intl.ListFormat("en-GB").format(shown);
}

function keepHint({ name, path, release }: Footprint): string {
  if (!release) return `to leave them unchanged, revert the change of ${path}`;
  const use = name in engineNames ? `add delivery:${name} to provided` : "list what other add-ons need in provided";
  return `to leave them unchanged, set ${path} to false and ${use}`;
}

function isAllowedStep({ obstacle }: Conflict, { entries }: Question): boolean {
  if (obstacle?.kind !== "version") return false;
  return versionGroup(obstacle.addon)
    .map((addon) => valueAt(entries, [addon, "chart", "allowFrom"]))
    .some((version) => typeof version === "string" && plainVersion(version) === plainVersion(obstacle.running));
}

function stepBefore({ subject, obstacle }: Conflict): string[] {
  switch (obstacle?.kind) {
    case "delivered":
      return [`stop the ${obstacle.by} from managing them, without pruning`];
    case "redirected":
      return [`keep the ${obstacle.field} of the ${subject}, because a change would prune what it has deployed`];
    case "second driver":
      return ["move the data and uninstall the driver in the other namespace"];
    case "version": {
      const { addon, running, reason } = obstacle;
      return [`set addons.${addon}.chart.version to ${running}, because ${addon} ${reason}`];
    }
    default:
      return [];
  }
}

function effectOf({ release }: Footprint, conflicts: Conflict[]): string {
  if (!release) return `\`up\` overwrites these objects, and deletes them when they leave ${settingsPlace()}`;
  const installs = `\`up\` installs chart ${release.chart} ${release.version} with the stack's values`;
  return conflicts.some(({ isElsewhere }) => isElsewhere)
    ? `${installs} as a second installation, which takes over all objects with the same names`
    : `${installs} over them, so check that the software supports this change of its version`;
}

/** Reports an Argo CD or Flux in `provided` that the cluster does not have. */
function missingEngines({ footprints, provided }: Question, { namespaces, missingTypes }: Inventory): Problem[] {
  const homes = { argocd: engineNamespace, flux: fluxNamespaceName };
  return (["argocd", "flux"] as const).flatMap((engine) => {
    const value = `delivery:${engine}`;
    const isUsed = provided.includes(value) && footprints.some(({ delivery }) => delivery === engine);
    return problemIf(isUsed && (missingTypes.has(engineTypes[engine]) || !namespaces.has(homes[engine])), {
      path: "provided",
      value,
      message: `needs ${engineNames[engine]} and the namespace ${homes[engine]} in the cluster`,
      hint: `install both, or remove the entry and set delivery to direct; ${manual}`,
    });
  });
}
