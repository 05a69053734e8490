/**
 * Pods that users create, alone or through a workload. The lab runs no container, so a user can only reach the PVCs of a
 * pod. A Deployment only gets pods if they mount one, and if it comes from `kubectl apply`.
 * Source: github.com/kubernetes/kubernetes, v1.35.0: pkg/controller/volume/attachdetach (a volume of one node is detached
 * there first), plugin/pkg/admission/defaulttolerationseconds (a pod stays on a dead node for five minutes).
 */
import { sha256 } from "../../util/checksums.ts";
import type { KubernetesObject, RunningNode, Yaml } from "../talos/interface.ts";
import { timestamp } from "../world/clock.ts";
import { policyRefusal } from "./admission-policies.ts";
import type { ClusterApi } from "./api.ts";
import { condition } from "./fields.ts";
import { mountsLost } from "./lost-volumes.ts";
import { controlled, controllerOf, takeControl } from "./owners.ts";
import { podSecurityProblem } from "./pod-security.ts";
import { storageNodes } from "./volumes.ts";

/** Time until a pod is ready after it was scheduled, or after its node has started. */
const startMs = 25_000;

const evictionMs = 300_000;

/** Marks the pods that {@link runUserPods} runs. */
const mark = "lab.orrery/runs";

export const lastApplied = "kubectl.kubernetes.io/last-applied-configuration";

/** A PVC in the file system of a container. */
interface Mount {
  claimName: string;
  mountPath: string;
  subPath?: string;
  readOnly?: boolean;
}

/** @param pod its `spec` */
export function mountsOf(pod: Yaml, container: Yaml): Mount[] {
  return (container.volumeMounts ?? []).flatMap((mount: Yaml) => {
    const source = pod.volumes?.find(({ name }: Yaml) => name === mount.name)?.persistentVolumeClaim;
    return source && mount.mountPath
      ? { ...mount, claimName: source.claimName, readOnly: mount.readOnly || source.readOnly }
      : [];
  });
}

export function mountsClaim(pod: Yaml | undefined): boolean {
  return (pod?.containers ?? []).some((container: Yaml) => mountsOf(pod, container).length > 0);
}

/** Runs the Deployments and single pods that mount a PVC. */
export function runUserPods(api: ClusterApi, running: RunningNode[]): void {
  for (const deployment of api.all("deployments")) {
    const { metadata, spec } = deployment;
    if (metadata.annotations?.[lastApplied] && mountsClaim(spec?.template?.spec)) scale(api, deployment);
  }
  for (const pod of api.all("pods")) {
    const { metadata, spec } = pod;
    const owner = controllerOf(pod);
    if (!owner && !pod.status && !spec?.nodeName && mountsClaim(spec)) {
      metadata.annotations = { ...metadata.annotations, [mark]: "true" };
    }
    if (!metadata.annotations?.[mark]) continue;
    if (owner?.kind === "StatefulSet") continue;
    if (isEvicted(api, pod)) api.deleteObject(pod);
    else updatePod(api, pod, running);
  }
}

function scale(api: ClusterApi, deployment: KubernetesObject): void {
  const { replicas = 1, template } = deployment.spec;
  const prefix = `${deployment.metadata.name}-${sha256(JSON.stringify(template)).slice(0, 9)}-`;
  const pods = api.all("pods").filter((pod) => controlled(pod, deployment));
  const kept = pods.filter(({ metadata }) => metadata.name.startsWith(prefix)).slice(0, replicas);
  for (const pod of pods) if (!kept.includes(pod)) api.deleteObject(pod);
  for (let count = kept.length; count < replicas; count += 1) {
    createPod(api, deployment, prefix + sha256(String(api.state.revision)).slice(0, 5), template.spec);
  }
}

/** Creates a pod that mounts a PVC. Returns undefined if the API doesn't admit it. */
export function createPod(
  api: ClusterApi,
  owner: KubernetesObject,
  name: string,
  spec: Yaml,
): KubernetesObject | undefined {
  const { namespace = "default" } = owner.metadata;
  const metadata = { name, namespace, labels: owner.spec.template.metadata?.labels, annotations: { [mark]: "true" } };
  const pod: KubernetesObject = { apiVersion: "v1", kind: "Pod", metadata, spec: structuredClone(spec) };
  takeControl(pod, owner);
  return policyRefusal(api, pod) || podSecurityProblem(api.state, namespace, spec) ? undefined : api.create(pod);
}

function isEvicted({ world }: ClusterApi, { status }: KubernetesObject): boolean {
  return status?.nodeLostAtMs <= world.clock.nowMs - evictionMs;
}

/** Schedules a pod, attaches its volumes, and returns whether it is ready. */
export function updatePod(api: ClusterApi, pod: KubernetesObject, running: RunningNode[]): boolean {
  const { spec, status = {} } = pod;
  const { nowMs } = api.world.clock;
  spec.nodeName ??= nodeFor(api, pod, running);
  const node = running.find(({ name }) => name === spec.nodeName);
  const isAttached = spec.nodeName !== undefined && attach(api, pod, spec.nodeName);
  const startTime = isAttached ? (status.startTime ?? timestamp(nowMs)) : undefined;
  const sinceMs = nowMs - startMs;
  const cannotMount = node !== undefined && mountsClaim(spec) && mountsLost(api, pod.metadata.namespace, spec);
  const hasStarted =
    startTime !== undefined && startTime <= timestamp(sinceMs) && (node?.runningSinceMs ?? 1e15) <= sinceMs;
  const isReady = hasStarted && !cannotMount;
  const phase = isReady || (status.phase === "Running" && !cannotMount) ? "Running" : "Pending";
  const details = cannotMount ? { message: "MountVolume.NewMounter initialization failed: path does not exist" } : {};
  pod.status = {
    phase,
    startTime,
    conditions: [condition("Ready", isReady, details)],
    ...(spec.nodeName !== undefined && !node && { nodeLostAtMs: status.nodeLostAtMs ?? nowMs }),
  };
  return isReady;
}

function claimsOf(api: ClusterApi, { metadata, spec }: KubernetesObject): (KubernetesObject | undefined)[] {
  return (spec.volumes ?? [])
    .flatMap((volume: Yaml) => volume.persistentVolumeClaim?.claimName ?? [])
    .map((name: string) => api.get("v1", "PersistentVolumeClaim", name, metadata.namespace));
}

/** Returns the schedulable node with the fewest pods. */
function nodeFor(api: ClusterApi, pod: KubernetesObject, running: RunningNode[]): string | undefined {
  const pods = api.all("pods");
  const load = ({ name }: RunningNode) => pods.filter(({ spec }) => spec?.nodeName === name).length;
  const candidates = mountsClaim(pod.spec)
    ? storageNodes(running).filter((node) => claimsOf(api, pod).every((claim) => reaches(api, node, claim)))
    : running.filter(({ role }) => role === "worker");
  return candidates.filter(({ name }) => !api.state.unschedulable.includes(name)).sort((a, b) => load(a) - load(b))[0]
    ?.name;
}

/** Returns whether a PVC is bound to a volume that isn't local to another node. */
function reaches(api: ClusterApi, node: RunningNode, claim: KubernetesObject | undefined): boolean {
  const volume = claim?.spec?.volumeName && api.get("v1", "PersistentVolume", claim.spec.volumeName);
  if (!volume) return false;
  const [term] = volume.spec.nodeAffinity?.required?.nodeSelectorTerms ?? [];
  const hosts = term?.matchExpressions?.find(({ key }: Yaml) => key === "kubernetes.io/hostname")?.values;
  return hosts?.includes(node.name) ?? true;
}

/** Attaches the volumes of a pod to its node, and returns whether they are attached. */
function attach(api: ClusterApi, pod: KubernetesObject, node: string): boolean {
  const attachments = api.all("volumeattachments");
  return claimsOf(api, pod).every((claim) => {
    const { volumeName, storageClassName = "" } = claim?.spec ?? {};
    if (volumeName === undefined) return false;
    const provisioner = api.get("storage.k8s.io/v1", "StorageClass", storageClassName)?.provisioner;
    if (!api.get("storage.k8s.io/v1", "CSIDriver", String(provisioner))) return true;
    const found = attachments.find(({ spec }) => spec.source.persistentVolumeName === volumeName);
    if (found) return found.spec.nodeName === node && found.status?.attached === true;
    api.create({
      apiVersion: "storage.k8s.io/v1",
      kind: "VolumeAttachment",
      metadata: { name: `csi-${volumeName}` },
      spec: { attacher: provisioner, nodeName: node, source: { persistentVolumeName: volumeName } },
    });
    return false;
  });
}
