import { ToolError, ToolTimeout } from "../../util/run-tool.ts";
import { isConnectionError, reasonOf } from "../../util/tool-errors.ts";
import type { NodeAddress } from "./talosctl.ts";

/**
 * Returns the flags of kubectl for the API server of one control plane.
 * Source: github.com/siderolabs/talos, internal/app/machined/pkg/controllers/secrets/kubernetes_cert_sans.go: the
 * certificate of the API server contains all addresses of its node.
 */
export function serverFlags(address: string): string[] {
  return ["--server", `https://${address.includes(":") ? `[${address}]` : address}:6443`];
}

/**
 * Sends Kubernetes requests to the endpoint in the kubeconfig, or else to each control plane's own address. The
 * fallback is needed because Talos' virtual IP follows etcd, so it stays on a control plane whose API server is down.
 */
export class ApiEndpoints {
  private readonly controlPlanes: readonly NodeAddress[];
  /** The control plane node that answered last; undefined for the endpoint in the kubeconfig. */
  private lastAnswered?: NodeAddress;

  /** @param controlPlanes their addresses are read at each request, because they can change during a run */
  constructor(controlPlanes: readonly NodeAddress[]) {
    this.controlPlanes = controlPlanes;
  }

  /** Sends a command, and tries the other addresses after a connection error, unless the command names its server. */
  async ask(args: string[], send: (args: string[]) => Promise<string>): Promise<string> {
    if (args.includes("--server")) return send(args);
    let first: unknown;
    for (const node of new Set([this.lastAnswered, undefined, ...this.controlPlanes])) {
      try {
        const output = await send([...args, ...(node ? serverFlags(node.address) : [])]);
        this.lastAnswered = node;
        return output;
      } catch (error) {
        if (!isUnreachable(error)) throw error;
        first ??= error;
      }
    }
    throw first;
  }
}

function isUnreachable(error: unknown): boolean {
  return error instanceof ToolTimeout || (error instanceof ToolError && isConnectionError(reasonOf(error.stderr)));
}
