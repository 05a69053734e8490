/**
 * Applies the CRDs in a chart's `crds` folder during an upgrade, for add-ons that do not list their CRDs. Such a chart
 * can bundle the CRDs of other software, and Helm marks no CRD with an owner. Orrery therefore only updates CRDs that
 * this stack has created for this chart alone.
 * Source: github.com/helm/helm, v3.18.6: pkg/action/install.go (`installCRDs` skips existing ones), pkg/kube/client.go
 * (`getManagedFieldsManager`).
 */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { cli, needsRealCluster } from "../../config/command-name.ts";
import { compareVersions } from "../../config/compatibility.ts";
import { valueAt } from "../../config/schema-tree.ts";
import { groupOf } from "../../model/facts.ts";
import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { applyDefinitions, liveDefinitions } from "../../operations/addons/definitions.ts";
import { originOf } from "../../operations/observed/origin.ts";
import type { LiveObject } from "../../operations/observed/owner-inventory.ts";
import type { AddonPlan } from "../addon.ts";
import { archivePath } from "../charts/archive.ts";
import { entryOf } from "../versions/upgrade-rules.ts";
import { type Definition, definitionsIn } from "./chart-definitions.ts";

/** Inputs of a Helm release; `chart` is the path of its archive in the project. */
export interface ChartInputs {
  name: string;
  chart: string;
  version?: string;
}

interface DefinitionsContext {
  addons: readonly AddonPlan[];
  /** The stack file's `provided`: what other tools have installed, such as `crd:<group>`. @default none */
  provided?: readonly string[];
  /** Folder of the project. @default the current folder */
  folder?: string;
}

/**
 * Applies the new chart's CRDs that belong to this add-on alone. A downgrade changes nothing, because older CRDs would
 * drop fields of the objects.
 * @returns warnings about the CRDs that are not updated
 * @throws Error with the output of kubectl
 */
export async function updateOwnDefinitions(
  [before, after]: [ChartInputs, ChartInputs],
  context: DefinitionsContext,
  kubeconfig: KubeconfigText,
): Promise<string[]> {
  const { name, chart, version = "" } = after;
  if (compareVersions(version, before.version ?? "") < 0) return [];
  const archive = join(context.folder ?? "", chart);
  const all = definitionsIn(archive);
  if (all.length === 0) return [];
  const live = await liveDefinitions(
    all.map(({ metadata }) => metadata.name),
    kubeconfig,
  );
  const ownerOf = plannedOwners(name, context);
  const liveOf = (definition: Definition) => live.find(({ metadata }) => metadata.name === definition.metadata.name);
  const reasonOf = (definition: Definition): string | undefined => {
    const found = liveOf(definition);
    const owner = ownerOf(definition, found !== undefined);
    return owner ? `they also belong to ${owner}` : found && obstacleIn(found, definition);
  };
  // Helm omits the CRDs of a disabled subchart. So a missing CRD is only created if its API group is in use: by the top
  // chart, or by an existing CRD of this add-on.
  const used = [...definitionsIn(archive, "top"), ...all.filter((each) => liveOf(each) && !reasonOf(each))];
  const groups = new Set(used.map(({ spec }) => spec?.group));
  const byReason = Map.groupBy(
    all.filter((each) => liveOf(each) || groups.has(each.spec?.group)),
    reasonOf,
  );
  const own = byReason.get(undefined);
  if (own) await applyDefinitions(name, own, kubeconfig);
  return [...byReason].flatMap(([reason, kept]) => {
    const names = kept.map(({ metadata }) => metadata.name).join(", ");
    const hint = `if ${version} needs newer ones, apply them from the folder crds of ${chart} with \`${needsRealCluster(`${cli("kubectl")} apply --server-side --force-conflicts`)}\``;
    return reason ? `add-on ${name}: the CRDs ${names} are not updated, because ${reason}; ${hint}` : [];
  });
}

/**
 * Returns the preview's notice about the CRDs of an upgrade. It cannot name their owners, because only `up` asks the
 * cluster for those.
 */
export function ownDefinitionsNotice([before, after]: [ChartInputs, ChartInputs], folder: string): string | undefined {
  const { name, chart, version = "" } = after;
  if (before.chart === chart || entryOf(name)?.definitions) return undefined;
  if (compareVersions(version, before.version ?? "") < 0) return undefined;
  const [earlier = [], all = []] = [before.chart, chart].map((path) =>
    existsSync(join(folder, path)) ? definitionsIn(join(folder, path)) : [],
  );
  if (all.length === 0) return undefined;
  const changed = all.filter((each) => !earlier.some((other) => isDeepStrictEqual(other, each)));
  const names = changed.map(({ metadata }) => metadata.name).join(", ");
  return `add-on ${name}: \`up\` applies the CRDs of chart ${version}, except those of other tools and add-ons${names && `; new or changed: ${names}`}`;
}

/** Returns a function that names the other add-on or tool that also provides a CRD. */
function plannedOwners(
  addon: string,
  { addons, provided = [], folder = "" }: DefinitionsContext,
): (definition: Definition, exists: boolean) => string | undefined {
  const others = addons.map(({ name, chart, objects, objectsBefore }) => {
    const archive = chart && name !== addon ? join(folder, archivePath(chart)) : "";
    const groups = Object.keys(entryOf(name)?.definitions ?? {}).map(groupOf);
    const inChart = groups.length === 0 && existsSync(archive) ? definitionsIn(archive) : [];
    const applied = [...objectsBefore, ...objects].filter(({ kind }) => kind === "CustomResourceDefinition");
    return { name, groups, inChart, applied };
  });
  return ({ metadata, spec: { group } = { group: "" } }, exists) => {
    if (provided.includes(`crd:${group}`)) return "another tool";
    // A CRD in another add-on's chart only counts if it already exists, because Helm creates a missing CRD for
    // whichever chart comes first.
    const owner = others.find(
      ({ groups, inChart, applied }) =>
        groups.includes(group) ||
        [...applied, ...(exists ? inChart : [])].some((other) => other.metadata.name === metadata.name),
    );
    return owner && `add-on ${owner.name}`;
  };
}

function obstacleIn(live: LiveObject, { spec }: Definition): string | undefined {
  // Matches the field managers of Helm in Pulumi's Kubernetes provider, and of Orrery. If a Pulumi program applies an
  // object itself, the field manager has a suffix and does not match.
  const isOwn = ({ manager }: { manager: string }): boolean => /^(pulumi-(resource-)?kubernetes|orrery)$/.test(manager);
  const { managedFields = [] } = live.metadata;
  const { release, application } = originOf(live);
  if (!managedFields.some(isOwn) || release || application) return "another tool has installed them";
  // `spec.versions`, with all schemas, is a single managed field, so its manager shows who has changed the CRD.
  const other = managedFields.find((each) => !isOwn(each) && valueAt(each, ["fieldsV1", "f:spec", "f:versions"]));
  if (other) return `${other.manager} has changed them`;
  const stored = (valueAt(live, ["status", "storedVersions"]) ?? []) as string[];
  const isKept = (version: string): boolean => spec?.versions?.some(({ name }) => name === version) === true;
  return stored.every(isKept) ? undefined : "the chart lacks a version in their status.storedVersions";
}
