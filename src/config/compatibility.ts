/** Compares versions, and defines which versions of Talos, Kubernetes and Cilium work together. */

// biome-ignore lint/correctness/noUnresolvedImports: a CommonJS module
import semver from "semver";
import { talosMinors } from "./talos-versions.ts";

/**
 * Kubernetes minor versions that each Cilium minor version is tested with. Others may work. Source: cilium/cilium,
 * Documentation/network/kubernetes/compatibility.rst of each release branch.
 */
export const kubernetesByCilium: Readonly<Record<string, { from: string; to: string }>> = {
  "1.17": { from: "1.29", to: "1.32" },
  "1.18": { from: "1.30", to: "1.33" },
  "1.19": { from: "1.32", to: "1.35" },
  "1.20": { from: "1.33", to: "1.36" },
};

/**
 * Latest patch of each minor version, for upgrades through several of them. Sources: releases of
 * kubernetes/kubernetes and cilium/cilium.
 */
const latestPatches = {
  talos: Object.fromEntries(Object.entries(talosMinors).map(([minor, { latestPatch }]) => [minor, latestPatch])),
  kubernetes: {
    "1.30": "1.30.14",
    "1.31": "1.31.14",
    "1.32": "1.32.13",
    "1.33": "1.33.13",
    "1.34": "1.34.13",
    "1.35": "1.35.12",
    "1.36": "1.36.8",
    "1.37": "1.37.4",
    "1.38": "1.38.0",
  } as Record<string, string>,
  cilium: { "1.17": "1.17.18", "1.18": "1.18.17", "1.19": "1.19.12", "1.20": "1.20.6" } as Record<string, string>,
};

/** Returns the latest patch of a minor version such as `1.12`; undefined for an unknown one. */
export function latestPatch(part: keyof typeof latestPatches, minor: string): string | undefined {
  return latestPatches[part][minor];
}

export function knownPatches(part: keyof typeof latestPatches): string[] {
  return Object.values(latestPatches[part]);
}

export const supportedTalos: readonly string[] = Object.keys(talosMinors);

/** Returns the minor version: `1.11` for `v1.11.5`, `1.31` for `1.31.4`. */
export function minorOf(version: string): string {
  return version.replace(/^v/, "").split(".").slice(0, 2).join(".");
}

/** Returns the number of the minor version: 11 for `v1.11.5`. */
export function minorNumber(version: string): number {
  return Number(version.split(".")[1]);
}

/** Compares versions such as `v1.11.5` and `1.31`. The result is negative if the first one is older. */
export function compareVersions(a: string, b: string): number {
  return semver.compare(semver.coerce(a) ?? "0.0.0", semver.coerce(b) ?? "0.0.0");
}

/** Returns by how many minor versions a Talos version is newer than the last supported one. */
export function minorsAhead(talos: string): number {
  return Math.max(0, minorNumber(talos) - minorNumber(supportedTalos.at(-1) ?? ""));
}

/**
 * Returns the Kubernetes versions that a Talos version supports; undefined for one that is too old. For a newer one
 * than is known, the range moves up by one Kubernetes minor version per Talos minor version, as it has so far.
 */
export function kubernetesRange(talos: string): { text: string; holds(kubernetes: string): boolean } | undefined {
  const ahead = minorsAhead(talos);
  const known = talosMinors[`1.${minorNumber(talos) - ahead}`]?.kubernetes;
  if (!known) return undefined;
  const range = { lowest: known.lowest + ahead, highest: known.highest + ahead };
  return {
    text: `Kubernetes 1.${range.lowest} to 1.${range.highest} on Talos ${minorOf(talos)}`,
    holds: (kubernetes) => isWithin(kubernetes, range),
  };
}

/** Returns whether a Cilium version is tested with a Kubernetes version; undefined for an unknown Cilium version. */
export function isCiliumTestedWith(cilium: string, kubernetes: string): boolean | undefined {
  const range = kubernetesByCilium[minorOf(cilium)];
  return range && isWithin(kubernetes, { lowest: minorNumber(range.from), highest: minorNumber(range.to) });
}

function isWithin(kubernetes: string, { lowest, highest }: { lowest: number; highest: number }): boolean {
  const [major, minor] = minorOf(kubernetes).split(".").map(Number);
  return major === 1 && minor !== undefined && minor >= lowest && minor <= highest;
}
