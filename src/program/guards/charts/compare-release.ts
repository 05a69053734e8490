/** Compares the rendered objects of a Helm release with the cluster, and reports changes, rejections and lost data. */
import { definitionsIn } from "../../../addons/delivery/chart-definitions.ts";
import { classChanges } from "../../../addons/plan/chart-classes.ts";
import { entryOf } from "../../../addons/versions/upgrade-rules.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import type { ChartObject, ReleaseChanges } from "../../../model/chart-changes.ts";
import { groupOf, type KubernetesObject } from "../../../model/facts.ts";
import { finding } from "../../../model/findings.ts";
import type { KubeconfigText } from "../../../model/kubeconfig.ts";
import { compareObjects, type Rejection, type Transition } from "../../../operations/charts/compare.ts";
import { readLive } from "../../../operations/charts/dry-run.ts";
import { isKeptBy } from "../../../operations/charts/kept-claims.ts";
import { canHaveData, lossesOf } from "../../../operations/charts/losses.ts";
import { hookEvents, isDefinition, nameOf, normalized } from "../../../operations/charts/manifest.ts";
import { maskOf } from "../../../operations/charts/secrecy.ts";
import { unusedClaims } from "../../../operations/charts/unused-claims.ts";
import type { ChangedRelease } from "../../charts/changed-releases.ts";
import { type RenderTarget, refusalOf } from "../../charts/render-release.ts";
import { firstInstallationWarnings } from "./first-installation.ts";
import type { Objection, ReleaseCheck, ReleaseContext } from "./release-check.ts";
import { lossFinding, rejectionRefusal, unusedClaimFinding } from "./release-refusals.ts";
import { claimWarning, podWarnings } from "./release-warnings.ts";

interface Renderings {
  previous?: KubernetesObject[];
  rendered: KubernetesObject[];
  repeated?: KubernetesObject[];
  withOtherSecrets?: KubernetesObject[];
  doubt?: string;
  missingKinds?: string[];
  rendersSame: (context: ReleaseContext) => Promise<boolean>;
}

export async function compareRelease(
  release: ChangedRelease,
  context: ReleaseContext,
  { archive, cluster, isUpgrade }: RenderTarget,
  { rendered, doubt, missingKinds = [], rendersSame, ...others }: Renderings,
): Promise<ReleaseCheck> {
  const { namespace, application } = release;
  // A CRD that moves from the templates to the folder `crds` must count as deleted, because Helm deletes it.
  const definitions = appliedDefinitions(release, archive).filter(
    ({ metadata }) => !others.previous?.some((each) => isDefinition(each) && each.metadata.name === metadata.name),
  );
  const comparison = await compareObjects(cluster?.kubeconfig, {
    ...others,
    withOtherSecrets: others.withOtherSecrets && [...definitions, ...others.withOtherSecrets],
    namespace,
    wanted: [...definitions, ...rendered.filter((object) => !isHook(release, object))],
    secrets: secretsOf(release, context),
    isKept: (live) => isKeptBy(release, live),
  });
  const { rejected, denied, transitions, objects, images, restarts, regenerated, mask } = comparison;
  const event = application ? /-(install|upgrade)$/ : isUpgrade ? /-upgrade$/ : /-install$/;
  const hooks = rendered
    .filter((object) => hookEvents(object).some((each) => event.test(each)))
    .map((object) => normalized(object, namespace));

  // Two kinds of rejection do not fail the upgrade: Orrery's hooks recreate a changed StorageClass, and skip a CRD that
  // they cannot update.
  const { changed: classes } = classChanges(release.storedValues, release.values);
  const isReplaced = ({ kind, name }: ChartObject): boolean => kind === "StorageClass" && classes.includes(name);
  const isOpen = ({ object }: Rejection): boolean =>
    !isReplaced(object) && !definitions.some(({ metadata }) => metadata.name === object.name);
  const open = rejected.filter(isOpen);
  const results = transitions().flatMap(({ result }) => result ?? []);
  // Skip the check of pods after a rejection, because an invalid workload would only cause the same error again.
  const pods =
    cluster && open.length === 0
      ? await podWarnings(cluster.kubeconfig, release, [...results, ...hooks], mask)
      : { warnings: [], unchecked: [] };
  const doubts = open.map(
    ({ object, reason }) => `${doubt}, so ${object.kind} ${object.name} may be invalid: ${reason}`,
  );
  const lacking = rendered.filter(({ apiVersion, kind }) => missingKinds.includes(`${apiVersion}/${kind}`));
  const gaps = kindProblems(release, lacking, definitions);
  const hint = "correct the values or the chart, or first install this kind with a separate `up`";
  const objections: Objection[] = [
    ...gaps.map(
      (text): Objection => ({
        refusal: finding.refusal(refusalOf(context.stack, release.path, text, hint)),
        doubt: text,
        reads: "kinds",
      }),
    ),
    ...(doubt ? [] : denied.filter(isOpen)).map((each) => ({
      ...each,
      refusal: rejectionRefusal(context.stack, release, each),
    })),
  ];
  const unchecked = [...comparison.unchecked, ...pods.unchecked.map(mask), ...(doubt ? doubts : []), ...gaps];
  const ofOrder = gaps.length > 0 ? [] : await firstInstallationWarnings(release, context, rendered);

  const withData = async (kubeconfig: KubeconfigText | undefined): Promise<ReleaseCheck> => {
    const losses = kubeconfig
      ? await lossesOf(kubeconfig, [...transitions(), ...(await replacedHooks(kubeconfig, hooks))])
      : [];
    const lost = losses.flatMap(({ volumes }) => volumes.map(({ claim }) => `${claim.namespace}/${claim.name}`));
    const dropped = kubeconfig ? await unusedClaims(kubeconfig, transitions()) : [];
    const left = dropped.filter(({ namespace, name }) => !lost.includes(`${namespace}/${name}`));
    const unused = left.flatMap((each) => (each.isReplaced ? [] : claimWarning(each)));
    // Only mask the stack's secrets here. `mask` would also hide a user name from the chart's Secrets, which is often a
    // part of the object names in these warnings.
    const maskName = maskOf(secretsOf(release, context));
    const warnings = [...[...unused, ...pods.warnings, ...ofOrder].map(maskName), ...comparison.warnings];
    return {
      changes: {
        ...headOf(release),
        ...{ images, restarts, regenerated, unchecked },
        objects: objects.map((each) =>
          each.action === "update" && isReplaced(each) ? { ...each, action: "replace" } : each,
        ),
        hooks: hooks.filter(({ kind }) => kind === "Job" || kind === "Pod").map(nameOf),
        ...(warnings.length > 0 && { warnings }),
      },
      findings: [
        ...losses.map((loss) => lossFinding(release, loss, context)),
        ...left.flatMap((each) => (each.isReplaced ? unusedClaimFinding(release, each, context) : [])),
        ...(doubt ? [] : open.map((each) => rejectionRefusal(context.stack, release, each))),
      ],
      isComplete: doubt === undefined,
      objections,
      firstHooks: hooks.filter(canPrepare).map(nameOf),
    };
  };
  const renew: ReleaseCheck["renew"] = async (later) => {
    const now = await later.reach(release.cluster);
    if (!now !== !cluster) return undefined;
    const isCurrent = !now || ((await comparison.isCurrent(now.kubeconfig)) && (await rendersSame(later)));
    return isCurrent ? withData(now?.kubeconfig) : undefined;
  };
  const isClean = !doubt && !release.isUnrecorded && open.length + unchecked.length === 0;
  return { ...(await withData(cluster?.kubeconfig)), ...(isClean && { renew }) };
}

/**
 * Returns whether a Helm hook can change the cluster before the chart is applied. A Job or Pod needs its own service
 * account for that.
 */
function canPrepare(hook: KubernetesObject): boolean {
  const isPowerless = /^(Job|Pod)$/.test(hook.kind) && !/"serviceAccount(Name)?":/.test(JSON.stringify(hook.spec));
  return !isPowerless && hookEvents(hook).some((event) => event.startsWith("pre-"));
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
async function replacedHooks(kubeconfig: KubeconfigText, hooks: readonly KubernetesObject[]): Promise<Transition[]> {
  const withData = hooks.filter((hook) => canHaveData(hook) && !isDefinition(hook));
  const liveOf = await readLive(kubeconfig, withData);
  return withData.map((hook) => ({ live: liveOf(hook) }));
}

export function secretsOf({ storedSecrets }: ChangedRelease, { secrets }: ReleaseContext): string[] {
  return [...Object.values(secrets), ...storedSecrets];
}

export function headOf({
  name,
  cluster,
  namespace,
  from,
  chart,
}: ChangedRelease): Pick<ReleaseChanges, "addon" | "cluster" | "namespace" | "from" | "version"> {
  return { ...(cluster && { cluster }), addon: name, namespace, ...(from && { from }), version: chart.version };
}

export function isHook({ application }: ChangedRelease, object: KubernetesObject): boolean {
  const isOfArgo = application && object.metadata.annotations?.["argocd.argoproj.io/hook"];
  return hookEvents(object).length > 0 || Boolean(isOfArgo);
}
