/**
 * The pipeline of a composition, with the two functions that this project uses.
 * Source: github.com/crossplane/crossplane, v2.3.4:
 * internal/controller/apiextensions/composite/composition_functions.go; crossplane-contrib/function-go-templating,
 * v0.12.2: fn.go; crossplane-contrib/function-auto-ready, v0.7.0: fn.go.
 */
import { isDeepStrictEqual } from "node:util";
import { parseDocuments } from "../../../talos/config/configuration-diff.ts";
import type { KubernetesObject } from "../../talos/interface.ts";
import type { ClusterApi } from "../api.ts";
import { isReady } from "../fields.ts";
import { execute } from "./functions.ts";

const templateName = "gotemplating.fn.crossplane.io/composition-resource-name";
const templateReady = "gotemplating.fn.crossplane.io/ready";
/** Annotation with the name of a composed resource in its composition. */
export const resourceName = "crossplane.io/composition-resource-name";

interface Step {
  step: string;
  functionRef: { name: string };
  input?: { inline?: { template: string }; options?: string[] };
}

interface Desired {
  object: KubernetesObject;
  ready?: boolean;
}

export interface Result {
  /** Resources by their name in the composition. */
  resources: Map<string, Desired>;
  status: Record<string, unknown>;
}

/** Existing composed resources, by their names in the composition. */
type Observed = ReadonlyMap<string, KubernetesObject>;

/**
 * Runs the pipeline of a composite's composition.
 * @throws Error with Crossplane's message if the composition does not exist or a function fails
 */
export function runPipeline(
  api: ClusterApi,
  composite: KubernetesObject,
  observed: Observed,
  functions: ReadonlySet<string>,
): Result {
  const { apiVersion, kind } = composite;
  const composition = api
    .all("compositions.apiextensions.crossplane.io")
    .find(({ spec }) => isDeepStrictEqual(spec.compositeTypeRef, { apiVersion, kind }));
  if (!composition) throw new Error("cannot select Composition: no compatible Compositions found");
  const result: Result = { resources: new Map(), status: {} };
  for (const { step, functionRef, input } of composition.spec.pipeline as Step[]) {
    if (!functions.has(functionRef.name)) {
      throw new Error(
        `cannot compose resources: cannot run Composition pipeline step "${step}": cannot get gRPC client
        connection for Function "${functionRef.name}": cannot find an active FunctionRevision`.replace(/\s+/g, " "),
      );
    }
    if (functionRef.name === "function-go-templating") template(composite, observed, input, result, step);
    else if (functionRef.name === "function-auto-ready") {
      for (const [name, desired] of result.resources) {
        const present = observed.get(name);
        if (present) desired.ready ??= isReady(present);
      }
    } else throw new Error(`the lab does not support the function ${functionRef.name}`);
  }
  return result;
}

function template(
  composite: KubernetesObject,
  observed: Observed,
  input: Step["input"],
  result: Result,
  step: string,
): void {
  for (const document of documentsFrom(composite, observed, input)) {
    const { [templateName]: name, [templateReady]: ready, ...rest } = document.metadata?.annotations ?? {};
    if (document.kind === composite.kind && document.apiVersion === composite.apiVersion && name === undefined) {
      Object.assign(result.status, document.status);
      continue;
    }
    if (name === undefined) {
      throw new Error(
        `cannot compose resources: pipeline step "${step}" returned a fatal result: "${document.kind}" template is missing required "${templateName}" annotation`,
      );
    }
    const annotations = { ...rest, [resourceName]: name };
    result.resources.set(name, {
      object: { ...document, metadata: { ...document.metadata, annotations } },
      ...(ready === undefined || ready === "Unspecified" ? {} : { ready: ready === "True" }),
    });
  }
}

type Document = KubernetesObject & { metadata: { annotations?: Record<string, string> } };
type Results = Map<unknown, { print: string; documents: Document[] }>;

/** Last input and result of each template, by composite. */
const results = new WeakMap<object, Results>();

/** Evaluates a template only if its input has changed, because controllers run often. */
function documentsFrom(composite: KubernetesObject, observed: Observed, input: Step["input"] = {}): Document[] {
  const known: Results = results.get(input) ?? new Map();
  results.set(input, known);
  const { uid, resourceVersion } = composite.metadata;
  const parts = [...observed].map(([name, { metadata, status }]) => [name, metadata.resourceVersion, status]);
  const print = JSON.stringify([resourceVersion, parts]);
  const before = known.get(uid);
  if (before?.print === print) return before.documents;
  const resources = Object.fromEntries([...observed].map(([name, resource]) => [name, { resource }]));
  const data = { observed: { composite: { resource: composite }, resources } };
  const documents = parseDocuments(execute(input.inline?.template ?? "", input.options ?? [], data)) as Document[];
  known.set(uid, { print, documents });
  return documents;
}
