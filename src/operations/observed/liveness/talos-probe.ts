/** Probes the Talos API at an address, and distinguishes an unreachable machine from one that returns an error. */

import { messageOf } from "../../../model/message.ts";
import { ToolError, ToolTimeout } from "../../../util/run-tool.ts";
import { failedWith } from "../../clients/errors.ts";
import type { MachineStatus, NodeAddress, Talosctl } from "../../clients/talosctl.ts";

export type Answer =
  /** A node of the cluster, or a machine without a configuration. */
  { kind: "running" | "empty"; status: MachineStatus } | Failure;

interface Failure {
  /**
   * `error`: a machine accepts the connection, but the request fails. `closed`: a machine refuses the connection.
   * `silent`: nothing reacts. `unknown`: the request may not have left this machine.
   */
  kind: "error" | "closed" | "silent" | "unknown";
  reason: string;
}

/** gRPC gives up a connection after 20 seconds. Only then does `talosctl` report whether a machine has accepted it. */
const thoroughSeconds = 30;

/**
 * Probes the Talos API at a node's address, and classifies the answer.
 * @param isThorough waits long enough to tell an API that hangs from silence. @default false
 */
export async function answerOf(node: NodeAddress, talosctl: Talosctl, isThorough = false): Promise<Answer> {
  const options = isThorough ? { timeoutSeconds: thoroughSeconds } : undefined;
  const classify = (request: Promise<MachineStatus>): Promise<Answer> =>
    request.then(
      (status) => ({ kind: status.stage === "maintenance" ? "empty" : "running", status }),
      (error: unknown) => ({ kind: kindOf(error, isThorough), reason: messageOf(error) }),
    );
  const first = await classify(talosctl.machineStatus(node, options));
  if ("status" in first || (first.kind === "silent" && !node.leasedAddress)) return first;
  const second = await classify(talosctl.maintenanceStatus(node, options));
  return "status" in second || first.kind === "silent" ? second : first;
}

/** Returns whether a machine is at the address, although it does not report its status. */
export function isFaulty(answer: Answer): answer is Failure & { kind: "error" | "closed" } {
  return answer.kind === "error" || answer.kind === "closed";
}

function kindOf(error: unknown, isThorough: boolean): Failure["kind"] {
  if (error instanceof ToolTimeout) return isThorough ? "unknown" : "silent";
  const text = error instanceof ToolError ? error.stderr : "";
  if (failedWith(text, "silent-host")) return "silent";
  if (failedWith(text, "closed-port")) return "closed";
  if (failedWith(text, "reset")) return "error";
  return failedWith(text, "grpc") && !failedWith(text, "not-connected") ? "error" : "unknown";
}
