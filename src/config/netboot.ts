/** Checks `netboot`, with which a bare-metal machine boots over the network from the Tinkerbell of another stack. */
import type { ClusterConfig } from "./cluster.ts";
import type { Problem } from "./problems.ts";
import { unknownName } from "./shared-rules.ts";

type Clusters = Readonly<Record<string, Pick<ClusterConfig, "metal">>>;

/** Returns the other stacks that boot machines of a stack. */
export function netbootServers(stack: string, clusters: Clusters): string[] {
  const named = (clusters[stack]?.metal ?? []).flatMap(({ netboot }) => netboot ?? []);
  return [...new Set(named)].filter((server) => server !== stack && server in clusters);
}

/** Reports a `netboot` that names an unknown stack or forms a cycle. Paths are relative to `orrery:cluster`. */
export function netbootStackProblems(stack: string, clusters: Clusters): Problem[] {
  return (clusters[stack]?.metal ?? []).flatMap(({ netboot }, index): Problem[] => {
    if (netboot === undefined || netboot === stack) return [];
    const path = `metal[${index}].netboot`;
    const needed = new Set([netboot]);
    for (const server of needed) for (const next of netbootServers(server, clusters)) needed.add(next);
    if (!needed.has(stack)) return unknownName(path, netboot, "cluster", Object.keys(clusters));
    const message = `needs stack ${stack} to boot its own machines, so neither can be installed first`;
    return [{ path, value: netboot, message, hint: "remove netboot from one of them" }];
  });
}
