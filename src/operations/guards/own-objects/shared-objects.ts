/**
 * Keeps a Helm upgrade from deleting an object that has a second owner. Helm deletes whatever the chart drops, unless
 * the live object has a resource policy, so this works without rendering the chart.
 * Source: github.com/helm/helm, v3.20.2: pkg/kube/client.go (`update`).
 */
import type { KubernetesObject } from "../../../model/facts.ts";
import { resourceOf } from "../../../model/urn.ts";
import { deployedManifest } from "../../charts/deployed-manifest.ts";
import { readLive } from "../../charts/dry-run.ts";
import { isKeptBy, keepObject } from "../../charts/kept-claims.ts";
import { isDefinition, normalized } from "../../charts/manifest.ts";
import type { Step } from "../../hooks/guard-hooks.ts";
import { isOfRelease, originOf } from "../../observed/origin.ts";
import { optionsOf, type ProgramObjects } from "./program-objects.ts";
import { isContainedIn, isSameObject, labelOf, namespaceOf, objectIn, uidOf } from "./resource-objects.ts";
import { chartWith, storedObjects } from "./second-owner.ts";

/**
 * Adds Helm's `keep` policy to each object of a release that has a second owner. A preview only warns.
 * @throws Error if the cluster does not answer
 */
export async function keepSharedObjects(
  objects: ProgramObjects,
  step: Step,
  { isPreview, warn }: { isPreview: boolean; warn: (text: string) => void },
): Promise<void> {
  if (!objects.hasOwnWith(await objects.state)) return;
  const { provider } = optionsOf(step);
  const [object, kubeconfig] = [await objectIn(step.type, step.oldOutputs), await objects.kubeconfigOf(provider)];
  if (!object || !kubeconfig) return;
  const release = { name: object.metadata.name, namespace: namespaceOf(object) };
  const manifest = ((await deployedManifest(kubeconfig, release)) ?? []).map((each) =>
    normalized(each, release.namespace),
  );
  const liveOf = await readLive(kubeconfig, manifest);
  // For an add-on's release, only the user's resources count as second owners: add-ons hand objects to each other.
  const isOwn = objects.isOwn(step.urn);
  const stored = (await storedObjects(objects)).filter(
    ({ urn, object: other }) => (isOwn || objects.isOwn(urn)) && !isSameObject(other, object),
  );
  const isOneCluster = await objects.isOnlyProvider(provider);

  const ownerOf = async (live: KubernetesObject): Promise<string | undefined> => {
    const rival = stored.find(({ object: other, uid }) =>
      isSameObject(other, live)
        ? isOneCluster || uid === uidOf(live)
        : // The check of an upgrade already refuses to delete a CRD that has instances.
          !isDefinition(live) && isContainedIn(other, live),
    );
    if (rival) return `the resource ${resourceOf(rival.urn)}`;
    if (!isOwn || isOfRelease(originOf(live), release)) return undefined;
    return chartWith(
      objects,
      kubeconfig,
      live,
      stored.map((each) => each.object),
    );
  };
  for (const live of manifest.flatMap((each) => liveOf(each) ?? [])) {
    const owner = !isKeptBy(release, live) && (await ownerOf(live));
    if (!owner) continue;
    warn(
      `${labelOf(live)} is in ${labelOf(object)}, and ${owner} needs it too; \`up\` annotates it, so that no upgrade deletes it`,
    );
    if (!isPreview) await keepObject(kubeconfig, release, live);
  }
}
