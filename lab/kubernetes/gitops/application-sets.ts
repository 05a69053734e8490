/**
 * Argo CD's ApplicationSet controller, with Go templates and the generators for Git directories and clusters.
 * Source: github.com/argoproj/argo-cd, v3.2.3: docs/operator-manual/applicationset/Generators-Git.md (parameters
 * `path.*`, polled every three minutes), Generators-Cluster.md (parameters of the clusters' Secrets),
 * Application-Deletion.md (`preserveResourcesOnDeletion`), Controlling-Resource-Modification.md;
 * applicationset/controllers/applicationset_controller.go (conditions).
 */
import type { Repositories } from "../../git/repositories.ts";
import { isRecord } from "../../protocol/properties.ts";
import type { KubernetesObject, Yaml } from "../../talos/interface.ts";
import type { ClusterApi } from "../api.ts";
import { instantiate } from "../engines/template.ts";
import { condition } from "../fields.ts";
import { selects } from "../label-selector.ts";
import { finalizer } from "./application.ts";
import { drop, forgetGone, gitStateOf, isDue, put, remove, stale } from "./tree.ts";

const requeueMs = 180_000;

/** Creates, updates and deletes the applications of all sets. */
export function generateApplications(api: ClusterApi, repositories: Repositories | undefined): void {
  const sets = api.all("applicationsets.argoproj.io");
  for (const object of sets) generate(api, object, repositories);
  forgetGone(api, "ApplicationSet.argoproj.io/", sets);
}

function generate(api: ClusterApi, object: KubernetesObject, repositories: Repositories | undefined): void {
  const state = gitStateOf(api, object);
  // Applications are owned by their set and deleted with it.
  state.onDelete = "remove";
  const { spec } = object;
  const generators: Yaml[] = spec.generators;
  // Changed Secrets have an immediate effect, commits only at the next poll.
  const secretsChanged = generators.some(({ clusters }) => clusters) && state.seen !== api.state.revision;
  if (!secretsChanged && !isDue(api.world, state, requeueMs)) return;
  state.lastPollMs = api.world.clock.nowMs;
  try {
    const parameters = generators.flatMap(({ git, clusters, merge }): unknown[] => {
      if (merge) return repositories ? merged(merge, repositories) : [];
      if (!clusters) return git && repositories ? directoriesOf(git, repositories) : [];
      const matching = registeredClusters(api).filter(({ metadata }) =>
        selects(clusters.selector ?? {}, metadata.labels),
      );
      return matching.map(({ name, metadata }) => ({ name, nameNormalized: name, metadata }));
    });
    const desired = parameters.map((each) => applicationOf(object, each));
    for (const application of desired) put(api, state, application);
    const gone = stale(state, desired);
    for (const each of gone) remove(api, each);
    drop(state, gone);
    api.setStatus(object, { conditions: [condition("ErrorOccurred", false)] });
  } catch (error) {
    const { message } = error as Error;
    api.setStatus(object, { conditions: [condition("ErrorOccurred", true, { message })] });
  }
  state.seen = api.state.revision;
  api.world.touch();
}

/** Returns the flat parameters of the first Git generator, overridden by those of the others with the same keys. */
function merged({ mergeKeys, generators }: Yaml, repositories: Repositories): Record<string, string>[] {
  const [base = [], ...others] = (generators as Yaml[]).map(({ git }) =>
    directoriesOf(git, repositories).map(({ path: { path, segments } }) => ({
      path,
      ...Object.fromEntries(segments.map((segment, index) => [`path[${index}]`, segment])),
    })),
  );
  const keyOf = (parameters: Yaml) => JSON.stringify(mergeKeys.map((key: string) => parameters[key]));
  return base.map((one) => Object.assign(one, ...others.flat().filter((other) => keyOf(other) === keyOf(one))));
}

/** Returns parameters for each folder that matches a generator, or that contains one of its files. */
function directoriesOf({ repoURL, revision = "HEAD", ...generator }: Yaml, repositories: Repositories) {
  const files = repositories.files(repoURL, repositories.commitOf(repoURL, revision), "");
  const folders = new Set([...files.keys()].flatMap(foldersAbove));
  const present = (generator.files ?? []).filter(({ path }: Yaml) => files.has(path));
  const directories = generator.directories ?? present.map(({ path }: Yaml) => ({ path: foldersAbove(path).at(-1) }));
  const matches = (folder: string, exclude: boolean) =>
    directories.some((each: Yaml) => (each.exclude ?? false) === exclude && patternOf(each.path).test(folder));
  return [...folders]
    .filter((folder) => matches(folder, false) && !matches(folder, true))
    .sort()
    .map((path) => {
      const basename = path.split("/").at(-1) as string;
      const basenameNormalized = basename.toLowerCase().replace(/[^a-z0-9.-]/g, "-");
      return { path: { path, basename, basenameNormalized, segments: path.split("/") } };
    });
}

/**
 * Returns the clusters that are registered in Argo CD. Their Secrets are stored as digests, so the names come from the
 * objects that created them.
 */
export function registeredClusters(api: ClusterApi) {
  const wishes = api.all("externalsecrets.external-secrets.io");
  if (wishes.length === 0) return [];
  return api.all("secrets").flatMap(({ metadata }) => {
    const { labels = {}, annotations = {} } = metadata;
    if (labels["argocd.argoproj.io/secret-type"] !== "cluster" || metadata.namespace !== "argocd") return [];
    const owner = wishes.find((desired) => desired.metadata.name === metadata.name);
    const name: string | undefined = owner?.spec.target?.template?.data?.name;
    return name ? [{ name, metadata: { labels, annotations } }] : [];
  });
}

function foldersAbove(file: string): string[] {
  const parts = file.split("/").slice(0, -1);
  return parts.map((_, index) => parts.slice(0, index + 1).join("/"));
}

function patternOf(glob: string): RegExp {
  const text = glob
    .replace(/[.+^${}()|[\]\\]/g, "\\$&")
    .replaceAll("*", "[^/]*")
    .replaceAll("?", "[^/]");
  return new RegExp(`^${text}$`);
}

function applicationOf({ apiVersion, kind, metadata: set, spec }: KubernetesObject, parameters: unknown) {
  const { metadata, ...rest } = withParameters(spec.template, (text) =>
    fill(text, parameters, spec.goTemplate),
  ) as Yaml;
  const { name, namespace, uid } = set;
  return {
    apiVersion,
    kind: "Application",
    ...rest,
    metadata: {
      ...(spec.syncPolicy?.preserveResourcesOnDeletion ? {} : { finalizers: [finalizer] }),
      ...metadata,
      namespace,
      ownerReferences: [{ apiVersion, kind, name, uid, controller: true, blockOwnerDeletion: true }],
    },
  };
}

/** Without Go templates, Argo CD replaces the names of parameters, and keeps unknown ones. */
function fill(text: string, parameters: unknown, isGo: boolean): string {
  if (isGo) return instantiate(text, parameters);
  return text.replace(/\{\{\s*(.*?)\s*\}\}/g, (whole, name) => (parameters as Yaml)[name] ?? whole);
}

function withParameters(template: unknown, filled: (text: string) => string): unknown {
  if (typeof template === "string") return filled(template);
  if (Array.isArray(template)) return template.map((each) => withParameters(each, filled));
  if (!isRecord(template)) return template;
  return Object.fromEntries(Object.entries(template).map(([key, value]) => [key, withParameters(value, filled)]));
}
