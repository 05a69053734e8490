import { existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import type { ToolCall, ToolResult } from "./tool.ts";

export interface TypedCommand {
  args: string[];
  /** Environment variables, including `HOME`, `KUBECONFIG` and `TALOSCONFIG`. */
  env: Record<string, string | undefined>;
  cwd: string;
}

/** Maximum file size. Larger files are not configuration files. */
const largestBytes = 8 * 1024 * 1024;

/** Reads all files that the arguments and environment variables refer to. Tools have no access to other files. */
export function gather({ args, env, cwd }: TypedCommand): ToolCall {
  const { HOME = "", KUBECONFIG = "", TALOSCONFIG = "" } = env;
  const named = args.map((argument) =>
    argument.startsWith("--") ? argument.slice(argument.indexOf("=") + 1) : argument,
  );
  const standard = [join(HOME, ".talos/config"), join(HOME, ".kube/config"), KUBECONFIG, TALOSCONFIG, "kubeconfig"];
  const files: Record<string, string> = {};
  for (const path of new Set([...named, ...standard])) {
    const place = resolve(cwd, path);
    if (path === "" || path.startsWith("-") || !existsSync(place)) continue;
    const about = statSync(place);
    if (about.isFile() && about.size <= largestBytes) files[path] = readFileSync(place, "utf8");
  }
  return {
    args,
    files,
    env: { HOME, ...(KUBECONFIG && { KUBECONFIG }), ...(TALOSCONFIG && { TALOSCONFIG }) },
    cwd,
  };
}

/** Writes the output files of a tool, readable only by the owner. */
export function placeFiles({ files = {}, binaryFiles = {} }: ToolResult, cwd: string): void {
  for (const [name, text] of Object.entries({ ...files, ...binaryFiles })) {
    const path = resolve(cwd, name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text, { mode: 0o600, encoding: name in binaryFiles ? "base64" : "utf8" });
  }
}
