/** Finds the settings of a running node that no key of the stack file sets, and writes them as patches. Pure functions. */
import { isDeepStrictEqual } from "node:util";
import { isScalar, parseAllDocuments, visit } from "yaml";
import { isObject } from "../../config/is-object.ts";
import { clusterSecrets } from "../../machines/config/reserved-settings.ts";
import { type Plain, settingAt } from "../../machines/config/stack-patches.ts";
import { otherLinkSettings } from "./link-settings.ts";
import type { NodeLink } from "./node-link.ts";

/** A value of the main document, or with an empty path another document. */
export interface Setting {
  path: string[];
  value: unknown;
}

/** Settings that keys of the stack file or Orrery itself set, and deprecated ones that are now the only behavior. */
const covered = [
  ...clusterSecrets,
  ..."version persist machine.type machine.kubelet.nodeIP machine.time.servers".split(" "),
  ..."image disk diskSelector extraKernelArgs".split(" ").map((key) => `machine.install.${key}`),
  ..."hostname interfaces nameservers searchDomains disableSearchDomain"
    .split(" ")
    .map((key) => `machine.network.${key}`),
  ..."rbac stableHostname apidCheckExtKeyUsage".split(" ").map((key) => `machine.features.${key}`),
  ..."clusterName controlPlane.endpoint network.podSubnets network.serviceSubnets etcd.advertisedSubnets etcd.subnet"
    .split(" ")
    .map((key) => `cluster.${key}`),
  ..."allowSchedulingOnControlPlanes allowSchedulingOnMasters apiServer.disablePodSecurityPolicy"
    .split(" ")
    .map((key) => `cluster.${key}`),
];

/** Many tools give workers the patches of control planes. */
const ofControlPlanes =
  "apiServer controllerManager scheduler proxy etcd extraManifests extraManifestHeaders inlineManifests"
    .split(" ")
    .map((key) => `cluster.${key}`);

const coveredDocuments = ["HostnameConfig", "ResolverConfig", "TimeSyncConfig"];

/** Orrery enables these in every cluster. */
const features = ["machine.features.kubePrism", "machine.features.hostDNS"];

/** Returns the documents of a configuration, which can be written by hand: for Talos, `0644` is an octal number. */
export function writtenDocuments(text: string): Plain[] {
  return parseAllDocuments(text, { merge: true, prettyErrors: false }).flatMap((document) => {
    visit(document, (_key, node) => {
      if (isScalar(node) && typeof node.value === "number" && /^0[0-7]+$/.test(node.source ?? "")) {
        node.value = Number.parseInt(node.source ?? "", 8);
      }
    });
    const content = document.toJS();
    return isObject(content) ? [content] : [];
  });
}

/**
 * @param planned configuration from the stack file without patches
 * @param plain configuration that Talos generates without any patch
 */
export function otherSettings(running: Plain[], planned: Plain[], plain: Plain[], link: NodeLink): Setting[] {
  const [own, next, generated] = [running, planned, plain].map((all) => all.find(({ kind }) => kind === undefined));
  const skipped = settingAt(own, "machine.type") === "worker" ? [...covered, ...ofControlPlanes] : covered;
  const { interfaces, documents } = otherLinkSettings(running, link);
  return [
    ...differences({ own, next, generated }, [], skipped),
    ...(interfaces.length > 0 ? [{ path: ["machine", "network", "interfaces"], value: interfaces }] : []),
    ...documents.filter(({ kind }) => !coveredDocuments.includes(String(kind))).map((value) => ({ path: [], value })),
  ];
}

type Values = Record<"own" | "next" | "generated", unknown>;

function differences({ own, next, generated }: Values, path: string[], skipped: string[]): Setting[] {
  const name = path.join(".");
  if (skipped.includes(name) || isDeepStrictEqual(own, next)) return [];
  if (name === "machine.features.kubePrism" && settingAt(own, "enabled") !== true) return [];
  if (own === undefined || own === null) {
    // The user has removed one of Talos' defaults, such as the admission control.
    if (isUnset(generated) || next === undefined || features.includes(name)) return [];
    if (!isObject(generated) || (path.length > 2 && isDeepStrictEqual(generated, next) && !generated.image)) {
      return path.at(-1) === "image" ? [] : [{ path, value: { $patch: "delete" } }];
    }
  } else if (Array.isArray(own)) {
    const value = added(own, Array.isArray(next) ? next : [], name);
    return value.length > 0 ? [{ path, value }] : [];
  } else if (!isObject(own) || name === "cluster.apiServer.auditPolicy") {
    const repository = (image: unknown) => String(image).replace(/(:[\w.+-]+)?(@sha256:\w+)?$/, "");
    return path.at(-1) === "image" && repository(own) === repository(next) ? [] : [{ path, value: own }];
  }
  const keys = new Set([own, generated].flatMap((value) => (isObject(value) ? Object.keys(value) : [])));
  return [...keys].flatMap((key) => {
    const at = (value: unknown) => settingAt(value, [key]);
    return differences({ own: at(own), next: at(next), generated: at(generated) }, [...path, key], skipped);
  });
}

function isUnset(value: unknown): boolean {
  return value === undefined || value === false || (typeof value === "object" && Object.keys(value ?? {}).length === 0);
}

/** Talos appends the entries of a patch to a list, but merges admission plug-ins by their names. */
function added(own: unknown[], next: unknown[], name: string): unknown[] {
  const entries = own.filter((entry) => !next.some((each) => isDeepStrictEqual(each, entry)));
  if (name !== "cluster.apiServer.admissionControl") return entries;
  return entries.map((entry) => {
    const plugin = settingAt(entry, "name");
    const before = next.find((each) => settingAt(each, "name") === plugin);
    const [patch] = patchesOf(differences({ own: entry, next: before, generated: undefined }, [], []));
    return { name: plugin, ...patch };
  });
}

/** Returns one patch for the main document, followed by the other documents. */
export function patchesOf(settings: readonly Setting[]): Plain[] {
  const main: Plain = {};
  for (const { path, value } of settings.filter((setting) => setting.path.length > 0)) {
    let parent = main;
    for (const key of path.slice(0, -1)) {
      parent[key] ??= {};
      parent = parent[key] as Plain;
    }
    parent[path.at(-1) ?? ""] = value;
  }
  const documents = settings.flatMap(({ path, value }) => (path.length === 0 ? [value as Plain] : []));
  return [...(Object.keys(main).length > 0 ? [main] : []), ...documents];
}

/** Removes the settings that all lists contain from them, and returns these. */
export function takeCommon(lists: Setting[][], isWanted = (_setting: Setting) => true): Setting[] {
  const has = (list: Setting[], setting: Setting) => list.some((each) => isDeepStrictEqual(each, setting));
  const common = (lists[0] ?? []).filter((setting) => isWanted(setting) && lists.every((list) => has(list, setting)));
  for (const list of lists) list.splice(0, list.length, ...list.filter((setting) => !has(common, setting)));
  return common;
}

/** Returns whether a worker needs a setting to pull its images and to find its cluster. */
export function isForEveryNode({ path, value }: Setting): boolean {
  const name = path.length > 0 ? path.join(".") : String(settingAt(value, "kind"));
  return /^(machine\.(registries|env|time|features\.hostDNS)|cluster\.(discovery|network))\b|^(Registry|TrustedRoots)/.test(
    name,
  );
}
