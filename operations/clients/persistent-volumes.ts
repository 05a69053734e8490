import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { fieldManager, type Kubectl, listObjects, listType, withKubectl } from "./kubectl.ts";
import type { ApiObject, ClaimObject, VolumeObject } from "./objects.ts";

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
  /** Release whose chart contains the claim. Claims of a StatefulSet are not part of a chart. */
  release?: string;
  /** Owner of the claim, which is deleted with it. */
  owner?: { group: string; kind: string; name: string };
}

/**
 * Reads all volumes that have or had a claim.
 * @throws Error that begins with `purpose` and ends with the output of kubectl
 */
export function readVolumes(kubeconfig: KubeconfigText, purpose: string): Promise<Volume[]> {
  return withKubectl(kubeconfig, purpose, async (kubectl) => {
    const { volumes, claims } = await listVolumes(kubectl);
    const bound = claims.filter(({ status }) => status?.phase === "Bound");
    const used = new Set(bound.map(({ spec }) => spec?.volumeName));
    return [
      ...bound.map((claim) => boundVolume(claim, volumes)),
      ...volumes.flatMap((volume) => (used.has(volume.metadata.name) ? [] : keptVolume(volume))),
    ];
  });
}

export async function listVolumes(kubectl: Kubectl) {
  const [volumes, claims] = await Promise.all([
    listObjects<VolumeObject>(kubectl, "persistentvolumes", "--all-namespaces"),
    listObjects<ClaimObject>(kubectl, "persistentvolumeclaims", "--all-namespaces"),
  ]);
  return { volumes, claims };
}

function boundVolume({ metadata, spec }: ClaimObject, volumes: readonly VolumeObject[]): Volume {
  const release = releaseOf(metadata.annotations);
  const [owner] = metadata.ownerReferences ?? [];
  const volume = volumes.find((each) => each.metadata.name === spec?.volumeName);
  return {
    ...kindOf(volume),
    claim: { name: metadata.name, namespace: metadata.namespace },
    isBound: true,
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

export function driverOf(volume: VolumeObject | undefined): string {
  return volume?.spec.csi?.driver ?? volume?.metadata.annotations?.["pv.kubernetes.io/provisioned-by"] ?? "";
}

/** Returns a text such as `PVC shop/data`. */
export function claimLabel({ metadata, spec: { claimRef } }: VolumeObject): string {
  return claimRef ? `PVC ${claimRef.namespace}/${claimRef.name}` : `volume ${metadata.name}`;
}

/** Returns the volumes that would be deleted with their claim. Those that have lost it are already being deleted. */
export function deletableVolumes(volumes: readonly VolumeObject[], drivers: readonly string[]): VolumeObject[] {
  return volumes.filter(
    (volume) =>
      drivers.includes(driverOf(volume)) &&
      volume.spec.persistentVolumeReclaimPolicy === "Delete" &&
      !["Released", "Failed"].includes(volume.status?.phase ?? ""),
  );
}

export const retainPatch: string = JSON.stringify({ spec: { persistentVolumeReclaimPolicy: "Retain" } });

/** Returns the arguments of kubectl that give a volume the reclaim policy `Retain`. */
export function retainArguments({ metadata }: VolumeObject): string[] {
  return ["patch", "persistentvolumes", metadata.name, "--type", "merge", "--patch", retainPatch, fieldManager];
}

/**
 * Reads the names of all objects of a type as `<namespace>/<name>`; empty if the type does not exist.
 * @throws Error that begins with `purpose` and ends with the output of kubectl
 */
export async function readNames(kubeconfig: KubeconfigText, purpose: string, type: string): Promise<string[]> {
  const objects = await withKubectl(kubeconfig, purpose, (kubectl) => listType<ApiObject>(kubectl, type));
  return objects.map(({ metadata }) => [metadata.namespace, metadata.name].filter(Boolean).join("/"));
}

/**
 * Marks an object on which Orrery has set `helm.sh/resource-policy: keep`. That only protects it in upgrades: an
 * uninstall reads the policy from the chart's manifest, and still deletes the object.
 */
export const keptInUpgrades = "orrery/kept-in-upgrades";

/**
 * Source: helm.sh/docs/howto/charts_tips_and_tricks (`helm.sh/resource-policy: keep`); github.com/helm/helm, v3:
 * pkg/action/validate.go (`meta.helm.sh/release-name`); argo-cd.readthedocs.io/en/stable/user-guide/resource_tracking
 * (`<application>:<group>/<kind>:...`).
 */
export function releaseOf(annotations: Record<string, string> = {}): string | undefined {
  if (annotations["helm.sh/resource-policy"] === "keep" && !annotations[keptInUpgrades]) return undefined;
  return annotations["meta.helm.sh/release-name"] ?? annotations["argocd.argoproj.io/tracking-id"]?.split(":")[0];
}
