/** Finds the `talosctl` for a Talos version, and checks that the required tools are installed. */
import { spawnSync } from "node:child_process";
import { existsSync, readdirSync } from "node:fs";
import { homedir } from "node:os";
import { delimiter, join } from "node:path";
import { orrery } from "../config/command-name.ts";
import { minorNumber } from "../config/compatibility.ts";
import { ToolError, toolEnvironment } from "./run-tool.ts";

/**
 * Ensures that tools are installed before an operation waits for nodes: a missing tool would look like an unavailable
 * node.
 * @throws ToolError that explains what to install
 */
export function requireTools(talos: string): void {
  const folders = ["", ...(process.env.PATH ?? "").split(delimiter)];
  const isInstalled = (tool: string) => folders.some((folder) => existsSync(join(folder, tool)));
  const missing = ["kubectl", talosctlProgram(talos)].filter((tool) => !isInstalled(tool));
  if (missing.length === 0) return;
  throw new ToolError(
    `${missing.join(" and ")} not found on the PATH; install ${missing.length > 1 ? "them" : "it"} ` +
      `(\`${orrery("setup")}\` installs talosctl for every release), then run \`up\` again`,
  );
}

/**
 * Returns the `talosctl` for requests to nodes: the one that `setup` has installed for this Talos version, or else the
 * one on the PATH. In the lab, it is always the one on the PATH, which talks to the simulated nodes.
 */
export function talosctlProgram(talos: string): string {
  return process.env.ORRERY_LAB === undefined ? talosctlPath(talos, true) : "talosctl";
}

/**
 * Returns the `talosctl` for operations without nodes, which is the real one in the lab too. Without the one for this
 * Talos version, another patch or the next minor version is used, because each supports the previous version.
 */
export function talosctlPath(talos: string, forNodes = false): string {
  const folder = join(process.env.ORRERY_TOOLS ?? join(homedir(), ".orrery", "tools"), "talosctl");
  const minor = minorNumber(talos);
  // Set-up can have built a `talosctl` for the lab, which has no commands for nodes.
  const isUsable = (name: string) => !(forNodes && name.endsWith("-lab"));
  const installed = existsSync(folder) ? readdirSync(folder).filter(isUsable) : [];
  const suitable = [
    ...[talos, `${talos}-lab`].filter(isUsable),
    ...[minor, minor + 1].flatMap((wanted) => installed.filter((name) => minorNumber(name) === wanted)),
  ];
  return suitable.map((version) => join(folder, version, "talosctl")).find((path) => existsSync(path)) ?? "talosctl";
}

const versionsOnPath = new Map<string | undefined, string | undefined>();

/**
 * Returns the `talosctl` that can generate and validate a configuration of this Talos version; undefined if there is none.
 * Unlike an installed one, the one on the PATH can have any version.
 */
export function suitableTalosctl(talos: string): string | undefined {
  const program = talosctlPath(talos);
  if (program !== "talosctl") return program;
  // In the lab, the `talosctl` on the PATH is not tried: it can call this process, which cannot answer during
  // `spawnSync`.
  if (process.env.ORRERY_LAB !== undefined) return undefined;
  const { PATH } = process.env;
  if (versionsOnPath.get(PATH) === undefined) {
    const options = { encoding: "utf8", timeout: 30_000, env: toolEnvironment() } as const;
    const { stdout } = spawnSync(program, ["version", "--client", "--short"], options);
    versionsOnPath.set(PATH, stdout?.match(/v\d+\.\d+\.\d+/)?.[0]);
  }
  const ahead = minorNumber(versionsOnPath.get(PATH) ?? "") - minorNumber(talos);
  return ahead === 0 || ahead === 1 ? program : undefined;
}
