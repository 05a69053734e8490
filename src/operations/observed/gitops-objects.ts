/**
 * Reads from the status of Argo CD and Flux which objects they apply from Git. The program cannot read the repository,
 * because its credentials are in the cluster.
 * Source: github.com/argoproj/argo-cd, v3.2.3: controller/state.go (`status.resources` of an Application lists the
 * objects in Git, and with `requiresPruning` those that were in it); github.com/fluxcd/kustomize-controller, v1.6.1:
 * internal/controller/kustomization_controller.go (`status.inventory` lists what was applied last, without objects that
 * were deleted from Git, pruned or not); fluxcd/cli-utils, pkg/object/objmetadata.go (format of its IDs). Both read
 * from the object in the cluster, not from Git, whether it can be pruned: argoproj/gitops-engine,
 * pkg/sync/sync_context.go (`pruneObject`); kustomize-controller, as above.
 */
import { groupOf, type KubernetesObject } from "../../model/facts.ts";

export interface GitReader {
  engine: "argocd" | "flux";
  /** Name of the Application or Kustomization, for messages: `Application argocd/apps`. */
  name: string;
  /** IDs of the objects in Git, in Flux' format. */
  has: ReadonlySet<string>;
  /** IDs of all objects that it can delete: those in Git, and those deleted from Git but still in the cluster. */
  prunable: ReadonlySet<string>;
  /** Sync options of an Application. @default none */
  syncOptions?: readonly string[];
}

export type ObjectIdentity = Pick<KubernetesObject, "apiVersion" | "kind" | "metadata">;

/** Annotation that keeps an object in the cluster when it is deleted from Git, by engine. */
export const unpruned = {
  argocd: ["argocd.argoproj.io/sync-options", "Prune=false"],
  flux: ["kustomize.toolkit.fluxcd.io/prune", "disabled"],
} as const;

export function isPruneDisabled(engine: GitReader["engine"], { metadata }: ObjectIdentity): boolean {
  const [key, value] = unpruned[engine];
  const options = (metadata.annotations?.[key] ?? "").split(",").map((option) => option.trim());
  return options.includes(value);
}

export function readersIn(engine: GitReader["engine"], objects: readonly KubernetesObject[]): GitReader[] {
  const all = objects as readonly Reporting[];
  return all.map(({ kind, metadata, spec, status = {} }) => {
    const resources = (status.resources ?? []).filter(({ requiresPruning }) => !requiresPruning);
    const entries = (status.inventory?.entries ?? []).map(({ id }) => id);
    const has = engine === "argocd" ? [...resources, ...namespacesOf(resources, all)].map(idOf) : entries;
    const prunable = engine === "argocd" ? (status.resources ?? []).map(idOf) : entries;
    const name = `${kind} ${metadata.namespace}/${metadata.name}`;
    const { syncOptions } = spec?.syncPolicy ?? {};
    return { engine, name, has: new Set(has), prunable: new Set(prunable), ...(syncOptions && { syncOptions }) };
  });
}

/** Returns the Application or Kustomization that applies an object from Git; undefined if there is none. */
export function readerWith(object: ObjectIdentity, readers: readonly GitReader[]): GitReader | undefined {
  return readers.find(({ has }) => has.has(idOfObject(object)));
}

interface Resource {
  group?: string;
  kind: string;
  name: string;
  namespace?: string;
}

type Reporting = KubernetesObject & {
  spec?: { destination?: { namespace?: string }; syncPolicy?: { syncOptions?: string[] } };
  status?: {
    resources?: (Resource & { requiresPruning?: boolean })[];
    inventory?: { entries?: { id: string }[] };
  };
};

/** Returns the namespaces that Applications create without a file in Git. */
function namespacesOf(resources: readonly Resource[], all: readonly Reporting[]): Resource[] {
  const applications = new Set(resources.filter(({ kind }) => kind === "Application").map(idOf));
  return all.flatMap(({ apiVersion, kind, metadata, spec = {} }) => {
    const { destination, syncPolicy } = spec;
    const isOne = applications.has(idOfObject({ apiVersion, kind, metadata }));
    if (!isOne || !destination?.namespace || !syncPolicy?.syncOptions?.includes("CreateNamespace=true")) return [];
    return [{ kind: "Namespace", name: destination.namespace }];
  });
}

/** Returns the ID of an object in Flux' format, which is the same for all versions of its kind. */
export function idOfObject({ apiVersion, kind, metadata }: ObjectIdentity): string {
  return idOf({ group: groupOf(apiVersion), kind, ...metadata });
}

export function placeOf({ metadata: { name, namespace } }: ObjectIdentity): string {
  return namespace === undefined ? name : `${namespace}/${name}`;
}

function idOf({ group = "", kind, name, namespace = "" }: Resource): string {
  return `${namespace}_${name}_${group}_${kind}`;
}
