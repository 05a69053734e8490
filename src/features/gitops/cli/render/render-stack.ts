import { join, resolve } from "node:path";
import { withExistingImages } from "../../../../../components/talos-image/late-digests.ts";
import { isByPulumi } from "../../../../addons/delivery/delivery.ts";
import { withoutPlan } from "../../../../cli/cluster-state/program-clusters.ts";
import { foldersOf } from "../../../../cli/project/folders.ts";
import { orrery } from "../../../../config/command-name.ts";
import type { SharedConfig, StackFiles } from "../../../../config/index.ts";
import { checkStackFiles } from "../../../../config/load.ts";
import { ConfigError } from "../../../../config/problems.ts";
import { defaultsOf } from "../../../../model/defaults/defaults.ts";
import { shellWord } from "../../../../model/shell-word.ts";
import { limitWarnings, untestedWarnings } from "../../../../program/charts/chart-warnings.ts";
import type { KeptDefaults } from "../../../../program/charts/kept-defaults.ts";
import { plannedCharts } from "../../../../program/charts/planned-charts.ts";
import { hasRenderedAddons } from "../../../../program/charts/rendered-addons.ts";
import { abandonedRecordWarnings } from "../../../../program/guards/network/abandoned-records.ts";
import type { Existing } from "../../../../program/plan/draft.ts";
import { renderedLeakDecisions } from "../../../../program/plan/guards/upgrades/known-leaks.ts";
import { type ClusterPlan, planCluster } from "../../../../program/plan/plan.ts";
import { namedChartProblems } from "../../../../program/plan/release-charts.ts";
import type { Delivered } from "../../../../program/read/delivered.ts";
import { imagesFolder, pinnedImages } from "../../../../util/checksums.ts";
import { addedForBarman, pluginAddon } from "../../../backups/plan/barman-plugin.ts";
import { pluginCapability } from "../../../backups/plan/restore-order.ts";
import { objectsIn } from "../../delivery/rendered-objects.ts";
import { generatedChartsIn } from "../../plan/generated-charts.compat.ts";
import { firstLine, type RepositoryPart, repositoryPart } from "../../plan/git-repository.ts";
import { type ChartUpgrades, checkChartUpgrades } from "./chart-upgrades.ts";
import { blockingFiles } from "./engine-warnings.ts";
import { requireHarmless } from "./guards.ts";
import { announcedInFiles } from "./harmful-commits.ts";
import { keptWarningsOf } from "./kept-warnings.ts";
import { withEarlierRecord, withRecord } from "./recorded-defaults.ts";
import { filesToKeep } from "./removed-files.ts";
import type { RenderRequest } from "./render-request.ts";
import { recall, renderSteps, type Stored } from "./render-steps.ts";
import { renderedDefaults } from "./rendered-defaults.ts";
import type { States } from "./site-states.ts";
import type { Held } from "./staged-render.ts";
import { changesIn, manifestsOf, noLongerRendered, renderedAgain, type Written, writePart } from "./write.ts";

export interface Rendered extends Written {
  stack: string;
  to: string;
  /** Add-ons without a file, because Pulumi applies them. */
  direct: string[];
  /** Files that must be kept until Pulumi has taken over their objects. */
  kept: string[];
  /** Secrets of rendered add-ons, which Pulumi applies: `namespace/name`. */
  secrets: string[];
  /** Untested versions of charts, and those that wait. @default none */
  warnings?: string[];
}

export interface RenderPlan extends ClusterPlan {
  part: RepositoryPart;
  /** Manifests of the last rendering, by path. */
  earlier: Record<string, string>;
  /** The charts of the last rendering, as `generatedChartsIn` returns them. @default none */
  generated?: ReturnType<Delivered>;
  /** Earlier files of clusters that never existed, which the guards ignore. @default none */
  unapplied?: readonly string[];
}

export interface StagedPlan {
  plan: RenderPlan;
  warnings: string[];
}

/** Like `renderStack`, but charts wait for the cluster in `after`, and changed ones are rendered. */
export async function renderStaged(request: RenderRequest, project: string): Promise<Rendered> {
  const { plan, warnings } = await planStaged(request, project);
  return renderChecked(request, project, plan, warnings);
}

/** Plans the files with the versions that `up` would deploy now. @param given by a caller that has access to the states */
export async function planStaged(asked: RenderRequest, project: string, given?: States): Promise<StagedPlan> {
  const draft = planRender(asked, project);
  const pinned = [...(asked.installers ?? []), ...pinnedImages(join(project, imagesFolder))];
  const { installers, stored, doubts } = await recall((each) => each.readStored?.(asked.stack, draft, pinned, given));
  // The first reference of an installer counts.
  const request = { ...asked, installers: [...installers, ...(asked.installers ?? [])] };
  const oldest = installers.length > 0 ? planRender(request, project) : draft;
  const planWith = (kept: KeptDefaults): RenderPlan =>
    Object.keys(kept).length > 0 || stored ? planRender(request, project, { kept, stored }) : oldest;
  const { kept, doubt, isAssumed } = await renderedDefaults(request.stack, oldest, planWith, given);
  const first = planWith(kept);
  const recorded = (plan: RenderPlan): RenderPlan =>
    isAssumed || changesIn(request.to, plan.part).size === 0
      ? plan
      : { ...plan, part: withRecord(plan.part, defaultsOf(plan.facts)) };
  // Imported on demand, because it loads the engine.
  const states: States = given ?? (async (work) => (await import("./site-states.ts")).statesOf(request, project)(work));
  const rest = await recall((each) => each.readRest?.(request.stack, first, states));
  const warnings = [doubt ?? [], doubts, rest.doubts].flat();
  const known = { kept, stored: { ...stored, ...rest.stored } };
  const plan = rest.stored ? planRender(request, project, known) : first;
  const canWait = first.config.after !== undefined || Boolean(first.config.rollout.canaries?.length);
  if (!canWait || changesIn(request.to, plan.part).size === 0) return { plan: recorded(plan), warnings };
  const { stageRender } = await import("./staged-render.ts");
  const planHeld = (held: Partial<Held>): RenderPlan => planRender(request, project, { ...held, ...known });
  const held = await stageRender(request.stack, states, plan, given !== undefined, planHeld);
  const staged = held.heldCharts || held.releases || held.defaults ? planHeld(held) : plan;
  const unstaged = renderSteps().flatMap((each) => each.unstaged?.(staged) ?? []);
  return {
    plan: recorded(staged),
    warnings: [...warnings, ...held.warnings.map(({ text }) => text), ...unstaged],
  };
}

/** Returns the rendered files that a cluster can have applied, and all files of other tools. */
function applied(files: Record<string, string>, { unapplied = [] }: RenderPlan): Record<string, string> {
  return Object.fromEntries(
    Object.entries(files).filter(([path, text]) => !unapplied.includes(path) || !text.startsWith(firstLine)),
  );
}

export async function renderChecked(
  request: RenderRequest,
  project: string,
  plan: RenderPlan,
  waiting: readonly string[] = [],
): Promise<Rendered> {
  const { refusals, warnings } = await checkCharts(request, project, plan);
  return renderStack(request, project, plan, [...waiting, ...warnings], refusals);
}

export function checkCharts(request: RenderRequest, project: string, plan: RenderPlan): Promise<ChartUpgrades> {
  const commit = {
    stack: request.stack,
    plan,
    earlier: applied(plan.earlier, plan),
    next: manifestsOf(plan.part.files, plan.part),
  };
  const isLab = Boolean(request.lab || process.env.ORRERY_LAB || process.env.ORRERY_IN_TESTS);
  return checkChartUpgrades(commit, project, isLab);
}

function validFiles(project: string, stack: string): StackFiles {
  const { shared, clusters, problems, missingClusters } = checkStackFiles(project);
  if (shared && problems.length === 0) problems.push(...namedChartProblems({ shared, clusters }));
  if (!shared || problems.length > 0) throw new ConfigError(problems);
  const missing = missingClusters.get(stack);
  if (missing) throw new ConfigError([withoutPlan(missing)]);
  return { shared, clusters };
}

function planRender(
  { stack, to, files, lab, installers = [] }: RenderRequest,
  project: string,
  {
    heldCharts,
    releases: heldReleases,
    defaults,
    kept,
    stored = {},
  }: Partial<Held> & { kept?: KeptDefaults; stored?: Stored } = {},
): RenderPlan {
  const { shared: written, clusters } = files ?? validFiles(project, stack);
  const shared = { ...written, releases: { ...written.releases, ...heldReleases } };
  const name = clusters[stack]?.release ?? "";
  if (defaults && shared.releases[name]) shared.releases[name] = { ...shared.releases[name], defaults };
  const images = join(project, imagesFolder);
  const folder = resolve(to);
  const pinned = [...installers, ...pinnedImages(images)];
  const planWith = (releases: SharedConfig, inGit?: { texts: string[]; delivered: Delivered }) => {
    const existing = {
      installers: pinned,
      heldCharts,
      kept,
      target: "repository",
    } as const;
    const ofFeatures: Existing = Object.assign({}, ...renderSteps().map((each) => each.existing?.(stored, inGit)));
    const plan = planCluster(
      stack,
      { shared: releases, clusters },
      { ...existing, delivered: inGit?.delivered, ...ofFeatures },
    );
    return { ...plan, part: repositoryPart(plan.facts, plan.addons, plan, plan.config.provided) };
  };
  const manifestsFor = (part: RepositoryPart): Record<string, string> =>
    manifestsOf({ ...noLongerRendered(folder, part), ...renderedAgain(folder, part) }, part);
  const first = planWith(shared).part;
  const texts = Object.values(renderedAgain(folder, first));
  const generated = generatedChartsIn({ ...noLongerRendered(folder, first), ...renderedAgain(folder, first) });
  const delivered = () => [
    ...Object.values(manifestsFor(first)).flatMap(objectsIn),
    ...generated,
    ...(stored.objects ?? []),
  ];
  const earlier = texts.join();
  // `up --push --lab` has rendered digests that only the lab's own `vendor/` has.
  const ofLab = lab ? pinnedImages(join(foldersOf(project, true).work, imagesFolder)) : [];
  pinned.unshift(...ofLab.filter((image) => earlier.includes(image)));
  // References of installers end with version and schematic.
  const isInUse = (image: string) => earlier.includes(image.replace(/(-[0-9a-f]{12})-.*/, "$1"));
  const plan = planWith(withExistingImages(shared, images, isInUse), { texts, delivered });
  const manifests = manifestsFor(plan.part);
  // The fix can be in the release that the cluster waits for.
  const leaks = heldReleases || defaults ? [] : renderedLeakDecisions(plan);
  return {
    ...plan,
    ...(leaks.length > 0 && { decisions: [...(plan.decisions ?? []), ...leaks] }),
    part: withEarlierRecord(plan.part, manifests),
    earlier: manifests,
    generated,
  };
}

/**
 * Writes the add-ons of a cluster that Argo CD, Flux or Sveltos delivers to a Git repository.
 * @throws ConfigError with all problems of the stack files
 */
export function renderStack(
  request: RenderRequest,
  project: string,
  plan: RenderPlan = planRender(request, project),
  waiting: readonly string[] = [],
  chartRefusals: readonly string[] = [],
): Rendered {
  const { stack, to, takenBack = false } = request;
  const { addons, managed = [], part } = plan;
  const folder = resolve(to);
  const before = applied(manifestsOf(noLongerRendered(folder, part), part), plan);
  const again = applied(renderedAgain(folder, part), plan);
  requireHarmless({
    stack,
    plan,
    folder,
    earlier: applied(plan.earlier, plan),
    leaving: before,
    again,
    next: part.files,
    chartRefusals,
  });
  const kept = filesToKeep(before, managed, takenBack);
  const written = writePart(folder, { ...part, files: { ...part.files, ...kept } });
  const rendered = addons.filter(({ delivery }) => !isByPulumi(delivery));
  const charts = plannedCharts(plan);
  const ofManaged = hasRenderedAddons(plan) ? Object.fromEntries(managed.map((each) => [each.name, each.addons])) : {};
  const ofDeployed = keptWarningsOf(rendered, ofManaged);
  const warnings = [...waiting, ...untestedWarnings(charts), ...limitWarnings(charts), ...ofDeployed];
  warnings.push(...pluginWarnings(plan, again));
  warnings.push(...announcedInFiles(plan, applied(plan.earlier, plan)).map(({ text }) => text));
  warnings.push(...abandonedRecordWarnings(plan, Object.values(plan.earlier).flatMap(objectsIn)));
  warnings.push(...renderSteps().flatMap((each) => each.warnings?.(stack, plan) ?? []));
  warnings.push(...blockingFiles(plan, folder));
  return {
    stack,
    to: folder,
    ...written,
    kept: Object.keys(kept),
    direct: addons.filter(({ delivery }) => isByPulumi(delivery)).map(({ name }) => name),
    secrets: rendered.flatMap(({ secrets }) => secrets.map(({ namespace, name }) => `${namespace}/${name}`)).sort(),
    ...(warnings.length > 0 ? { warnings } : {}),
  };
}

/** Only `up` can see another installation. @param earlier the files that existed before */
function pluginWarnings({ config, addons, part }: RenderPlan, earlier: Record<string, string>): string[] {
  const hasPlugin = (files: object): boolean =>
    Object.keys(files).some((path) => path.endsWith(`/${pluginAddon}.yaml`));
  const isNew = Object.keys(earlier).length > 0 && !hasPlugin(earlier) && hasPlugin(part.files);
  const hint = `if another tool has installed the Barman Cloud plugin, add ${pluginCapability} to provided, and render again before you push`;
  return isNew && addedForBarman(config, addons).length > 0 ? [`backups of databases add ${pluginAddon}; ${hint}`] : [];
}

export function renderedText({ stack, to, direct, secrets, kept, warnings = [], ...written }: Rendered): string {
  const { added, changed, removed, unchanged } = written;
  const lines = [
    ...added.map((path) => `  + ${path}`),
    ...changed.map((path) => `  ~ ${path}`),
    ...removed.map((path) => `  - ${path}`),
  ];
  const files = added.length + changed.length + unchanged.length;
  const count = `${files} ${files === 1 ? "file" : "files"} in ${to}`;
  return [
    files + removed.length === 0
      ? `${stack}: nothing to write, because Pulumi applies all add-ons; set delivery to argocd, flux or sveltos`
      : `${stack}: ${count}${lines.length === 0 ? ", nothing changed" : ""}`,
    ...lines,
    ...warnings.map((text) => `  warning: ${text}`),
    ...(files > 0 ? [`  applied by Pulumi: ${direct.join(", ")}`] : []),
    ...(kept.length > 0
      ? [
          `  kept, because Flux or Argo CD would otherwise delete clusters with all machines: ${kept.join(", ")}`,
          `    commit and push, wait until the commit is applied, and run ${orrery(`up ${stack}`)}; after that has succeeded: ${orrery(`render ${stack} --to ${shellWord(to)} --taken-back`)}, commit and push`,
        ]
      : []),
    ...(secrets.length > 0 ? [`  Secrets, applied by Pulumi: ${secrets.join(", ")}`] : []),
    ...(lines.length > 0 && kept.length === 0 ? ["  next:  check the files with git diff, commit and push"] : []),
  ].join("\n");
}
