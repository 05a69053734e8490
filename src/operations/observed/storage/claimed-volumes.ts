/** Reads the volumes of a cluster, each with the Helm release or the owner whose deletion would delete its PVC. */
import type { KubernetesObject } from "../../../model/facts.ts";
import type { KubeconfigText } from "../../../model/kubeconfig.ts";
import { explained } from "../../../model/message.ts";
import { LiveCluster } from "../../clients/live-cluster.ts";
import type { ClaimObject, VolumeObject } from "../../clients/objects.ts";
import { driverOf, listVolumes } from "../../clients/persistent-volumes.ts";
import { originOf } from "../origin.ts";

export interface Volume {
  /** Driver that created the volume: `driver.longhorn.io`. */
  driver: string;
  /** @default none */
  storageClass?: string;
  /** Parameters that a CSI driver has stored with the volume. @default none */
  attributes?: Record<string, string>;
  /** Claim that uses the volume, or that used it if it is kept. */
  claim: { name: string; namespace: string };
  /** False for a volume that is kept although its claim was deleted. */
  isBound: boolean;
  /** The claim was deleted, and only stays while a pod uses it. */
  isTerminating?: true;
  /** Helm release or Application whose chart contains the claim. Claims of a StatefulSet are not part of a chart. */
  release?: string;
  /** Owner of the claim. Deleting the owner also deletes the claim. */
  owner?: { group: string; kind: string; name: string };
}

/**
 * Reads all volumes that have or had a claim.
 * @throws Error that begins with `purpose` and ends with the output of kubectl
 */
export async function readVolumes(kubeconfig: KubeconfigText, purpose: string): Promise<Volume[]> {
  const { volumes, claims } = await explained(purpose, listVolumes(LiveCluster.at(kubeconfig).kubectl));
  const bound = claims.filter(({ status }) => status?.phase === "Bound");
  const used = new Set(bound.map(({ spec }) => spec?.volumeName));
  return [
    ...bound.map((claim) => boundVolume(claim, volumes)),
    ...volumes.flatMap((volume) => (used.has(volume.metadata.name) ? [] : keptVolume(volume))),
  ];
}

function boundVolume(claim: ClaimObject, volumes: readonly VolumeObject[]): Volume {
  const { metadata, spec } = claim;
  const release = releaseOf(claim);
  const [owner] = metadata.ownerReferences ?? [];
  const volume = volumes.find((each) => each.metadata.name === spec?.volumeName);
  return {
    ...kindOf(volume),
    claim: { name: metadata.name, namespace: metadata.namespace },
    isBound: true,
    ...(metadata.deletionTimestamp ? { isTerminating: true } : {}),
    ...(release === undefined ? {} : { release }),
    ...(owner ? { owner: { group: owner.apiVersion.split("/")[0] ?? "", kind: owner.kind, name: owner.name } } : {}),
  };
}

function keptVolume(volume: VolumeObject): Volume | [] {
  const { name, namespace } = volume.spec.claimRef ?? {};
  return name && namespace ? { ...kindOf(volume), claim: { name, namespace }, isBound: false } : [];
}

function kindOf(volume: VolumeObject | undefined): Pick<Volume, "driver" | "storageClass" | "attributes"> {
  const storageClass = volume?.spec.storageClassName;
  const attributes = volume?.spec.csi?.volumeAttributes;
  return { driver: driverOf(volume), ...(storageClass ? { storageClass } : {}), ...(attributes && { attributes }) };
}

/**
 * Marks an object on which Orrery has set `helm.sh/resource-policy: keep`. That only protects it in upgrades: an
 * uninstall reads the policy from the chart's manifest, and still deletes the object.
 */
export const keptInUpgrades = "orrery/kept-in-upgrades";

/**
 * Returns the Helm release or Application that deletes an object when it is uninstalled.
 * Source: helm.sh/docs/howto/charts_tips_and_tricks (`helm.sh/resource-policy: keep`).
 */
export function releaseOf(object: KubernetesObject): string | undefined {
  const { annotations = {} } = object.metadata;
  if (annotations["helm.sh/resource-policy"] === "keep" && !annotations[keptInUpgrades]) return undefined;
  const { release, application } = originOf(object);
  return release?.name ?? application;
}
