/** Compares the configuration of a running node with a planned one, by meaning. Pure functions. */
import { isScalar, visit } from "yaml";
import { isObject } from "../../../config/is-object.ts";
import { secretReference } from "../../../config/secret-text.ts";
import { parseDuration } from "../../../config/units.ts";
import { isReadAtBoot } from "../../../operations/configuration/boot-settings.ts";
import { folded } from "../../../talos/config/forms/fold.ts";
import { documentId, type Plain, settingAt } from "../../../talos/config/patches/stack-patches.ts";
import { clusterSecrets } from "../../../talos/config/reserved-settings.ts";
import { parseConfiguration } from "../../../talos/config/talos-yaml.ts";

/** A value of the main document, or with an empty path another document as a whole. Undefined means that it is not set. */
export interface Difference {
  path: string[];
  running: unknown;
  planned: unknown;
}

/** Many tools give workers the patches of control planes, which have no effect there. */
const ofControlPlanes =
  `apiServer controllerManager scheduler proxy etcd extraManifests extraManifestHeaders inlineManifests
  allowSchedulingOnControlPlanes allowSchedulingOnMasters`
    .split(/\s+/)
    .map((key) => `cluster.${key}`);

/**
 * Returns the documents of a configuration, with older keys wherever a setting has one. It can be written by hand: for Talos,
 * `0644` is an octal number.
 */
export function writtenDocuments(text: string): Plain[] {
  const documents = parseConfiguration(text, { merge: true }).flatMap((document) => {
    visit(document, (_key, node) => {
      if (isScalar(node) && typeof node.value === "number" && /^0[0-7]+$/.test(node.source ?? "")) {
        node.value = Number.parseInt(node.source ?? "", 8);
      }
    });
    const content = document.toJS();
    return isObject(content) ? [content] : [];
  });
  return folded(documents);
}

/** Returns all differences, except those of the cluster's secrets. A planned reference to a secret key matches any text. */
export function differencesOf(running: readonly Plain[], planned: readonly Plain[]): Difference[] {
  const [own, next] = [running, planned].map((all) => new Map(all.map((each) => [documentId(each), each])));
  const isWorker = settingAt(own?.get(""), "machine.type") === "worker";
  const skipped = [...clusterSecrets, ...(isWorker ? ofControlPlanes : [])];
  return [...new Set([...running, ...planned].map(documentId))].flatMap((id): Difference[] => {
    const difference = { path: [], running: own?.get(id), planned: next?.get(id) };
    if (id === "") return differencesBelow(difference, skipped);
    return isSame(difference.running, difference.planned) ? [] : [difference];
  });
}

/** Splits a difference of two objects into those of their values. Lists are compared as a whole. */
export function differencesBelow(difference: Difference, skipped: readonly string[] = []): Difference[] {
  const { path, running, planned } = difference;
  const name = path.join(".");
  if (skipped.includes(name) || isSame(running, planned, isReadAtBoot(path))) return [];
  if (!isReadAtBoot(path) && isEmpty(running) && isEmpty(planned) && !isObject(planned) && path.length < 3) return [];
  // Talos replaces the audit policy, and an object that is missing can mean that its feature is disabled.
  const isWhole = name === "cluster.apiServer.auditPolicy" || (isUnset(running) && !isSection(path, planned));
  const keys = [...new Set([running, planned].flatMap((value) => (isObject(value) ? Object.keys(value) : [])))];
  if (isWhole || keys.length === 0 || ![running, planned].every((value) => isObject(value) || isUnset(value))) {
    return [{ path, running: running ?? undefined, planned: planned ?? undefined }];
  }
  return keys.flatMap((key) => {
    const [own, next] = [running, planned].map((value) => settingAt(value, [key]));
    return differencesBelow({ path: [...path, key], running: own, planned: next }, skipped);
  });
}

/** Returns whether an object stays in each configuration, because it has an image, keys, or values that Orrery sets. */
function isSection(path: readonly string[], planned: unknown): boolean {
  const isKnown = /^(machine|cluster|machine\.(node\w+|network|sysctls)|cluster\.(network|etcd))$/.test(path.join("."));
  return isKnown || settingAt(planned, "image") !== undefined;
}

/**
 * Returns whether Talos reads two values as the same.
 * @param isStrict whether an empty list differs from none
 */
export function isSame(running: unknown, planned: unknown, isStrict = false): boolean {
  const isNothing = (value: unknown) => isUnset(value) || (!isStrict && Array.isArray(value) && value.length === 0);
  if (isNothing(running) || isNothing(planned)) return isNothing(running) && isNothing(planned);
  if (Array.isArray(running) && Array.isArray(planned)) {
    return running.length === planned.length && running.every((each, at) => isSame(each, planned[at], isStrict));
  }
  if (isObject(running) && isObject(planned)) {
    return Object.keys({ ...running, ...planned }).every((key) => isSame(running[key], planned[key], isStrict));
  }
  if (typeof running === "object" || typeof planned === "object") return false;
  const [own, next] = [String(running), String(planned)];
  return own === next || secondsOf(own) === secondsOf(next) || matchesReferences(own, next);
}

function isUnset(value: unknown): boolean {
  return value === undefined || value === null;
}

function isEmpty(value: unknown): boolean {
  return isUnset(value) || (typeof value === "object" && Object.keys(value as object).length === 0);
}

/** Talos writes the duration `2m` as `2m0s`. Returns NaN for other text. */
function secondsOf(text: string): number {
  return text && /^(\d+h)?(\d+m)?(\d+s)?$/.test(text) ? parseDuration(text, "s") : Number.NaN;
}

function matchesReferences(running: string, planned: string): boolean {
  const [first = "", ...others] = planned.split(secretReference).filter((_, index) => index % 2 === 0);
  const last = others.pop();
  if (last === undefined || !running.startsWith(first) || !running.endsWith(last)) return false;
  let position = first.length;
  for (const part of others) {
    const found = running.indexOf(part, position);
    if (found < 0) return false;
    position = found + part.length;
  }
  return position <= running.length - last.length;
}
