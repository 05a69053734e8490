import { findOnPath } from "../../setup/programs.ts";
import { useLocalBackend } from "../backend/local-backend.ts";
import { continueRehearsal } from "../backend/rehearsal-backend.ts";
import type { Command } from "../command-line/command.ts";
import { projectFolder } from "../project/folders.ts";
import { useSavedAccess } from "../project/saved-access.ts";
import { installTools } from "./install-tools.ts";
import type { HintRequest } from "./invocation.ts";

/** Gives this process the site's backend, credentials, tools and hints, before a command runs. */
export async function prepare(request: HintRequest, tools?: Command["tools"], withPlugins = true): Promise<void> {
  const shell = { ...process.env };
  // Imported on demand, because help texts need no stack files.
  const { useInHints } = await import("./invocation.ts");
  useInHints(request);
  if (tools !== "none") continueRehearsal(request);
  if (request.lab || tools === "none" || tools === "lab") return installTools(request, tools);
  const project = projectFolder(request);
  useLocalBackend(project);
  useSavedAccess(project);
  // `recover --rehearsal` sets its backend later, and plain Pulumi would use that of production.
  const isRehearsal = "rehearsal" in request && request.rehearsal === true;
  const hasSettings = isRehearsal || Object.entries(process.env).some(([name, value]) => shell[name] !== value);
  await installTools(request, tools, withPlugins);
  const worksInShell = (tool: string) => {
    const file = findOnPath(tool, shell);
    return file !== undefined && file === findOnPath(tool, process.env) && !(tool === "pulumi" && hasSettings);
  };
  useInHints(
    request,
    ["pulumi", "kubectl", "talosctl"].filter((tool) => !worksInShell(tool)),
  );
}
