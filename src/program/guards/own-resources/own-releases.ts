/** Checks the upgrade of a Helm release in a user's program for the data that it deletes or abandons. */
import * as pulumi from "@pulumi/pulumi";
import type { Values } from "../../../addons/addon.ts";
import { releaseData } from "../../../addons/plan/lost-volumes.ts";
import { meaningOf, type WarningLog } from "../../../model/effects.ts";
import type { KubernetesObject } from "../../../model/facts.ts";
import type { KubeconfigText } from "../../../model/kubeconfig.ts";
import { observe } from "../../../model/observation.ts";
import { readApis } from "../../../operations/charts/cluster-apis.ts";
import { compareObjects } from "../../../operations/charts/compare.ts";
import { deployedManifest } from "../../../operations/charts/deployed-manifest.ts";
import { type ChartReference, withArchive } from "../../../operations/charts/helm.ts";
import { isKeptBy, keepClaims, type ReleaseOwner } from "../../../operations/charts/kept-claims.ts";
import { lossesOf } from "../../../operations/charts/losses.ts";
import { hookEvents, objectsIn } from "../../../operations/charts/manifest.ts";
import { unusedClaims } from "../../../operations/charts/unused-claims.ts";
import { optionsOf, type ProgramObjects } from "../../../operations/guards/own-objects/program-objects.ts";
import { refusalHook } from "../../../operations/hooks/guard-hooks.ts";
import { hookLog } from "../../../operations/hooks/hooks.ts";
import { knownInputs } from "../../../operations/hooks/plain-inputs.ts";
import { findHelm } from "../../../util/helm.ts";
import { renderRelease } from "../../charts/render-release.ts";
import { deployedIn } from "../../read/deployed.ts";
import { describeUnused, effectOf, lossHint, unusedClaimHint } from "../charts/release-refusals.ts";

/** Inputs after the provider's check, which has resolved the name and the version, and merged `valueYamlFiles`. */
interface ReleaseInputs extends ChartReference, ReleaseOwner {
  values?: Values;
  resetValues?: boolean;
  reuseValues?: boolean;
  postrender?: string;
}

interface Rendered {
  objects: KubernetesObject[];
  /** Why Pulumi's Kubernetes provider may render other objects than these. @default it renders the same objects */
  doubt?: string | undefined;
}

interface Upgrade {
  kubeconfig: KubeconfigText;
  release: ReleaseOwner;
  /** @throws Error with a reason that contains no secrets */
  render: () => Promise<Rendered>;
  allowDataLoss: readonly string[];
  warn: WarningLog;
  isPreview: boolean;
}

/** Creates a `beforeUpdate` hook. @param folder of the project */
export function upgradeHook(folder: string, objects: ProgramObjects): pulumi.ResourceHook {
  const [warn, isPreview] = [hookLog("warn"), pulumi.runtime.isDryRun()];
  return refusalHook("own-namespace", "own-release-upgrade", async (step) => {
    const { newInputs = {}, oldOutputs = {} } = step;
    const kubeconfig = await objects.kubeconfigOf(optionsOf(step).provider);
    if (!kubeconfig) return undefined;
    const inputs = newInputs as ReleaseInputs;
    // In a preview, inputs can wait for other resources. `up` then checks them.
    const isOpen = Object.values(inputs).some(pulumi.Output.isInstance) || pulumi.containsUnknowns(inputs);
    if (isOpen && isPreview) return undefined;
    const release = { name: inputs.name, namespace: inputs.namespace };
    const render = async (): Promise<Rendered> => {
      if (inputs.postrender) throw new Error("it has a post-renderer");
      const values = valuesOf(inputs, (await knownInputs({ values: oldOutputs.values })).values as Values | undefined);
      const { program: helm, reason } = await findHelm();
      if (helm === undefined) throw new Error(reason);
      const kubernetes = deployedIn(await objects.state).release?.kubernetes ?? "";
      const planned = { ...release, kubernetes, neighbors: [] };
      const cluster = { kubeconfig, apis: () => readApis(kubeconfig) };
      const { output, doubt } = await withArchive(helm, inputs, folder, (archive) =>
        renderRelease(planned, values, { helm, archive, cluster, isUpgrade: true }),
      );
      // Leave out Helm's message, which can contain secret values.
      if (output.error !== undefined) throw new Error("Helm cannot render its chart");
      return { objects: objectsIn(output.manifest), doubt };
    };
    const { allowDataLoss } = await objects.plan.promise;
    return upgradeProblem({ kubeconfig, release, render, allowDataLoss, warn, isPreview });
  });
}

/**
 * Returns the values of an upgrade. Helm keeps the deployed ones if it gets none.
 * Source: github.com/helm/helm, v3.20.2: pkg/action/upgrade.go (`reuseValues`).
 * @throws Error if they include the defaults of the deployed chart
 */
export function valuesOf({ values = {}, resetValues, reuseValues }: ReleaseInputs, deployed: Values = {}): Values {
  if (resetValues) return values;
  if (reuseValues) throw new Error("it reuses the values of the deployed chart");
  return Object.keys(values).length > 0 ? values : deployed;
}

/**
 * Returns why an upgrade is refused. If the result of the chart is uncertain, it annotates the PVCs instead, so that
 * Helm cannot delete them.
 * @throws Error if the cluster does not answer
 */
export async function upgradeProblem(upgrade: Upgrade): Promise<string | undefined> {
  const { kubeconfig, release, render, allowDataLoss, warn, isPreview } = upgrade;
  const previous = (await deployedManifest(kubeconfig, release)) ?? [];
  const risksOf = async (rendered: KubernetesObject[]) => {
    const wanted = rendered.filter((object) => hookEvents(object).length === 0);
    const isKept = (live: KubernetesObject): boolean => isKeptBy(release, live);
    const { transitions } = await compareObjects(kubeconfig, { ...release, previous, wanted, isKept });
    // Ignore PVCs that the user has already deleted. They only stay for as long as a pod uses them.
    const losses = (await lossesOf(kubeconfig, transitions()))
      .map((loss) => ({ ...loss, volumes: loss.volumes.filter(({ isTerminating }) => !isTerminating) }))
      .filter(({ volumes, instances }) => volumes.length + instances.length > 0);
    return { losses, unused: await unusedClaims(kubeconfig, transitions()) };
  };
  // The chart of a release without data is neither downloaded nor rendered.
  const all = await risksOf([]);
  if (all.losses.length + all.unused.length === 0) return undefined;

  const rendered = await observe(render);
  const { losses, unused } = rendered.isKnown ? await risksOf(rendered.value.objects) : { losses: [], unused: [] };
  const subject = `the upgrade of Helm release ${release.name}`;
  const lost = losses.flatMap(({ volumes }) => volumes.map(({ claim }) => `${claim.namespace}/${claim.name}`));
  const left = unused.filter(({ namespace, name }) => !lost.includes(`${namespace}/${name}`));
  const overridden = { kind: "overridden", guard: "own-namespace", setting: "allowDataLoss" } as const;
  const refusals: string[] = [];
  for (const loss of losses) {
    const [change, entry] = [`${subject} ${effectOf(loss)}`, releaseData(release.name, loss.object)];
    if (allowDataLoss.includes(entry)) warn(change, meaningOf({ ...overridden, text: change, losesData: true }));
    else refusals.push(`${change}; ${lossHint({}, loss, entry)}`);
  }
  for (const each of left) {
    const claim = { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: { name: each.name } };
    const [change, entry] = [`after ${subject}, ${describeUnused(each)}`, releaseData(release.name, claim)];
    if (!each.isReplaced) warn(change);
    else if (allowDataLoss.includes(entry)) warn(change, meaningOf({ ...overridden, text: change }));
    else refusals.push(`${change}; ${unusedClaimHint(entry)}`);
  }
  if (refusals.length > 0) return refusals.join("\n");

  const doubt = rendered.isKnown ? rendered.value.doubt : rendered.reason;
  if (doubt === undefined) return undefined;
  warn(`${subject} is not checked: ${doubt}; \`up\` annotates its PVCs, so that Helm does not delete them`);
  if (!isPreview) await keepClaims(kubeconfig, [release]);
  return undefined;
}
