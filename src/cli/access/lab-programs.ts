/** Keeps the programs of `exec --lab` away from real hosts and clusters. */
import { basename, join } from "node:path";
import { projectFolder } from "../../setup/places.js";
import { UsageError } from "../command-line/arguments.ts";

/** The lab does not simulate these programs. On a Proxmox VE host, they would change the real data center. */
const realOnly = ["bao", "flux", "ha-manager", "pct", "pvecm", "pvesh", "pvesm", "pveum", "qmrestore", "vzdump"];

const helmVerbsWithCluster = "delete get history install list ls rollback status test uninstall upgrade".split(" ");

/**
 * Helm commands that need no cluster. One of the verbs above can follow them: `helm repo list`, `helm template test`.
 */
const localHelmVerbs = "create dep dependency help lint package plugin pull repo search show template".split(" ");

/**
 * Returns the file to run. `qm` needs no credentials, so it is never looked up on the PATH.
 * @throws UsageError if the command needs a real cluster
 */
export function labProgram(program: string, args: string[]): string {
  const name = basename(program);
  if (name === "qm") return join(projectFolder, "src", "lab", "bin", name);
  const isRemoteHelm = name === "helm" && !localHelmVerbs.includes(args[0] ?? "");
  const helmVerb = isRemoteHelm && args.find((word) => helmVerbsWithCluster.includes(word));
  if (!helmVerb && !realOnly.includes(name)) return program;
  throw new UsageError(`the lab doesn't simulate "${helmVerb ? `helm ${helmVerb}` : name}"; that needs a real cluster`);
}

/** Programs that never start Pulumi. */
export const clients = ["kubectl", "talosctl", "helm", "qm"];
