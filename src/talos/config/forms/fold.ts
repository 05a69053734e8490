/**
 * Converts ("folds") the separate documents of Talos 1.14 to the older v1alpha1 keys of the main document, so that
 * other code only has to read one form. Pure functions.
 */
import { isDeepStrictEqual } from "node:util";
import { isObject } from "../../../config/is-object.ts";
import { isDeletion, listAt, type PlacedPatch, type Plain, settingAt } from "../patches/stack-patches.ts";
import { deletion, documentOf, isEmpty, put, take } from "./paths.ts";
import { type Kind, kindOf, nodeKind, sectionOf } from "./sections.ts";

/** Label and taint of control planes. The older form implies both, and the document lists them. */
export const controlPlaneRole = "node-role.kubernetes.io/control-plane";

export const schedulingKey = "cluster.allowSchedulingOnControlPlanes";

interface Folded {
  /** Settings with older keys, as a main document. */
  older: Plain;
  /** The document with the settings that have none; undefined if there are no such settings. */
  rest?: Plain;
}

/**
 * Returns the documents of a whole configuration, of which the first is the main document with all settings that have
 * an older key. Equal results mean the same, whatever their forms were.
 */
export function folded(documents: readonly Plain[]): Plain[] {
  if (!documents.some(({ kind }) => kindOf(kind))) return [...documents];
  const main = structuredClone(documents.find(({ kind }) => kind === undefined) ?? {});
  const rests = documents.flatMap((document): Plain[] => {
    if (document.kind === undefined) return [];
    const { older, rest } = foldedPatch(document);
    const kind = kindOf(document.kind);
    for (const [key, value] of Object.entries(older)) put(main, [key], value);
    for (const [path, value] of Object.entries(kind?.implies ?? {})) put(main, path, value);
    if (document.kind === "KubeEtcdEncryptionConfig" && !isDefaultEncryption(document, documents)) return [document];
    return rest ? [rest] : [];
  });
  addImplied(main, (kind) => documents.find((document) => document.kind === kind));
  return [main, ...rests.flatMap((rest) => withoutDefaults(rest, main))];
}

/**
 * Splits a patch into the settings that have older keys, and the rest. A main document, and a document without older
 * keys, stay as they are.
 */
export function foldedPatch(patch: Plain): Folded {
  if (patch.kind === undefined) return { older: patch };
  const kind = kindOf(patch.kind);
  if (!kind?.fields || patch.apiVersion !== "v1alpha1") return { older: {}, rest: patch };
  if (isDeletion(patch)) return { older: deletionOf(patch, kind) };
  const [older, entry, rest]: [Plain, Plain, Plain] = [{}, { name: patch.name }, structuredClone(patch)];
  if (patch.kind === nodeKind) foldRole(rest, older);
  if (kind.switch) put(older, kind.switch.older, kind.switch.on);
  for (const [key, value] of Object.entries(kind.switch?.defaults ?? {})) if (rest[key] === value) delete rest[key];
  for (const [key, path, codec] of kind.fields) {
    const value = take(rest, key);
    if (value !== undefined && !isEmpty(value)) put(kind.list ? entry : older, path, codec?.toOlder?.(value) ?? value);
  }
  if (kind.list) put(older, kind.list, [entry]);
  for (const [key, value] of Object.entries(rest)) if (isEmpty(value)) delete rest[key];
  const isUsedUp = isDeepStrictEqual(rest, documentOf(String(patch.kind), kind.list && patch.name));
  return isUsedUp ? { older } : { older, rest };
}

/** Returns patches with older keys wherever Talos only accepts one form, so that they can be merged with each other. */
export function withOlderKeys(patches: readonly PlacedPatch[]): PlacedPatch[] {
  return patches.flatMap((patch) => {
    if (!sectionOf(patch.content.kind)) return patch;
    const { older, rest } = foldedPatch(patch.content);
    return [...(isEmpty(older) ? [] : [older]), ...(rest ? [rest] : [])].map((content) => ({ ...patch, content }));
  });
}

/**
 * Translates an older path, such as `machine.kubelet.extraArgs.v`, to the path in this patch; empty if there is none.
 */
export function pathIn(patch: Plain, older: string): string {
  if (patch.kind === undefined) return older;
  if (patch.kind === nodeKind && older === schedulingKey) return "taints";
  const { fields = [], list } = kindOf(patch.kind) ?? {};
  const paths = (list ? [] : fields).flatMap(([key, path]) =>
    [".", "["].some((next) => `${older}.`.startsWith(path + next)) ? key + older.slice(path.length) : [],
  );
  return paths[0] ?? "";
}

function deletionOf(patch: Plain, { list, switch: toggle, fields = [] }: Kind): Plain {
  const older: Plain = {};
  const own = fields.length === 1 ? fields.map(([, path]) => path) : (sectionOf(patch.kind)?.olderKeys ?? []);
  if (list) put(older, list, [{ name: patch.name, ...deletion }]);
  else if (toggle) put(older, toggle.older, toggle.off);
  else for (const path of own) put(older, path, { ...deletion });
  return older;
}

function foldRole(document: Plain, older: Plain): void {
  if (settingAt(document, ["labels", controlPlaneRole]) === "") take(document, ["labels", controlPlaneRole]);
  const taint = settingAt(document, ["taints", controlPlaneRole]);
  if (taint === "NoSchedule" || isDeletion(taint)) {
    take(document, ["taints", controlPlaneRole]);
    put(older, schedulingKey, isDeletion(taint));
  } else if (isDeletion(document.taints)) put(older, schedulingKey, true);
}

/** Adds what a configuration says by the absence of a document or a key. */
function addImplied(main: Plain, find: (kind: string) => Plain | undefined): void {
  const isWorker = settingAt(main, "machine.type") === "worker";
  if (find(nodeKind) && take(main, schedulingKey) === undefined && !isWorker) put(main, schedulingKey, true);
  if (find("KubeNetworkConfig") && isWorker) take(main, "cluster.controllerManager");
  if (find("KubeNetworkConfig") && !isWorker) {
    // Flannel is the default of the older form.
    if (take(main, "cluster.network.cni.name") === undefined) put(main, "cluster.network.cni.name", "none");
  }
  if (find("KubeAPIServerCAConfig") && settingAt(main, "cluster.ca") === undefined) {
    // A worker lists the issuing authority as the first accepted one.
    const [issuer, ...others] = listAt(main, "cluster.acceptedCAs");
    take(main, "cluster.acceptedCAs");
    put(main, "cluster", { ca: { ...issuer, key: "" }, ...(others.length > 0 ? { acceptedCAs: others } : {}) });
  }
  const match = settingAt(main, "machine.install.diskSelector.match");
  const disk = diskIn(String(match));
  if (disk !== undefined && take(main, "machine.install.diskSelector")) {
    put(main, `machine.install.${typeof disk === "string" ? "disk" : "diskSelector"}`, disk);
  }
}

/** Returns the path or the older selector for an expression that compares one property of a disk, such as `disk.serial == "S1"`. */
export function diskIn(expression: string): string | Plain | undefined {
  const [, key, , value] = expression.trim().match(/^disk\.(dev_path|model|serial|wwid) *== *(["'])([^"'*]+)\2$/) ?? [];
  return key === undefined || key === "dev_path" ? value : { [key]: value };
}

/** Omits a document that only sets the token issuer to the endpoint, which the older form implies. */
function withoutDefaults(document: Plain, main: Plain): Plain[] {
  const issuer = { issuerURL: settingAt(main, "cluster.controlPlane.endpoint") };
  return isDeepStrictEqual(document, { ...documentOf("KubeServiceAccountConfig"), issuer }) ? [] : [document];
}

/**
 * Returns whether etcd has the encryption that Talos generates for the cluster's form. The name of the key is stored
 * with each Secret. The older form also reads Secrets that are not encrypted.
 */
function isDefaultEncryption(document: Plain, all: readonly Plain[]): boolean {
  const secret = settingAt(foldedPatch(document).older, "cluster.secretboxEncryptionSecret");
  const own = [{ secretbox: { keys: [{ name: "key2", secret }] } }];
  const isOlder = !all.some(({ kind }) => kind === "KubeAPIServerCAConfig");
  const lists = isOlder ? [own, [...own, { identity: {} }]] : [own];
  const { config } = document;
  return (
    !isObject(config) ||
    lists.some((providers) => isDeepStrictEqual(config, { resources: [{ providers, resources: ["secrets"] }] }))
  );
}
