import { stringify } from "yaml";
import { issueCertificate } from "../../operations/access/client-certificate.ts";
import { clusterInState } from "../../operations/nodes/deployed-nodes.ts";
import { readNodeLogs } from "../../operations/nodes/node-logs.ts";
import type { EngineStack } from "../engine/engine.ts";
import { authorityIn } from "../rotation/state-edits.ts";
import type { DeploymentResource } from "../state/format.ts";

const hourMs = 3_600_000;

/**
 * Reads the logs of a stack's nodes as a reader, to whom Talos shows no machine configuration. It needs no outputs,
 * which a stack lacks after a failed first `up`.
 * @param resources with secrets in plain text
 */
export async function clusterLogs(stack: EngineStack, resources: DeploymentResource[]): Promise<[string, string][]> {
  const { name, deployed } = stack;
  const cluster = clusterInState(deployed, name);
  if (cluster.nodes.length === 0) return [];
  const authority = authorityIn(resources, "talos");
  const reader = {
    user: "orrery:support",
    group: "os:reader",
    fromMs: Date.now() - hourMs,
    untilMs: Date.now() + hourMs,
  };
  const context = { ca: authority.crt, ...issueCertificate(authority, reader) };
  const talosconfig = stringify({ context: name, contexts: { [name]: context } });
  return readNodeLogs({ ...cluster, talosconfig: async () => talosconfig });
}
