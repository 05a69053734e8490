/**
 * `kubectl cp` and `kubectl exec` for the files on a pod's PVCs, which are all that a container has in the lab.
 * Source: github.com/kubernetes/kubectl, pkg/cmd/cp/cp.go and pkg/cmd/exec/exec.go.
 */
import { isUtf8 } from "node:buffer";
import { readdirSync, readFileSync, statSync } from "node:fs";
import { basename, join, posix, resolve } from "node:path";
import type { ClusterApi } from "../../kubernetes/api.ts";
import { notFound } from "../../kubernetes/errors.ts";
import { isReady } from "../../kubernetes/fields.ts";
import { controllerOf } from "../../kubernetes/owners.ts";
import type { Files } from "../../kubernetes/restic.ts";
import { mountsOf } from "../../kubernetes/user-pods.ts";
import { volumeFiles } from "../../kubernetes/volsync.ts";
import type { KubernetesObject, Yaml } from "../../talos/interface.ts";
import { lastOf, type Parsed } from "../flags.ts";
import { notSimulated, ToolFailure, type ToolResult } from "../tool.ts";

/** The lab keeps the files in its state, which it saves after every change. */
const largestBytes = 8 * 1024 * 1024;

/** Begins the content of a file that is not a text. */
const binaryMark = "\0base64:";

interface Call {
  api: ClusterApi;
  pods: KubernetesObject[];
  parsed: Parsed;
}

/** A path in a container. */
interface Place {
  /** All files of its volume. */
  files: Files;
  /** Path in the volume; empty for its root. */
  path: string;
  isMountPoint: boolean;
  isReadOnly: boolean;
}

/** `cp <file or directory> [<namespace>/]<pod>:<path>`, and the other way around. */
export function copy(call: Call, words: string[], cwd: string): ToolResult | string {
  const [source = "", target = ""] = words;
  if (words.length !== 2) throw new ToolFailure("error: source and destination are required");
  const [from, to] = [source, target].map((word) => /^(?:([^/:]+)\/)?([^/:]+):(.*)$/s.exec(word));
  const [, namespace, pod, path] = from ?? to ?? [];
  if (!pod) throw new ToolFailure("error: one of src or dest must be a remote file specification");
  if (from && to) throw new ToolFailure("error: one of src or dest must be a local file specification");
  if (!path || !source || !target) throw new ToolFailure("error: filepath can not be empty");
  if (from) return download(containerOf(call, pod, namespace)(path), path, target, cwd);
  const local = readLocal(source, cwd);
  const placeOf = containerOf(call, pod, namespace);
  const full = isDirectory(placeOf(path)) ? posix.join(path, basename(resolve(cwd, source))) : path;
  const place = placeOf(full);
  if (!isDirectory(placeOf(posix.dirname(full)))) throw failed(`tar: ${posix.dirname(full)}: ${missing}`, 2);
  if (place.isReadOnly) throw failed(`tar: ${posix.basename(full)}: Cannot open: Read-only file system`, 2);
  if ("" in local ? isDirectory(place) : isFile(place)) {
    throw failed(`tar: ${posix.basename(full)}: Cannot open: File exists`, 2);
  }
  for (const [name, bytes] of Object.entries(local)) {
    const isText = isUtf8(bytes) && !bytes.includes(0);
    place.files[posix.join(place.path, name)] = isText ? bytes.toString() : binaryMark + bytes.toString("base64");
  }
  call.api.world.touch();
  return "";
}

/** Returns the files below a path. A single file has an empty name. */
function readLocal(source: string, cwd: string): Record<string, Buffer> {
  const root = resolve(cwd, source);
  const found = statSync(root, { throwIfNoEntry: false });
  if (!found) throw new ToolFailure(`error: ${source} doesn't exist in local filesystem`);
  const names = found.isDirectory() ? readdirSync(root, { recursive: true, encoding: "utf8" }) : [""];
  const files = names.filter((name) => statSync(join(root, name), { throwIfNoEntry: false })?.isFile());
  const bytes = files.reduce((sum, name) => sum + statSync(join(root, name)).size, 0);
  if (bytes > largestBytes) throw notSimulated("kubectl cp", "of more than 8 MiB");
  return Object.fromEntries(files.map((name) => [name, readFileSync(join(root, name))]));
}

function download(place: Place, path: string, target: string, cwd: string): ToolResult {
  if (!isFile(place) && !isDirectory(place)) throw failed(`tar: ${path}: Cannot stat: ${missing}`, 2);
  if (isFile(place) && statSync(resolve(cwd, target), { throwIfNoEntry: false })?.isDirectory()) {
    throw new ToolFailure(`error: open ${target}: is a directory`);
  }
  const files = (isFile(place) ? [""] : namesBelow(place)).map((name) => {
    const text = place.files[posix.join(place.path, name)] ?? "";
    const encoded = text.startsWith(binaryMark) ? text.slice(binaryMark.length) : Buffer.from(text).toString("base64");
    return [join(target, name), encoded];
  });
  return { stdout: "", stderr: "", code: 0, binaryFiles: Object.fromEntries(files) };
}

const programs: ReadonlyMap<string, (place: Place, path: string) => string> = new Map([
  ["cat", cat],
  ["ls", ls],
  ["rm", rm],
]);

/** `exec <pod> -- cat|ls|rm <path>...` */
export function execute(call: Call, [pod = "", name = "", ...paths]: string[]): string {
  if (!name) throw new ToolFailure("error: you must specify at least one command for the container");
  const program = programs.get(name);
  const option = paths.find((word) => word.startsWith("-"));
  if (!program || option) throw notSimulated(`kubectl exec -- ${name}${program ? ` ${option}` : ""}`);
  const placeOf = containerOf(call, pod);
  call.api.world.touch();
  return (paths.length > 0 ? paths : ["."]).map((path) => program(placeOf(path), path)).join("");
}

function cat(place: Place, path: string): string {
  if (!isFile(place)) throw failed(`cat: ${path}: ${isDirectory(place) ? "Is a directory" : missing}`);
  const text = place.files[place.path] ?? "";
  if (text.startsWith(binaryMark)) throw notSimulated("kubectl exec -- cat", "of a binary file");
  return text;
}

function ls(place: Place, path: string): string {
  if (isFile(place)) return `${path}\n`;
  if (!isDirectory(place)) throw failed(`ls: ${path}: ${missing}`);
  const names = new Set(namesBelow(place).map((name) => name.replace(/\/.*/s, "")));
  return [...names].flatMap((name) => (name.startsWith(".") ? [] : `${name}\n`)).join("");
}

function rm(place: Place, path: string): string {
  if (!isFile(place)) throw failed(`rm: ${path}: ${isDirectory(place) ? "Is a directory" : missing}`);
  if (place.isReadOnly) throw failed(`rm: ${path}: Read-only file system`);
  delete place.files[place.path];
  return "";
}

/**
 * Returns a function that resolves paths in a container.
 * @param target a pod, or a workload such as `deploy/web`
 * @throws ToolFailure if the container is not running
 */
function containerOf({ api, pods, parsed }: Call, target: string, inPath?: string): (path: string) => Place {
  const namespace = inPath ?? lastOf(parsed, "namespace") ?? "default";
  const [name = "", type = "pods"] = target.split("/").reverse();
  const kind = /^po(ds?)?$/.test(type) ? "Pod" : api.kinds.findResource(type)?.kind;
  const pod = pods.find((each) => {
    const owner = kind === "Pod" ? { kind, name: each.metadata.name } : controllerOf(each);
    return each.metadata.namespace === namespace && owner?.kind === kind && owner?.name === name;
  });
  if (!pod) throw notFound("pods", name);
  const { spec = {}, status } = pod;
  const wanted = lastOf(parsed, "container");
  const container = spec.containers?.find((each: Yaml) => wanted === undefined || each.name === wanted);
  const refusal = `Error from server (BadRequest):`;
  if (wanted && !container) throw new ToolFailure(`${refusal} container ${wanted} is not valid for pod ${name}`);
  const mounts = mountsOf(spec, container ?? {}).sort((a, b) => b.mountPath.length - a.mountPath.length);
  if (mounts.length === 0) throw notSimulated("kubectl exec or cp", "for a container without a PVC");
  if (!spec.nodeName) throw new ToolFailure(`${refusal} pod ${pod.metadata.name} does not have a host assigned`);
  if (status?.nodeLostAtMs !== undefined) {
    throw new ToolFailure(`Error from server: error dialing backend: dial tcp ${spec.nodeName}:10250: i/o timeout`);
  }
  if (!isReady(pod)) {
    throw new ToolFailure(`error: unable to upgrade connection: container not found ("${container.name}")`);
  }
  return (path) => {
    const absolute = posix.resolve("/", container.workingDir ?? "/", path);
    const below = (mountPath: string) => posix.relative(posix.resolve("/", mountPath), absolute);
    const mount = mounts.find(({ mountPath }) => !/^\.\.(\/|$)/.test(below(mountPath)));
    const mountPaths = mounts.map(({ mountPath }) => mountPath).join(", ");
    if (!mount) throw notSimulated(absolute, `or other paths outside the pod's PVCs (${mountPaths})`);
    const volume = api.get("v1", "PersistentVolumeClaim", mount.claimName, namespace)?.spec.volumeName;
    if (!volume) throw notFound("persistentvolumeclaims", mount.claimName);
    const volumes = volumeFiles(api.world);
    volumes[volume] ??= {};
    return {
      files: volumes[volume],
      path: posix.join("/", mount.subPath ?? "", below(mount.mountPath)).slice(1),
      isMountPoint: below(mount.mountPath) === "",
      isReadOnly: mount.readOnly === true,
    };
  };
}

const missing = "No such file or directory";

function failed(message: string, code = 1): ToolFailure {
  return new ToolFailure(`${message}\ncommand terminated with exit code ${code}`, code);
}

function isFile({ files, path }: Place): boolean {
  return Object.hasOwn(files, path);
}

/** A directory exists while it has files. */
function isDirectory(place: Place): boolean {
  return place.isMountPoint || namesBelow(place).length > 0;
}

function namesBelow({ files, path }: Place): string[] {
  const prefix = path && `${path}/`;
  return Object.keys(files)
    .flatMap((name) => (name.startsWith(prefix) ? name.slice(prefix.length) : []))
    .sort();
}
