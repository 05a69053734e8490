/**
 * A *hold* keeps applications away from an item until its data is back, whichever tool deploys them. It is an admission
 * policy, so it needs no controller. Its binding is also the record of an unfinished restore.
 * Source: kubernetes.io/docs/reference/access-authn-authz/validating-admission-policy.
 */
import { randomUUID } from "node:crypto";
import type { KubernetesObject } from "../../../../model/facts.ts";
import { type Kubectl, listObjects } from "../../../../operations/clients/kubectl.ts";
import type { PodObject, WorkloadObject } from "../../../../operations/clients/objects.ts";
import { findObject, mergeInto, placeOf, putObject } from "../../../../operations/clients/write-objects.ts";
import { sha256 } from "../../../../util/checksums.ts";
import { pause, requireWithin } from "../../../../util/wait.ts";
import { resumeReleases } from "./flux.ts";
import { itemId } from "./record.ts";
import type { BackupItem, DataContext, RestorePoint } from "./types.ts";

const passLabel = "orrery/restore";

/** Labels of a pod or a database that a hold admits. */
export const passLabels: Readonly<Record<string, string>> = { [passLabel]: "true" };

export interface Hold {
  /** Backup that is being restored. @default the newest */
  point?: RestorePoint;
  /** PVCs that no pod can mount. @default the one with the item's name */
  claims?: string[];
  /** True if the bucket could not be read, so that the item may have no backups. @default false */
  isProvisional?: true;
}

type Context = Pick<DataContext, "kubectl">;

const group = "admissionregistration.k8s.io";
const bindings = `validatingadmissionpolicybindings.${group}`;
const policies = `validatingadmissionpolicies.${group}`;
const noteAnnotation = "orrery/hold";

const hasHeldName = "object.metadata.name in variables.held";
const mountsHeldClaim =
  "has(object.spec.volumes) && object.spec.volumes.exists(v, " +
  "has(v.persistentVolumeClaim) && v.persistentVolumeClaim.claimName in variables.held)";

/** API servers load changed policies once a second. */
const reloadSeconds = 2;
const stopSeconds = 900;

/** Refuses the creation of a database, or of pods that mount the item's PVCs. Replaces the note of an earlier hold. */
export async function hold<Note extends Hold>(item: BackupItem, { kubectl }: Context, note?: Note): Promise<void> {
  await enforce(holdPolicy(item, note?.claims ?? [item.name]), note ?? {}, kubectl);
}

/** Replaces the note of an existing hold. */
export function updateHold<Note extends Hold>(item: BackupItem, { kubectl }: Context, note: Note): Promise<void> {
  const annotations = { [noteAnnotation]: JSON.stringify(note) };
  return mergeInto(kubectl, [bindings, nameOf(item)], { metadata: { annotations } });
}

/** Refuses a new PVC with the item's name, so that a release of the hold only applies to the one that exists. */
export function refuseSuccessor(item: BackupItem, { kubectl }: Context): Promise<void> {
  const rule = { apiGroup: "", resource: "persistentvolumeclaims", isHeld: hasHeldName };
  return enforce(policyOf(successorPolicy(item), item, [item.name], rule), {}, kubectl);
}

export async function admitSuccessor(item: BackupItem, { kubectl }: Context): Promise<void> {
  const name = successorPolicy(item);
  if (!(await findObject(kubectl, policies, name))) return;
  await kubectl("delete", bindings, name, "--ignore-not-found");
  await pause(reloadSeconds);
  await kubectl("delete", policies, name, "--ignore-not-found");
}

/** Returns the note of an item's hold; undefined if it has none. */
export async function readHold<Note extends Hold>(item: BackupItem, { kubectl }: Context): Promise<Note | undefined> {
  const binding = await findObject(kubectl, bindings, nameOf(item));
  return binding && JSON.parse(binding.metadata.annotations?.[noteAnnotation] ?? "{}");
}

/** Returns whether an item is held because it is known to have backups. */
export async function isHeldForRestore(item: BackupItem, context: Context): Promise<boolean> {
  const held = await readHold(item, context);
  return held !== undefined && !held.isProvisional;
}

/** Ends the hold of an item, if it has one. It also finishes a call that was interrupted. */
export async function release(item: BackupItem, { kubectl }: Context): Promise<void> {
  const policy = [policies, nameOf(item)];
  if (!(await findObject(kubectl, ...policy))) return;
  await kubectl("delete", bindings, nameOf(item), "--ignore-not-found");
  await pause(reloadSeconds);
  if (item.kind !== "database") await wakeWorkloads(item.namespace, kubectl);
  await resumeUnlessHeld(item, { kubectl });
  await kubectl("delete", ...policy, "--ignore-not-found");
}

/** Returns whether another item in the namespace is held. */
export async function hasHeldNeighbor(item: BackupItem, { kubectl }: Context): Promise<boolean> {
  const names = (await listObjects<KubernetesObject>(kubectl, bindings)).map(({ metadata }) => metadata.name);
  return names.some(
    (name) => name !== nameOf(item) && /^orrery-restore-(.+)-[0-9a-f]{10}$/.exec(name)?.[1] === item.namespace,
  );
}

/** A chart can use several items, so its next attempt waits for the last one in the namespace. */
export async function resumeUnlessHeld(item: BackupItem, context: Context): Promise<void> {
  if (!(await hasHeldNeighbor(item, context))) await resumeReleases(item.namespace, context.kubectl);
}

/** Returns the pods that mount one of the PVCs, including those that have ended. */
export async function podsWith(namespace: string, claims: readonly string[], kubectl: Kubectl): Promise<PodObject[]> {
  return (await listObjects<PodObject>(kubectl, "pods", "--namespace", namespace)).filter(({ spec }) =>
    spec.volumes?.some(({ persistentVolumeClaim }) => claims.includes(persistentVolumeClaim?.claimName ?? "")),
  );
}

/** Returns whether a hold would refuse this pod, and it has not ended. */
export function mustStop({ metadata, status }: PodObject): boolean {
  return !metadata.labels?.[passLabel] && status?.phase !== "Succeeded" && status?.phase !== "Failed";
}

/** Deletes the pods that use a held item, and waits until they have ended. */
export function stopPods(item: BackupItem, context: DataContext, claims = [item.name]): Promise<void> {
  const { kubectl, progress } = context;
  return requireWithin(stopSeconds, async () => {
    const pods = (await podsWith(item.namespace, claims, kubectl)).filter(mustStop);
    for (const pod of pods.filter(({ metadata }) => !("deletionTimestamp" in metadata))) {
      progress(`stopping pod ${item.namespace}/${pod.metadata.name}`);
      await kubectl("delete", ...placeOf(pod), "--ignore-not-found", "--wait=false");
    }
    return pods.map(({ metadata }) => `pod ${item.namespace}/${metadata.name} has not stopped`);
  });
}

function nameOf(item: BackupItem): string {
  return `orrery-restore-${item.namespace}-${sha256(itemId(item)).slice(0, 10)}`;
}

function successorPolicy(item: BackupItem): string {
  return `${nameOf(item)}-successor`;
}

async function enforce(policy: KubernetesObject, note: object, kubectl: Kubectl): Promise<void> {
  const { name } = policy.metadata;
  await putObject(kubectl, policy);
  await putObject(kubectl, {
    apiVersion: `${group}/v1`,
    kind: "ValidatingAdmissionPolicyBinding",
    metadata: { name, annotations: { [noteAnnotation]: JSON.stringify(note) } },
    spec: { policyName: name, validationActions: ["Deny"] },
  });
  await pause(reloadSeconds);
}

function holdPolicy(item: BackupItem, names: readonly string[]): KubernetesObject {
  const rule =
    item.kind === "database"
      ? { apiGroup: "postgresql.cnpg.io", resource: "clusters", isHeld: hasHeldName }
      : { apiGroup: "", resource: "pods", isHeld: mountsHeldClaim };
  return policyOf(nameOf(item), item, names, rule);
}

function policyOf(
  name: string,
  item: BackupItem,
  names: readonly string[],
  { apiGroup, resource, isHeld }: { apiGroup: string; resource: string; isHeld: string },
): KubernetesObject {
  return {
    apiVersion: `${group}/v1`,
    kind: "ValidatingAdmissionPolicy",
    metadata: { name },
    spec: {
      matchConstraints: {
        namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": item.namespace } },
        objectSelector: { matchExpressions: [{ key: passLabel, operator: "DoesNotExist" }] },
        resourceRules: [{ apiGroups: [apiGroup], apiVersions: ["v1"], operations: ["CREATE"], resources: [resource] }],
      },
      variables: [{ name: "held", expression: JSON.stringify(names) }],
      validations: [
        {
          expression: `!(${isHeld})`,
          reason: "Forbidden",
          message: `Orrery has not finished restoring ${itemId(item)}; if its command has stopped, run it again`,
        },
      ],
    },
  };
}

/** After refused pods, a controller waits up to 17 minutes, unless its workload changes. */
async function wakeWorkloads(namespace: string, kubectl: Kubectl): Promise<void> {
  for (const type of ["replicasets", "statefulsets", "daemonsets"]) {
    for (const workload of await listObjects<WorkloadObject>(kubectl, type, "--namespace", namespace)) {
      const { spec, status = {} } = workload;
      const wanted = spec?.replicas ?? status.desiredNumberScheduled ?? 0;
      if ((status.replicas ?? status.currentNumberScheduled ?? 0) >= wanted) continue;
      await mergeInto(kubectl, placeOf(workload), { metadata: { annotations: { "orrery/released": randomUUID() } } });
    }
  }
}
