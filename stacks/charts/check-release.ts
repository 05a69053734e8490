/** Finds out what one new or changed release does to its cluster. */
import { parse } from "yaml";
import { generatesValues, usesLookup } from "../../catalogue/charts/template-texts.ts";
import { definitionsIn } from "../../catalogue/delivery/chart-definitions.ts";
import { classChanges } from "../../catalogue/plan/chart-classes.ts";
import { entryOf } from "../../catalogue/versions/upgrade-rules.ts";
import { valueAt } from "../../config/schema-tree.ts";
import type { ChartObject, ReleaseChanges } from "../../facts/chart-changes.ts";
import { groupOf, type KubernetesObject } from "../../facts/facts.ts";
import { messageOf } from "../../facts/message.ts";
import { type ReportedVerdict, refused, stopsRun, unknown } from "../../facts/verdict.ts";
import { findHelm } from "../../machines/tools/helm.ts";
import { compareObjects, type Transition } from "../../operations/charts/compare.ts";
import { deployedManifest } from "../../operations/charts/deployed-manifest.ts";
import { readLive } from "../../operations/charts/dry-run.ts";
import type { HelmOutput } from "../../operations/charts/helm.ts";
import { isKeptBy } from "../../operations/charts/kept-claims.ts";
import { canHaveData, lossesOf } from "../../operations/charts/losses.ts";
import {
  hookEvents,
  isDefinition,
  nameOf,
  normalized,
  objectsIn,
  type ParsedDocuments,
} from "../../operations/charts/manifest.ts";
import { maskOf, withoutDerived } from "../../operations/charts/secrecy.ts";
import { observe } from "../../operations/picture/observation.ts";
import { type ChangedRelease, secretPaths, withSecrets } from "./changed-releases.ts";
import { lossFinding, rejectionRefusal } from "./release-refusals.ts";
import {
  archiveOf,
  inOneLine,
  type RenderTarget,
  realArchiveOf,
  refusalOf,
  renderRefusal,
  renderRelease,
} from "./render-release.ts";

export interface ReleaseCluster {
  kubeconfig: string;
  apis: () => Promise<string[]>;
  /** Returns the source of an Application that deploys to this cluster. */
  appliedSource: (application: string) => Promise<unknown>;
}

export interface ReleaseContext {
  stack: string;
  /** Folder of the project. */
  folder: string;
  /** Secrets of the stack, by their keys. */
  secrets: Readonly<Record<string, string>>;
  allowDataLoss: readonly string[];
  /**
   * Whether this is the only release that the run changes. Otherwise, another one could install a missing CRD.
   * @default false
   */
  isAlone?: boolean;
  /** Returns undefined for a cluster that does not exist yet. @throws Error if it does not answer */
  reach: (cluster: string | undefined) => Promise<ReleaseCluster | undefined>;
}

export interface ReleaseCheck {
  /** Absent if the chart is only a placeholder of the lab, or if it is refused because Helm cannot render it. */
  changes?: ReleaseChanges;
  findings: ReportedVerdict[];
  /** Whether it is known which data the release loses. */
  isComplete: boolean;
}

/** Never throws: a check that fails is reported as incomplete. */
export async function checkRelease(release: ChangedRelease, context: ReleaseContext): Promise<ReleaseCheck> {
  const check = await inspect(release, context);
  if (!release.isUnrecorded || !check.findings.some(stopsRun)) return check;
  // It is unknown whether this release has changed, so refusals become warnings. The cluster may already run these
  // settings, made valid by the user's own patches in Git.
  const findings = check.findings.map((each) => (stopsRun(each) ? unknown(each.text) : each));
  return { ...check, findings, isComplete: false };
}

async function inspect(release: ChangedRelease, context: ReleaseContext): Promise<ReleaseCheck> {
  const mask = maskOf(secretsOf(release, context));
  let gap = "the chart was not rendered";
  try {
    const archive = await realArchiveOf(release.chart, context.folder);
    if (!archive) return { findings: [], isComplete: false };
    const { program: helm, reason } = await findHelm();
    if (helm === undefined) throw new Error(reason);
    const parsed: ParsedDocuments = new Map();
    const live = await observe(() => readDeployed(release, context, helm, parsed));
    const { cluster, previous } = live.isKnown ? live.value : ({} as Deployment);
    const isUpgrade = live.isKnown ? previous !== undefined : release.from !== undefined;
    const target = { helm, archive, cluster, isUpgrade };
    const values = withSecrets(release.values, context.secrets);
    const hasSecrets = secretPaths(release).length > 0;
    const otherValues = withSecrets(release.values, altered(context.secrets));
    const { output, doubt, templates, again, missingKinds } = await renderRelease(release, values, target);
    if (output.error !== undefined) {
      const other = hasSecrets ? (await again(otherValues)).error : undefined;
      const error = other === undefined ? mask(output.error) : withoutDerived(mask(output.error), other);
      if (doubt) throw new Error(`${doubt}; for now, Helm reports: ${error}`);
      return { findings: [refused(renderRefusal(context.stack, release, error))], isComplete: false };
    }
    gap = "the chart was not compared with the cluster";
    if (!live.isKnown) throw new Error(live.reason);

    const objectsOf = (result: HelmOutput): KubernetesObject[] =>
      result.error === undefined ? objectsIn(result.manifest, parsed) : [];
    const withoutSecrets = async (): Promise<KubernetesObject[] | undefined> => {
      // A user's chart can copy any Secret of the cluster with `lookup`. Rendering it without the cluster shows which
      // fields come from there, so that the report can hide them.
      if (!entryOf(release.name) && !release.application && usesLookup(templates))
        return objectsOf((await renderRelease(release, otherValues, { helm, archive, isUpgrade: false })).output);
      return hasSecrets ? objectsOf(await again(otherValues)) : undefined;
    };
    const [repeated, withOtherSecrets] = await Promise.all([
      cluster && generatesValues(templates) ? again(values).then(objectsOf) : undefined,
      cluster && withoutSecrets(),
    ]);
    const rendered = objectsIn(output.manifest, parsed);
    return await compareRelease(release, context, target, {
      rendered,
      previous,
      repeated,
      withOtherSecrets,
      doubt,
      missingKinds,
    });
  } catch (error) {
    const unchecked = [`${gap}: ${inOneLine(mask(messageOf(error)))}`];
    const changes = { ...headOf(release), objects: [], images: [], restarts: [], unchecked };
    return { changes, findings: [], isComplete: false };
  }
}

function secretsOf({ storedSecrets }: ChangedRelease, { secrets }: ReleaseContext): string[] {
  return [...Object.values(secrets), ...storedSecrets];
}

/**
 * Changes every letter and digit of the secrets. Rendering with the result shows which fields depend on a secret.
 * Length and character classes stay the same, so that the chart's schema still accepts the values.
 */
function altered(secrets: ReleaseContext["secrets"]): Record<string, string> {
  const other = (sign: string): string => {
    const [first, second] = /\d/.test(sign) ? ["1", "2"] : /[a-z]/.test(sign) ? ["a", "b"] : ["A", "B"];
    return sign === first ? second : first;
  };
  return Object.fromEntries(Object.entries(secrets).map(([key, text]) => [key, text.replace(/[a-z\d]/gi, other)]));
}

function headOf({
  name,
  cluster,
  namespace,
  from,
  chart,
}: ChangedRelease): Pick<ReleaseChanges, "addon" | "cluster" | "namespace" | "from" | "version"> {
  return { ...(cluster && { cluster }), addon: name, namespace, ...(from && { from }), version: chart.version };
}

interface Deployment {
  cluster?: ReleaseCluster;
  /** Objects of the deployed chart. @default it is not deployed */
  previous?: KubernetesObject[];
}

async function readDeployed(
  release: ChangedRelease,
  { reach, folder }: ReleaseContext,
  helm: string,
  parsed: ParsedDocuments,
): Promise<Deployment> {
  const cluster = await reach(release.cluster);
  if (!cluster || release.isFresh) return { cluster };
  if (!release.application) return { cluster, previous: await deployedManifest(cluster.kubeconfig, release, parsed) };
  const source = await cluster.appliedSource(release.application);
  if (!source) return { cluster };
  const version = String(valueAt(source, ["targetRevision"]));
  const name = String(valueAt(source, ["chart"]) ?? release.chart.name);
  const archive = await archiveOf({ ...release.chart, name, version }, folder);
  const values =
    valueAt(source, ["helm", "valuesObject"]) ?? parse(String(valueAt(source, ["helm", "values"]) ?? "{}"));
  const { output } = await renderRelease(release, values, { helm, archive, cluster, isUpgrade: false });
  if (output.error !== undefined) throw new Error(`cannot render the deployed version: ${output.error}`);
  return { cluster, previous: objectsIn(output.manifest, parsed).filter((object) => !isHook(release, object)) };
}

function isHook({ application }: ChangedRelease, object: KubernetesObject): boolean {
  const isOfArgo = application && object.metadata.annotations?.["argocd.argoproj.io/hook"];
  return hookEvents(object).length > 0 || Boolean(isOfArgo);
}

interface Renderings extends Pick<Deployment, "previous"> {
  rendered: KubernetesObject[];
  repeated?: KubernetesObject[];
  withOtherSecrets?: KubernetesObject[];
  doubt?: string;
  missingKinds?: string[];
}

async function compareRelease(
  release: ChangedRelease,
  context: ReleaseContext,
  { archive, cluster, isUpgrade }: RenderTarget,
  { rendered, doubt, missingKinds = [], ...others }: Renderings,
): Promise<ReleaseCheck> {
  const { namespace, application } = release;
  // A CRD that moves from the templates to the folder `crds` must not count as wanted, because Helm deletes it.
  const definitions = appliedDefinitions(release, archive).filter(
    ({ metadata }) => !others.previous?.some((each) => isDefinition(each) && each.metadata.name === metadata.name),
  );
  const { rejected, transitions, objects, unchecked, ...effects } = await compareObjects(cluster?.kubeconfig, {
    ...others,
    namespace,
    wanted: [...definitions, ...rendered.filter((object) => !isHook(release, object))],
    secrets: secretsOf(release, context),
    isKept: (live) => isKeptBy(release, live),
  });
  const event = application ? /-(install|upgrade)$/ : isUpgrade ? /-upgrade$/ : /-install$/;
  const hooks = rendered
    .filter((object) => hookEvents(object).some((each) => event.test(each)))
    .map((object) => normalized(object, namespace));
  const losses = cluster
    ? await lossesOf(cluster.kubeconfig, [...transitions(), ...(await replacedHooks(cluster.kubeconfig, hooks))])
    : [];

  // Two kinds of rejection do not fail the upgrade: Orrery's hooks recreate a changed StorageClass, and skip a CRD that
  // they cannot update.
  const { changed: classes } = classChanges(release.storedValues, release.values);
  const isReplaced = ({ kind, name }: ChartObject): boolean => kind === "StorageClass" && classes.includes(name);
  const open = rejected.filter(
    ({ object }) => !isReplaced(object) && !definitions.some(({ metadata }) => metadata.name === object.name),
  );
  const doubts = open.map(
    ({ object, reason }) => `${doubt}, so ${object.kind} ${object.name} may be invalid: ${reason}`,
  );
  const lacking = rendered.filter(({ apiVersion, kind }) => missingKinds.includes(`${apiVersion}/${kind}`));
  const gaps = kindProblems(release, lacking, definitions);
  // A missing kind only fails a release that Pulumi installs. Argo CD, Flux and Sveltos retry until the kind exists.
  const failsNow = context.isAlone && release.source === "release";
  const hint = "correct the values or the chart, or first install this kind with a separate `up`";
  return {
    changes: {
      ...headOf(release),
      ...effects,
      objects: objects.map((each) =>
        each.action === "update" && isReplaced(each) ? { ...each, action: "replace" } : each,
      ),
      hooks: hooks.filter(({ kind }) => kind === "Job" || kind === "Pod").map(nameOf),
      unchecked: [...unchecked, ...(doubt ? doubts : []), ...(failsNow ? [] : gaps)],
    },
    findings: [
      ...losses.map((loss) => lossFinding(release, loss, context)),
      ...(failsNow ? gaps.map((text) => refused(refusalOf(context.stack, release.path, text, hint))) : []),
      ...(doubt ? [] : open.map((each) => rejectionRefusal(context.stack, release, each))),
    ],
    isComplete: doubt === undefined,
  };
}

/** Returns a message for each missing kind, unless an add-on or one of `definitions` will install its API group. */
function kindProblems(
  { neighbors }: ChangedRelease,
  objects: readonly KubernetesObject[],
  definitions: readonly KubernetesObject[],
): string[] {
  const planned = [...definitions, ...neighbors.flatMap((each) => each.objects).filter(isDefinition)];
  const groups = [
    ...planned.map(({ spec }) => valueAt(spec, ["group"])),
    ...neighbors.flatMap(({ name }) => Object.keys(entryOf(name)?.definitions ?? {}).map(groupOf)),
  ];
  const open = objects.filter(({ apiVersion }) => !groups.includes(groupOf(apiVersion)));
  return [
    ...new Set(
      open.map(({ apiVersion, kind }) => `the chart needs the kind ${kind} of ${apiVersion}, which the cluster lacks`),
    ),
  ];
}

/** Returns the definitions in the folder `crds`, which are applied with a new chart. Argo CD renders them itself. */
function appliedDefinitions({ name, application, isSameChart }: ChangedRelease, archive: string): KubernetesObject[] {
  if (application || isSameChart) return [];
  const groups = Object.keys(entryOf(name)?.definitions ?? {}).map(groupOf);
  const all = definitionsIn(archive, groups.length > 0 ? "all" : "top");
  return all.filter(({ spec }) => groups.length === 0 || groups.includes(spec?.group ?? "")) as KubernetesObject[];
}

/**
 * Returns the Helm hooks that can contain data, as deletions. Helm deletes a hook's existing object before it creates
 * the new one, regardless of its resource policy.
 * Source: pkg/action/hooks.go.
 */
async function replacedHooks(kubeconfig: string, hooks: readonly KubernetesObject[]): Promise<Transition[]> {
  const withData = hooks.filter((hook) => canHaveData(hook) && !isDefinition(hook));
  const liveOf = await readLive(kubeconfig, withData);
  return withData.map((hook) => ({ live: liveOf(hook) }));
}
