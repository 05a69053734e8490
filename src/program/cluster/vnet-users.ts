import type { ApiContext } from "../../../components/network/api-resources.ts";
import { storedGuestIds, usedVnetsProblem } from "../../../components/network/sdn-users.ts";
import { storedSdn } from "../../../components/network/stored-sdn.ts";
import type { Deployed } from "../../model/facts.ts";

/**
 * Returns why a cluster must not be destroyed while other guests use its VNet; undefined if it can. IDs and tags only
 * predict which guests the destroy deletes, so the VNet is checked again when they are gone.
 */
export function vnetUsersProblem({ api, state }: Pick<ApiContext, "api" | "state">, { downstream }: Deployed) {
  const [stored, own] = [storedSdn(state), storedGuestIds(state)];
  return usedVnetsProblem(
    api,
    [...stored.vnets.values()],
    stored,
    ({ vmId, tags }) => own.includes(vmId) || tags.some((tag) => downstream?.has(tag)),
  );
}
