/** `get`, `create`, `replace`, `apply` and `delete` for all objects of a file. Like kubectl, they continue after an error. */
import { isDeepStrictEqual } from "node:util";
import { parseAllDocuments } from "yaml";
import { type ClusterApi, withoutSecrets } from "../../kubernetes/api.ts";
import { documentsIn, placed } from "../../kubernetes/documents.ts";
import { ApiError, notFound } from "../../kubernetes/errors.ts";
import { pluralOf } from "../../kubernetes/kinds.ts";
import { podSecurityProblem } from "../../kubernetes/pod-security.ts";
import { serverSideApplied } from "../../kubernetes/server-side-apply.ts";
import { lastApplied } from "../../kubernetes/user-pods.ts";
import { immutableProblem } from "../../kubernetes/validation.ts";
import type { KubernetesObject } from "../../talos/interface.ts";
import { lastOf, type Parsed } from "../flags.ts";
import { notSimulated, type ToolCall, ToolFailure, type ToolResult } from "../tool.ts";
import { qualified } from "./print.ts";

interface Call {
  parsed: Parsed;
  files: ToolCall["files"];
}

type Step = (object: KubernetesObject) => KubernetesObject | undefined;

export function getFile(api: ClusterApi, call: Call): ToolResult {
  const { items, ...result } = forEach(api, call, (object) => {
    const live = api.live(object);
    if (live || call.parsed.switches["ignore-not-found"]) return live;
    throw notFound(pluralOf(object.kind), object.metadata.name);
  });
  // kubectl prints none of the objects in a file if one of them has an unknown kind.
  if (result.stderr.includes("no matches for kind")) return { ...result, stdout: "" };
  const whole = items.length > 1 ? { apiVersion: "v1", items, kind: "List" } : items[0];
  return { ...result, stdout: whole ? printed(whole) : "" };
}

export function writeFile(api: ClusterApi, call: Call, verb: "create" | "replace"): ToolResult {
  const { items, ...result } = forEach(api, call, (object) => write(api, call, object, verb));
  return { ...result, stdout: items.map(printed).join("") };
}

/** Client-side apply. It deletes the fields that only the previous one has set, and a list counts as one field. */
export function applyFile(api: ClusterApi, call: Call): ToolResult {
  let stdout = "";
  const { items, ...result } = forEach(api, call, (object) => {
    const live = api.live(object);
    const before = JSON.parse(live?.metadata.annotations?.[lastApplied] ?? "{}");
    // The lab's state is a plain file.
    const record = JSON.stringify(withoutSecrets(object));
    const annotations = { ...object.metadata.annotations, [lastApplied]: record };
    const wanted = serverSideApplied(live, before, { ...object, metadata: { ...object.metadata, annotations } });
    const { status: _, ...present } = live ?? {};
    const isUnchanged = isDeepStrictEqual(wanted, present);
    if (!isUnchanged) write(api, call, wanted, live ? "replace" : "create");
    const outcome = isUnchanged ? "unchanged" : live ? "configured" : "created";
    stdout += `${qualified(object)}/${object.metadata.name} ${outcome}${lastOf(call.parsed, "dry-run") ? " (dry run)" : ""}\n`;
    return object;
  });
  if (items.length === 0 && result.code === 0) throw new ToolFailure("error: no objects passed to apply");
  return { ...result, stdout };
}

export function deleteFile(api: ClusterApi, call: Call): ToolResult {
  const { items, ...result } = forEach(api, call, (object) => {
    const live = api.live(object);
    if (!live && !call.parsed.switches["ignore-not-found"]) throw notFound(pluralOf(object.kind), object.metadata.name);
    if (live && !lastOf(call.parsed, "dry-run")) api.deleteObject(live);
    return live;
  });
  return { ...result, stdout: items.map((each) => `${qualified(each)} "${each.metadata.name}" deleted\n`).join("") };
}

function write(api: ClusterApi, call: Call, object: KubernetesObject, verb: "create" | "replace"): KubernetesObject {
  const { name, namespace } = object.metadata;
  const type = pluralOf(object.kind);
  const live = api.state.objects[api.keyFor(object)];
  if (namespace && !api.get("v1", "Namespace", namespace)) throw notFound("namespaces", namespace);
  if (verb === "create" && live) throw new ApiError("AlreadyExists", `${type} "${name}" already exists`);
  if (verb === "replace" && !live) throw notFound(type, name);
  const problem = live && immutableProblem(live, object);
  if (problem) throw new ApiError("Invalid", `${object.kind} "${name}" is invalid: ${problem}`);
  const violation = !live && object.kind === "Pod" && podSecurityProblem(api.state, namespace ?? "", object.spec ?? {});
  if (violation) throw new ApiError("Forbidden", `pods "${name}" is forbidden: ${violation}`);
  return lastOf(call.parsed, "dry-run") ? withoutSecrets(object) : api.apply(object);
}

function forEach(
  api: ClusterApi,
  { parsed, files }: Call,
  step: Step,
): { items: KubernetesObject[]; stderr: string; code: number } {
  const path = lastOf(parsed, "filename") ?? "";
  const text = files[path];
  if (path === "") throw new ToolFailure("error: must specify one of -f and -k");
  if (/^https?:/.test(path)) throw notSimulated("--filename", "with a URL");
  if (text === undefined) throw new ToolFailure(`error: the path "${path}" does not exist`);
  let stderr = "";
  const [syntax] = parseAllDocuments(text, { uniqueKeys: false }).flatMap(({ errors }) => errors);
  if (syntax) throw new ToolFailure(`error: error parsing ${path}: ${syntax.message.replace(/:?\n.*/s, "")}`);
  const items = documentsIn(text).flatMap((given) => {
    const object = { ...given, apiVersion: given.apiVersion ?? "", metadata: { ...given.metadata } };
    try {
      return step(placed(api, object, lastOf(parsed, "namespace") ?? "default")) ?? [];
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      stderr += `${lineOf(error, object, path)}\n`;
      return [];
    }
  });
  return { items, stderr, code: stderr === "" ? 0 : 1 };
}

function lineOf({ reason, message }: ApiError, { metadata }: KubernetesObject, path: string): string {
  if (reason === "Invalid") return `The ${message}`;
  if (reason !== "NoMatch") return `Error from server (${reason}): ${message}`;
  const object = `name: "${metadata.name}" namespace: "${metadata.namespace ?? ""}"`;
  return `resource mapping not found for ${object} from "${path}": ${message}\nensure CRDs are installed first`;
}

function printed(object: object): string {
  return `${JSON.stringify(object, null, 4)}\n`;
}
