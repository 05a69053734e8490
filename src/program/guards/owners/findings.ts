/** Finds what other tools have installed in the place of new add-ons, and writes the refusals and warnings. */

import { hasCephDrivers } from "../../../addons/ceph-drivers.ts";
import { deliveries, deliveryNamed } from "../../../addons/delivery/delivery.ts";
import { type Footprint, objectOf, type Question, storedIds } from "../../../addons/ownership/footprints.ts";
import { Owners } from "../../../addons/ownership/owners.ts";
import { versionGroup } from "../../../addons/versions/upgrade-rules.ts";
import { plainVersion } from "../../../config/addons.ts";
import { settingsPlace } from "../../../config/command-name.ts";
import { type Problem, problemIf } from "../../../config/problems.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import { truncateList } from "../../../model/truncate-list.ts";
import type { Inventory, InventoryReader, InventoryRequest } from "../../../operations/observed/owner-inventory.ts";
import { type Conflict, conflictsOf, withoutOwn } from "./conflicts.ts";
import { namespaceUse } from "./existing-namespaces.ts";

export type { Question };

export interface Findings {
  /** Add-ons that would take over something, whether the stack file allows that or not. */
  foreign: Footprint[];
  refusals: Problem[];
  warnings: Problem[];
}

const manual = 'see "Software that already runs" in docs/import.md';

/** @throws Error if the cluster does not answer */
export async function findForeign(read: InventoryReader, question: Question): Promise<Findings> {
  const { footprints, adopt, existingSecrets = [], isImport = false } = question;
  const planned = footprints.flatMap(({ release }) => release ?? []);
  const needsWorkloads = planned.length > 0 || footprints.some(({ name }) => existingSecrets.includes(name));
  // Only Helm's release records show whether the release that Rook's CSI drivers name exists.
  const needsRecords = needsWorkloads || footprints.some(hasCephDrivers);
  const request: InventoryRequest = {
    objects: [...footprints.flatMap(({ objects }) => objects), ...planned.flatMap(({ others }) => others)],
    records: isImport ? "all" : needsRecords ? "current" : "none",
  };
  const first = ownersIn(await read(request), question);
  const hasSimilar = footprints.some((each) => conflictsOf(withoutOwn(each, first), first).some(isHarmless));
  const owners = hasSimilar ? ownersIn(await read({ ...request, hasClusterWide: true }), question) : first;
  const findings = namespaceFindings(question, owners);
  findings.refusals.push(...missingEngines(question, owners.inventory));
  for (const footprint of footprints.map((each) => withoutOwn(each, owners))) {
    const { name, path } = footprint;
    const found = conflictsOf(footprint, owners);
    if (found.length === 0) continue;
    const conflicts = found.filter((each) => !isHarmless(each));
    if (conflicts.length === 0) {
      findings.warnings.push({ path, message: `is installed in addition to ${listOf(found)}` });
      continue;
    }
    findings.foreign.push(footprint);
    const message = `the cluster already has ${listOf(conflicts)}, which this stack has not installed`;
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

/**
 * Returns the namespaces that new add-ons must use without owning them.
 * @throws Error if the cluster does not answer
 */
export async function existingNamespaces(read: InventoryReader, question: Question): Promise<string[]> {
  const needsWorkloads = question.footprints.some(({ name }) => question.existingSecrets?.includes(name));
  const owners = ownersIn(await read({ objects: [], records: needsWorkloads ? "current" : "none" }), question);
  const uses = question.footprints.flatMap((each) => namespaceUse(each, owners, question) ?? []);
  return uses.flatMap(({ name, isKept }) => (isKept ? name : []));
}

function ownersIn(inventory: Inventory, { footprints, stored, isImport = false }: Question): Owners {
  const planned = footprints.flatMap(({ release }) => release ?? []);
  return new Owners(inventory, { stored: storedIds(stored), planned, isImport });
}

function namespaceFindings(question: Question, owners: Owners): Findings {
  const findings: Findings = { foreign: [], refusals: [], warnings: [] };
  for (const footprint of question.footprints) {
    const use = namespaceUse(footprint, owners, question);
    if (!use) continue;
    findings.foreign.push({ ...footprint, release: undefined, objects: [objectOf("v1", "Namespace", use.name)] });
    findings.warnings.push(...use.warnings);
    findings.refusals.push(
      ...use.refusals,
      ...problemIf(use.isKept && !footprint.namespace?.isKept && !question.isImport, {
        path: footprint.path,
        message: `the namespace ${use.name} already exists, which was unknown when this run began`,
        hint: "run `up` again, which uses it without changing it",
      }),
    );
  }
  return findings;
}

function isHarmless(conflict: Conflict): boolean {
  return conflict.isHarmless === true;
}

function listOf(conflicts: Conflict[]): string {
  const names = [...new Set(conflicts.map(({ subject }) => `the ${subject}`))];
  const shown = truncateList(names, 9, { keep: 8, label: (more) => `${more} objects` });
  return new Intl.ListFormat("en-GB").format(shown);
}

function keepHint({ name, path, release }: Footprint): string {
  if (!release) return `to leave them unchanged, revert the change of ${path}`;
  const use = deliveryNamed(name).installation
    ? `add delivery:${name} to provided`
    : "list what other add-ons need in provided";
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

/** Reports a tool such as Argo CD or Flux that the setting `provided` lists, but that the cluster does not have. */
function missingEngines({ footprints, provided }: Question, { namespaces, missingTypes }: Inventory): Problem[] {
  return deliveries().flatMap(({ name: engine, installation }) => {
    if (!installation) return [];
    const { title, namespace, type } = installation;
    const value = `delivery:${engine}`;
    const isUsed = provided.includes(value) && footprints.some(({ delivery }) => delivery === engine);
    return problemIf(isUsed && (missingTypes.has(type) || !namespaces.has(namespace)), {
      path: "provided",
      value,
      message: `needs ${title} and the namespace ${namespace} in the cluster`,
      hint: `install both, or remove the entry and set delivery to direct; ${manual}`,
    });
  });
}
