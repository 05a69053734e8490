/** Real provider plugins of the user, which replace those of the lab. */
import { existsSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { dirname, join } from "node:path";
import type { LabProvider } from "../../../../src/lab/protocol/provider.ts";
import { nodeFlags } from "../../../../tools/node-flags.ts";

type Plugin = Pick<LabProvider, "name" | "version">;

const fileIn = (home: string, { name, version }: Plugin) =>
  join(home, "plugins", `resource-${name}-v${version}`, `pulumi-resource-${name}`);

/** Returns the program that `pulumi plugin install` has saved; undefined if there is none. */
export function installedPlugin(plugin: Plugin): string | undefined {
  const file = fileIn(process.env.PULUMI_HOME || join(homedir(), ".pulumi"), plugin);
  return existsSync(file) ? file : undefined;
}

/** Returns the place for a plugin's program in the test's own home folder of Pulumi. */
function emptyPlace(home: string, plugin: Plugin): string {
  const file = fileIn(home, plugin);
  mkdirSync(dirname(file), { recursive: true });
  rmSync(file, { force: true });
  return file;
}

export function linkPlugin(home: string, plugin: Plugin, program: string): void {
  symlinkSync(program, emptyPlace(home, plugin));
}

/** @param labPort of the lab's Talos provider, which stands in for the Image Factory */
export function wrapTalosPlugin(home: string, plugin: Plugin, program: string, labPort: string) {
  const wrapper = join(import.meta.dirname, "talos-plugin.ts");
  const words = [process.execPath, ...nodeFlags, wrapper, program, labPort];
  writeFileSync(emptyPlace(home, plugin), `#!/bin/sh\nexec ${shellWords(words)} "$@"\n`, { mode: 0o755 });
}

export function shellWords(words: string[]): string {
  return words.map((word) => `'${word.replaceAll("'", "'\\''")}'`).join(" ");
}
