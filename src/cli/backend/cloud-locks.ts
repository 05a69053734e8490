/**
 * Pulumi Cloud locks a stack while an update is in progress, even if its engine was killed. It does not record which
 * machine runs the update, so Orrery puts the hostname and process ID into the update's user agent.
 * Source: github.com/pulumi/pulumi, v3.279.0: pkg/cmd/pulumi/stack/stack_history.go, pkg/cmd/pulumi/metadata/metadata.go.
 */

import { hostname } from "node:os";
import { ownAgent } from "../../model/engine-command.ts";

interface Update {
  kind: string;
  startTime: string;
  /** Absent unless the Orrery CLI has started the update. */
  origin?: { pid: number; hostname: string; agent: string };
}

interface HistoryEntry extends Omit<Update, "origin"> {
  result?: string;
  environment?: Record<string, string> | null;
}

export const userAgent = `${ownAgent}${hostname()}/${process.pid}`;

/** @param history output of `pulumi stack history --json`, newest first */
export function updateInProgress(history: string): Update | undefined {
  const [newest]: HistoryEntry[] = JSON.parse(history) ?? [];
  if (newest?.result !== "in-progress") return undefined;
  const { kind, startTime, environment } = newest;
  const [agent, hostname = "", pid] = /^orrery\/(.+)\/(\d+)$/.exec(environment?.["exec.agent"] ?? "") ?? [];
  return { kind, startTime, origin: agent ? { pid: Number(pid), hostname, agent } : undefined };
}
