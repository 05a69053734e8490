import { type ClusterConfig, type Problem, problemIf, unknownName } from "../../config/index.ts";
import type { Addon } from "../addon.ts";
import { downstreamData } from "../plan/lost-volumes.ts";

/** Checks `adopt` and `provided`, the stack file keys that name software that other tools have installed. */
export function ownershipProblems({ adopt = [], provided, downstream }: ClusterConfig, addons: Addon[]): Problem[] {
  const enabled = addons.map(({ name }) => name);
  const known = [...enabled, ...Object.keys(downstream?.clusters ?? {}).map(downstreamData)];
  return [
    ...adopt.flatMap((name, index) => unknownName(`adopt[${index}]`, name, "enabled add-on", known)),
    ...enabled.flatMap((name) =>
      problemIf(provided.includes(`delivery:${name}`), {
        path: `addons.${name}`,
        message: `would be a second installation, because \`provided\` contains delivery:${name}`,
        hint: "set it to false, or remove that entry",
      }),
    ),
  ];
}
