/** Renders one new or changed Helm release, and finds out what it would do to its cluster. */

import { isDeepStrictEqual } from "node:util";
import { parse } from "yaml";
import { generatesValues, usesLookup } from "../../../addons/charts/template-texts.ts";
import { entryOf } from "../../../addons/versions/upgrade-rules.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import type { KubernetesObject } from "../../../model/facts.ts";
import { finding, isRefusal } from "../../../model/findings.ts";
import { messageOf } from "../../../model/message.ts";
import { observe } from "../../../model/observation.ts";
import { deployedManifest } from "../../../operations/charts/deployed-manifest.ts";
import { differences } from "../../../operations/charts/differences.ts";
import type { HelmOutput } from "../../../operations/charts/helm.ts";
import { idOf, objectsIn, type ParsedDocuments } from "../../../operations/charts/manifest.ts";
import { maskOf, withoutDerived } from "../../../operations/charts/secrecy.ts";
import { findHelm } from "../../../util/helm.ts";
import { type ChangedRelease, secretPaths, withSecrets } from "../../charts/changed-releases.ts";
import { archiveOf, inOneLine, realArchiveOf, renderRefusal, renderRelease } from "../../charts/render-release.ts";
import { compareRelease, headOf, isHook, secretsOf } from "./compare-release.ts";
import type { Objection, ReleaseCheck, ReleaseCluster, ReleaseContext } from "./release-check.ts";

/**
 * Checks what a changed Helm release would do to the cluster. Never throws: a check that fails is reported as incomplete.
 */
export async function checkRelease(release: ChangedRelease, context: ReleaseContext): Promise<ReleaseCheck> {
  const check = await inspect(release, context);
  if (!release.isUnrecorded || !check.findings.some(isRefusal)) return check;
  // It is unknown whether this release has changed, so refusals become warnings. The cluster may already run these
  // settings, made valid by the user's own patches in Git.
  const findings = check.findings.map((each) => (isRefusal(each) ? finding.unknown(each.text) : each));
  return { ...check, findings, isComplete: false };
}

async function inspect(release: ChangedRelease, context: ReleaseContext): Promise<ReleaseCheck> {
  const mask = maskOf(secretsOf(release, context));
  let gap = "the chart was not rendered";
  let lookupRefusal: Objection["refusal"] | undefined;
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
    const { output, doubt, templates, again, missingKinds, isAnswered } = await renderRelease(release, values, target);
    if (output.error !== undefined) {
      const other = hasSecrets ? (await again(otherValues)).error : undefined;
      const error = other === undefined ? mask(output.error) : withoutDerived(mask(output.error), other);
      const refusal = finding.refusal(renderRefusal(context.stack, release, error));
      if (isAnswered) lookupRefusal = refusal;
      if (doubt) throw new Error(`${doubt}; for now, Helm reports: ${error}`);
      return { findings: [refusal], isComplete: false };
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
    const rendersSame = async (later: ReleaseContext): Promise<boolean> => {
      const now = await readDeployed(release, later, helm, parsed);
      if (!isDeepStrictEqual(now.previous, previous)) return false;
      // Render a chart that uses `lookup` again, because only Helm knows which objects it reads.
      return !usesLookup(templates) || isSameRendering(rendered, objectsOf(await again(values)), repeated);
    };
    return await compareRelease(release, context, target, {
      rendered,
      previous,
      repeated,
      withOtherSecrets,
      doubt,
      missingKinds,
      rendersSame,
    });
  } catch (error) {
    const doubt = `${gap}: ${inOneLine(mask(messageOf(error)))}`;
    const changes = { ...headOf(release), objects: [], images: [], restarts: [], unchecked: [doubt] };
    const objections: Objection[] = lookupRefusal ? [{ refusal: lookupRefusal, doubt, reads: "lookup" }] : [];
    return { changes, findings: [], isComplete: false, objections };
  }
}

/**
 * Compares two renderings. It ignores the fields that a chart generates, which differ between `first` and `repeated`.
 */
function isSameRendering(first: KubernetesObject[], next: KubernetesObject[], repeated = first): boolean {
  const shapeOf = (objects: KubernetesObject[]): string[][] =>
    objects.map((each, index) => [idOf(each), ...differences(first[index] ?? each, each).map(({ path }) => path)]);
  return first.length === next.length && isDeepStrictEqual(shapeOf(next), shapeOf(repeated));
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
