/** Formats the old and the new value of each changed setting of a machine configuration. */
import { isObject } from "../../config/is-object.ts";
import { changesOf } from "../../talos/config/configuration-diff.ts";
import { versionsIn } from "../observed/configured-versions.ts";
import { below, isPublic, type Place, type PublicValues } from "./public-values.ts";

const hidden = "[hidden]";
const longestValue = 300;

/** Images whose tags follow from the release. No patch contains them. */
const kubernetesImage = /^(ghcr\.io\/siderolabs\/kubelet|registry\.k8s\.io\/kube-[a-z-]+):v[\d.]+$/;

type Changes = ReturnType<typeof changesOf>;

/** Returns a function that tests whether the release has set a value. No patch can set the installer. */
function releaseTest(running: string, next: string): (keys: readonly PropertyKey[], value: unknown) => boolean {
  const installers = [running, next].map((text) => versionsIn(text).installer);
  return (keys, value) =>
    keys.at(-1) === "image" && (installers.includes(String(value)) || kubernetesImage.test(String(value)));
}

/** Returns the changes other than those of versions. */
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
    // In a file, a secret in plain text can have any form.
    return text.trim().includes("\n") ? `[${Buffer.byteLength(text)} bytes]` : JSON.stringify(value);
  };
  return changes.map(({ name, document, path, before, after }) => {
    const place = { document, keys: path.filter((key) => typeof key === "string") };
    const planned = format(after, place, known.after);
    // The old value of a setting that becomes a secret is probably one too.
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
