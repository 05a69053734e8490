/** Reads the live objects of a chart and runs server-side dry runs, with as few calls of kubectl as possible. */
import { valueAt } from "../../config/schema-tree.ts";
import type { KubernetesObject } from "../../model/facts.ts";
import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { explained } from "../../model/message.ts";
import { withPrivateFile } from "../../util/private-folder.ts";
import { ToolError } from "../../util/run-tool.ts";
import { LiveCluster } from "../clients/live-cluster.ts";
import { idOf, itemsOf, ownAnnotations } from "./manifest.ts";

/** Returns the cluster's version of an object of a chart. */
export type Lookup = (object: KubernetesObject) => KubernetesObject | undefined;

const unknownKind = /no matches for kind|ensure CRDs are installed/;

/** Reads the live versions of objects from the cluster. @throws Error unless the cluster has answered for each object */
export async function readLive(kubeconfig: KubeconfigText, objects: readonly KubernetesObject[]): Promise<Lookup> {
  const names = objects.map(({ apiVersion, kind, metadata: { name, namespace } }) => ({
    apiVersion,
    kind,
    metadata: { name, namespace },
  }));
  const { found, errors, logs } = await send(kubeconfig, names, "get", "--ignore-not-found", "--show-managed-fields");
  // kubectl also reports an unknown kind if API discovery fails for its group. Such an object may still exist.
  const isUnread = (object: KubernetesObject): boolean =>
    errors.some((line) => line.includes(`in version "${object.apiVersion}"`)) &&
    logs.some((line) => /API group list/.test(line) || line.split(/[\s":]/).includes(object.apiVersion));
  const failure = errors.find((line) => !unknownKind.test(line) || objects.some(isUnread));
  if (failure) throw new Error(`cannot read the objects of the chart: ${failure}`);
  if (errors.length === 0) return found;
  // If one kind in a file is unknown, `get` prints none of the other objects, so ask again without that kind.
  const known = objects.filter(
    ({ kind, apiVersion }) => !errors.some((line) => line.includes(`kind "${kind}" in version "${apiVersion}"`)),
  );
  if (known.length === objects.length) throw new Error(`cannot read the objects of the chart: ${errors[0]}`);
  return readLive(kubeconfig, known);
}

export interface Trial {
  /** Returns the object as the API server would store it. */
  resultOf: Lookup;
  /** Returns why there is no result; undefined if the cluster lacks the object's kind or namespace. Can contain secrets. */
  errorOf: (object: KubernetesObject) => string | undefined;
  /** Warnings of the server, with their objects if these are known. They can contain secrets. */
  warnings: { text: string; objects: KubernetesObject[] }[];
}

/** Limit for the failed objects that are retried one by one, to find out which error belongs to which object. */
const mostRetries = 8;

/** Asks the API server to validate objects and to fill in their defaults. It stores nothing. */
export async function dryRun(
  kubeconfig: KubeconfigText,
  verb: "create" | "replace",
  objects: readonly KubernetesObject[],
): Promise<Trial> {
  const attempt = async (some: readonly KubernetesObject[], validate = "warn"): Promise<Answer> => {
    const answer = await send(kubeconfig, some.map(withoutVersion), verb, "--dry-run=server", `--validate=${validate}`);
    // kubectl sends no object for which it cannot load the schemas, so try again without validation.
    const isUnsent = validate === "warn" && answer.errors.some((line) => line.includes("error validating data"));
    return isUnsent ? attempt(some, "false") : answer;
  };
  const reasonIn = ({ errors }: Answer): string | undefined =>
    errors.filter((line) => !unknownKind.test(line) && !/namespaces ".*" not found/.test(line)).join("\n") || undefined;
  const all = await attempt(objects);
  const failed = reasonIn(all) ? objects.filter((object) => !all.found(object)) : [];
  const isNamed = ({ metadata }: KubernetesObject): boolean =>
    all.errors.some((line) => line.includes(`"${metadata.name}" is invalid`));
  const retried = failed.filter((object, index) => index < mostRetries || isNamed(object));
  const answers = await Promise.all(retried.map((object) => (failed.length === 1 ? all : attempt([object]))));
  const warnings: Trial["warnings"] = [];
  const single = new Map(retried.map((object, index) => [object, failed.length > 1 ? answers[index] : undefined]));
  // Skip Pod Security warnings, because pod-security.ts checks the enforced level instead.
  for (const text of all.warnings.filter((each) => !each.startsWith("would violate PodSecurity"))) {
    // kubectl prints each warning once, and without its object, so the possible causes are sent again one by one.
    const suspects = objects.filter((object) => canCause(object, text));
    if (suspects.length > 1 && suspects.length <= mostRetries)
      for (const object of suspects) single.set(object, single.get(object) ?? (await attempt([object])));
    const confirmed = suspects.filter((object) => suspects.length === 1 || single.get(object)?.warnings.includes(text));
    warnings.push({ text, objects: confirmed });
  }
  return {
    warnings,
    resultOf: (object) => (answers[retried.indexOf(object)] ?? all).found(object),
    errorOf: (object) => {
      const answer = answers[retried.indexOf(object)];
      if (answer) return reasonIn(answer);
      return failed.includes(object) ? "the dry run has failed for many objects" : undefined;
    },
  };
}

/** Returns false if a warning names a field that the object lacks. */
function canCause(object: KubernetesObject, warning: string): boolean {
  const [, unknown, path = unknown] = /^unknown field "(.*)"$|^(spec\.[\w.[\]]+): /.exec(warning) ?? [];
  return path === undefined || valueAt(object, path.match(/[^.[\]]+/g) ?? []) !== undefined;
}

/** Omits `resourceVersion`, so that a controller's status update cannot make the dry run fail with a conflict. */
function withoutVersion(object: KubernetesObject): KubernetesObject {
  const annotations = ownAnnotations(object);
  const metadata = { ...object.metadata, annotations, resourceVersion: undefined, managedFields: undefined };
  return { ...object, metadata };
}

interface Answer {
  found: Lookup;
  errors: string[];
  logs: string[];
  warnings: string[];
}

/** Calls kubectl with a file of objects. */
export async function send(
  kubeconfig: KubeconfigText,
  objects: readonly KubernetesObject[],
  verb: string,
  ...flags: string[]
): Promise<Answer> {
  if (objects.length === 0) return { found: () => undefined, errors: [], logs: [], warnings: [] };
  let notices = "";
  const onWarnings = (text: string): void => {
    notices = text;
  };
  const { kubectl } = LiveCluster.at(kubeconfig, { onWarnings });
  const content = objects.map((object) => `---\n${JSON.stringify(object)}\n`).join("");
  const sent = withPrivateFile("objects.yaml", content, async (file) => {
    try {
      return { stdout: await kubectl(verb, "--filename", file, ...flags, "--output", "json"), stderr: "" };
    } catch (error) {
      if (!(error instanceof ToolError) || !error.answer?.stderr.trim()) throw error;
      return { ...error.answer, stderr: error.stderr.replaceAll(` "${file}"`, "") };
    }
  });
  const { stdout, stderr } = await explained("cannot check the chart", sent);
  const printed = stdout.split(/^(?=\{)/m).flatMap((text) => (text.trim() ? itemsOf(JSON.parse(text)) : []));
  const byId = new Map(printed.map((object) => [idOf(object), object]));
  const lines = stderr.split("\n").filter((line) => line.trim() && !line.startsWith("Warning:"));
  const { logs = [], errors = [] } = Object.groupBy(lines, (line) => (/^[IWE]\d{4} /.test(line) ? "logs" : "errors"));
  const warnings = (stderr || notices).match(/(?<=^Warning: ).*/gm) ?? [];
  return { found: (object) => byId.get(idOf(object)) ?? byId.get(idOf(object, "")), errors, logs, warnings };
}
