import type { RunOptions, ToolResult } from "../../util/run-tool.ts";
import { type NodeAddress, Talosctl } from "./talosctl.ts";

/** `talosctl` without credentials, as before the first `up`. It only reaches machines in maintenance mode. */
export class MaintenanceTalosctl extends Talosctl {
  override async tryCall(node: NodeAddress, args: string[], options?: RunOptions): Promise<ToolResult> {
    if (args.includes("--insecure")) return super.tryCall(node, args, options);
    return { code: 1, stdout: "", stderr: "the cluster's talosconfig is not available" };
  }
}
