/** Helpers that turn the issuers, storage classes and folders in an add-on's settings into its needs and problems. */
import { z } from "zod";
import { type Problem, problemIf } from "../config/problems.ts";
import type { MachineRequirement, Need } from "./addon.ts";

/** Issuers of the add-on cert-manager, with the setting that creates each. */
const ownIssuers: Readonly<Record<string, string>> = { "cluster-ca": "clusterCa", acme: "acme", vault: "vault" };

export function issuerNeed(name: string, namedBy: string): Need {
  const setting = ownIssuers[name];
  const capability = `cluster-issuer:${name}`;
  return { capability, namedBy, ...(setting ? { otherwise: `or set addons.cert-manager.settings.${setting}` } : {}) };
}

/**
 * Requires load-balancer addresses.
 * @param alternative a way to do without them, for the hint: `set addons.powerdns.settings.loadBalancer to false`
 */
export function addressNeed(alternative?: string): Need {
  const addresses = "give the cluster network.loadBalancerRanges";
  return { capability: "load-balancer", otherwise: alternative ? `${addresses}, or ${alternative}` : addresses };
}

/** Reports a host name that must be set, because its default needs the cluster's domain and the cluster has none. */
export function missingHost(path: string): Problem {
  return { path, message: "is needed, because the cluster has no domain" };
}

/** Requires a Secret with a CA certificate in the namespace of cert-manager. */
export function authorityNeed(name: string | undefined, namedBy: string): Need[] {
  return name === undefined ? [] : [{ capability: `secret:cert-manager/${name}`, namedBy }];
}

/**
 * Requires a storage class, or the default class if none is set. Without it, claims stay pending.
 * @param addon that creates the claims
 * @param setting that names the class, below `addons.<addon>.settings`
 */
export function storageNeed(addon: string, storageClass: string | undefined, setting = "storageClass"): Need {
  if (storageClass !== undefined) return { capability: `storage-class:${storageClass}`, namedBy: setting };
  return { capability: "default-storage-class", otherwise: `or name a class: addons.${addon}.settings.${setting}` };
}

/** Returns the capabilities that an add-on provides by creating this storage class. */
export function storageClass(name: string, isDefault: boolean): string[] {
  return ["storage-class", `storage-class:${name}`, ...(isDefault ? ["default-storage-class"] : [])];
}

/**
 * Reports storage classes with a repeated name, and a second default class.
 * @param path of the list of classes, below the settings of the add-on
 */
export function classProblems(path: string, classes: readonly { name: string; default: boolean }[]): Problem[] {
  return classes.flatMap((one, index): Problem[] => {
    const at = `${path}[${index}]`;
    const before = classes.slice(0, index);
    const isSecond = one.default && before.some((other) => other.default);
    const isTaken = before.some(({ name }) => name === one.name);
    const message = "is already the name of another class";
    return [
      ...problemIf(isSecond, {
        path: `${at}.default`,
        value: true,
        message: "is a second default class",
        allowed: "false",
      }),
      ...problemIf(isTaken, { path: `${at}.name`, value: one.name, message }),
    ];
  });
}

export const nodeFolderPath = z.string().regex(/^\/var\/\S*[^/]$/, "a folder below /var, the writable part of Talos");

/** Explains why the data folder of an add-on with volumes cannot change. */
export const fixedFolder = "existing volumes stay in the old folder, which nodes would no longer mount";

/** Mounts a folder of every node into the kubelet's container. Talos creates the folder if it is missing. */
export function nodeFolder(path: string, reason: string): MachineRequirement {
  const mount = { destination: path, type: "bind", source: path, options: ["bind", "rshared", "rw"] };
  return { nodes: "all", patch: { machine: { kubelet: { extraMounts: [mount] } } }, reason };
}
