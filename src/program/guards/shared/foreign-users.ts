/**
 * Keeps the VNets, the zone and the boot images of the stack `shared` while VMs or containers that Orrery does not
 * manage use them.
 */
import type { ApiContext } from "../../../../components/network/api-resources.ts";
import { leavingHostsProblem, usedVnetsProblem, usedZoneProblem } from "../../../../components/network/sdn-users.ts";
import { storedSdn } from "../../../../components/network/stored-sdn.ts";
import { usedImagesProblems } from "../../../../components/talos-image/image-files.ts";
import type { SharedConfig } from "../../../config/index.ts";
import { vnetResourceName } from "../../shared/vnets.ts";
import { foreignControllerProblem } from "./foreign-controller.ts";

/** Returns why the stack file must not take away what it removes from the SDN; undefined if it can. */
export async function sdnRemovalProblem(
  { sdn, proxmox }: Pick<SharedConfig, "sdn" | "proxmox">,
  { api, state }: Pick<ApiContext, "api" | "state">,
): Promise<string | undefined> {
  const stored = storedSdn(state);
  const { zone } = stored;
  const removed = [...stored.vnets].flatMap(([name, vnet]) =>
    name === vnetResourceName(vnet.id) && !sdn?.vnets?.[vnet.id] ? vnet : [],
  );
  const hosts = sdn ? (zone?.values.nodes?.split(",").filter((host) => !proxmox.hosts[host]) ?? []) : [];
  return joined([
    await usedVnetsProblem(api, removed, stored),
    sdn ? undefined : await usedZoneProblem(api, stored),
    zone && hosts.length > 0 ? await leavingHostsProblem(api, zone, hosts) : undefined,
  ]);
}

/** Returns why the stack must not be destroyed, although no cluster uses it; undefined if it can. */
export async function foreignUsersProblem(config: SharedConfig, context: Pick<ApiContext, "api" | "state">) {
  return joined([
    await sdnRemovalProblem({ ...config, sdn: undefined }, context),
    await foreignControllerProblem(config, context),
    ...(await usedImagesProblems(context, config)),
  ]);
}

function joined(problems: (string | undefined)[]): string | undefined {
  return problems.filter(Boolean).join("\n") || undefined;
}
