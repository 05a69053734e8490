/**
 * The NTP servers of a node. From 1.14 on, Talos authenticates its default server with NTS, but only if the configuration
 * names no server. NTS needs TCP port 4460, and without the time, neither etcd nor the kubelet starts.
 * Source: github.com/siderolabs/talos, v1.14.1: internal/app/machined/pkg/controllers/network/timeserver_config.go and
 * internal/pkg/ntp/ntp.go, which never falls back to plain NTP.
 */

import { defaultTimeServer, namedTimeServers } from "../../config/default-time-servers.ts";
import type { DeployedNode, NodePlan } from "../../model/facts.ts";
import { withOlderKeys } from "./forms/fold.ts";
import { isDeletion, type PlacedPatch, settingAt, stackPatches } from "./patches/stack-patches.ts";
import type { PatchContext } from "./types.ts";

/**
 * Returns whether a node was created with Talos' default server in its configuration. It keeps that server, because
 * a blocked port would only show at its next boot.
 */
export function keepsTimeServer(before: DeployedNode | undefined): boolean {
  return before?.address !== undefined && !before.allowsDefaultTime;
}

/** Returns the servers for the configuration of a node; undefined leaves them to Talos. */
export function timeServersOf({ config, shared, deployed }: PatchContext, node: NodePlan): string[] | undefined {
  const named = config.machine.ntpServers ?? namedTimeServers(shared);
  if (named) return named;
  const isNeeded = keepsTimeServer(deployed?.nodes.get(node.name)) || stackPatches(config, node).some(needsServer);
  return isNeeded ? [defaultTimeServer] : undefined;
}

/**
 * Returns whether a patch only works if a server is named. Talos ignores `useNTS` in a document without servers, and
 * rejects the deletion of a key that does not exist.
 */
function needsServer(patch: PlacedPatch): boolean {
  if (settingAt(patch.content, "ntp.useNTS") !== undefined) return true;
  return withOlderKeys([patch]).some(({ content }) =>
    ["machine.time", "machine.time.servers"].some((key) => isDeletion(settingAt(content, key))),
  );
}
