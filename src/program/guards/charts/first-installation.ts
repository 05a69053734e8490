/**
 * Warns of charts that work in the running cluster, but not in an empty one. It does not refuse them, because a
 * program or the user can register a kind in a way that no chart shows.
 */
import { readFileSync } from "node:fs";
import type { AddonPlan } from "../../../addons/addon.ts";
import { filesIn } from "../../../addons/charts/archive.ts";
import { definitionsIn } from "../../../addons/delivery/chart-definitions.ts";
import { deliveryNamed } from "../../../addons/delivery/delivery.ts";
import { waitsFor } from "../../../addons/plan/order.ts";
import { entryOf } from "../../../addons/versions/upgrade-rules.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import { groupOf, type KubernetesObject } from "../../../model/facts.ts";
import { messageOf } from "../../../model/message.ts";
import { observe } from "../../../model/observation.ts";
import { renderTemplate } from "../../../operations/charts/helm.ts";
import { hookEvents, isBuiltIn, isDefinition, objectsIn } from "../../../operations/charts/manifest.ts";
import { findHelm } from "../../../util/helm.ts";
import { type PlannedRelease, withSecrets } from "../../charts/changed-releases.ts";
import { plannedApis, realArchiveOf } from "../../charts/render-release.ts";
import type { ReleaseContext } from "./release-check.ts";

const failure = "a first installation or a recovery can fail";
const guide = "docs/own-charts.md#install-crds-first";

/**
 * Warns if a release would not install in an empty cluster.
 * Never throws, so that the checks of the release's data still run. The warnings can contain secrets.
 * @param rendered objects of the chart. @default it is rendered here
 */
export function firstInstallationWarnings(
  release: PlannedRelease,
  context: ReleaseContext,
  rendered?: readonly KubernetesObject[],
): Promise<string[]> {
  return warningsOf(release, context, rendered).catch((error: unknown) => [
    `the order of ${release.name} was not checked: ${messageOf(error)}`,
  ]);
}

async function warningsOf(
  release: PlannedRelease,
  context: ReleaseContext,
  rendered?: readonly KubernetesObject[],
): Promise<string[]> {
  const archive = await realArchiveOf(release.chart, context.folder);
  if (!archive) return [];
  const objects = rendered ?? (await renderWithout([], release, context, archive)) ?? [];
  const kinds = context.hasTalosManifests ? [] : await kindWarnings(release, context, archive, objects);
  return [...networkWarnings(release, objects), ...kinds];
}

function networkWarnings({ name, neighbors }: PlannedRelease, objects: readonly KubernetesObject[]): string[] {
  const plugin = neighbors.find(({ provides }) => provides?.includes("cni"))?.name;
  if (plugin === undefined || plugin === name || !waitsFor(plugin, name, neighbors)) return [];
  const workload = objects.find(
    (object) =>
      /^(Deployment|StatefulSet|Job)$/.test(object.kind) &&
      (hookEvents(object).length === 0 || hookEvents(object).some((event) => event.endsWith("-install"))) &&
      valueAt(object, ["spec", "template", "spec", "hostNetwork"]) !== true,
  );
  if (!workload) return [];
  return [
    `${failure}: ${name} is installed before ${plugin}, but its ${workload.kind} ${workload.metadata.name} needs the network; only put an add-on without pods before ${plugin}: ${guide}`,
  ];
}

async function kindWarnings(
  release: PlannedRelease,
  context: ReleaseContext,
  archive: string,
  objects: readonly KubernetesObject[],
): Promise<string[]> {
  const { name, neighbors, path } = release;
  // Skip hooks, whose kinds Helm only resolves when it runs them, and the kinds that Talos registers itself.
  const custom = objects.filter(
    (each) => !isBuiltIn(each) && hookEvents(each).length === 0 && groupOf(each.apiVersion) !== "talos.dev",
  );
  const others = neighbors.filter((each) => each.name !== name);
  const earlier = others.filter((each) => waitsFor(name, each.name, neighbors));
  const warnings: string[] = [];
  for (const [group, [first]] of Map.groupBy(custom, ({ apiVersion }) => groupOf(apiVersion))) {
    if (await definerOf(group, earlier, context.folder, true)) continue;
    if (definitionsIn(archive).some(({ spec }) => spec?.group === group)) continue;
    const definer = await definerOf(group, others, context.folder, false);
    const isLater = definer !== undefined && waitsFor(definer, name, neighbors);
    if (!isLater && isRetried(release)) continue;
    // Many charts omit an object if the cluster lacks its kind, so render without the API group before warning.
    const without = await renderWithout([group], release, context, archive);
    if (without?.every(({ apiVersion }) => groupOf(apiVersion) !== group)) continue;
    const hint =
      definer && !isLater
        ? `add ${definer} to \`${path}.after\``
        : `install the CRDs with an add-on without pods, and add it to \`${path}.after\``;
    warnings.push(
      `${failure}: ${name} needs the kind ${first?.kind} of ${group}, which no add-on installs before it; ${hint}: ${guide}`,
    );
  }
  return warnings;
}

/**
 * Returns whether the installation is retried until a missing kind exists. Argo CD and Sveltos do retry. That doesn't
 * help the CNI or DNS add-on, because the tool that installs the kind can't run without those two.
 */
function isRetried({ name, neighbors, cluster }: PlannedRelease): boolean {
  const { delivery, provides = [] } = neighbors.find((each) => each.name === name) ?? {};
  const retries = cluster !== undefined || deliveryNamed(delivery).retriesUnknownKinds === true;
  return retries && !provides.includes("cni") && !provides.includes("dns");
}

/**
 * Returns the name of an add-on that installs the CRDs of an API group.
 * @param trustsUnknown whether a chart of the user counts as installing them if its content is unknown
 */
async function definerOf(
  group: string,
  addons: readonly AddonPlan[],
  folder: string,
  trustsUnknown: boolean,
): Promise<string | undefined> {
  const declared = addons.find(
    ({ name, provides, objects }) =>
      Object.keys(entryOf(name)?.definitions ?? {}).some((api) => groupOf(api) === group) ||
      provides.includes(`crd:${group}`) ||
      objects.some((each) => isDefinition(each) && valueAt(each, ["spec", "group"]) === group),
  );
  if (declared) return declared.name;
  const defines = (text: string): boolean =>
    text.includes("CustomResourceDefinition") &&
    [...text.matchAll(/\bgroup"?: *["']?([\w.-]+)/g)].some(([, found]) => found === group);
  for (const { name, chart } of addons) {
    if (!chart) continue;
    const archive = await observe(() => realArchiveOf(chart, folder));
    const files = archive.isKnown && archive.value && filesIn(readFileSync(archive.value), /\.(ya?ml|json)$/);
    if (files ? files.some(defines) : trustsUnknown && !entryOf(name)) return name;
  }
  return undefined;
}

/** Renders a first installation in a cluster that lacks some API groups. Returns undefined if a template fails. */
async function renderWithout(
  groups: readonly string[],
  release: PlannedRelease,
  { reach, secrets }: ReleaseContext,
  archive: string,
): Promise<KubernetesObject[] | undefined> {
  const { name, namespace, kubernetes } = release;
  const { program, reason } = await findHelm();
  if (program === undefined) throw new Error(reason);
  const all = [...((await (await reach(release.cluster))?.apis()) ?? []), ...plannedApis(release)];
  const apis = all.filter((api) => !groups.some((group) => api.startsWith(`${group}/`)));
  const chart = { name, namespace, archive, values: withSecrets(release.values, secrets) };
  const output = await renderTemplate(program, chart, { kubernetes, apis, isUpgrade: false, withDefinitions: false });
  return output.error === undefined ? objectsIn(output.manifest) : undefined;
}
