/**
 * Argo CD's ApplicationSet controller, with Go templates and the generators for Git and clusters.
 * Source: github.com/argoproj/argo-cd, v3.2.3: docs/operator-manual/applicationset/Generators-Git.md (parameters
 * `path.*`, polled every three minutes), Generators-Cluster.md (parameters of the clusters' Secrets),
 * Application-Deletion.md (`preserveResourcesOnDeletion`), Controlling-Resource-Modification.md;
 * applicationset/controllers/applicationset_controller.go (conditions).
 */
import { mergeValues } from "../../../addons/merge.ts";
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
    const parametersOf = ({ git, clusters, merge }: Yaml): unknown[] => {
      if (merge) return repositories ? merged(merge, repositories) : [];
      const found = git && repositories ? pathsOf(git, repositories) : [];
      if (!clusters) return found.map((path) => (spec.goTemplate ? { path } : flat(path)));
      const matching = registeredClusters(api).filter(({ metadata }) =>
        selects(clusters.selector ?? {}, metadata.labels),
      );
      return matching.map(({ name, metadata }) => ({ name, nameNormalized: name, metadata }));
    };
    const desired = generators.flatMap((generator) => {
      const template = mergeValues(spec.template, generator.git?.template ?? {});
      return parametersOf(generator).map((each) => applicationOf({ ...object, spec: { ...spec, template } }, each));
    });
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
  const [base = [], ...others] = (generators as Yaml[]).map(({ git }) => pathsOf(git, repositories).map(flat));
  const keyOf = (parameters: Yaml) => JSON.stringify(mergeKeys.map((key: string) => parameters[key]));
  return base.map((one) => Object.assign(one, ...others.flat().filter((other) => keyOf(other) === keyOf(one))));
}

interface GitPath {
  path: string;
  segments: string[];
  basename: string;
  basenameNormalized: string;
  filename?: string;
  filenameNormalized?: string;
}

/** Returns the parameters for a set without Go templates. */
function flat({ path, segments, ...names }: GitPath): Record<string, string> {
  return Object.fromEntries([
    ["path", path],
    ...segments.map((segment, index) => [`path[${index}]`, segment]),
    ...Object.entries(names).map(([key, name]) => [`path.${key}`, name]),
  ]);
}

/** Returns the folders or files that match a generator. For files, `*` also matches slashes. */
function pathsOf({ repoURL, revision = "HEAD", directories, files }: Yaml, repositories: Repositories): GitPath[] {
  const all = [...repositories.files(repoURL, repositories.commitOf(repoURL, revision), "").keys()];
  const matches = (path: string, exclude: boolean): boolean =>
    (directories ?? files).some(
      (each: Yaml) =>
        (each.exclude ?? false) === exclude && patternOf(each.path, directories ? "[^/]*" : ".*").test(path),
    );
  const normalized = (name: string): string => name.toLowerCase().replace(/[^a-z0-9.-]/g, "-");
  return (directories ? [...new Set(all.flatMap(foldersAbove))] : all)
    .filter((path) => matches(path, false) && !matches(path, true))
    .sort()
    .map((path) => {
      const segments = path.split("/");
      const filename = directories ? undefined : segments.pop();
      const basename = segments.at(-1) ?? "";
      const ofFile = filename ? { filename, filenameNormalized: normalized(filename) } : {};
      return { path: segments.join("/"), segments, basename, basenameNormalized: normalized(basename), ...ofFile };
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

function patternOf(glob: string, star: string): RegExp {
  const text = glob
    .replace(/[.+^${}()|[\]\\]/g, "\\$&")
    .replaceAll("*", star)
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
