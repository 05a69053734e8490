/**
 * Settings of containerd that have moved in version 4 of its configuration. It ignores them at their former places.
 * Source: github.com/siderolabs/talos, v1.15.0: hack/release.toml, "Configuration Version 4".
 */
import { minorOf } from "../../../config/compatibility.ts";
import { joinPath } from "../../../config/problems.ts";
import { talosHas } from "../../../config/talos-versions.ts";
import { containerdFile, parseToml } from "../containerd.ts";
import { listAt, type Plain } from "../patches/stack-patches.ts";
import { type Check, entriesAt } from "./subject.ts";

/** Returns the plug-in that now has a setting; undefined if the setting has stayed. */
function pluginOf(section: string, key: string): string | undefined {
  if (section === "debug" && !["address", "uid", "gid"].includes(key)) return undefined;
  if (section === "metrics" && key === "grpc_histogram") return "io.containerd.metrics.v1.grpc-prometheus";
  return `io.containerd.server.v1.${section === "grpc" && key.startsWith("tcp_") ? "grpc-tcp" : section}`;
}

/** Returns the TOML texts of a patch, by their paths in it. */
function textsIn(patch: Plain): [path: string, text: unknown][] {
  if (patch.kind === "CRICustomizationConfig") return [["content", patch.content]];
  return listAt(patch, "machine.files").flatMap(({ path, content }, index): [string, unknown][] =>
    path === containerdFile ? [[`machine.files[${index}].content`, content]] : [],
  );
}

export const movedContainerdSettings: Check = ({ release, patches }) => {
  if (!talosHas(release.talos, "containerdConfigV4")) return [];
  const texts = patches.flatMap(({ path, content }) =>
    path === undefined ? [] : textsIn(content).map(([inner, text]) => ({ path: joinPath(path, inner), text })),
  );
  return texts.flatMap(({ path, text }) =>
    ["metrics", "grpc", "ttrpc", "debug"].flatMap((section) =>
      entriesAt(parseToml(text), section).flatMap(([key]) => {
        const plugin = pluginOf(section, key);
        if (!plugin) return [];
        const message = `sets ${key} in [${section}], which containerd ignores on Talos ${minorOf(release.talos)}`;
        return { path, message, hint: `set ${key.replace(/^tcp_/, "")} in [plugins."${plugin}"] instead` };
      }),
    ),
  );
};
