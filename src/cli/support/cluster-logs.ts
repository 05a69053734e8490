import { talosYaml } from "../../config/go-yaml.ts";
import type { StoredResources } from "../../model/stored-resources.ts";
import { issueCertificate } from "../../operations/certificates/client-certificate.ts";
import type { Authority } from "../../operations/certificates/rotation-record.ts";
import { readNodeLogs } from "../../operations/nodes/node-logs.ts";
import { clusterInState } from "../../operations/observed/deployed-nodes.ts";
import type { ClusterCommand, FoundDownstream } from "../cluster-state/cluster-command.ts";
import type { EngineStack } from "../engine/engine.ts";
import { statusOfFeatures } from "../run/status/feature-status.ts";
import { authorityIn } from "../state/key-edits.ts";

const hourMs = 3_600_000;

/**
 * Reads the logs of a stack's nodes as a reader, to whom Talos shows no machine configuration. It needs no outputs,
 * which a stack lacks after a failed first `up`.
 * @param resources with secrets in plain text
 */
export async function clusterLogs(stack: EngineStack, resources: StoredResources): Promise<[string, string][]> {
  const { name, deployed } = stack;
  const cluster = clusterInState(deployed, name);
  if (cluster.nodes.length === 0) return [];
  return readAsReader(cluster, authorityIn(resources, "talos"));
}

/** Returns the logs of a downstream cluster's nodes, and the secrets that the bundle must not contain. */
export async function downstreamLogs(
  { management, cluster: name }: FoundDownstream,
  cluster: ClusterCommand["cluster"],
): Promise<{ logs: [string, string][]; secrets: string[] }> {
  const keys = await statusOfFeatures()
    .find((part) => part.keysOf)
    ?.keysOf?.(management, name);
  if (!keys) throw new Error(`cannot read the keys of the cluster ${name}`);
  return { logs: await readAsReader(cluster, keys.authority), secrets: keys.secrets };
}

function readAsReader(cluster: ClusterCommand["cluster"], authority: Authority): Promise<[string, string][]> {
  const { name } = cluster;
  const reader = {
    user: "orrery:support",
    group: "os:reader",
    fromMs: Date.now() - hourMs,
    untilMs: Date.now() + hourMs,
  };
  const context = { ca: authority.crt, ...issueCertificate(authority, reader) };
  const talosconfig = talosYaml({ context: name, contexts: { [name]: context } });
  return readNodeLogs({ ...cluster, talosconfig: async () => talosconfig });
}
