/** Wrappers of the tools that the program runs. */
import { cpSync, existsSync, mkdirSync, readdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { minorNumber } from "../../../../src/config/compatibility.ts";
import { toolsFolder } from "../../../../src/setup/places.js";
import { nodeFlags } from "../../../../tools/node-flags.ts";
import { shellWords } from "./plugins.ts";

/**
 * Fills a folder with links to the user's tools, in which `talosctl` adapts configurations to containers. From Talos 1.14
 * on, it generates them instead of the provider.
 */
export function linkTools(folder: string): string {
  const source = toolsFolder(process.env);
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(join(folder, "talosctl"), { recursive: true });
  for (const name of readdirSync(source)) if (name !== "talosctl") symlinkSync(join(source, name), join(folder, name));
  for (const version of readdirSync(join(source, "talosctl"))) {
    const [from, to] = [join(source, "talosctl", version), join(folder, "talosctl", version)];
    const isWrapped = minorNumber(version) >= 14 && existsSync(join(from, "talosctl"));
    if (!isWrapped) symlinkSync(from, to);
    else {
      // Through a copied link, the wrapper would overwrite the real program.
      cpSync(from, to, { recursive: true, dereference: true, filter: (path) => path !== join(from, "talosctl") });
      writeFileSync(join(to, "talosctl"), wrapper(join(from, "talosctl")), { mode: 0o755 });
    }
  }
  return folder;
}

/** Only a configuration for a node has an installer with a digest. Those that the plan checks stay as they are. */
function wrapper(program: string): string {
  const adapter = [process.execPath, ...nodeFlags, join(import.meta.dirname, "adapt-configuration.ts")];
  return `#!/bin/sh
[ "$1 $2" = "gen config" ] || exec ${shellWords([program])} "$@"
text=$(${shellWords([program])} "$@") || exit
case $text in
  *installer*@sha256:*) printf '%s\\n' "$text" | ${shellWords(adapter)} ;;
  *) printf '%s\\n' "$text" ;;
esac
`;
}

/** Returns a PATH whose `kubectl` finds the kinds of Cilium. The program waits for them, but no operator registers them. */
export function pathWithoutAddons(folder: string): string {
  const { PATH = "" } = process.env;
  const script = `#!/bin/sh
case "$3 $4" in "get Cilium"*.cilium.io) exit 0 ;; esac
PATH=${shellWords([PATH])} exec kubectl "$@"
`;
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, "kubectl"), script, { mode: 0o755 });
  return [folder, PATH].join(delimiter);
}
