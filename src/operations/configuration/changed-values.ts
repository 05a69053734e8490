/** Formats the old and the new value of each changed setting of a machine configuration. */
import { isObject } from "../../config/is-object.ts";
import { changesOf } from "../../talos/config/configuration-diff.ts";
import { versionsIn } from "../observed/configured-versions.ts";
import { below, isPublic, type Place, type PublicValues } from "./public-values.ts";

const hidden = "[hidden]";
const longestValue = 300;

/** Matches the Kubernetes images. Orrery sets their tags from the cluster's version, so no user's patch has them. */
const kubernetesImage = /^(ghcr\.io\/siderolabs\/kubelet|registry\.k8s\.io\/kube-[a-z-]+):v[\d.]+$/;

type Changes = ReturnType<typeof changesOf>;

/**
 * Returns a function that tests whether a value is an image that Orrery derives from the cluster's versions: the Talos
 * installer, which no patch can set, or a Kubernetes image.
 */
function releaseTest(running: string, next: string): (keys: readonly PropertyKey[], value: unknown) => boolean {
  const installers = [running, next].map((text) => versionsIn(text).installer);
  return (keys, value) =>
    keys.at(-1) === "image" && (installers.includes(String(value)) || kubernetesImage.test(String(value)));
}

/** Returns the changed settings, except for the images that follow from the Talos and Kubernetes versions. */
export function patchedSettings(running: string, next: string): Changes {
  const isOfRelease = releaseTest(running, next);
  return changesOf(running, next).filter(
    ({ path, before, after }) => !isOfRelease(path, before) || !isOfRelease(path, after),
  );
}

/** Returns lines such as `machine.sysctls["vm.swappiness"]: "60" -> "10"`. */
export function changedValues(
  running: string,
  next: string,
  known: PublicValues,
  changes: Changes = changesOf(running, next),
): string[] {
  const isOfRelease = releaseTest(running, next);
  const format = (value: unknown, place: Place, record: string): string => {
    if (value === undefined || value === null) return "nothing";
    if (Array.isArray(value)) return `[${value.map((entry) => format(entry, place, record)).join(", ")}]`;
    if (isObject(value)) {
      const keys = Object.keys(value).filter((key) => place.keys.length > 0 || !/^(apiVersion|kind|name)$/.test(key));
      return `{${keys.map((key) => `${key}: ${format(value[key], below(place, key), record)}`).join(", ")}}`;
    }
    const text = String(value);
    if (!isPublic(record, place, value) && !isOfRelease(place.keys, text)) return hidden;
    // Only show the size of a multi-line value: it is probably a file, which can contain a secret in any format.
    return text.trim().includes("\n") ? `[${Buffer.byteLength(text)} bytes]` : JSON.stringify(value);
  };
  return changes.map(({ name, document, path, before, after }) => {
    const place = { document, keys: path.filter((key) => typeof key === "string") };
    const planned = format(after, place, known.after);
    // If the new value is hidden, the old value is probably a secret too, so only values that are still public are
    // shown.
    const old = format(before, place, planned.includes(hidden) ? known.after : `${known.before} ${known.after}`);
    return `${name}: ${shortened(old, planned)} -> ${shortened(planned, old)}`;
  });
}

/** Shortens a long value to the part in which it begins to differ from the other one. */
function shortened(text: string, other: string): string {
  if (text.length <= longestValue) return text;
  let same = 0;
  while (same < text.length && text[same] === other[same]) same += 1;
  const start = Math.max(0, same - 40);
  const end = start + longestValue;
  return `${start > 0 ? "..." : ""}${text.slice(start, end)}${end < text.length ? "..." : ""}`;
}
