/** Checks an upgrade that Argo CD, Flux or Sveltos applies later, without asking the cluster. */

import type { KubernetesObject } from "../../../model/facts.ts";
import { type Finding, finding } from "../../../model/findings.ts";
import { isKeptBy } from "../../../operations/charts/kept-claims.ts";
import { possibleLosses } from "../../../operations/charts/losses.ts";
import { hookEvents, idOf, normalized, objectsIn } from "../../../operations/charts/manifest.ts";
import { droppedClaims, type UnusedClaim } from "../../../operations/charts/unused-claims.ts";
import { findHelm } from "../../../util/helm.ts";
import type { PlannedRelease } from "../../charts/changed-releases.ts";
import { inOneLine, realArchiveOf, renderRefusal, renderRelease } from "../../charts/render-release.ts";
import type { ReleaseContext } from "./release-check.ts";
import { lossFinding, unusedClaimFinding } from "./release-refusals.ts";
import type { RequestedChart } from "./requested-charts.ts";

/**
 * Renders the old and the new version, and refuses the upgrade if it deletes or abandons an object that can contain
 * data. Errors need no masking, because the values of these releases contain no secrets.
 * @param isLab whether charts must not be downloaded
 * @returns undefined if a chart is only a stand-in from the lab, Orrery's simulated environment
 * @throws Error with the reason why the upgrade cannot be checked
 */
export async function checkOffline(
  release: PlannedRelease,
  before: RequestedChart,
  context: Pick<ReleaseContext, "stack" | "folder" | "allowDataLoss">,
  isLab?: boolean,
): Promise<Finding[] | undefined> {
  const versions: KubernetesObject[][] = [];
  for (const side of [{ version: release.chart.version, values: release.values }, before]) {
    const archive = await realArchiveOf({ ...release.chart, version: side.version }, context.folder, isLab);
    if (!archive) return undefined;
    const { program: helm, reason } = await findHelm();
    if (helm === undefined) throw new Error(reason);
    const { output, doubt } = await renderRelease(release, side.values, { helm, archive, isUpgrade: true });
    if (output.error !== undefined) {
      if (doubt || side === before) throw new Error(`cannot render ${side.version}: ${inOneLine(output.error)}`);
      return [finding.refusal(renderRefusal(context.stack, release, output.error))];
    }
    const objects = objectsIn(output.manifest).filter((object) => hookEvents(object).length === 0);
    versions.push(objects.map((object) => normalized(object, release.namespace)));
  }
  const [wanted = [], previous = []] = versions;
  const losses = possibleLosses(previous, wanted).filter(
    ({ object, isDeleted }) => !(isDeleted && isKeptBy(release, object)),
  );
  const withId = (objects: KubernetesObject[], id: string) => objects.find((each) => idOf(each) === id);
  const ids = [...new Set([...previous, ...wanted].map((each) => idOf(each)))];
  const isLost = ({ name, user }: UnusedClaim): boolean =>
    losses.some(
      ({ object }) => object === user || (object.kind === "PersistentVolumeClaim" && object.metadata.name === name),
    );
  const unused = droppedClaims(ids.map((id) => ({ live: withId(previous, id), result: withId(wanted, id) })));
  return [
    ...losses.map((loss) => lossFinding(release, loss, context)),
    ...unused.flatMap((each) => (each.isReplaced && !isLost(each) ? unusedClaimFinding(release, each, context) : [])),
  ];
}
