import type { StackFiles } from "../../config/index.ts";
import type { Located, Observed } from "../../model/observed.ts";
import { runsAt } from "../../operations/observed/addresses.ts";
import { withTalosctl } from "../../operations/observed/deployed-nodes.ts";
import { answerOf } from "../../operations/observed/liveness/talos-probe.ts";
import { subnetWith } from "../plan/guards/network/address-changes.ts";
import { planAddresses } from "../plan/network/addresses.ts";

/** Asks bare-metal machines where they run, if they are outside the planned subnets or their move was interrupted. */
export async function withLocatedMachines(deployed: Observed, stack: string, files: StackFiles): Promise<Located> {
  const config = files.clusters[stack];
  const { release, talosconfig } = deployed;
  const machines = [...deployed.nodes].filter(([, { vmId }]) => vmId === undefined);
  if (!config || !release || !talosconfig || machines.length === 0) return { ...deployed, isLocated: true };
  const { plan } = planAddresses(config, files.shared, stack);
  const nodes = new Map(deployed.nodes);
  await Promise.all(
    machines.map(async ([name, node]) => {
      const { address, nextAddress = address } = node;
      if (!address || !nextAddress) return;
      const isAt = (wanted: string) => runsAt(wanted, release.talos, talosconfig);
      if (!subnetWith(plan, address)) {
        // The old subnet often has no route, or belongs to other machines, which have no Talos API.
        const { kind } = await withTalosctl(release.talos, deployed, (talosctl) =>
          answerOf({ name, address }, talosctl),
        );
        if (kind !== "running" && kind !== "error") nodes.set(name, { ...node, isReset: true });
      } else if (nextAddress !== address && (await isAt(nextAddress))) nodes.set(name, { ...node, hasMoved: true });
    }),
  );
  return { ...deployed, nodes, isLocated: true };
}
