/** Settings of containerd. Talos reads them from one file, and does not boot if `machine.files` has it twice. */
import { createRequire } from "node:module";
import { isObject } from "../../config/is-object.ts";
import { isDeletion, listAt, type PlacedPatch, type Plain } from "./patches/stack-patches.ts";
import type { MachinePatch } from "./types.ts";

export const containerdFile = "/etc/cri/conf.d/20-customization.part";

const require = createRequire(import.meta.url);

/** Loads the TOML library on demand, because most clusters never need it. */
const toml = (): typeof import("smol-toml") => require("smol-toml");

/** Keeps unpacked layers, which Spegel shares, and allows containers to access devices that are assigned to them. */
export function containerdPatch(): MachinePatch {
  const content = [
    '[plugins."io.containerd.cri.v1.images"]',
    "  discard_unpacked_layers = false",
    '[plugins."io.containerd.cri.v1.runtime"]',
    "  device_ownership_from_security_context = true",
    "",
  ].join("\n");
  return { machine: { files: [{ path: containerdFile, op: "create", permissions: 0o600, content }] } };
}

/** Parses TOML; returns the number of the invalid line instead if it has a syntax error. */
export function parseToml(content: unknown): Plain | number {
  try {
    // Integers are read as BigInt, because containerd distinguishes them from floating-point numbers.
    return toml().parse(String(content ?? ""), { integersAsBigInt: true });
  } catch (error) {
    return (error as { line?: number }).line ?? 1;
  }
}

/** Merges all entries for containerd's file into the first one, in place. Later settings take precedence. */
export function mergeContainerdFiles(patches: readonly PlacedPatch[]): void {
  let first: Plain | undefined;
  for (const { content } of patches) {
    const files = listAt(content, "machine.files");
    const own = files.filter(({ path }) => path === containerdFile);
    if (own.some(isDeletion)) first = undefined;
    for (const file of own.filter((entry) => !isDeletion(entry))) {
      first ??= file;
      const [before, added] = file === first ? [] : [parseToml(first.content), parseToml(file.content)];
      if (typeof before !== "object" || typeof added !== "object") continue;
      const text = tomlText(merged(before, added));
      // The text is only rewritten if a setting changes, because any change of this file reboots the nodes.
      if (text !== tomlText(before)) first.content = text;
      (content.machine as Plain).files = listAt(content, "machine.files").filter((entry) => entry !== file);
    }
  }
}

function tomlText(settings: Plain): string {
  return toml().stringify(settings, { numbersAsFloat: true });
}

function merged(before: Plain, added: Plain): Plain {
  const entries = Object.entries(added).map(([key, value]) => {
    const old = before[key];
    return [key, isObject(old) && isObject(value) ? merged(old, value) : value];
  });
  return { ...before, ...Object.fromEntries(entries) };
}
