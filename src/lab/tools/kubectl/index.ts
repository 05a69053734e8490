import { isDeepStrictEqual } from "node:util";
import { parse, stringify } from "yaml";
import { hostOfEndpoint } from "../../../model/endpoint.ts";
import type { Propagation } from "../../kubernetes/api.ts";
import { downstreamFor } from "../../kubernetes/cluster-api/credentials.ts";
import type { Clusters } from "../../kubernetes/clusters.ts";
import { withCustomStatus } from "../../kubernetes/custom-status.ts";
import { runPsql } from "../../kubernetes/databases.ts";
import { budgetsOf, violatesBudget, withBudgetStatus } from "../../kubernetes/disruption-budget.ts";
import { documentsIn, placed } from "../../kubernetes/documents.ts";
import { withKeys } from "../../kubernetes/encryption-keys.ts";
import { ApiError, notFound } from "../../kubernetes/errors.ts";
import { runJob } from "../../kubernetes/jobs.ts";
import { qualifiedPlural } from "../../kubernetes/kinds.ts";
import { noteProvider, providerManager, withManagers } from "../../kubernetes/managers.ts";
import { conditionOf } from "../../kubernetes/wait-for.ts";
import { isRecord } from "../../protocol/properties.ts";
import { decode } from "../../talos/client-credentials.ts";
import { parseDuration } from "../../talos/duration.ts";
import { writeError } from "../../talos/etcd-space.ts";
import type { KubernetesObject } from "../../talos/interface.ts";
import { partsOf } from "../../talos/kubeconfig.ts";
import type { TalosLab } from "../../talos/open.ts";
import { timestamp } from "../../world/clock.ts";
import type { World } from "../../world/world.ts";
import { type FlagSet, lastOf, type Parsed, parseFlags, verbIn } from "../flags.ts";
import { goDuration } from "../table.ts";
import { notSimulated, type Tool, type ToolCall, ToolFailure, type ToolResult } from "../tool.ts";
import { authorize } from "./authorization.ts";
import { evictable } from "./drain.ts";
import { applyFile, deleteFile, getFile, writeFile } from "./files.ts";
import { copy, execute } from "./pod-files.ts";
import { printTable, qualified } from "./print.ts";
import { rawList } from "./raw-lists.ts";
import { contextOf, serverOf } from "./server.ts";

const flags: FlagSet = {
  values: `kubeconfig namespace output selector field-selector timeout request-timeout raw filename type patch-file for
    cascade field-manager server tls-server-name context patch subresource container verbs replicas dry-run validate
    grace-period since tail`,
  switches: `all-namespaces ignore-daemonsets delete-emptydir-data force wait ignore-not-found show-managed-fields
    overwrite namespaced server-side force-conflicts stdin tty`,
  short: {
    n: "namespace",
    o: "output",
    l: "selector",
    A: "all-namespaces",
    f: "filename",
    p: "patch",
    c: "container",
    i: "stdin",
    t: "tty",
  },
};

const resourceFlags: FlagSet = { ...flags, switches: `${flags.switches} no-headers` };

const evictionMs = 5_000;

interface Command {
  world: World;
  parsed: Parsed;
  files: ToolCall["files"];
  cwd: string;
  kubernetes: Clusters;
  clusterId: string;
  /** Control plane whose API server answers. */
  server: string;
}

type Verb = (command: Command, words: string[]) => ToolResult | string | Promise<ToolResult | string>;

const verbs: ReadonlyMap<string, Verb> = new Map<string, Verb>([
  ["get", get],
  ["api-resources", apiResources],
  ["api-versions", ({ kubernetes, clusterId }) => `${kubernetes.api(clusterId).kinds.apiVersions().join("\n")}\n`],
  ["cordon", (command, nodes) => nodes.map((node) => cordon(command, node, true)).join("")],
  ["uncordon", (command, nodes) => nodes.map((node) => cordon(command, node, false)).join("")],
  ["drain", drain],
  ["wait", wait],
  ["patch", patch],
  ["scale", scale],
  ["logs", logs],
  ["rollout", rollout],
  ["label", (command, words) => mark(command, words, "labels")],
  ["annotate", (command, words) => mark(command, words, "annotations")],
  ["create", create],
  ["replace", (command) => writeFile(command.kubernetes.api(command.clusterId), command, "replace")],
  ["apply", apply],
  ["delete", remove],
  ["exec", exec],
  ["cp", (command, words) => copy(withPods(command), words, command.cwd)],
]);

export function kubectlTool(world: World, talos: TalosLab): Tool {
  return async (call) => {
    const first = verbIn(call.args, flags);
    const verb = verbs.get(first);
    if (!verb || (verb === logs && !isDnsLog(call.args))) throw notSimulated(`kubectl ${first}`.trim());
    const parsed = parseFlags(call.args, verb === apiResources ? resourceFlags : flags);
    const [name = "", ...words] = parsed.words;
    if (lastOf(parsed, "filename") === "-") throw notSimulated(`kubectl ${name} --filename -`);
    const command = reach(world, talos, call, parsed);
    const { etcd, part } = talos.api;
    const cluster = etcd.of(command.clusterId).find((each) => etcd.health(each).quorum);
    const refusal =
      cluster &&
      !lastOf(parsed, "dry-run") &&
      !["get", "api-resources", "api-versions", "wait", "exec", "cp", "logs"].includes(name) &&
      writeError(part, cluster, name === "delete");
    if (refusal) throw new ToolFailure(`Error from server: ${refusal}`);
    try {
      return await verb(command, words);
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      throw new ToolFailure(`Error from server (${error.reason}): ${error.message}`);
    }
  };
}

/** Finds the cluster of the kubeconfig. @throws ToolFailure if its API is not available */
function reach(world: World, talos: TalosLab, call: ToolCall, parsed: Parsed): Command {
  const { cwd = "." } = call;
  const home = `${call.env.HOME ?? ""}/.kube/config`;
  const path = lastOf(parsed, "kubeconfig") ?? call.env.KUBECONFIG ?? home;
  const text = call.files[path];
  if (text === undefined) throw new ToolFailure(`error: stat ${path}: no such file or directory`);
  const { host, ...client } = partsOf(text, contextOf(text, lastOf(parsed, "context")));
  const kubernetes = talos.kubernetes();
  const downstream = downstreamFor(world, client.clientCertificate);
  if (kubernetes && downstream && kubernetes.list(downstream, "nodes")?.length) {
    return { world, parsed, files: call.files, cwd, kubernetes, clusterId: downstream, server: "" };
  }
  const server = lastOf(parsed, "server");
  const { hostname } = new URL(server ?? host);
  if (hostname.endsWith(".invalid")) {
    throw new ToolFailure(`Unable to connect to the server: dial tcp: lookup ${hostname}: no such host`);
  }
  // The lab has no DNS and no load balancers: a server that the certificate does not name forwards to the VIP.
  const target = lastOf(parsed, "tls-server-name") ? undefined : server;
  const refusal = talos.clusters.refusalAt?.(host, client, target && hostOfEndpoint(target));
  if (refusal === "Unauthorized") throw new ToolFailure("error: You must be logged in to the server (Unauthorized)");
  if (refusal) throw new ToolFailure(`Unable to connect to the server: ${refusal}`);
  const clusterId = [host, server ?? host]
    .map((url) => talos.clusters.clusterAt?.(url, decode(client.clientCertificate)))
    .find(Boolean);
  if (!kubernetes || clusterId === undefined) {
    throw new ToolFailure(`Unable to connect to the server: dial tcp ${new URL(host).host}: connect: no route to host`);
  }
  authorize(() => kubernetes.api(clusterId), decode(client.clientCertificate), parsed.words);
  return {
    world,
    parsed,
    files: call.files,
    cwd,
    kubernetes,
    clusterId,
    server: serverOf(talos, clusterId, host, target),
  };
}

/**
 * Source: github.com/kubernetes/kubectl, pkg/drain/drain.go, pkg/cmd/drain/drain.go. An eviction that violates a
 * disruption budget is retried until the timeout, whose error does not contain the reason. It does not delay others.
 */
async function drain(command: Command, nodes: string[]): Promise<ToolResult> {
  const { world, kubernetes, clusterId, parsed } = command;
  const within = parseDuration(lastOf(parsed, "timeout") ?? "0") || Number.POSITIVE_INFINITY;
  const startedMs = world.clock.nowMs;
  let stdout = "";
  let stderr = "";
  for (const node of nodes) {
    stdout += cordon(command, node, true);
    const pods = kubernetes.list(clusterId, "pods") ?? [];
    const { evicted, ignored, refused } = evictable(pods, node, parsed.switches);
    if (refused.length > 0) {
      const reasons = refused.join(", ");
      return { stdout, stderr: `error: unable to drain node "${node}" due to error: ${reasons}\n`, code: 1 };
    }
    if (ignored.length > 0) stderr += `Warning: ignoring DaemonSet-managed Pods: ${ignored.join(", ")}\n`;
    const list = (resource: string) => kubernetes.list(clusterId, resource);
    const failures: string[] = [];
    const queue = [...evicted];
    for (const pod of queue) {
      const { name, namespace } = pod.metadata;
      const what = `error when evicting pods/"${name}" -n "${namespace}"`;
      stdout += `evicting pod ${namespace}/${name}\n`;
      const now =
        list("pods")?.find(({ metadata }) => metadata.name === name && metadata.namespace === namespace) ?? pod;
      if (budgetsOf(now, list).length > 1) {
        failures.push(
          `${what}: This pod has more than one PodDisruptionBudget, which the eviction subresource does not support.`,
        );
        continue;
      }
      const isBlocked = violatesBudget(now, list);
      await world.clock.sleep(evictionMs);
      if (isBlocked) {
        stderr += `${what} (will retry after 5s): Cannot evict pod as it would violate the pod's disruption budget.\n`;
        if (world.clock.nowMs - startedMs <= within) queue.push(pod);
        else failures.push(`${what}: global timeout reached: ${goDuration(within)}`);
        continue;
      }
      // Pods of workloads and kubelets are not stored.
      if (pod.metadata.uid !== undefined) kubernetes.deleteObject(clusterId, pod);
      stdout += `pod/${name} evicted\n`;
    }
    if (failures.length > 0) {
      const reason = failures.length > 1 ? `[${failures.join(", ")}]` : failures[0];
      stderr += `There are pending pods in node "${node}" when an error occurred: ${reason}\n`;
      stderr += `error: unable to drain node "${node}" due to error: ${reason}, continuing command...\n`;
      return { stdout, stderr: `${stderr}error: ${reason}\n`, code: 1 };
    }
    stdout += `node/${node} drained\n`;
    world.record("node.drain", node, { evicted: evicted.length });
  }
  return { stdout, stderr, code: 0 };
}

/** `api-resources` with `--output name` or `--no-headers`. All types of the lab have all verbs. */
function apiResources({ kubernetes, clusterId, parsed }: Command): string {
  const hasNames = lastOf(parsed, "output") === "name";
  if (!hasNames && !parsed.switches["no-headers"])
    throw notSimulated("kubectl api-resources", "without --output name or --no-headers");
  const kinds = kubernetes.api(clusterId).kinds.all();
  const wanted = kinds.filter(({ namespaced }) => namespaced === (parsed.switches.namespaced ?? namespaced));
  const lines = wanted.map((each) => {
    const name = qualifiedPlural(each);
    return hasNames ? name : [name.split(".")[0], each.apiVersion, each.namespaced, each.kind].join("   ");
  });
  return `${[...new Set(lines)].join("\n")}\n`;
}

/** `get <type>[,<type>...]`: prints one table per type, or one list. */
function get(command: Command, words: string[]): ToolResult | string {
  if (lastOf(command.parsed, "filename")) return getFile(command.kubernetes.api(command.clusterId), command);
  const [types = "", ...names] = words;
  const isList = names.length === 0 && lastOf(command.parsed, "output") === "json";
  if (!types.includes(",") || isList) return getType(command, words);
  if ((lastOf(command.parsed, "output") ?? "wide") !== "wide") {
    throw notSimulated("kubectl get", "of several types in this format");
  }
  const results = types.split(",").map((type) => getType(command, [type, ...names]));
  const tables = results.filter((result) => typeof result === "string" && result !== "");
  return tables.length > 0 ? tables.join("\n") : (results[0] ?? "");
}

function getType(command: Command, words: string[]): ToolResult | string {
  const { world, parsed } = command;
  const raw = lastOf(parsed, "raw");
  if (raw !== undefined) {
    if (/^\/(readyz|livez|healthz)$/.test(raw)) return "ok";
    if (raw === "/metrics") return metrics(command);
    const page = rawList(raw, (type) => {
      const objects = command.kubernetes.list(command.clusterId, type);
      return objects && command.kubernetes.withStatus(command.clusterId, objects);
    });
    if (page !== undefined) return page;
    throw new ToolFailure("Error from server (NotFound): the server could not find the requested resource");
  }
  const output = lastOf(parsed, "output") ?? "";
  if (/^(jsonpath|go-template|custom-columns)/.test(output)) throw notSimulated(`--output ${output.split("=")[0]}`);
  const { type, names } = targetsOf(words);
  const list = (resource: string) => command.kubernetes.list(command.clusterId, resource);
  const api = command.kubernetes.api(command.clusterId);
  const found = type
    .split(",")
    .flatMap((each) => selected(command, each))
    .flatMap((each) => (each.kind === "DaemonSet" ? command.kubernetes.withStatus(command.clusterId, [each]) : each))
    .map((each) => (each.kind === "PodDisruptionBudget" ? withBudgetStatus(each, list) : withCustomStatus(api, each)))
    .map((each) => withKeys(api.state, each));
  const lenient = parsed.switches["ignore-not-found"] ?? false;
  const present = lenient ? names.filter((name) => found.some(({ metadata }) => metadata.name === name)) : names;
  if (names.length > 0 && present.length === 0) return "";
  const chosen = names.length === 0 ? found : present.map((name) => byName(found, type, name));
  const wanted = parsed.switches["show-managed-fields"]
    ? chosen.map((each) => withManagers(command.kubernetes.api(command.clusterId), each))
    : chosen.map(withoutManagers);
  const one = names.length === 1 ? wanted[0] : undefined;
  const whole = one ?? { apiVersion: "v1", items: wanted, kind: "List", metadata: { resourceVersion: "" } };
  if (output === "json") return `${JSON.stringify(whole, null, 4)}\n`;
  if (output === "yaml") return stringify(whole);
  if (output === "name") {
    return wanted.map((object) => `${qualified(object)}/${object.metadata.name}\n`).join("");
  }
  if (output !== "" && output !== "wide") {
    throw new ToolFailure(`error: unable to match a printer suitable for the output format "${output}"`);
  }
  if (wanted.length === 0) {
    const where = parsed.switches["all-namespaces"] ? "" : ` in ${lastOf(parsed, "namespace") ?? "default"} namespace`;
    return { stdout: "", stderr: `No resources found${where}\n`, code: 0 };
  }
  const namespaces = parsed.switches["all-namespaces"] ?? false;
  return printTable(wanted, { nowMs: world.clock.nowMs, wide: output === "wide", namespaces });
}

/** Metrics of one API server, as far as the program reads them. It only counts its own requests. */
function metrics({ world, clusterId, server }: Command): string {
  const apis = world.state.parts.kubernetes?.clusters[clusterId]?.deprecatedApis ?? [];
  const used = apis.filter(({ node }) => node === server);
  const lines = used.map(
    ({ group, version, resource, removedRelease }) =>
      `apiserver_requested_deprecated_apis{group="${group}",removed_release="${removedRelease}",resource="${resource}",subresource="",version="${version}"} 1\n`,
  );
  return `# TYPE apiserver_requested_deprecated_apis gauge\n${lines.join("")}`;
}

function withoutManagers(object: KubernetesObject): KubernetesObject {
  const { managedFields: _, ...metadata } = object.metadata;
  return { ...object, metadata };
}

/**
 * `wait <type> <name> --for jsonpath=... --timeout 60s`: the object must exist, unless the command waits for its
 * deletion.
 */
async function wait(command: Command, words: string[]): Promise<string> {
  const { world, parsed } = command;
  const [type = "", name = ""] = words.flatMap((word) => word.split("/"));
  const wanted = lastOf(parsed, "for") ?? "";
  const within = parseDuration(lastOf(parsed, "timeout") ?? "30s") ?? 30_000;
  const find = () => selected(command, type).find(({ metadata }) => metadata.name === name);
  const object = find();
  const condition = wanted === "delete" ? undefined : conditionOf(wanted);
  const isMet = () => (condition ? condition(byName(selected(command, type), type, name)) : find() === undefined);
  if (await world.clock.until(isMet, within)) return object ? `${qualified(object)}/${name} condition met\n` : "";
  throw new ToolFailure(`error: timed out waiting for the condition on ${type}/${name}`);
}

function cordon({ kubernetes, clusterId }: Command, node: string, unschedulable: boolean): string {
  const { spec } = byName(kubernetes.list(clusterId, "nodes") ?? [], "nodes", node);
  const already = (spec?.unschedulable ?? false) === unschedulable;
  kubernetes.setUnschedulable(clusterId, node, unschedulable);
  return `node/${node} ${already ? "already " : ""}${unschedulable ? "cordoned" : "uncordoned"}\n`;
}

/** Deletes objects, and optionally waits until their finalizers have finished. */
async function remove(command: Command, words: string[]): Promise<ToolResult | string> {
  const { world, kubernetes, clusterId, parsed } = command;
  if (lastOf(parsed, "filename")) return deleteFile(kubernetes.api(clusterId), command);
  const { type, names } = targetsOf(words);
  const found = selected(command, type);
  if (names.length === 0 && lastOf(parsed, "selector") === undefined) {
    throw new ToolFailure("error: resource(s) were provided, but no name was specified");
  }
  const wanted = names.length > 0 ? names : found.map(({ metadata }) => metadata.name);
  let text = "";
  for (const name of wanted) {
    const isFound = found.some(({ metadata }) => metadata.name === name);
    if (!isFound && parsed.switches["ignore-not-found"]) continue;
    const object = byName(found, type, name);
    const { metadata } = object;
    kubernetes.deleteObject(clusterId, object, lastOf(parsed, "cascade") as Propagation | undefined);
    text += `${qualified(object)} "${name}" deleted\n`;
    const within = parseDuration(lastOf(parsed, "timeout") ?? "0") ?? 0;
    const gone = () =>
      !(kubernetes.list(clusterId, type) ?? []).some(
        (other) =>
          other.metadata.name === name &&
          other.metadata.namespace === metadata.namespace &&
          other.metadata.uid === metadata.uid,
      );
    if (within === 0 || (await world.clock.until(gone, within))) continue;
    throw new ToolFailure(`error: timed out waiting for the condition on ${type}/${name}`);
  }
  return text || "No resources found\n";
}

/** `patch <type> <name> --type merge --patch-file <file>`, or with `--patch <text>`: applies a JSON merge patch, RFC 7386. */
function patch(command: Command, [type = "", first = "", ...others]: string[]): string {
  return [first, ...others].map((name) => patchOne(command, type, name)).join("");
}

function patchOne(command: Command, type: string, name: string): string {
  const { kubernetes, clusterId, parsed, files } = command;
  const path = lastOf(parsed, "patch-file") ?? "";
  const text = lastOf(parsed, "patch") ?? files[path];
  if (lastOf(parsed, "type") !== "merge") throw notSimulated("kubectl patch", "without --type merge");
  if (text === undefined)
    throw new ToolFailure(`error: unable to read patch file: open ${path}: no such file or directory`);
  const object = byName(selected(command, type), type, name);
  const fields = parse(text) as Record<string, unknown>;
  const patched = merged(object, fields) as KubernetesObject;
  if (patched.metadata.resourceVersion !== object.metadata.resourceVersion) {
    throw new ApiError("Conflict", `Operation cannot be fulfilled on ${type} "${name}": the object has been modified`);
  }
  if (isDeepStrictEqual(patched, object)) return `${qualified(object)}/${name} patched (no change)\n`;
  kubernetes.replaceObject(clusterId, patched, {
    manager: lastOf(parsed, "field-manager") ?? "kubectl-patch",
    fields,
  });
  return `${qualified(object)}/${name} patched\n`;
}

/** `rollout restart <type> <name>` */
function rollout(command: Command, [action, type = "", name = ""]: string[]): string {
  if (action !== "restart") throw notSimulated(`kubectl rollout ${action}`);
  const object = byName(selected(command, type), type, name);
  const annotations = { "kubectl.kubernetes.io/restartedAt": timestamp(command.world.clock.nowMs) };
  const fields = { spec: { template: { metadata: { annotations } } } };
  const restarted = merged(object, fields) as KubernetesObject;
  command.kubernetes.replaceObject(command.clusterId, restarted, { manager: "kubectl-rollout", fields });
  return `${qualified(object)}/${name} restarted\n`;
}

/** Checks the plain arguments, because the flags of other requests for logs are unknown to the lab. */
function isDnsLog(args: readonly string[]): boolean {
  return args.includes("--container=external-dns") && args.some((each) => each.startsWith("--since="));
}

/** `logs <type>/<name>`, only for external-dns, whose DNS provider never fails in the lab. */
function logs(command: Command, [target = ""]: string[]): string {
  const [type = "", name = ""] = target.split("/");
  byName(selected(command, type), type, name);
  return "";
}

/** `scale <type> <name> --replicas=<number>` */
function scale(command: Command, [type = "", name = ""]: string[]): string {
  const object = byName(selected(command, type), type, name);
  const fields = { spec: { replicas: Number(lastOf(command.parsed, "replicas")) } };
  const scaled = merged(object, fields) as KubernetesObject;
  command.kubernetes.replaceObject(command.clusterId, scaled, { manager: "kubectl", fields });
  return `${qualified(object)}/${name} scaled\n`;
}

/**
 * `label <type> <name>... <key>=<value>... [--overwrite]`, and `annotate` in the same way; `<key>-` removes a label.
 */
function mark(command: Command, words: string[], part: "labels" | "annotations"): string {
  const { kubernetes, clusterId, parsed } = command;
  const [type = "", ...rest] = words;
  const changes = rest.filter((word) => word.includes("=") || word.endsWith("-"));
  const names = rest.filter((word) => !changes.includes(word));
  const found = selected(command, type);
  const wanted = names.length > 0 ? names.map((name) => byName(found, type, name)) : found;
  const [verb, done] = part === "labels" ? ["label", "labeled"] : ["annotate", "annotated"];
  const manager = lastOf(parsed, "field-manager") ?? `kubectl-${verb}`;
  let text = "";
  for (const object of wanted) {
    const marks = { ...object.metadata[part] };
    for (const change of changes) {
      const [key = "", value] = change.split("=");
      if (value === undefined) delete marks[key.slice(0, -1)];
      else if (marks[key] !== undefined && marks[key] !== value && !parsed.switches.overwrite) {
        throw new ToolFailure(`error: '${key}' already has a value (${marks[key]}), and --overwrite is false`);
      } else marks[key] = value;
    }
    const set = changes.filter((change) => change.includes("=")).map((change) => change.split("="));
    const fields = { metadata: { [part]: Object.fromEntries(set) } };
    const marked = { ...object, metadata: { ...object.metadata, [part]: marks } };
    kubernetes.replaceObject(clusterId, marked, { manager, fields });
    text += `${qualified(object)}/${object.metadata.name} ${done}\n`;
  }
  return text;
}

/** `create --filename <file>`, for one object, and `create namespace <name>`. */
function create({ kubernetes, clusterId, parsed, files }: Command, [type, name = ""]: string[]): ToolResult | string {
  if (type !== undefined) {
    if (!/^(namespace|ns)$/.test(type) || lastOf(parsed, "dry-run")) throw notSimulated(`kubectl create ${type}`);
    kubernetes.api(clusterId).create({ apiVersion: "v1", kind: "Namespace", metadata: { name } });
    return `namespace/${name} created\n`;
  }
  if (lastOf(parsed, "dry-run")) return writeFile(kubernetes.api(clusterId), { parsed, files }, "create");
  const path = lastOf(parsed, "filename") ?? "";
  const text = files[path];
  if (text === undefined) throw new ToolFailure(`error: the path "${path}" does not exist`);
  if (documentsIn(text).length > 1) throw notSimulated("kubectl create", "with several objects, unlike apply");
  const api = kubernetes.api(clusterId);
  const object = placed(api, parse(text), lastOf(parsed, "namespace") ?? "default");
  const created = api.create(object);
  const manager = lastOf(parsed, "field-manager");
  if (manager === providerManager) noteProvider(api, created);
  else if (manager) created.metadata.managedFields = [{ manager, operation: "Update" }];
  if (created.kind === "Job") runJob(api, created);
  return `${qualified(object)}/${object.metadata.name} created\n`;
}

/** `apply --filename <file>`. With `--server-side`, the object must exist, and loses no field. */
function apply({ kubernetes, clusterId, parsed, files }: Command): ToolResult | string {
  if (!parsed.switches["server-side"]) {
    const result = applyFile(kubernetes.api(clusterId), { parsed, files });
    kubernetes.refresh(clusterId);
    return result;
  }
  const text = files[lastOf(parsed, "filename") ?? ""] ?? "";
  if (documentsIn(text).length === 0) throw new ToolFailure("error: no objects passed to apply");
  const fields = parse(text) as KubernetesObject;
  const { apiVersion, kind, metadata, items } = fields;
  const manager = lastOf(parsed, "field-manager") ?? "kubectl";
  // Only definitions of custom resources come as a list.
  if (kind === "List") {
    const managedFields = [{ manager, operation: "Apply" }];
    return (items as KubernetesObject[])
      .map((item) => kubernetes.api(clusterId).apply(merged(item, { metadata: { managedFields } }) as KubernetesObject))
      .map((item) => `${qualified(item)}/${item.metadata.name} serverside-applied\n`)
      .join("");
  }
  const object = kubernetes.api(clusterId).get(apiVersion, kind, metadata.name, metadata.namespace);
  if (!object) throw notSimulated("kubectl apply --server-side", "for a new object");
  kubernetes.replaceObject(clusterId, merged(object, fields) as KubernetesObject, { manager, fields });
  return `${qualified(object)}/${metadata.name} serverside-applied\n`;
}

function withPods({ kubernetes, clusterId, parsed }: Command) {
  return { pods: kubernetes.list(clusterId, "pods") ?? [], api: kubernetes.api(clusterId), parsed };
}

/** `exec <pod> -- psql ...`, or a program for files. */
function exec(command: Command, words: string[]): string {
  const { kubernetes, clusterId, parsed } = command;
  const [pod = "", program, ...args] = words;
  if (program !== "psql") return execute(withPods(command), words);
  const output = runPsql(kubernetes.api(clusterId), lastOf(parsed, "namespace") ?? "default", pod, args.join(" "));
  if (output === undefined) throw notFound("pods", pod);
  return output;
}

function merged(below: unknown, above: unknown): unknown {
  if (!isRecord(above)) return above;
  const result = { ...(isRecord(below) ? below : {}) };
  for (const [key, value] of Object.entries(above)) {
    if (value === null) delete result[key];
    else result[key] = merged(result[key], value);
  }
  return result;
}

/** Returns the type and the names in `<type> <name>...` or `<type>/<name>`. */
function targetsOf([types = "", ...names]: string[]): { type: string; names: string[] } {
  const [type = "", ...nameInType] = types.split("/");
  return { type, names: [...names, ...nameInType] };
}

/** Returns the objects that match the flags for namespace, labels and node. */
function selected({ kubernetes, clusterId, parsed }: Command, type: string): KubernetesObject[] {
  const objects = kubernetes.list(clusterId, type);
  if (!objects) throw new ToolFailure(`error: the server doesn't have a resource type "${type}"`);
  const namespace = parsed.switches["all-namespaces"] ? undefined : (lastOf(parsed, "namespace") ?? "default");
  const field = lastOf(parsed, "field-selector");
  const node = /^spec\.nodeName=(.+)$/.exec(field ?? "")?.[1];
  const name = /^metadata\.name=(.+)$/.exec(field ?? "")?.[1];
  if (field !== undefined && (node ?? name) === undefined) {
    throw notSimulated(`--field-selector ${field}`);
  }
  const pairs = (lastOf(parsed, "selector") ?? "").split(",").filter((pair) => pair !== "");
  return objects.filter(({ metadata, spec }) => {
    if (node !== undefined && spec?.nodeName !== node) return false;
    if (name !== undefined && metadata.name !== name) return false;
    if (namespace !== undefined && metadata.namespace !== undefined && metadata.namespace !== namespace) return false;
    const { labels = {} } = metadata;
    return pairs.every((pair) => {
      const [key = "", value] = pair.split(/[!=]?=/);
      if (pair.includes("!=")) return labels[key] !== value;
      return value === undefined ? key in labels : labels[key] === value;
    });
  });
}

function byName(objects: KubernetesObject[], type: string, name: string): KubernetesObject {
  const found = objects.find(({ metadata }) => metadata.name === name);
  if (!found) throw notFound(type, name);
  return found;
}
