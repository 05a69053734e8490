/**
 * Reports settings that pass Talos' validation, but keep the kubelet from starting.
 * Source: github.com/kubernetes/kubernetes: pkg/kubelet/apis/config/validation/validation.go and
 * pkg/kubelet/eviction/helpers.go (`ParseThresholdConfig`).
 */

import { minorNumber } from "../../../config/compatibility.ts";
import { suggestion } from "../../../config/suggest.ts";
import { talosHas } from "../../../config/talos-versions.ts";
import { olderForm } from "../forms/versions.ts";
import { settingAt } from "../patches/stack-patches.ts";
import { kubeletFields, secondsOf } from "./kubelet-fields.ts";
import { type Check, entriesAt, findingAt, type MachineConfigProblem, type Subject } from "./subject.ts";

const config = "machine.kubelet.extraConfig";
const flags = "machine.kubelet.extraArgs";
const fails = "so the kubelet would not start";

export const kubeletKeys: Check = (subject) =>
  entriesAt(subject.main, config).flatMap(([key, value]) => {
    const keys = [...config.split("."), key];
    const type = kubeletFields.get(key);
    if (value === null || type?.accepts(value)) return [];
    if (type) return findingAt(subject, keys, { value, message: `is not valid, ${fails}`, allowed: type.expected });
    const hint = suggestion(key, [...kubeletFields.keys()]);
    // The list of keys is that of Talos 1.13. On a newer version, an unknown key is only reported if it looks like a
    // typo.
    if (!hint && minorNumber(subject.release.talos) > minorNumber(olderForm)) return [];
    return findingAt(subject, keys, { message: `is not a setting of the kubelet, ${fails}`, hint });
  });

const signals = /^((memory|allocatableMemory|pid)\.available|(nodefs|imagefs|containerfs)\.(available|inodesFree))$/;

export const evictionThresholds: Check = (subject) => {
  const grace = thresholds(subject, "evictionSoftGracePeriod", "eviction-soft-grace-period").map(
    ({ signal }) => signal,
  );
  const soft = thresholds(subject, "evictionSoft", "eviction-soft");
  return [...soft, ...thresholds(subject, "evictionHard", "eviction-hard")].flatMap((threshold) => {
    const { signal, keys, periodKey } = threshold;
    if (!signals.test(signal)) {
      const allowed = "a signal such as memory.available, nodefs.available or imagefs.inodesFree";
      return findingAt(subject, keys, { value: signal, message: `is not an eviction signal, ${fails}`, allowed });
    }
    if (!soft.includes(threshold) || grace.includes(signal)) return [];
    const hint = `set ${periodKey} for ${signal}, for example to 1m30s`;
    return findingAt(subject, keys, { message: `has no grace period, ${fails}`, hint });
  });
};

/** Returns the signals of a setting. A flag overrides the configuration. */
function thresholds({ main }: Subject, key: string, flag: string) {
  const text = settingAt(main, `${flags}.${flag}`);
  if (text === undefined) {
    return entriesAt(main, `${config}.${key}`).map(([signal]) => {
      return { signal, keys: [...config.split("."), key, signal], periodKey: "evictionSoftGracePeriod" };
    });
  }
  const named = String(text).split(",").filter(Boolean);
  return named.map((each) => {
    const signal = each.replace(/[<=].*/, "").trim();
    return { signal, keys: [...flags.split("."), flag], periodKey: "eviction-soft-grace-period" };
  });
}

/** Reports settings that contradict each other, or the defaults of the kubelet, Talos and Orrery. */
export const kubeletConflicts: Check = (subject) => {
  const get = (key: string, flag: string) =>
    settingAt(subject.main, `${flags}.${flag}`) ?? settingAt(subject.main, `${config}.${key}`);
  const conflict = (places: string[], reason: string, hint: string): MachineConfigProblem[] =>
    places.flatMap((place) => findingAt(subject, place, { message: `${reason}, ${fails}`, hint })).slice(0, 1);
  const findings: MachineConfigProblem[] = [];

  const pulls = Number(settingAt(subject.main, `${config}.maxParallelImagePulls`) ?? 1);
  if (String(get("serializeImagePulls", "serialize-image-pulls")) === "true" && pulls > 1) {
    const places = [`${flags}.serialize-image-pulls`, `${config}.serializeImagePulls`];
    findings.push(...conflict(places, `contradicts maxParallelImagePulls: ${pulls}`, "set maxParallelImagePulls to 1"));
  }

  const hasThreshold = entriesAt(subject.main, config).some(([key]) => /^imageGC\w+ThresholdPercent$/.test(key));
  const isLowered = talosHas(subject.release.talos, "lowerImageThresholds") && !hasThreshold;
  const low = Number(get("imageGCLowThresholdPercent", "image-gc-low-threshold") ?? (isLowered ? 65 : 80));
  const high = Number(get("imageGCHighThresholdPercent", "image-gc-high-threshold") ?? (isLowered ? 75 : 85));
  if (low >= high) {
    const places = ["High", "Low"].flatMap((side) => [
      `${flags}.image-gc-${side.toLowerCase()}-threshold`,
      `${config}.imageGC${side}ThresholdPercent`,
    ]);
    const reason = `leaves the low threshold of ${low} not below the high threshold of ${high}`;
    findings.push(...conflict(places, reason, "set both thresholds"));
  }

  const periods = ["shutdownGracePeriod", "shutdownGracePeriodCriticalPods"].map((key) => `${config}.${key}`);
  const [total = 30, critical = 10] = periods.map((place) => secondsOf(settingAt(subject.main, place)));
  if (critical > total) {
    const reason = `leaves critical pods ${critical}s of a shutdown that takes ${total}s`;
    findings.push(...conflict(periods, reason, "set shutdownGracePeriod and shutdownGracePeriodCriticalPods"));
  }
  return findings;
};
