/**
 * Moves objects from one Application to another. An Application prunes every object that has its tracking ID and is not
 * in its source, even if another Application applies the object. A sync keeps the source and the option `prune` with which it
 * has started, through all its retries.
 * Source: github.com/argoproj/argo-cd, v3.4.4: controller/appcontroller.go (`autoSync`, `processRequestedAppOperation`,
 * `persistAppStatus`), controller/state.go (`CompareAppState`); gitops-engine/pkg/sync/sync_context.go (`pruneObject`).
 */

import type { KubernetesObject } from "../../../model/facts.ts";
import type { KubeconfigText } from "../../../model/kubeconfig.ts";
import { explained } from "../../../model/message.ts";
import { type ApplicationObject, engineTypes, resourceTypes } from "../../../operations/clients/custom-objects.ts";
import { fieldManager, type Kubectl, listType, readObject } from "../../../operations/clients/kubectl.ts";
import { LiveCluster } from "../../../operations/clients/live-cluster.ts";
import { mergeInto, sendObject } from "../../../operations/clients/write-objects.ts";
import { isPruneDisabled, placeOf } from "../../../operations/observed/gitops-objects.ts";
import { originOf, trackingAnnotation } from "../../../operations/observed/origin.ts";
import { tryUntil } from "../../../util/wait.ts";

/** Requests a comparison with Git. Argo CD removes the annotation when it stores the result. */
const refresh = "argocd.argoproj.io/refresh";
const timeoutSeconds = 300;

interface Source {
  directory?: { exclude?: string };
}

type Application = ApplicationObject & {
  metadata: { resourceVersion?: string };
  spec?: { source?: Source; syncPolicy?: { automated?: { prune?: boolean } } };
  operation?: { sync?: { prune?: boolean; source?: Source } };
  status?: {
    resources?: {
      group?: string;
      kind: string;
      name: string;
      namespace?: string;
      requiresPruning?: boolean;
      hook?: boolean;
    }[];
    operationState?: { syncResult?: { resources?: { hookType?: string; hookPhase?: string }[] } };
  };
};

/**
 * Prepares a running Application for a source that excludes files, and gives their objects to another Application.
 * Pruning stays disabled until the caller applies `wanted`, so the function can be interrupted and called again.
 * @param successor name of the Application that reads the excluded files; it does not need to exist yet
 */
export async function narrowApplication(
  wanted: KubernetesObject,
  successor: string,
  kubeconfig: KubeconfigText,
): Promise<void> {
  const purpose = `cannot move the platform from the Application ${wanted.metadata.name} to ${successor}`;
  await explained(purpose, narrow(wanted, successor, LiveCluster.at(kubeconfig).kubectl));
}

async function narrow(wanted: KubernetesObject, successor: string, kubectl: Kubectl): Promise<void> {
  const { name, namespace } = wanted.metadata;
  const { source } = wanted.spec as { source: Source };
  const isNarrow = (other?: Source): boolean => other?.directory?.exclude === source.directory?.exclude;
  const place = [engineTypes.argocd, name, "--namespace", `${namespace}`];
  const patch = (content: object): Promise<void> => mergeInto(kubectl, place, content);
  const first = await readObject<Application>(kubectl, ...place);
  if (first && isNarrow(first.spec?.source) && first.spec?.syncPolicy?.automated?.prune) return;
  if (!first) {
    if (!(await hasLeftObjects(name, kubectl))) return;
    const spec = { ...(wanted.spec as object), syncPolicy: { automated: { prune: false } } };
    await sendObject(kubectl, "create", { ...wanted, spec }, fieldManager);
  }

  /** Refreshes the Application and runs `step`, until `step` returns no more reasons to wait. */
  const repeat = async (step: (application: Application) => Promise<string[]>): Promise<void> => {
    let isRequested = false;
    let unmet = ["the pod argocd-application-controller-0 does not respond"];
    const [reason] = await tryUntil(async () => {
      if (!isRequested) await patch({ metadata: { annotations: { [refresh]: "normal" } } });
      const application = await readObject<Application>(kubectl, ...place);
      isRequested = application?.metadata.annotations?.[refresh] !== undefined;
      if (application && !isRequested) unmet = await step(application);
      return unmet;
    }, timeoutSeconds);
    if (reason) throw new Error(`${reason}; fix that, and run up again. Until then, ${name} prunes nothing`);
  };

  await patch({ spec: { syncPolicy: { automated: { prune: false } } } });
  await repeat(async (application) => {
    if (application.operation?.sync?.prune) return endSync(application, patch);
    return isNarrow(application.spec?.source) ? [] : objectsOfEmptyFolder(application, kubectl);
  });
  await patch({ spec: { source } });
  // A sync with the old source would take the objects back.
  await repeat(async (application) =>
    application.operation && !isNarrow(application.operation.sync?.source) ? endSync(application, patch) : [],
  );
  await repeat((application) => handOver(application, successor, kubectl));
}

/**
 * Returns whether add-ons or clusters still have the tracking ID of a deleted Application. A new Application with the
 * same name would prune them.
 */
async function hasLeftObjects(name: string, kubectl: Kubectl): Promise<boolean> {
  for (const type of [engineTypes.argocd, resourceTypes.cluster]) {
    const objects = await listType<KubernetesObject>(kubectl, type);
    if (objects.some((each) => originOf(each).application === name)) return true;
  }
  return false;
}

/**
 * Returns a reason to wait if the Application's folder in Git is empty but its objects still exist. Argo CD does not
 * prune while a folder is empty, but it would delete those objects after the move.
 */
async function objectsOfEmptyFolder(application: Application, kubectl: Kubectl): Promise<string[]> {
  const { sync, resources = [] } = application.status ?? {};
  if (sync?.status !== "OutOfSync" || !resources.every(({ requiresPruning }) => requiresPruning)) return [];
  const names = (await prunedObjects(application, kubectl)).map(({ object }) => `${object.kind} ${placeOf(object)}`);
  if (names.length === 0) return [];
  return [`its folder in Git is empty, so these objects must get their files back or be deleted: ${names.join(", ")}`];
}

/** Returns the objects that an Application would prune, each with its arguments for kubectl. */
async function prunedObjects(
  { status }: Application,
  kubectl: Kubectl,
): Promise<{ object: KubernetesObject; place: string[] }[]> {
  const found = [];
  // Finished jobs of the user's sync hooks also have `requiresPruning`, but Argo CD never prunes them.
  const extra = (status?.resources ?? []).filter(({ requiresPruning, hook }) => requiresPruning && !hook);
  for (const { group, kind, name, namespace } of extra) {
    const place = [group ? `${kind}.${group}` : kind, name, ...(namespace ? ["--namespace", namespace] : [])];
    const object = await readObject<KubernetesObject>(kubectl, ...place);
    if (object && !isPruneDisabled("argocd", object)) found.push({ object, place });
  }
  return found;
}

/** Terminates a sync, because it may retry forever. Waits for a running hook first, such as a database migration. */
async function endSync(
  { metadata, status }: Application,
  patch: (content: object) => Promise<void>,
): Promise<string[]> {
  const { phase, syncResult } = status?.operationState ?? {};
  if (syncResult?.resources?.some(({ hookType, hookPhase }) => hookType && hookPhase === "Running")) {
    return ["a hook of its sync is still running"];
  }
  if (phase === "Running") {
    const { resourceVersion } = metadata;
    await patch({ metadata: { resourceVersion }, status: { operationState: { phase: "Terminating" } } });
  }
  return ["its sync has not ended"];
}

/**
 * Changes the tracking IDs of the objects that an Application would prune. The successor's own sync does the same, but
 * stops at the first wave that is not healthy.
 */
async function handOver(application: Application, successor: string, kubectl: Kubectl): Promise<string[]> {
  const { metadata, status } = application;
  const { sync, conditions = [] } = status ?? {};
  const errors = conditions.flatMap(({ type, message }) => (type.endsWith("Error") ? message : []));
  const unknown = [`Argo CD cannot compare it with Git: ${errors.join("; ")}`];
  const isCompared = sync?.status === "Synced" || sync?.status === "OutOfSync";
  // If Git is unreadable, Argo CD still lists all objects that it tracks, but that list mixes the user's objects with
  // those to move. So the handover then only succeeds if the list is empty.
  const lacksOnlyGit =
    errors.length > 0 && errors.every((text) => /^Failed (to load target state|last sync)/.test(text));
  if (!isCompared && !lacksOnlyGit) return unknown;
  const left: string[] = [];
  for (const { object, place } of await prunedObjects(application, kubectl)) {
    if (!isCompared) return unknown;
    left.push(`it still tracks the ${object.kind} ${placeOf(object)}`);
    const [owner, ...identity] = object.metadata.annotations?.[trackingAnnotation]?.split(":") ?? [];
    if (owner !== metadata.name) continue;
    await kubectl(
      "annotate",
      ...place,
      `${trackingAnnotation}=${[successor, ...identity].join(":")}`,
      "--overwrite",
      fieldManager,
    );
  }
  return left;
}
