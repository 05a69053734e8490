/** Builds the errors of the gate, which only lets a node change while the cluster can tolerate losing it. */
import { cli, settingsPlace } from "../../config/command-name.ts";
import { rolloutSetting } from "../../config/rollout.ts";
import { messageOf } from "../../model/message.ts";
import { offlineHint } from "../../model/offline.ts";
import { ToolError } from "../../util/run-tool.ts";
import { LastingError } from "../../util/wait.ts";
import { controlPlanesOf, type GateNode } from "../clients/cluster-nodes.ts";
import { AlarmError } from "../etcd/alarms.ts";
import { LockedError } from "../guards/cluster-lock.ts";
import { MissingCopiesError } from "./recovery-storage.ts";
import type { GateOptions, NodeUpdate } from "./rollout-state.ts";

/** A drain that disruption budgets have stopped. The settings that skip checks of the gate do not help. */
export class BlockedDrainError extends ToolError {}

/** Returns the error for a node that the gate has not admitted. */
export function refusal(
  { cluster, retry = "up" }: GateOptions,
  name: string,
  error: unknown,
  result = "was not changed",
): Error {
  if (error instanceof LockedError || error instanceof AlarmError || error instanceof LastingError)
    return new Error(`${name} ${result}: ${error.message}`, { cause: error });
  const isOnly = controlPlanesOf(cluster.nodes).every((node) => node.name === name);
  const skip =
    error instanceof MissingCopiesError
      ? `to continue with fewer copies, set ${rolloutSetting("storageChecks: false")}`
      : `if this change fixes ${isOnly ? "the cluster" : "the other nodes"}, set ${rolloutSetting("requireReady: false")}; ${offlineHint}`;
  return new Error(
    `${name} ${result}, because cluster ${cluster.name} cannot lose it now: ${messageOf(error)}; ` +
      `fix the cause, then run \`${retry}\` again${error instanceof BlockedDrainError ? "" : `; ${skip}`}`,
    { cause: error },
  );
}

/** Returns the error for a node that has not recovered from its change. */
export function notHealthy(
  { healthTimeoutSeconds: seconds, retry }: GateOptions,
  { name, address }: GateNode,
  { cordoned, change }: NodeUpdate,
  missing: string[],
): Error {
  const revert = change || retry ? "" : `if the change is the cause, revert it in ${settingsPlace()}, `;
  return new Error(
    `${name} ${change ?? "applied its new configuration"} but is not healthy after ${seconds} seconds: ${missing.join("; ")}; ` +
      `check \`${cli("talosctl")} -n ${address} dmesg\` and \`${cli("talosctl")} -n ${address} services\`${revert ? `; ${revert}` : ", "}then run \`${retry ?? "up"}\` again` +
      `${cordoned ? ` and \`${cli("kubectl")} uncordon ${name}\`` : ""}`,
  );
}
