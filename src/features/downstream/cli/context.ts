import type { Context } from "../../../cli/context/feature-context.ts";
import { messageOf } from "../../../model/message.ts";
import { LiveCluster } from "../../../operations/clients/live-cluster.ts";
import { readChildren } from "../operations/credentials.ts";
import { downstreamCommand } from "./downstream-command.ts";

export default {
  openManaged: downstreamCommand,
  async managedCredentials(stack, { downstream, machine }, kubeconfig) {
    if (!downstream) return { found: [], problems: [] };
    const { found, problems } = await readChildren(LiveCluster.atFile(kubeconfig).kubectl).catch((error) => ({
      found: [],
      problems: [`cannot list the downstream clusters of ${stack}: ${messageOf(error)}`],
    }));
    const oidc = downstream.login ? machine.oidc : undefined;
    return { found: found.map((child) => ({ ...child, oidc })), problems };
  },
} satisfies Context;
