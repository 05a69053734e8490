/** `get`, `create` and `replace` for all objects of a file. Like kubectl, they continue after an error. */
import { type ClusterApi, withoutSecrets } from "../../kubernetes/api.ts";
import { documentsIn, placed } from "../../kubernetes/documents.ts";
import { ApiError, notFound } from "../../kubernetes/errors.ts";
import { pluralOf } from "../../kubernetes/kinds.ts";
import { podSecurityProblem } from "../../kubernetes/pod-security.ts";
import { immutableProblem } from "../../kubernetes/validation.ts";
import type { KubernetesObject } from "../../talos/interface.ts";
import { lastOf, type Parsed } from "../flags.ts";
import { type ToolCall, ToolFailure, type ToolResult } from "../tool.ts";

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
  const { items, ...result } = forEach(api, call, (object) => {
    const { name, namespace } = object.metadata;
    const type = pluralOf(object.kind);
    const live = api.state.objects[api.keyFor(object)];
    if (namespace && !api.get("v1", "Namespace", namespace)) throw notFound("namespaces", namespace);
    if (verb === "create" && live) throw new ApiError("AlreadyExists", `${type} "${name}" already exists`);
    if (verb === "replace" && !live) throw notFound(type, name);
    const problem = live && immutableProblem(live, object);
    if (problem) throw new ApiError("Invalid", `${object.kind} "${name}" is invalid: ${problem}`);
    const violation =
      !live && object.kind === "Pod" && podSecurityProblem(api.state, namespace ?? "", object.spec ?? {});
    if (violation) throw new ApiError("Forbidden", `pods "${name}" is forbidden: ${violation}`);
    return lastOf(call.parsed, "dry-run") ? withoutSecrets(object) : api.apply(object);
  });
  return { ...result, stdout: items.map(printed).join("") };
}

function forEach(
  api: ClusterApi,
  { parsed, files }: Call,
  step: Step,
): { items: KubernetesObject[]; stderr: string; code: number } {
  const path = lastOf(parsed, "filename") ?? "";
  const text = files[path];
  if (text === undefined) throw new ToolFailure(`error: the path "${path}" does not exist`);
  let stderr = "";
  const items = documentsIn(text).flatMap((object) => {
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
