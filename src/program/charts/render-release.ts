/** Renders a Helm release in the same way as the tool that will install it: Pulumi, Argo CD, Flux or Sveltos. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { Chart, Values } from "../../addons/addon.ts";
import { archivePath, chartsFolder, hasTemplates } from "../../addons/charts/archive.ts";
import { ChartStore } from "../../addons/charts/chart-store.ts";
import {
  dependenciesOf,
  type Templates,
  templatesIn,
  usesLookup,
  usesRevision,
} from "../../addons/charts/template-texts.ts";
import { entryOf } from "../../addons/versions/upgrade-rules.ts";
import { clusterKey, locate, stackFileName } from "../../config/index.ts";
import { describe } from "../../config/problems.ts";
import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { type HelmOutput, renderTemplate, renderUpgrade } from "../../operations/charts/helm.ts";
import type { PlannedRelease } from "./changed-releases.ts";

/** Cache for charts that only Argo CD, Flux or Sveltos installs, and that `orrery vendor` therefore doesn't keep. */
const cacheFolder = ".orrery/charts";

const lookupDoubt = "the template looks up objects, which this run can create";

/**
 * Returns whether Kubernetes is simulated by the lab. Helm cannot connect to it, and the lab's chart repositories only
 * serve placeholders.
 */
function isSimulated(): boolean {
  return "ORRERY_LAB" in process.env && !process.env.ORRERY_LAB_REAL_API;
}

/** Returns the path of a chart's archive, and downloads it if necessary. @throws Unavailable */
export async function archiveOf(chart: Chart, project: string): Promise<string> {
  if (chart.local) return join(project, archivePath(chart));
  const vendor = new ChartStore(project, chartsFolder);
  return (vendor.has(chart) ? vendor : new ChartStore(project, cacheFolder)).provide(chart);
}

/** Like {@link archiveOf}, but returns undefined if the chart is only a placeholder of the lab. */
export async function realArchiveOf(chart: Chart, project: string, isLab = isSimulated()): Promise<string | undefined> {
  const isPresent = chart.local || [chartsFolder, cacheFolder].some((each) => new ChartStore(project, each).has(chart));
  if (isLab && (chart.manifests || !isPresent)) return undefined;
  const archive = await archiveOf(chart, project);
  return hasTemplates(readFileSync(archive)) ? archive : undefined;
}

export interface RenderTarget {
  helm: string;
  archive: string;
  isUpgrade: boolean;
  /** Access to the cluster. @default the cluster does not exist, or does not answer */
  cluster?: { kubeconfig: KubeconfigText; apis: () => Promise<string[]> };
}

interface Rendering {
  output: HelmOutput;
  templates: Templates;
  /**
   * Why the real installation may render differently.
   * @default it renders the same
   */
  doubt?: string;
  /** Whether the error only depends on what the cluster has answered to `lookup`. @default false */
  isAnswered?: boolean;
  /** Kinds that the upgrade needs but the cluster lacks, as `group/version/Kind`. @default none is known */
  missingKinds?: string[];
  /** Renders the chart in the same way with other values. */
  again: (values: Values) => Promise<HelmOutput>;
}

type RenderedRelease = Pick<PlannedRelease, "name" | "namespace" | "kubernetes" | "application" | "neighbors">;

/**
 * Renders a release with a dry run of its upgrade if the cluster allows that, and otherwise with `helm template`.
 * @param values with their secrets filled in
 */
export async function renderRelease(
  release: RenderedRelease,
  values: Values,
  target: RenderTarget,
): Promise<Rendering> {
  const { name, namespace, kubernetes, application } = release;
  const { helm, archive, cluster } = target;
  const templates = templatesIn(readFileSync(archive));
  // Argo CD always renders a first installation, without access to the cluster.
  const isUpgrade = target.isUpgrade && !application;
  const kubeconfig = application || isSimulated() ? undefined : cluster?.kubeconfig;
  const missingKinds: string[] = [];
  if (kubeconfig && isUpgrade) {
    const again: Rendering["again"] = (values) => renderUpgrade(helm, { name, namespace, archive, values }, kubeconfig);
    const output = await again(values);
    // An error here is not final, because the run can first add APIs, upgrade Kubernetes or repair an interrupted
    // release. So `helm template` tries again below, with the planned APIs and version.
    if (output.error === undefined) return { output, templates, again };
    for (const [, kind, api] of output.error.matchAll(/no matches for kind "(.*?)" in version "(.*?)"/g))
      missingKinds.push(`${api}/${kind}`);
  }
  const apis = [...new Set([...((await cluster?.apis()) ?? []), ...plannedApis(release)])];
  const options = { kubernetes, apis, isUpgrade, kubeconfig, withDefinitions: application !== undefined };
  const again: Rendering["again"] = (values) => renderTemplate(helm, { name, namespace, archive, values }, options);
  const output = await again(values);
  const isInexact = isUpgrade && (usesRevision(templates) || (!kubeconfig && usesLookup(templates)));
  const inexact = isInexact ? "the chart reads its revision or objects of the cluster" : undefined;
  const doubt = output.error ? doubtOf(output.error, release, templates, target) : inexact;
  const hasLookedUp = kubeconfig !== undefined && !output.error?.includes("error calling lookup");
  // `helm template` always renders revision 1, so an error that depends on the revision may not occur in an upgrade.
  const readsRevision = isUpgrade && dependenciesOf(output.error ?? "", templates).onRevision;
  return {
    output,
    templates,
    again,
    missingKinds,
    doubt,
    isAnswered: doubt === lookupDoubt && hasLookedUp && !readsRevision,
  };
}

export function plannedApis({ neighbors }: RenderedRelease): string[] {
  return neighbors
    .flatMap(({ name }) => Object.entries(entryOf(name)?.definitions ?? {}))
    .flatMap(([api, kinds]) => [
      api,
      ...Object.values(kinds)
        .flat()
        .map((kind) => `${api}/${kind}`),
    ]);
}

/** Returns why a rendering error may be gone when `up` installs the chart; undefined if it will occur again. */
function doubtOf(
  error: string,
  { name, neighbors, application }: RenderedRelease,
  templates: Templates,
  { cluster }: RenderTarget,
): string | undefined {
  if (/cluster unreachable|failing loading "http|dial tcp/.test(error)) return "a server does not answer";
  const { onObjects, onApis } = dependenciesOf(error, templates);
  if (onObjects && !application) return lookupDoubt;
  // Only built-in add-ons declare the APIs that they install, so any other add-on may bring the missing API.
  const hasUnknownApis = !cluster || neighbors.some((each) => each.name !== name && !entryOf(each.name));
  return onApis && hasUnknownApis ? "the template asks for APIs, which this run can install" : undefined;
}

/** Returns a refusal that points to a Helm release's settings in the stack file. */
export function refusalOf(stack: string, path: string, message: string, hint: string): string {
  return locate([{ path, message, hint }], stackFileName(stack), clusterKey).map(describe).join();
}

/** Turns a rendering error into a refusal, at the wrong value if Helm names one. @param error without secrets */
export function renderRefusal(stack: string, { path, chart }: PlannedRelease, error: string): string {
  const isOfSchema = error.startsWith("values don't meet");
  const [, owner, pointer = ""] = /^([\w.-]+):\n[\s\S]*?- at '([^']*)': (?!validation failed)/m.exec(error) ?? [];
  const keys = [...(owner && owner !== chart.name ? [owner] : []), ...pointer.split("/").filter(Boolean)];
  return refusalOf(
    stack,
    isOfSchema ? [path, "values", ...keys].join(".") : path,
    `Helm cannot render chart ${chart.name} ${chart.version}: ${inOneLine(error)}`,
    `correct the values${isOfSchema ? "" : chart.local ? " or the template" : ", or use another version of the chart"}`,
  );
}

export function inOneLine(error: string): string {
  return error.replace(/\s*\n\s*(- )?/g, " ");
}
