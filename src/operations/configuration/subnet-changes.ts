import { settingsPlace } from "../../config/command-name.ts";
import { mainDocumentOf } from "../../talos/config/configuration-diff.ts";

type Network = Partial<Record<"podSubnets" | "serviceSubnets", string[]>>;

/**
 * Rejects other ranges of pods and services for a running cluster. The controller manager would not start, because
 * nodes have addresses outside of its range, and pods could not reach the DNS service at its previous address.
 * Source: github.com/kubernetes/kubernetes, pkg/controller/nodeipam/ipam/range_allocator.go (`NewCIDRRangeAllocator`).
 * @returns undefined if a node keeps all ranges
 */
export function rangeProblem(running: string, next: string): string | undefined {
  const [before, after] = [networkIn(running), networkIn(next)];
  for (const key of ["podSubnets", "serviceSubnets"] as const) {
    const missing = before[key]?.find((range) => !after[key]?.includes(range));
    if (missing === undefined) continue;
    return (
      `\`network.${key}\` no longer contains ${missing}, but nodes and services have addresses from it; ` +
      `restore it in ${settingsPlace()}`
    );
  }
  return undefined;
}

function networkIn(configuration: string): Network {
  const { network = {} }: { network?: Network } = mainDocumentOf(configuration).cluster ?? {};
  return network;
}
