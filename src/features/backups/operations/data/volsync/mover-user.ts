/**
 * Chooses the user of VolSync's pods, the *movers*. Only root reads all files and restores their owners. VolSync calls
 * such a mover privileged, but its three capabilities are within the pod security level `baseline`.
 * Source: github.com/backube/volsync, v0.16.0: internal/controller/mover/restic/mover.go.
 */
import { valueAt } from "../../../../../config/schema-tree.ts";
import type { KubernetesObject } from "../../../../../model/facts.ts";
import { type Kubectl, listObjects } from "../../../../../operations/clients/kubectl.ts";
import type { PodObject, SecurityContext } from "../../../../../operations/clients/objects.ts";
import { mergeInto, placeOf } from "../../../../../operations/clients/write-objects.ts";
import { podsWith } from "../hold.ts";
import type { BackupItem } from "../types.ts";
import { isOwn, typeOf } from "./mover.ts";

const privileged = "volsync.backube/privileged-movers";

/** Allows root's movers in a namespace, unless its pod security, its annotation or its other movers rule them out. */
export async function allowRoot(namespace: KubernetesObject, kubectl: Kubectl): Promise<boolean> {
  const { name, labels, annotations } = namespace.metadata;
  const chosen = annotations?.[privileged]?.toLowerCase();
  const annotate = (value: string | null): Promise<void> =>
    mergeInto(kubectl, placeOf(namespace), { metadata: { annotations: { [privileged]: value } } });
  if (labels?.["pod-security.kubernetes.io/enforce"] === "restricted") {
    // With an annotation from before that level, no mover could start.
    if (chosen === "true") await annotate(null);
    return false;
  }
  if (chosen !== undefined) return chosen === "true";
  const sources = await listObjects<KubernetesObject>(kubectl, typeOf.src, "--namespace", name);
  const settings = sources.filter((each) => !isOwn(each)).flatMap(({ spec }) => Object.values(spec ?? {}));
  if (settings.some((each) => valueAt(each, ["moverSecurityContext", "runAsNonRoot"]))) return false;
  await annotate("true");
  return true;
}

/** Returns the user of a container that mounts the volume; undefined if no pod or Deployment shows it. */
export async function applicationUser(
  { namespace, name }: BackupItem,
  kubectl: Kubectl,
): Promise<SecurityContext | undefined> {
  const pods: PodObject[] = await podsWith(namespace, [name], kubectl);
  // A Deployment can be scaled to zero, or not have its pods yet.
  const deployments = await listObjects<{ spec: { template: PodObject } }>(
    kubectl,
    "deployments",
    "--namespace",
    namespace,
  );
  for (const { metadata, spec, status } of [...pods, ...deployments.map(({ spec }) => spec.template)]) {
    if (metadata?.labels?.["app.kubernetes.io/created-by"] === "volsync") continue;
    const volume = spec.volumes?.find((each) => each.persistentVolumeClaim?.claimName === name)?.name;
    if (volume === undefined) continue;
    const container = spec.containers?.find(({ volumeMounts }) => volumeMounts?.some((each) => each.name === volume));
    const ofImage = status?.containerStatuses?.find((each) => each.name === container?.name)?.user?.linux;
    const chosen = { ...spec.securityContext, ...container?.securityContext };
    const { runAsUser = ofImage?.uid, runAsGroup = ofImage?.gid, fsGroup, supplementalGroups } = chosen;
    if (runAsUser !== undefined) return { runAsUser, runAsGroup, fsGroup, supplementalGroups };
  }
  return undefined;
}

/** Returns the security context of a mover. It does not change the permissions of a volume that is in use. */
export function securityContextOf(user: SecurityContext = { runAsUser: 0 }): object {
  return {
    ...user,
    runAsNonRoot: user.runAsUser !== 0,
    fsGroupChangePolicy: "OnRootMismatch",
    seccompProfile: { type: "RuntimeDefault" },
  };
}
