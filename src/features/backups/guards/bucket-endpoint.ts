import type { ClusterConfig } from "../../../config/index.ts";
import { bucketOf } from "../plan/settings.ts";

const ownMachine = /^((.+\.)?localhost\.?|127(\.\d+){3}|0\.0\.0\.0|\[::1?\])$/;

/** Orrery's own requests can succeed with such an endpoint, but those of the backup jobs cannot. */
export function bucketEndpointWarnings(config: ClusterConfig): string[] {
  const endpoint = bucketOf(config)?.endpoint;
  if (!endpoint) return [];
  const { protocol, hostname, port } = new URL(endpoint);
  if (!ownMachine.test(hostname)) return [];
  const example = `${protocol}//s3.example.net${port && `:${port}`}`;
  return [
    `the backup jobs cannot reach ${endpoint}, because ${hostname} is their own pod; set \`endpoint\` to a name or address that both the nodes and this machine can reach, such as ${example}`,
  ];
}
